<!-- The log table of the cluster on the stage. -->
<script lang="ts">
  import ChevronDown from "@lucide/svelte/icons/chevron-down";
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import { t, tc } from "../../../i18n";
  import { changedEntries, readRecent } from "../../../model/eventLog/recent";
  import { resolveEntry } from "../../../model/eventLog/resolveSelection";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { stepping } from "../../session/stepping.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { selectOnStage } from "../../session/shell/controls.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { enterLogs } from "../actions/enterLogs";
  import PaneButtons from "./PaneButtons.svelte";

  const { activity, focus } = $derived(contributions);
  const compared = $derived(contributions.of("compared"));
  const hasGivenLogs = $derived(Boolean(onScreen.config?.givenLogs.length) && !compared);
  const isStacked = $derived(arrangement.form === "stacked");
  /** A phone needs every line for its stage. */
  const hasHead = $derived(!(isStacked && activity.guided) && !arrangement.hasLogStrip);
  const isOpen = $derived(arrangement.showsLogs || !hasHead);
  const Chevron = $derived(isOpen ? ChevronDown : ChevronRight);
  let height = $state(0);

  const hovered = $derived(
    sharedSelection.hovered.kind === "none" ? sharedSelection.hovered : resolveEntry(sharedSelection.hovered, onScreen.eventLog),
  );
  const changed = $derived.by(() => {
    if (onScreen.playing || stepping.isMoving || activity.isSampled || contributions.isAsking) return undefined;
    return changedEntries(readRecent(onScreen.eventLog, onScreen.cluster, onScreen.regionId));
  });
</script>

<section id="logs-pane" class={["logs-pane", { open: isOpen, strip: arrangement.hasLogStrip }]} aria-label={tc("of Raft", "Logs")}>
  {#if hasHead}
    <div class="head">
      <button class="quiet title" type="button" aria-expanded={isOpen} onclick={() => arrangement.toggleLogs()}>
        <Chevron aria-hidden="true" />{tc("of Raft", "Logs")}
      </button>
      <PaneButtons pane="logs" label={t("Enlarge the logs")} />
    </div>
  {/if}
  <div class="table" bind:offsetHeight={height}>
    <LazyComponent wanted={isOpen} load={() => import("../../pictures/logTable/LogsPanel.svelte")}>
      {#snippet children(LogsPanel)}
        <LogsPanel
          cluster={onScreen.cluster}
          regionId={onScreen.regionId}
          {compared}
          height={isStacked ? undefined : height}
          isReported={onScreen.hello?.live !== undefined}
          selection={sharedSelection.selected}
          onselect={selectOnStage}
          {hovered}
          onhover={(s) => sharedSelection.hover(s)}
          pointsAt={focus.pointsAt}
          {changed}
          named={focus.named}
          onedit={hasGivenLogs ? () => enterLogs(true) : undefined}
          hidesCommits={focus.hidesCommits}
        />
      {/snippet}
    </LazyComponent>
  </div>
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    background: var(--panel);
    isolation: isolate;
  }

  .head {
    display: flex;
    flex-wrap: wrap;
    padding-inline: 0.3rem;
  }

  .title {
    margin-right: auto;
    color: var(--text);
    font-weight: 600;
  }

  :global(.app:not(.stacked)) .table {
    flex: 1;
    overflow: hidden auto;
    contain: strict;
  }

  .strip,
  :global(.stacked) section {
    border-top: 1px solid var(--line);
  }
</style>
