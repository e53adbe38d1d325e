<!-- The logs side by side, as in the figures of the Raft paper: a row for each store, and a column for each index. -->
<script lang="ts">
  import { tick, untrack } from "svelte";
  import { t, tc } from "../../../i18n";
  import { hasEntryOf, type EntryRange } from "../../../model/eventLog/recent";
  import { shortStoreName, storeName, shownIndex } from "../../../model/words/describe/names";
  import { keepEqual } from "../../../model/collections/keepEqual";
  import { turnPage, type Column } from "../../../model/logTable/logColumns";
  import { nameEntries, reuseCells, type Cell, type Row } from "../../../model/logTable/logTable";
  import { nearestKept, newestIndex, writesValue, type StoreLog } from "../../../model/logTable/storeLogs";
  import type { Named, Part } from "../../../lesson/lesson";
  import { noSelection, type Selection } from "../../../model/navigation/selection";
  import LogCell from "./LogCell.svelte";
  import LogFooter from "./LogFooter.svelte";
  import { isPointedAt, labelColumn, labelProgressColumn, labelStatus, layoutTable, needsOfLesson, rowHeightMax } from "./tableLayout";
  import { joinFacts, joinSentences, withFullStop } from "../../../model/words/format";

  interface Props {
    logs: readonly StoreLog[];
    regionId: number;
    name?: string;
    /** In pixels at the normal text size. */
    width: number;
    /** The table has the height of this many rows, for as long as its rows fit into that. */
    rowsReserved: number;
    /** The logs are known only as far as real stores have reported them. */
    isReported?: boolean;
    selection: Selection;
    hovered: Selection;
    pointsAt?: readonly Part[];
    named?: readonly Named[];
    /** What the last step has changed. */
    changed?: readonly EntryRange[];
    onselect: (selection: Selection) => void;
    onhover: (selection: Selection) => void;
    /** Opens these logs in the editor. */
    onedit?: () => void;
  }
  const {
    logs,
    regionId,
    name,
    width,
    rowsReserved,
    isReported = false,
    selection,
    hovered,
    pointsAt = [],
    named = [],
    changed = [],
    onselect,
    onhover,
    onedit,
  }: Props = $props();

  /** A cell, by an index that it covers. Index 0 is the row's header, and store 0 the column's. */
  interface Place {
    readonly storeId: number;
    readonly index: number;
  }
  const rowHeightMin = 18;

  let element = $state<HTMLTableElement>();
  let until = $state(0);
  let focused = $state.raw<Place | null>(null);
  let pointed = $state.raw<Place | null>(null);
  /** The focused entry keeps its column while the logs grow. */
  let pinned = $state(0);
  /** The form that the user has chosen, if any. */
  let wantsCommands = $state<boolean | null>(null);

  const entryIn = (of: Selection): Place | null => (of.kind === "entry" && of.regionId === regionId ? of : null);
  const selectedEntry = $derived(entryIn(selection));
  const hoveredEntry = $derived(entryIn(hovered));
  const ofLesson = $derived(needsOfLesson(logs, [...pointsAt, ...named]));
  const layout = $derived.by(() => {
    const indexes = [pinned, selectedEntry?.index ?? 0, ...ofLesson.indexes];
    return layoutTable(logs, width, { until, indexes, commands: wantsCommands ?? ofLesson.commands }, isReported);
  });
  const { columns, widths, progressColumns } = $derived(layout);
  let rowsBefore: readonly Row[] = [];
  const rows = $derived.by(() => (rowsBefore = reuseCells(rowsBefore, layout.rows)));
  const rowHeight = $derived(Math.max(rowHeightMin, rowHeightMax * Math.min(1, rowsReserved / Math.max(1, logs.length))));
  const bodyHeight = $derived(Math.max(rowHeight * logs.length, rowHeightMax * rowsReserved));
  const older = $derived(turnPage(logs, columns, until, -1));
  const newer = $derived(turnPage(logs, columns, until, 1));

  const covers = ({ first, last }: Cell | Column, index: number): boolean => index >= first && index <= last;
  const isAt = (place: Place | null, storeId: number, cell: Cell): boolean =>
    place !== null && (place.storeId === storeId || place.storeId === 0) && covers(cell, place.index);
  const findRow = (place: Place | null): Row | undefined => rows.find((row) => row.storeId === place?.storeId);
  const findCell = (place: Place | null): Cell | undefined => findRow(place)?.cells.find((cell) => covers(cell, place?.index ?? 0));

  const keepTabStop = keepEqual<Place>();
  const tabStop = $derived.by((): Place => {
    const row = findRow(focused) ?? rows[0];
    const cell = focused?.index === 0 ? undefined : (findCell(focused) ?? row?.cells.findLast((of) => of.entry));
    return keepTabStop({ storeId: row?.storeId ?? 0, index: cell?.first ?? 0 });
  });

  const explanation = $derived.by(() => {
    const place = pointed ?? focused;
    if (place?.index === 0) return joinSentences(findRow(place)?.progress.map((of) => of?.text) ?? []);
    const column = place?.storeId === 0 && columns.find((of) => covers(of, place.index));
    if (!column) return findCell(place)?.text ?? "";
    return column.conflict ? t("The logs differ in {entries}.", { entries: nameEntries(column.first, column.last) }) : "";
  });

  // After a step back or in another run, the entries that the user had gone back to may be the newest ones.
  $effect(() => {
    if (until >= newestIndex(logs)) until = 0;
  });
  // The focus stays in the table when its cell goes away.
  $effect(() => {
    void layout;
    if (untrack(() => focused) && document.activeElement === document.body) focusTabStop();
  });
  $effect(() => () => {
    if (pointed ?? focused) onhover(noSelection);
  });

  function focusTabStop(): void {
    element?.querySelector<HTMLElement>('[tabindex="0"]')?.focus({ preventScroll: true });
  }

  function placeOf({ target }: Event): Place | null {
    const cell = target instanceof Element ? target.closest<HTMLElement>("td, th") : null;
    return cell ? { storeId: Number(cell.parentElement?.dataset.row ?? 0), index: Number(cell.dataset.column ?? 0) } : null;
  }

  function selectionAt(place: Place | null): Selection {
    if (!place) return noSelection;
    if (place.index === 0) return place.storeId > 0 ? { kind: "store", id: place.storeId } : noSelection;
    const isEntry = place.storeId === 0 ? columns.some((column) => column.first === place.index && !column.elided) : findCell(place)?.entry;
    return isEntry ? { kind: "entry", regionId, ...place } : noSelection;
  }

  function onpointerover(event: PointerEvent): void {
    pointed = placeOf(event);
    const text = event.target instanceof HTMLElement ? event.target.dataset.value : undefined;
    onhover(text === undefined ? selectionAt(pointed) : { kind: "value", text });
  }

  function onpointerleave(): void {
    pointed = null;
    onhover(noSelection);
  }

  function onfocusin(event: FocusEvent): void {
    focused = placeOf(event);
    pinned = findCell(focused)?.entry?.index ?? 0;
    onhover(selectionAt(focused));
  }

  async function onfocusout({ target }: FocusEvent): Promise<void> {
    onhover(noSelection);
    await tick();
    if (!(target instanceof Element && target.isConnected) || element?.contains(document.activeElement)) return;
    [focused, pinned] = [null, 0];
  }

  /** Selects an entry or a store, or opens elided entries. */
  function activate(place: Place | null): void {
    const column = columns.find((of) => covers(of, place?.index ?? 0));
    const chosen = selectionAt(place);
    if (place && column?.elided) {
      const index = nearestKept(logs, findCell(place)?.logEnd || column.last, -1);
      if (covers(column, index)) void moveTo({ storeId: place.storeId || rows[0].storeId, index });
    } else if (place?.storeId && chosen.kind !== "none") {
      onselect(chosen);
    }
  }

  async function moveTo(place: Place, opens = true): Promise<void> {
    if (opens && columns.some((column) => column.elided && covers(column, place.index))) until = place.index;
    [focused, pointed] = [place, null];
    await tick();
    focusTabStop();
  }

  /** The next cell in a row. Elided entries are opened on the way, and runs of which the page has none are passed. */
  function moveAlong({ storeId, index }: Place, direction: -1 | 1): void {
    const cells = findRow({ storeId, index })?.cells ?? [];
    const at = cells.findIndex((cell) => covers(cell, index)) + direction;
    const cell = cells[at] as Cell | undefined;
    if (!cell) return void (at < 0 && moveTo({ storeId, index: 0 }));
    const kept = nearestKept(logs, direction < 0 ? cell.last : cell.first, direction);
    const opens = cell.kind !== "note" && covers(cell, kept);
    void moveTo({ storeId, index: opens ? kept : cell.first }, opens);
  }

  function onkeydown(event: KeyboardEvent): void {
    const place = placeOf(event);
    if (!place || event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
    const moveAcross = (direction: -1 | 1): unknown => {
      const row = rows[rows.findIndex((of) => of.storeId === place.storeId) + direction] as Row | undefined;
      return row && moveTo({ storeId: row.storeId, index: place.index }, false);
    };
    const actions: Partial<Record<string, () => unknown>> = {
      ArrowLeft: () => moveAlong(place, -1),
      ArrowRight: () => moveAlong(place, 1),
      ArrowUp: () => moveAcross(-1),
      ArrowDown: () => moveAcross(1),
      Home: () => moveTo({ storeId: place.storeId, index: nearestKept(logs, 1, 1) }),
      End: () => {
        until = 0;
        void moveTo({ storeId: place.storeId, index: newestIndex(logs) }, false);
      },
      Enter: () => activate(place),
    };
    const action = actions[event.key];
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    action();
  }
</script>

<div class="log-table" style:--row-height={rowHeight} style:--body-height={bodyHeight}>
  <div class="frame">
    <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
    <table
      bind:this={element}
      aria-label={name ?? t("Logs")}
      {onpointerover}
      {onpointerleave}
      {onfocusin}
      {onfocusout}
      {onkeydown}
      onclick={(event) => activate(placeOf(event))}
    >
      <thead>
        <tr>
          <th scope="col" class="corner" style:--width={layout.headerWidth}>
            <span aria-hidden="true">{t("Log entry")}</span><span class="visually-hidden">{t("Store")}</span>
          </th>
          {#each columns as column, i (column.elided ? -column.first : column.first)}
            <th
              scope="col"
              class={{
                conflict: column.conflict,
                "pointed-at": pointsAt.some((part) => part.kind === "entry" && covers(column, part.index)),
                hovered: covers(column, hoveredEntry?.index ?? 0),
              }}
              data-column={column.first}
              style:--width={widths[i]}
            >
              {#if column.elided || column.conflict}
                {const [first, last] = $derived([column.first, column.last].map(shownIndex))}
                {const indexes = $derived(first < last ? tc("indexes", "{first} to {last}", { first, last }) : first)}
                <span aria-hidden="true">{labelColumn(column, widths[i], layout.isCompact)}</span>
                <span class="visually-hidden">{column.conflict ? t("{indexes}, where the logs differ", { indexes }) : indexes}</span>
              {:else}{shownIndex(column.first)}{/if}
            </th>
          {/each}
          <td aria-hidden={columns.length > 0}></td>
          {#each { length: progressColumns }, i (i)}
            <th scope="col" class="progress" style:--width={layout.progressWidth}>{labelProgressColumn(layout, i)}</th>
          {/each}
        </tr>
      </thead>
      <tbody>
        {#each rows as row (row.storeId)}
          {const { storeId } = $derived(row)}
          {const heading = $derived(joinFacts([storeName(storeId), labelStatus(row, false)]))}
          {const progressText = $derived(joinSentences(row.progress.slice(progressColumns).map((of) => of?.text)))}
          <tr data-row={storeId}>
            <th
              scope="row"
              class={[
                `role-${row.role}`,
                {
                  "pointed-at": isPointedAt(pointsAt, storeId),
                  hovered: hovered.kind === "store" && hovered.id === storeId,
                  selected: selection.kind === "store" && selection.id === storeId,
                },
              ]}
              tabindex={tabStop.storeId === storeId && tabStop.index === 0 ? 0 : -1}
            >
              <span aria-hidden="true"><b translate="no">{shortStoreName(storeId)}</b> {labelStatus(row, layout.isNarrow)}</span>
              <span class="visually-hidden">{progressText ? joinSentences([withFullStop(heading), progressText]) : heading}</span>
            </th>
            {#each row.cells as cell, i (columns[i]?.elided ? -cell.first : cell.first)}
              {const cellWidth = $derived(widths[i] ?? 0)}
              <LogCell
                {cell}
                {storeId}
                width={cellWidth}
                isCompact={layout.isCompact}
                isTabStop={tabStop.storeId === storeId && tabStop.index === cell.first}
                isSelected={cell.entry !== null && isAt(selectedEntry, storeId, cell)}
                isHovered={hovered.kind === "value"
                  ? writesValue(cell.entry, hovered.text)
                  : cell.entry !== null && isAt(hoveredEntry, storeId, cell)}
                isChanged={hasEntryOf(changed, storeId, cell)}
                isPointedAt={isPointedAt(pointsAt, storeId, cell)}
              />
            {/each}
            {#if columns.length > 0 && row.cells.at(-1)?.kind !== "note"}<td aria-hidden="true"></td>{/if}
            {#each { length: progressColumns }, i (i)}
              {const progress = $derived(row.progress[i])}
              <td class={["progress", { stale: i > 0 }]}>{progress ? `${progress.match}, ${progress.next}` : ""}</td>
            {/each}
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
  <LogFooter
    {explanation}
    isNarrow={layout.isNarrow}
    hasEntries={columns.length > 0}
    {logs}
    isCompact={layout.isCompact}
    ontoggle={layout.mayBeCompact ? () => (wantsCommands = layout.isCompact) : undefined}
    {onedit}
    {older}
    {newer}
    onturn={(to) => (until = to)}
  />
</div>

<style>
  .log-table {
    --px: calc(1px * var(--zoom));
    --pointed-at: color-mix(in srgb, #ffc400 24%, var(--panel));
    font-size: calc(12 * var(--px));
    line-height: 1.25;
    white-space: nowrap;
  }

  /* Nothing that changes in the table makes the browser lay out the page. It is a layer of its own, so that its cells are not
     sorted into layers again whenever a message moves. */
  .frame {
    height: calc((var(--body-height) + 19) * var(--px));
    contain: strict;
    will-change: opacity;
  }

  table {
    border-collapse: separate;
    border-spacing: 0;
    font-size: inherit;
    table-layout: fixed;
  }

  th,
  td {
    position: relative;
    overflow: hidden;
    padding: 0;
    border: 0;
    color: var(--muted);
    font-size: inherit;
    text-align: center;
    vertical-align: middle;
  }

  thead th {
    width: calc(var(--width) * var(--px));
    height: calc(18 * var(--px));
    font-variant-numeric: tabular-nums;
  }

  tbody tr {
    height: calc(var(--row-height) * var(--px));
  }

  .corner,
  tbody th {
    padding-left: 3px;
    text-align: left;
    text-overflow: ellipsis;
  }

  tbody tr:hover {
    background: var(--raised);
  }

  tbody th {
    border-radius: 4px;
    outline-offset: -2px;
    cursor: pointer;
  }

  tbody th:not(.role-follower) {
    color: var(--role);
  }

  b,
  thead :is(.conflict, .hovered) {
    color: var(--text);
    font-weight: 700;
  }

  tbody .hovered {
    outline: 2px solid var(--focus);
  }

  .selected {
    background: var(--hover);
  }

  .pointed-at {
    background: var(--pointed-at);
  }

  th.pointed-at[scope] {
    border-radius: 0;
    color: var(--text);
  }

  .progress {
    padding-right: 3px;
    text-align: right;
  }

  td.progress {
    color: var(--leader);
    font-family: var(--mono);
  }

  td.stale {
    color: var(--muted);
  }

  @media (forced-colors: active) {
    .frame {
      forced-color-adjust: none;
      background: var(--panel);
    }
  }
</style>
