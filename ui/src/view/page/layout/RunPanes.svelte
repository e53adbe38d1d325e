<!-- The panes that show a run, as far as the activity has introduced them. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { historyCheck } from "../../playground/checks/historyCheck.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { timelineWindow } from "../../playground/timeline/chart/timeWindow.svelte";
  import { showPlayhead } from "../../playground/timeline/showPlayhead";
  import PlaybackControls from "../../playground/timeline/PlaybackControls.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import LogsPane from "./LogsPane.svelte";
  import StagePane from "./StagePane.svelte";
  import TabPanel from "./TabPanel.svelte";

  const hasLogs = $derived(contributions.shows("logs"));
  const { hasPanel } = $derived(arrangement);
  const hasColumns = $derived(arrangement.form === "columns");

  // A chart's window and a check's result outlast their tabs, but not their run or branch.
  $effect.pre(() => {
    void onScreen.runNumber;
    untrack(() => timelineWindow.reset());
  });
  // An exported timeline has the charts' window, also if no chart is shown.
  $effect.pre(() => {
    if (!dialogs.share) return;
    showPlayhead(onScreen, { animated: false });
  });
  $effect(() => {
    void onScreen.branchKey;
    return () => historyCheck.clear();
  });

  $effect(() => {
    if (dialogs.partition || sharedSelection.opened > 0) panels.showStage();
  });

  $effect(() => {
    const pane = panels.requested?.pane;
    if (!pane || untrack(() => arrangement.form) !== "stacked") return;
    const selector = pane === "panel" ? ".tab-panel" : ".stage-area";
    document.querySelector(selector)?.scrollIntoView({ block: "nearest" });
  });
</script>

<StagePane>
  {#if hasLogs && arrangement.form === "stacked"}<LogsPane />{/if}
</StagePane>
{#if contributions.shows("timeline")}
  <section class="playback" aria-label={t("Timeline")} bind:offsetHeight={arrangement.playbackHeight}>
    <PlaybackControls />
  </section>
{/if}
{#if hasLogs && hasColumns}<LogsPane />{/if}
{#if hasPanel}<TabPanel />{/if}
{#if arrangement.hasSheets && (arrangement.showsLogs || arrangement.hasLogStrip)}<LogsPane />{/if}
{#if hasLogs || hasPanel}
  <LazyComponent wanted={hasColumns} load={() => import("./Divider.svelte")}>
    {#snippet children(Divider)}
      <section class="dividers" aria-label={t("Dividers")}>
        <Divider of="side" label={t("Width of the stage")} />
        {#if hasLogs && hasPanel && arrangement.showsLogs && arrangement.showsPanel}
          <Divider of="logs" label={t("Height of the logs")} />
        {/if}
      </section>
    {/snippet}
  </LazyComponent>
{/if}

<style>
  .playback {
    container: playback / inline-size;
    /* When something changes here, the browser does not paint the other panes again. */
    isolation: isolate;
  }
</style>
