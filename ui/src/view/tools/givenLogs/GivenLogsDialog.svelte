<!-- Enter logs: answers the questions about them, and starts a run with them. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { serversOnStage } from "../../../model/givenLogs/logText";
  import { changedRulesLabel } from "../../../model/words/describe/plantedBugs";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { draft } from "./draft.svelte";
  import LogEditor from "./LogEditor.svelte";
  import StartBar from "./StartBar.svelte";

  let notice = $state("");
  let textBefore = $state("");
  /** The bugs of the run on the stage, if the logs are its own, and of the run that Play starts. */
  const bugs = $derived([
    ...((dialogs.givenLogs?.fromStage && onScreen.cluster.config?.bugs) || []),
    ...(dialogs.givenLogs?.settings?.bugs ?? []),
  ]);

  $effect(() => {
    const { givenLogs } = dialogs;
    if (givenLogs) untrack(() => begin(givenLogs.fromStage));
  });

  function begin(fromStage: boolean): void {
    const found = fromStage ? serversOnStage(onScreen.cluster, onScreen.regionId) : "";
    notice = typeof found === "string" ? found : "";
    if (typeof found !== "string") draft.setServers(found);
    textBefore = draft.text;
    // Also for an empty text, so that the search has arrived when the first logs do.
    void draft.answer();
  }
</script>

<Dialog bind:open={() => dialogs.givenLogs !== null, (open) => open || (dialogs.givenLogs = null)} title={t("Enter logs")} isWide>
  {#if contributions.of("isWatched")}
    <p class="muted">{t("Your class does not see this dialog. It sees the logs once you start the run.")}</p>
  {/if}
  <LogEditor changes={changedRulesLabel([...new Set(bugs)])} notice={draft.text === textBefore ? notice : ""} />
  <StartBar settings={dialogs.givenLogs?.settings ?? null} />
</Dialog>
