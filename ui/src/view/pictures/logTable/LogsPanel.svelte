<!-- The logs of the run on the stage, and those of a run that it is compared with. -->
<script lang="ts">
  import type { ComponentProps } from "svelte";
  import { t } from "../../../i18n";
  import { readLogs, type StoreLog } from "../../../model/logTable/storeLogs";
  import { noSelection, type Selection } from "../../../model/navigation/selection";
  import { noCluster, type Cluster } from "../../../model/state/state";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import { rowHeightMax } from "./tableLayout";
  import LogTable from "./LogTable.svelte";

  interface Props extends Omit<ComponentProps<typeof LogTable>, "logs" | "name" | "width" | "rowsReserved"> {
    cluster: Cluster;
    /** The other run, and the titles of both. */
    compared?: { readonly cluster: Cluster; readonly title: string; readonly ownTitle: string };
    /** The room for the tables, in pixels. Without it, they take what they need. */
    height?: number;
    hidesCommits?: boolean;
  }

  const { cluster, regionId, compared, height, hidesCommits = false, changed, selection, onselect, ...forTables }: Props = $props();
  const isComparing = $derived(compared !== undefined);
  const title = $derived(compared?.title);
  const ownTitle = $derived(compared?.ownTitle);

  let ownBefore: readonly StoreLog[] = [];
  let otherBefore: readonly StoreLog[] = [];
  const own = $derived.by(() => (ownBefore = readLogs(cluster, regionId, ownBefore, hidesCommits)));
  const other = $derived.by(() => (otherBefore = readLogs(compared?.cluster ?? noCluster, regionId, otherBefore, hidesCommits)));

  /** Of a table's header with a footer of two lines. */
  const framePixels = 62;
  /** Below a stage, five logs get the room of four. */
  const fullRowsUsual = 4;
  /** If not all rows fit at their full height, they become lower before the table scrolls. */
  const rowsReserved = $derived.by(() => {
    if (!height) return Math.min(own.length, fullRowsUsual);
    const tableHeight = height / canvasTheme.zoom / (isComparing ? 2 : 1);
    return Math.min(own.length, (tableHeight - framePixels) / rowHeightMax);
  });

  $effect(() => canvasTheme.watch());
  let widths = $state([0, 0]);
</script>

{#snippet table(at: number, logs: readonly StoreLog[], heading: string | undefined)}
  <!-- The details of an entry are those of the first run. -->
  {const isSelectable = $derived((selection: Selection) => at === 0 || selection.kind === "store")}
  <div class="run">
    {#if heading}<p class="heading ellipsis" aria-hidden="true">{heading}</p>{/if}
    <div bind:clientWidth={widths[at]}>
      <LogTable
        {logs}
        {regionId}
        name={heading && t("Logs: {run}", { run: heading })}
        width={(widths[at] || 360) / canvasTheme.zoom}
        {rowsReserved}
        changed={at === 0 ? changed : undefined}
        selection={isSelectable(selection) ? selection : noSelection}
        onselect={(chosen) => isSelectable(chosen) && onselect(chosen)}
        {...forTables}
      />
    </div>
  </div>
{/snippet}

<div class={["logs-panel", { "hides-commits": hidesCommits }]}>
  {@render table(0, own, ownTitle)}
  {#if isComparing}{@render table(1, other, title)}{/if}
</div>

<style>
  /* Two tables are side by side where there is room. */
  .logs-panel {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr));
  }

  .run {
    padding: 0 0.4rem;
  }

  .heading {
    margin: 0 3px;
    font-weight: 600;
  }
</style>
