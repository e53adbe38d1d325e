<!-- The table of students and their points, and the ways to add hand-ins to it. -->
<script lang="ts">
  import { onMount } from "svelte";
  import { t, tn } from "../../../i18n";
  import { exerciseName, sumPoints } from "../../../lesson/homework/exercises";
  import { gradesCsv, type Grade } from "../../../lesson/homework/grades";
  import { contributions } from "../../session/contributions.svelte";
  import { router } from "../../session/navigation/router.svelte";
  import StorageNote from "../../session/shell/StorageNote.svelte";
  import { download, fileNameOf } from "../../widgets/download";
  import { gradingRoute } from "./addHandIns";
  import GradeRow from "./GradeRow.svelte";
  import { shownGrading } from "./grading.svelte";
  import "./grading.css";

  /** So many rows are added in each frame. */
  const rowsAtOnce = 20;

  const grading = $derived(shownGrading.grading!);
  const { rows, key } = $derived(grading);
  const { exercises } = $derived(key);

  /** A row is drawn again only if its own grades have changed. */
  const states = $derived(
    rows.map((row) => {
      let shown: readonly Grade[] = [];
      const grades = $derived.by(() => {
        const now = grading.gradesOf(row);
        const isSame = now.every(({ state, points }, at) => state === shown[at]?.state && points === shown[at].points);
        return (shown = isSame ? shown : now);
      });
      return { row, grades: () => grades };
    }),
  );
  const judging = $derived(states.filter(({ grades }) => grades().some(({ state }) => state === "judging")).length);
  /** The number of each cell that waits for the teacher. */
  const open = $derived(
    states.flatMap(({ grades }, row) => grades().flatMap(({ state }, at) => (state === "open" ? 1 + row * exercises.length + at : []))),
  );
  const ungraded = $derived(rows.filter(({ cells }) => cells.length === 0).length);
  const legend = $derived([
    ["?", t("waits for your points")],
    ["✎", t("your points")],
    ["–", t("left empty")],
    ["=", t("the same free text or timed commands as in another hand-in, which is usual for a short solution")],
    ...(key.hasChainedTasks ? [["*", t("began where the student had left an earlier task")]] : []),
  ]);

  let rowsShown = $state(shownGrading.grading!.leftAt ? Infinity : rowsAtOnce);
  $effect(() => {
    if (rowsShown >= rows.length) return;
    const frame = requestAnimationFrame(() => (rowsShown += rowsAtOnce));
    return () => cancelAnimationFrame(frame);
  });

  onMount(() => {
    document.getElementById(grading.leftAt)?.focus();
    grading.leftAt = "";
  });

  let chooser: HTMLInputElement;
  let pasted = $state("");

  function addChosen(): void {
    const files = [...chooser.files!];
    chooser.value = "";
    if (files.length > 0) void contributions.activity.receive?.(files);
  }

  function addPasted(event: Event): void {
    event.preventDefault();
    void contributions.activity.receive?.([new File([pasted], t("Pasted text"))]);
    pasted = "";
  }

  function show(cell: number): void {
    grading.leftAt = `cell-${cell}`;
    void router.navigate(gradingRoute(grading, cell));
  }

  function save(): void {
    download(gradesCsv(key, rows, grading), "text/csv", `${fileNameOf(t("{title} points", { title: key.title }))}.csv`);
  }
</script>

