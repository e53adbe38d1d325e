<!-- All answers to one question, each with a field for its points. -->
<script lang="ts">
  import { onMount } from "svelte";
  import { t, tn } from "../../../i18n";
  import { exerciseName } from "../../../lesson/homework/exercises";
  import { answerText, gradeOf, isUnconfirmed } from "../../../lesson/homework/grades";
  import { parseBlocks, plainText } from "../../../lesson/richText";
  import { formatRoute } from "../../../model/navigation/route";
  import { printable } from "../../../source/files/walkFiles";
  import LessonText from "../lessons/LessonText.svelte";
  import { gradingRoute } from "./addHandIns";
  import { shownGrading } from "./grading.svelte";
  import "./grading.css";
  import PointsField from "./PointsField.svelte";

  const grading = $derived(shownGrading.grading!);
  const { exercises, lesson, written } = $derived(grading.key);
  const column = $derived((shownGrading.cell - 1) % exercises.length);
  const exercise = $derived(exercises[column]);
  const step = $derived(lesson.steps[exercise.step]);
  const asText = (markdown: string): string => plainText(parseBlocks(markdown, lesson.references));

  /** The answers that have no points only because the question has changed. */
  const unconfirmed = $derived(
    grading.rows
      .flatMap(({ cells }) => cells.at(column) ?? [])
      .filter((cell) => cell.texts.length > 0 && isUnconfirmed(cell, grading))
      .filter((cell) => gradeOf(grading.key, exercise, { ...cell, asked: undefined }, grading).points !== null),
  );

  let list: HTMLElement;

  function keepPoints(): void {
    grading.confirm(unconfirmed);
    (list.nextElementSibling as HTMLElement).focus();
  }

  onMount(() => {
    const input = list.querySelector<HTMLElement>(`[data-cell="${shownGrading.cell}"] input`);
    input?.focus();
    input?.scrollIntoView({ block: "center" });
  });

  /** Enter goes on to the next answer, as in a spreadsheet, and after the last one to the way back. */
  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "Enter") return;
    event.preventDefault();
    const next = (event.target as Element).closest("li")?.nextElementSibling?.querySelector("input");
    (next ?? (list.nextElementSibling as HTMLElement)).focus();
  }
</script>

{#snippet back()}<a class="as-link" href={formatRoute(gradingRoute(grading))}>{t("Back to the table")}</a>{/snippet}

<div class="grading-page">
  {@render back()}
  <h2>{exerciseName(exercise)}: {exercise.words}</h2>
  {#each step.question?.answers.filter(({ right }) => right) ?? [] as answer (answer)}
    <p><b>{t("Right:")}</b> {asText(answer.text)}</p>
  {/each}
  {#if written[exercise.step]}<p class="muted"><LessonText text={written[exercise.step]} /></p>{/if}
  {#if unconfirmed.length > 0}
    <p class="button-row">
      {t("This question has changed since it was answered. Does it still ask the same?")}
      <button class="btn" type="button" onclick={keepPoints}>{t("Yes, count the answers as before")}</button>
    </p>
  {/if}
  <!-- svelte-ignore a11y_no_noninteractive_element_interactions (the keys are those of its fields) -->
  <ul bind:this={list} aria-label={t("Answers")} {onkeydown}>
    {#each grading.rows as row, at (row)}
      {const cell = $derived(row.cells.at(column))}
      {#if cell?.texts.length}
        {const name = $derived(printable(row.name) || t("No name"))}
        {const identical = $derived(grading.identical(column, cell, { state: "open", points: null }))}
        <li data-cell={1 + at * exercises.length + column}>
          <div>
            <bdi><b>{name}</b></bdi>
            {#each row.notes as note, number (number)}<bdi class="wait">{printable(note())}</bdi>{/each}
            {#if identical > 0}
              <span class="muted">{tn(identical, "identical in one other hand-in", "identical in {count} other hand-ins")}</span>
            {/if}
            {#if cell.asked}
              <p class="wait" dir="auto">{t("The student was asked: {question}", { question: printable(cell.asked.question) })}</p>
            {/if}
            <p dir="auto">{answerText(exercise, cell)}</p>
          </div>
          <PointsField {grading} {exercise} {cell} {name} />
        </li>
      {/if}
    {/each}
  </ul>
  {@render back()}
</div>

<style>
  ul,
  .grading-page > p {
    width: min(100%, 60rem);
  }

  .button-row {
    align-items: center;
  }

  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 1rem;
    padding-block: 0.7rem;
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }

  bdi {
    margin-right: 0.4rem;
  }

  li p {
    max-height: 24rem;
    overflow: auto;
    white-space: pre-wrap;
  }
</style>
