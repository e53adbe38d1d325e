<!-- One hand-in in the table of a grading. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import X from "@lucide/svelte/icons/x";
  import { locale, t, tn } from "../../../i18n";
  import { exerciseName } from "../../../lesson/homework/exercises";
  import type { Row } from "../../../lesson/homework/gradebook";
  import { totalOf, type Grade } from "../../../lesson/homework/grades";
  import { joinSentences } from "../../../model/words/format";
  import { printable } from "../../../source/files/walkFiles";
  import type { Grading } from "./grading.svelte";

  interface Props {
    grading: Grading;
    row: Row;
    grades: readonly Grade[];
    /** The number of its first cell; see shownGrading. */
    firstCell: number;
    onshow: (cell: number) => void;
  }
  const { grading, row, grades, firstCell, onshow }: Props = $props();

  const { exercises } = $derived(grading.key);
  const { sender, path } = $derived(row.received[0]);
  const name = $derived(printable(row.name) || t("No name"));
  const stateNames: Record<Grade["state"], string> = $derived({
    right: t("right"),
    wrong: t("wrong"),
    missing: t("left empty"),
    judging: t("being judged"),
    open: t("waits for your points"),
    marked: t("your points"),
  });
  const made = $derived(row.madeMillis && new Date(row.madeMillis).toLocaleString(locale(), { dateStyle: "medium", timeStyle: "short" }));

  function describe({ state, points, hasOwnStart }: Grade, at: number, identical: number): string {
    const parts = [
      stateNames[state],
      points !== null && tn(points, "{count} point", "{count} points"),
      hasOwnStart && t("after an earlier task"),
      identical > 0 && tn(identical, "identical in one other hand-in", "identical in {count} other hand-ins"),
    ];
    return `${exerciseName(exercises[at])}: ${parts.filter(Boolean).join(", ")}`;
  }
</script>

<tr>
  <th scope="row" title={printable(path)}>
    <bdi>{name}</bdi>
    <bdi class="muted from">{printable(sender && sender !== row.name ? sender : path.replace(/.*\//s, ""))}</bdi>
  </th>
  {#each grades as grade, at (at)}
    {const { state, points } = $derived(grade)}
    {const identical = $derived(grading.identical(at, row.cells[at], grade))}
    {const label = $derived(describe(grade, at, identical))}
    <td class="points">
      {#if state === "missing"}
        <span class="muted" role="img" aria-label={label}>–</span>
      {:else}
        <button
          id="cell-{firstCell + at}"
          class={state}
          type="button"
          aria-label={label}
          title={label}
          onclick={() => onshow(firstCell + at)}
        >
          {#if state === "right"}<Check aria-hidden="true" />{:else if state === "wrong"}<X aria-hidden="true" />{/if}
          {state === "marked" ? "✎" : ""}
          {points ?? (state === "open" ? "?" : "…")}{grade.hasOwnStart ? "*" : ""}
          {#if identical > 0}<span class="muted">=</span>{/if}
        </button>
      {/if}
    </td>
  {/each}
  {#if grades.length > 0}
    <td class="points nowrap"><b>{totalOf(grades)}</b>{grades.some(({ points }) => points === null) ? " + ?" : ""}</td>
  {/if}
  <td class={["notes", grades.length > 0 ? "wait" : "bad"]} colspan={grades.length > 0 ? 1 : exercises.length + 2}>
    <bdi>{printable(joinSentences(row.notes.map((note) => note())))}</bdi>
    {#if row.notes.length > 0 && made}<span class="muted nowrap">{made}</span>{/if}
  </td>
  <td>
    <button class="as-link" type="button" aria-label={t("Remove the row of {name}", { name })} onclick={() => grading.remove([row])}>
      {t("Remove")}
    </button>
  </td>
</tr>

<style>
  tr {
    display: grid;
    grid-template-columns: var(--columns);
    align-items: center;
    content-visibility: auto;
    contain-intrinsic-height: auto 3.3rem;
    border-bottom: 1px solid var(--line);
  }

  th,
  td {
    padding: 0.2rem;
    border: 0;
    font: inherit;
  }

  th {
    color: var(--text);
  }

  th bdi {
    display: block;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }

  .from {
    font-size: 0.925rem;
    font-weight: 400;
  }

  .points {
    text-align: center;
  }

  .points button {
    min-width: 3.4rem;
    min-height: 2.1rem;
    border-radius: 0.4rem;
    white-space: nowrap;
  }

  .points button:hover {
    background: var(--hover);
  }

  .points :global(svg) {
    width: 1em;
    height: 1em;
    vertical-align: -0.15em;
  }

  .right {
    color: var(--good);
  }

  .wrong {
    color: var(--bad);
  }

  .open {
    color: var(--link);
    font-weight: 700;
  }

  .notes.bad {
    grid-column-start: 2;
  }

  .notes {
    grid-column-end: -2;
    overflow-wrap: anywhere;
  }

  td:last-child {
    text-align: right;
    white-space: nowrap;
  }

  @media (max-width: 860px) {
    th,
    .notes {
      position: sticky;
      left: 0;
      background: var(--panel);
      box-shadow: -1rem 0 var(--panel);
    }

    .points button {
      scroll-margin-left: 10rem;
    }

    td.notes.notes {
      grid-area: 2 / 1 / auto / -1;
      width: calc(100vw - 2rem);
      padding-block: 0;
    }

    td:last-child {
      grid-area: 1 / -2;
    }

    .bad + td:last-child {
      grid-column: 2;
    }
  }
</style>
