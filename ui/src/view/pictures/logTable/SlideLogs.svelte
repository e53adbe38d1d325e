<!-- The logs on a slide: as large as their box allows, and without controls. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Named, Part } from "../../../lesson/lesson";
  import { describeCommitStatus } from "../../../model/words/describe/entries";
  import { shortStoreName } from "../../../model/words/describe/names";
  import { hasUnaware, hollowStatus, readLogs, type StoreLog } from "../../../model/logTable/storeLogs";
  import type { Cluster } from "../../../model/state/state";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import { countColumns } from "../../widgets/fitText";
  import { termColour } from "../../widgets/termColour";
  import "./entryLooks.css";
  import { layoutSlideTable } from "./slideTable";
  import { isPointedAt, needsOfLesson } from "./tableLayout";

  interface Props {
    cluster: Cluster;
    regionId: number;
    isReported: boolean;
    pointsAt: readonly Part[];
    named: readonly Named[];
    /** With the leader's match and next indexes. */
    showsProgress: boolean;
    hidesCommits: boolean;
  }
  const { cluster, regionId, isReported, pointsAt, named, showsProgress, hidesCommits }: Props = $props();

  const [fontMin, fontMax] = [12, 18];
  /** In em. */
  const [rowMin, rowMax] = [1.4, 2.2];
  const [twoLineKey, threeLineKey] = [3.4, 4.7];

  let box = $state.raw<DOMRectReadOnly>();
  const [width, height] = $derived([box?.width ?? 300, box?.height ?? 300].map((length) => length / canvasTheme.zoom));
  let logsBefore: readonly StoreLog[] = [];
  const logs = $derived.by(() => (logsBefore = readLogs(cluster, regionId, logsBefore, hidesCommits)));
  const progressWidth = $derived(showsProgress ? 0.62 * countColumns(t("match, next")) : 0);
  const table = $derived(layoutSlideTable(logs, width / fontMin - progressWidth, needsOfLesson(logs, [...pointsAt, ...named]), isReported));
  const lines = $derived(logs.length + 1);
  const explainsUnaware = $derived(hasUnaware(logs));
  const explainsHollow = $derived(!explainsUnaware || logs.some((log) => log.lastIndex > log.committedThrough));
  const keyHeight = $derived(explainsUnaware && explainsHollow ? threeLineKey : twoLineKey);
  const heightWithKey = $derived(fontMin * Math.max(1.7 * lines + twoLineKey, rowMin * lines + keyHeight));
  const hasKey = $derived(table.columns.length > 0 && height > heightWithKey);
  const lineHeight = $derived((height - (hasKey ? fontMin * keyHeight : 0)) / lines);
  const font = $derived(Math.min(fontMax, width / (table.width + progressWidth), lineHeight / rowMin, Math.max(fontMin, lineHeight / 1.8)));
</script>

<div class={["slide-logs", { "hides-commits": hidesCommits }]} bind:contentRect={box}>
  <table aria-label={t("Logs")} style:font-size="{font * canvasTheme.zoom}px" style:--row="{Math.min(rowMax, lineHeight / font)}em">
    <thead>
      <tr>
        <th scope="col" style:width="{table.nameWidth}em"><span class="visually-hidden">{t("Store")}</span></th>
        {#each table.columns as { first, elided }, at (first)}<th scope="col" style:width="{table.widths[at]}em">
            {elided ? "…" : first}
          </th>{/each}
        {#if showsProgress}<th scope="col" style:width="{progressWidth}em">{t("match, next")}</th>{/if}
        <td></td>
      </tr>
    </thead>
    <tbody>
      {#each table.rows as { storeId, role, cells, progress }, row (storeId)}
        <tr>
          <th scope="row" class="role-{role}" translate="no">{shortStoreName(storeId)}</th>
          {#each cells as cell, at (cell.first)}
            {#if cell.kind === "note"}
              <td class="note" colspan={table.columns.length > 0 ? cell.span + 1 : 1} aria-label={cell.text}>
                {at === 0 ? cell.text : ""}
              </td>
            {:else}
              <td
                class={{
                  "pointed-at": isPointedAt(pointsAt, storeId, cell),
                  "log-match": showsProgress && cell.matchAfter,
                  "log-next": showsProgress && cell.nextAfter,
                }}
                aria-label={cell.text}
              >
                <div
                  class={[
                    "log-box",
                    cell.kind,
                    { committed: cell.committed, unaware: cell.unaware, applied: cell.applied, unsynced: cell.entry && !cell.synced },
                  ]}
                  style:--tint={cell.entry && termColour(cell.entry.term)}
                  translate="no"
                >
                  {table.labels[row][at]}
                </div>
              </td>
            {/if}
          {/each}
          {#if showsProgress && progress[0]}<td class="progress">{progress[0].match}, {progress[0].next}</td>{/if}
        </tr>
      {/each}
    </tbody>
  </table>
  {#if hasKey}
    <p>
      <span>{table.isCompact ? t("Numbers are terms") : `t1 = ${t("term {term}", { term: 1 })}`}</span>
      {#if hidesCommits}
        <span>{t("Commits are hidden until the answer.")}</span>
      {:else}
        <span><i class="log-box entry committed"></i>{t("committed")}</span>
        {#if explainsHollow}<span><i class="log-box entry"></i>{describeCommitStatus(hollowStatus(logs))}</span>{/if}
        {#if explainsUnaware}<span><i class="log-box entry unaware"></i>{describeCommitStatus("unaware")}</span>{/if}
      {/if}
    </p>
  {/if}
</div>

<style>
  .slide-logs {
    --px: calc(1px * var(--zoom));
    display: grid;
    align-content: center;
    contain: size layout;
    line-height: 1.2;
    white-space: nowrap;
    will-change: opacity;
  }

  table {
    width: 100%;
    border-spacing: 0;
    table-layout: fixed;
  }

  th,
  td {
    position: relative;
    height: var(--row);
    padding: 0;
    border: 0;
    color: var(--muted);
    font-size: inherit;
    text-align: center;
    vertical-align: middle;
  }

  tbody th {
    color: var(--role);
    font-weight: 700;
    text-align: left;
  }

  tbody .role-follower {
    color: var(--text);
  }

  .role-down {
    text-decoration: line-through;
  }

  .note {
    font: min(1em, 1rem) var(--font);
    text-align: left;
  }

  /* Any colour would look like that of a term. */
  .pointed-at > .log-box:not(.absent) {
    outline: 0.14em solid var(--text);
  }

  td .log-box {
    display: grid;
    place-content: center;
    height: calc(var(--row) * 0.86);
    margin: 0 0.16em;
    border-width: 0.11em;
    font-family: var(--mono);
    font-weight: 600;
  }

  /* From the back of a room, a border alone does not show the term. */
  td .entry:not(.committed) {
    background-color: color-mix(in srgb, var(--tint) 14%, var(--panel));
  }

  .progress {
    color: var(--leader);
    font-family: var(--mono);
  }

  p {
    display: flex;
    flex-wrap: wrap;
    gap: 0.1em 1em;
    margin-top: 0.7em;
    color: var(--muted);
    font-size: calc(12 * var(--px));
  }

  i {
    --tint: var(--muted);
    display: inline-block;
    width: 1.1em;
    height: 0.8em;
    margin-right: 0.35em;
  }
</style>
