<!-- The dialogs that several parts of the page can open. Each is loaded on demand. -->
<script lang="ts">
  import { dialogs } from "../../session/dialogs.svelte";
  import Stage from "../../pictures/stage/Stage.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
</script>

<LazyComponent stays wanted={dialogs.keys} load={() => import("../../session/shell/KeyboardShortcutsDialog.svelte")} />
<LazyComponent stays wanted={dialogs.share} load={() => import("../topBar/ShareDialog.svelte")}>
  {#snippet children(ShareDialog)}<ShareDialog {Stage} />{/snippet}
</LazyComponent>
<LazyComponent stays onlyWhenWanted wanted={dialogs.shareLesson} load={() => import("../../learning/lessons/ShareLesson.svelte")} />
<LazyComponent stays wanted={dialogs.yourRuns} load={() => import("../yourRuns/YourRunsDialog.svelte")} />
<LazyComponent stays wanted={dialogs.scenes} load={() => import("../../playground/newRun/ScenesDialog.svelte")} />
<LazyComponent stays onlyWhenWanted wanted={dialogs.find} load={() => import("../../playground/find/FindDialog.svelte")} />
<LazyComponent stays wanted={dialogs.run} load={() => import("../../playground/newRun/NewRunDialog.svelte")} />
<LazyComponent
  stays
  onlyWhenWanted
  wanted={dialogs.givenLogs !== null}
  load={() => import("../../tools/givenLogs/GivenLogsDialog.svelte")}
/>
<LazyComponent stays wanted={dialogs.link !== null} load={() => import("../../playground/cluster/LinkDialog.svelte")} />
<LazyComponent stays wanted={dialogs.recovery} load={() => import("../../playground/checks/RecoveryDialog.svelte")} />
<LazyComponent stays wanted={dialogs.timeoutStoreId > 0} load={() => import("../../playground/cluster/ElectionTimeoutDialog.svelte")} />
<LazyComponent stays wanted={dialogs.keyTable} load={() => import("../../playground/keys/KeyTableDialog.svelte")} />
<LazyComponent stays wanted={dialogs.files} load={() => import("../../live/OpenRecordingDialog.svelte")} />
<LazyComponent stays wanted={dialogs.search} load={() => import("../actions/SearchDialog.svelte")} />
<LazyComponent stays wanted={dialogs.joinStore} load={() => import("../../playground/cluster/JoinStoreDialog.svelte")} />
<LazyComponent stays wanted={dialogs.confirm !== null} load={() => import("../../session/shell/ConfirmDialog.svelte")} />
