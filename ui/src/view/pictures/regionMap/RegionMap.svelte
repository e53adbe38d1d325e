<!-- The map as a table: stores by regions, in the order of their keys. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Named, Part } from "../../../lesson/lesson";
  import { shortStoreName } from "../../../model/words/describe/names";
  import { describeCell, describeColumn, describeCommands, formatTotals, stateNames, totalNames } from "../../../model/regionMap/mapWords";
  import type { Cluster } from "../../../model/state/state";
  import MapBox from "./MapBox.svelte";
  import { commandsName, healthLooks, isStopped, layoutMap, lookOfCell, totalWidths } from "./mapLayout";

  interface Props {
    cluster: Cluster;
    isReported: boolean;
    /** The region on the stage. */
    regionId: number;
    /** In pixels, before the page's zoom. */
    width: number;
    rowHeight: number;
    /** The map has no buttons, because the arrow keys belong to the slides. */
    isOnSlide?: boolean;
    /** What a lesson points at or names. */
    marked?: readonly (Part | Named)[];
    onshow: (regionId: number) => void;
  }

  const { cluster, isReported, regionId, width, rowHeight, isOnSlide = false, marked = [], onshow }: Props = $props();

  const layout = $derived(layoutMap(cluster, isReported, width));
  const { columns, rows, nameWidth, columnWidth } = $derived(layout);
  const shown = $derived(columns.findIndex(({ regions }) => regions.some(({ region }) => region.id === regionId)));
  const px = (size: number): string => `calc(${size} * var(--px))`;

  /** Shows a column's worst region, and then each of the others in turn. */
  function show(column: number): void {
    const ids = columns[column].regions.map(({ region }) => region.id);
    if (ids.length > 0) onshow(ids[(ids.indexOf(regionId) + 1) % ids.length]);
  }

  let header: HTMLElement;
  let focused = $state<number | null>(null);

  function onkeydown(event: KeyboardEvent, at: number): void {
    const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: columns.length - 1 }[event.key];
    if (to === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    header.querySelectorAll("button")[to]?.focus();
  }
</script>

<div class={["region-map", { pointed: marked.some((part) => part.kind === "panel" && part.panel === "map") }]}>
  <div class="frame" style:width={px(totalWidths.reduce((sum, of) => sum + of, nameWidth + columns.length * columnWidth))}>
    <table aria-label={t("Regions")}>
      <colgroup>
        <col style:width={px(nameWidth)} />
        <col span={columns.length} style:width={px(columnWidth)} />
        {#each totalWidths as total, i (i)}<col style:width={px(total)} />{/each}
      </colgroup>
      <thead>
        <tr class="bars">
          <td></td>
          {#each columns as column, i (i)}
            <td title={describeCommands(column)} onclick={() => show(i)}><span style:scale="1 {layout.bars[i]}"></span></td>
          {/each}
          <th scope="row" colspan="3">{commandsName()}</th>
        </tr>
        <tr class="keys" aria-hidden="true">
          <td></td>
          {#each layout.keys as { text, span }, i (i)}<td colspan={span} translate="no">{text}</td>{/each}
        </tr>
        <tr bind:this={header}>
          <td></td>
          {#each columns as column, i (i)}
            {const name = $derived(describeColumn(column))}
            <th class={{ stopped: isStopped(column) }} scope="col" title={name} onclick={() => show(i)}>
              {#if isOnSlide}
                <span class="visually-hidden">{name}</span><MapBox look={healthLooks[column.health]} />
              {:else}
                <button
                  type="button"
                  aria-pressed={i === shown}
                  tabindex={i === (focused ?? Math.max(0, shown)) ? 0 : -1}
                  onfocus={() => (focused = i)}
                  onfocusout={() => queueMicrotask(() => focused === i && (focused = null))}
                  onkeydown={(event) => onkeydown(event, i)}
                >
                  <span class="visually-hidden">{name}</span><MapBox look={healthLooks[column.health]} />
                </button>
              {/if}
            </th>
          {/each}
          {#each totalNames() as name, i (i)}<th class="total" scope="col">{name}</th>{/each}
        </tr>
      </thead>
      <tbody style:--row-height={rowHeight}>
        {#each rows as row (row.storeId)}
          <tr class={{ down: !row.up }}>
            <th scope="row" class={{ marked: marked.some((part) => part.kind === "store" && part.storeId === row.storeId) }}>
              {shortStoreName(row.storeId)}
            </th>
            {#each row.cells as cell, i (i)}
              {const name = $derived(describeCell(cell, layout.isShared))}
              {const { look, led, text } = $derived(lookOfCell(cell, layout))}
              <td class={{ stopped: isStopped(columns[i]) }} title={name} aria-label={name} onclick={() => show(i)}>
                <MapBox {look} {led} {text} />
              </td>
            {/each}
            {#each formatTotals(row) as total, i (i)}
              <td class="total" aria-label={total ? null : stateNames.unknown()}>{total ?? "?"}</td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
    {#if shown >= 0}<div class="shown" style:left={px(nameWidth + shown * columnWidth)} style:width={px(columnWidth)}></div>{/if}
  </div>
  <p class={["legend", { narrow: width < 600 }]}>
    {#each layout.legend as { look, text, isTrouble }, i (i)}
      <span class={{ trouble: isTrouble }}>
        {#if look}<MapBox {look} />{/if}{text}
      </span>
    {/each}
  </p>
</div>

<style>
  .region-map {
    --px: calc(1px * var(--zoom));
    --row-height: 14;
    border-radius: 2px;
    font-size: calc(12 * var(--px));
    line-height: 1;
  }

  .pointed {
    outline: 2px solid var(--focus);
    outline-offset: 2px;
  }

  .frame {
    position: relative;
  }

  table {
    width: 100%;
    border-spacing: 0;
    font: inherit;
    table-layout: fixed;
    white-space: nowrap;
  }

  th,
  td {
    padding: var(--px);
    border: 0;
    color: inherit;
    font: inherit;
    text-align: left;
    vertical-align: middle;
  }

  [title] {
    cursor: pointer;
  }

  thead,
  .down {
    color: var(--muted);
  }

  tbody th {
    font-weight: 600;
  }

  tbody {
    font-size: calc(min(12, var(--row-height)) * var(--px));

    th,
    .total {
      padding-block: 0;
    }
  }

  .down th {
    text-decoration: line-through;
  }

  .marked {
    color: var(--link);
  }

  .total {
    font-variant-numeric: tabular-nums;
    text-align: right;
  }

  .stopped {
    background: color-mix(in srgb, var(--bad) 30%, transparent);
  }

  .keys {
    color: var(--text);
    font-family: var(--mono);
  }

  .bars span {
    display: block;
    height: 1.2em;
    background: var(--edge);
    forced-color-adjust: none;
    transform-origin: bottom;
  }

  .bars th {
    padding-left: 0.6em;
  }

  button {
    display: block;
    width: 100%;
    min-height: 0;
    padding: 0;
  }

  .shown {
    position: absolute;
    top: calc(30.5 * var(--px));
    bottom: 0;
    border-radius: 3px;
    outline: 2px solid var(--focus);
    outline-offset: -1px;
    pointer-events: none;
  }

  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 0.25em 0.9em;
    margin-top: 0.4em;
    color: var(--muted);

    > span {
      display: flex;
      gap: 0.3em;
    }

    :global(.map-box) {
      flex: none;
      width: 1.2em;
    }
  }

  /* What is below the map should not move whenever a region has an election. */
  .narrow {
    min-height: 2.25em;
  }

  .trouble {
    color: var(--text);
  }
</style>