<div class="grading-page">
  <h2>{t("Grading: {title}", { title: key.title })}</h2>
  <p>{t("Drop what your students have handed in: files, a zip file from Moodle or Canvas, or a text or spreadsheet with links.")}</p>
  <form class="button-row" onsubmit={addPasted}>
    <button class={["btn", { primary: rows.length === 0 }]} type="button" onclick={() => chooser.click()}>{t("Choose files…")}</button>
    <input bind:this={chooser} type="file" multiple hidden onchange={addChosen} />
    <textarea class="field" rows="1" aria-label={t("Or paste links")} placeholder={t("Or paste links")} bind:value={pasted}></textarea>
    <button class="btn" type="submit" disabled={pasted.trim() === ""}>{t("Add the links")}</button>
  </form>

  {#if grading.filesRead !== null}
    <label>{t("Reading files: {count}", { count: grading.filesRead })} <progress></progress></label>
  {:else if judging > 0}
    <label>
      {t("Playing the attempts with your lesson: {done} of {count} hand-ins", { done: rows.length - judging, count: rows.length })}
      <progress max={rows.length} value={rows.length - judging}></progress>
    </label>
  {/if}
  <div class="button-row">
    <p role="status">
      {#if rows.length > 0 && judging === 0}
        {#if ungraded < rows.length}{tn(rows.length - ungraded, "One hand-in is judged.", "{count} hand-ins are judged.")}{/if}
        {#if ungraded > 0}{tn(
            ungraded,
            "One row could not be graded, and says why.",
            "{count} rows could not be graded, and say why.",
          )}{/if}
      {/if}
      {#if grading.removed.length > 0}
        {t("Removed.")} <button class="as-link" type="button" onclick={() => void grading.add(grading.removed)}>{t("Undo")}</button>
      {/if}
    </p>
    {#if open.length > 0}
      <button class="btn primary" type="button" onclick={() => show(open[0])}>
        {tn(open.length, "Give points to one answer", "Give points to {count} answers")}
      </button>
    {/if}
    {#if rows.length > 0}
      <button class={["btn", { primary: open.length === 0 }]} type="button" disabled={judging > 0} onclick={save}>
        {t("Export as CSV")}
      </button>
      <button class="btn" type="button" onclick={() => grading.remove(rows)}>{t("Remove all")}</button>
    {/if}
  </div>

  {#if rows.length > 0}
    <table aria-label={t("Points")} style:--exercises={exercises.length}>
      <thead>
        <tr>
          <th scope="col">{t("Name")}</th>
          {#each exercises as exercise (exercise)}
            <th scope="col" class="points" title={exercise.words}>{exerciseName(exercise)}<small>{exercise.points}</small></th>
          {/each}
          <th scope="col" class="points">{t("Total")}<small>{sumPoints(exercises.map(({ points }) => points))}</small></th>
          <th scope="col" class="notes" colspan="2">{t("Notes")}</th>
        </tr>
      </thead>
      <tbody>
        {#each states.slice(0, rowsShown) as { row, grades }, at (row.received[0].id)}
          <GradeRow {grading} {row} grades={grades()} firstCell={1 + at * exercises.length} onshow={show} />
        {/each}
      </tbody>
    </table>
    <p class="muted">{t("A cell opens its answer, or its attempt on the stage.")}</p>
    <dl class="muted">
      {#each legend as [sign, meaning] (sign)}
        <dt>{sign}</dt>
        <dd>{meaning}</dd>
      {/each}
    </dl>
  {/if}
  <div class="muted"><StorageNote /></div>
</div>

<style>
  textarea {
    flex: 1 0 11rem;
    width: 11rem;
    font: inherit;
    resize: none;
  }

  form,
  label {
    width: min(100%, 44rem);
  }

  .button-row {
    align-items: center;
  }

  [role="status"]:not(:has(*)):empty {
    margin-right: -0.5rem;
  }

  /* Each row is a grid of its own, so that the browser lays out only those in view. */
  table {
    --points: repeat(calc(var(--exercises) + 1), 6.4rem);
    --columns: minmax(9rem, 14rem) var(--points) minmax(11rem, 1fr) 5rem;
    display: block;
    flex: none;
    min-width: calc(25rem + 6.4rem * (var(--exercises) + 1));
    font: inherit;
    font-size: 1rem;
  }

  thead,
  tbody {
    display: block;
  }

  thead {
    position: sticky;
    top: -1.6rem;
    z-index: 1;
    background: var(--panel);
  }

  thead tr {
    display: grid;
    grid-template-columns: var(--columns);
  }

  th {
    padding: 0.4rem 0.2rem;
    border-color: var(--line-strong);
  }

  .notes {
    grid-column: span 2;
  }

  thead .points {
    text-align: center;
  }

  small {
    display: block;
    color: var(--muted);
    font-size: 1em;
    font-weight: 400;
  }

  .muted {
    font-size: 1rem;
  }

  dl {
    display: grid;
    grid-template-columns: 1.5rem 1fr;
    margin: 0;
  }

  dd {
    margin: 0;
  }

  /* The table scrolls sideways. The names stay, and a row's notes are below its name; see GradeRow. */
  @media (max-width: 860px) {
    .grading-page {
      max-height: calc(100dvh - var(--top-bar-height));
    }

    table {
      --columns: 9rem var(--points) 5rem;
      min-width: max-content;
    }

    th:first-child {
      position: sticky;
      left: 0;
      background: var(--panel);
      box-shadow: -1rem 0 var(--panel);
    }

    .notes {
      position: absolute;
      left: 0;
      clip-path: inset(50%);
    }
  }
</style>
