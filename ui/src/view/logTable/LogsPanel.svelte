<!-- The logs of the run on the stage, and those of a run that it is compared with. -->
<script lang="ts">
  import type { ComponentProps } from "svelte";
  import { t } from "../../i18n";
  import { readLogs, type StoreLog } from "../../model/logTable/storeLogs";
  import { noSelection, type Selection } from "../../model/navigation/selection";
  import { noCluster, type Cluster } from "../../model/state/state";
  import { canvasTheme } from "../widgets/canvasTheme.svelte";
  import LogTable from "./LogTable.svelte";

  interface Props extends Omit<ComponentProps<typeof LogTable>, "logs" | "name" | "width" | "rowsReserved"> {
    cluster: Cluster;
    /** The other run, and the titles of both. */
    compared?: { readonly cluster: Cluster; readonly title: string; readonly ownTitle: string };
    /** It is directly below the stage of a lesson. */
    guided?: boolean;
    hidesCommits?: boolean;
  }

  const { cluster, regionId, compared, guided = false, hidesCommits = false, selection, onselect, ...forTables }: Props = $props();
  const isComparing = $derived(compared !== undefined);
  const title = $derived(compared?.title);
  const ownTitle = $derived(compared?.ownTitle);

  let ownBefore: readonly StoreLog[] = [];
  let otherBefore: readonly StoreLog[] = [];
  const own = $derived.by(() => (ownBefore = readLogs(cluster, regionId, ownBefore, hidesCommits)));
  const other = $derived.by(() => (otherBefore = readLogs(compared?.cluster ?? noCluster, regionId, otherBefore, hidesCommits)));

  /** More stores get lower rows, to leave room for the stage. */
  const fullRowsMax = 7;
  // A store that a lesson adds does not change the size of its stage.
  let storesAtStart = 0;
  const rowsReserved = $derived.by(() => (guided ? (storesAtStart ||= own.length) || 5 : Math.min(own.length, fullRowsMax)));

  $effect(() => canvasTheme.watch());
  let panel = $state<HTMLElement>();
  let panelWidth = $state(0);
  let widths = $state([0, 0]);
  /** The panel may begin further left than the stages. */
  const indent = $derived.by(() => {
    const stages = isComparing && panelWidth > 0 && document.querySelector("main");
    return stages && panel ? Math.max(0, stages.getBoundingClientRect().left - panel.getBoundingClientRect().left) : 0;
  });
</script>

{#snippet table(at: number, logs: readonly StoreLog[], heading: string | undefined)}
  <!-- The details of an entry are those of the first run. -->
  {@const isSelectable = (selection: Selection) => at === 0 || selection.kind === "store"}
  <div class="run">
    {#if heading}<p class="heading ellipsis" aria-hidden="true">{heading}</p>{/if}
    <div bind:clientWidth={widths[at]}>
      <LogTable
        {logs}
        {regionId}
        name={heading && t("Logs: {run}", { run: heading })}
        width={(widths[at] || 360) / canvasTheme.zoom}
        {rowsReserved}
        selection={isSelectable(selection) ? selection : noSelection}
        onselect={(chosen) => isSelectable(chosen) && onselect(chosen)}
        {...forTables}
      />
    </div>
  </div>
{/snippet}

<div
  class="logs-panel"
  class:two={isComparing}
  class:guided
  class:hides-commits={hidesCommits}
  style:padding-left="{indent}px"
  bind:this={panel}
  bind:offsetWidth={panelWidth}
>
  {@render table(0, own, ownTitle)}
  {#if isComparing}{@render table(1, other, title)}{/if}
</div>

<style>
  .logs-panel {
    display: grid;
    grid-auto-columns: minmax(0, 1fr);
    background: var(--panel);
  }

  .guided {
    border-top: 1px solid var(--line);
  }

  .run {
    padding: 0.3rem 0.8rem 0;
  }

  .heading {
    margin: 0 3px;
    font-weight: 600;
  }

  /* Each table is below its own stage, which has the title. */
  @media (min-width: 861px) {
    .two {
      grid-auto-flow: column;
    }

    .run + .run {
      border-left: 1px solid var(--line);
    }

    .heading {
      display: none;
    }
  }

  @media (max-width: 860px) {
    .run {
      padding: 0 0.4rem;
    }
  }
</style>
