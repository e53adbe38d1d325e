<!-- A cell of the table of logs. An entry is filled once its store knows of the commit, underlined when applied, and hatched while not synced. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Cell } from "../../../model/logTable/logTable";
  import { termColour } from "../../widgets/termColour";
  import "./entryLooks.css";
  import { labelCell } from "./tableLayout";
  import { joinClauses } from "../../../model/words/format";

  interface Props {
    cell: Cell;
    storeId: number;
    width: number;
    isCompact: boolean;
    isTabStop: boolean;
    isSelected: boolean;
    isHovered: boolean;
    isPointedAt: boolean;
    isChanged?: boolean;
  }
  const { cell, storeId, width, isCompact, isTabStop, isSelected, isHovered, isPointedAt, isChanged = false }: Props = $props();
  const { entry, kind } = $derived(cell);
  const { term, words, value } = $derived(labelCell(cell, width, isCompact));
</script>

<!-- A note also takes the room between the last column and the match and next indexes. -->
<td
  class={{
    compact: isCompact,
    note: kind === "note",
    "pointed-at": isPointedAt,
    changed: isChanged,
    hovered: isHovered,
    selected: isSelected,
    "log-match": cell.matchAfter,
    "log-next": cell.nextAfter,
  }}
  colspan={kind === "note" && width > 0 ? cell.span + 1 : undefined}
  tabindex={isTabStop ? 0 : -1}
  data-column={cell.first}
  data-entry-index={entry?.index}
  data-entry-store={entry ? storeId : undefined}
>
  {#if kind === "note"}
    {cell.text}
  {:else}
    <div
      class={[
        "log-box",
        kind,
        {
          committed: cell.committed,
          unaware: cell.unaware,
          applied: cell.applied,
          unsynced: entry && !cell.synced,
          continued: kind === "snapshot" && cell.snapshotEnd === 0,
        },
      ]}
      style:--tint={entry ? termColour(entry.term) : undefined}
      aria-hidden="true"
      translate="no"
    >
      {#if term}<span class="term">{term}</span>{/if}
      {words}
      {#if value}<b data-value={entry?.puts?.[0].value}>{value}</b>{/if}
    </div>
    <span class="visually-hidden">{isSelected ? joinClauses([cell.text, t("selected")]) : cell.text}</span>
  {/if}
</td>

<style>
  td {
    position: relative;
    padding: 0 calc(4.5 * var(--px));
    border: 0;
    outline: none;
    vertical-align: middle;
  }

  .note {
    overflow: hidden;
    color: var(--muted);
    font-family: var(--font);
    text-overflow: ellipsis;
  }

  .pointed-at {
    background: var(--pointed-at);
    color: var(--text);
  }

  .log-box {
    height: calc((var(--row-height) - 3) * var(--px));
    padding: 0 calc(2.5 * var(--px));
    overflow: hidden;
    font-family: var(--mono);
    line-height: calc((var(--row-height) - 7.5) * var(--px));
    text-overflow: ellipsis;
  }

  .compact {
    padding: 0 calc(2 * var(--px));

    .log-box {
      padding: 0;
      text-align: center;
    }
  }

  .entry,
  .elided {
    cursor: pointer;
  }

  /* The cells that one snapshot has replaced form one band. */
  .snapshot {
    position: relative;
    z-index: 1;
  }

  .continued {
    margin-right: calc(-14 * var(--px));
    border-right: 0;
    border-radius: 4px 0 0 4px;
  }

  :global(td:has(> .continued)) + td > .snapshot {
    border-left-color: transparent;
    border-top-left-radius: 0;
    border-bottom-left-radius: 0;
  }

  .entry:not(.committed, .unsynced) .term {
    color: var(--tint);
  }

  b {
    font-weight: 700;
    unicode-bidi: isolate;
  }

  /* As the halo of a store on the stage. */
  .changed .log-box {
    outline: 3px solid color-mix(in srgb, var(--focus) 55%, transparent);
    outline-offset: 0.5px;
  }

  .selected .log-box {
    outline: 2px solid var(--text);
    outline-offset: 1px;
  }

  .hovered .log-box,
  td:focus-visible .log-box,
  .note:focus-visible {
    outline: 2px solid var(--focus);
    outline-offset: 1px;
  }

  td:focus-visible .log-box {
    z-index: 2;
    outline-width: 3px;
  }
</style>
