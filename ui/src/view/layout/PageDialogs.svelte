<!-- The dialogs that several parts of the page can open. Each is loaded on demand. -->
<script lang="ts">
  import { dialogs } from "../session/dialogs.svelte";
  import Stage from "../stage/Stage.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";
</script>

<LazyComponent stays wanted={dialogs.keys} load={() => import("../shell/KeyboardShortcutsDialog.svelte")} />
<LazyComponent stays wanted={dialogs.share} load={() => import("../export/ShareDialog.svelte")}>
  {#snippet children(ShareDialog)}<ShareDialog {Stage} />{/snippet}
</LazyComponent>
<LazyComponent stays onlyWhenWanted wanted={dialogs.shareLesson} load={() => import("../learn/ShareLesson.svelte")} />
<LazyComponent stays wanted={dialogs.scenes} load={() => import("../newRun/ScenesDialog.svelte")} />
<LazyComponent stays onlyWhenWanted wanted={dialogs.find} load={() => import("../find/FindDialog.svelte")} />
<LazyComponent stays wanted={dialogs.run} load={() => import("../newRun/NewRunDialog.svelte")} />
<LazyComponent stays onlyWhenWanted wanted={dialogs.givenLogs !== null} load={() => import("../givenLogs/GivenLogsDialog.svelte")} />
<LazyComponent stays wanted={dialogs.link !== null} load={() => import("../cluster/LinkDialog.svelte")} />
<LazyComponent stays wanted={dialogs.recovery} load={() => import("../checks/RecoveryDialog.svelte")} />
<LazyComponent stays wanted={dialogs.timeoutStoreId > 0} load={() => import("../cluster/ElectionTimeoutDialog.svelte")} />
<LazyComponent stays wanted={dialogs.keyTable} load={() => import("../keys/KeyTableDialog.svelte")} />
<LazyComponent stays wanted={dialogs.files} load={() => import("../recording/OpenRecordingDialog.svelte")} />
