<!-- The lesson editor: the text, buttons that insert into it, and what the check has found. -->
<script lang="ts">
  import ChevronLeft from "@lucide/svelte/icons/chevron-left";
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import { onMount } from "svelte";
  import { t } from "../../../i18n";
  import { addFreeText, addQuestion, addStep, linesOfStep, removeStep } from "../../../lesson/editing/lessonEdits";
  import { learn } from "../lessons/learn.svelte";
  import LessonCheck from "../lessons/LessonCheck.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import StorageNote from "../../session/shell/StorageNote.svelte";
  import { shownStorageState } from "../../session/workState";
  import DraftList from "./DraftList.svelte";
  import { drafts } from "./drafts.svelte";
  import { editor } from "./editor.svelte";
  import SolutionRecorder from "./SolutionRecorder.svelte";
  import SourceField from "./SourceField.svelte";
  import StepPreview from "./StepPreview.svelte";
  import TaskDialog from "./TaskDialog.svelte";

  const { lesson, step, text } = $derived(editor);
  const total = $derived(lesson.steps.length);
  const current = $derived(step < total ? linesOfStep(text.split("\n"), lesson, step) : null);
  /** The buttons cannot change one of several steps that a block includes. */
  const isFixed = $derived(total === 0 || lesson.steps.filter(({ line }) => line === lesson.steps.at(step)?.line).length > 1);
  const leftOut = $derived(drafts.open?.leftOut ?? []);

  /** While the author solves the task, it is no mistake that it has no solution. */
  const check = $derived.by(() => {
    const { check } = learn;
    const taskLine = lesson.steps.at(step)?.task?.check.line;
    const mistakes = learn.mistakes.filter(({ line, isUnfinished }) => !isUnfinished || line !== taskLine);
    const isWhole = mistakes.length === learn.mistakes.length;
    return { isWhole, mistakes, shown: isWhole ? check : { lesson, mistakes } };
  });

  let field: SourceField;
  let asksForTask = $state(false);

  onMount(() => {
    editor.field = field;
    if (current && step > 0) field.showLine(current.first);
    return () => (editor.field = undefined);
  });

  function showMistake(line: number): void {
    field.showLine(line, { focus: true });
    editor.caretMoved(line);
  }
</script>

<div class="editor">
  <div class="button-row head">
    <h2>{t("Lesson editor")}</h2>
    <DraftList />
    <button
      class="btn"
      type="button"
      title={t("Open it as your students will. There, you can present it or hold a class")}
      onclick={() => void editor.play()}
    >
      {t("Play the lesson")}
    </button>
    <button class="btn primary" type="button" onclick={() => (dialogs.shareLesson = true)}>{t("Get a link")}</button>
  </div>
  <div class="button-row" role="group" aria-label={t("Change the lesson")}>
    <button
      class="btn"
      type="button"
      disabled={isFixed}
      title={t("It is asked at the end of the marked step")}
      onclick={() => editor.edit(addQuestion)}
    >
      {t("Add a question")}
    </button>
    <button class="btn" type="button" disabled={isFixed} onclick={() => editor.edit(addFreeText)}>{t("Add free text")}</button>
    <button class="btn" type="button" disabled={total === 0} onclick={() => (asksForTask = true)}>{t("Add a task…")}</button>
    <button class="btn" type="button" disabled={total === 0} onclick={() => editor.edit(addStep)}>{t("Add a step")}</button>
  </div>
  <SourceField
    bind:this={field}
    label={t("The lesson, in Markdown")}
    {text}
    {current}
    wrong={new Set(check.mistakes.map(({ line }) => line))}
    onchange={(changed) => drafts.change({ text: changed })}
    oncaret={(line) => editor.caretMoved(line)}
  />
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it is scrolled with the keys) -->
  <div class="below" tabindex="0" role="group" aria-label={t("About this lesson")}>
    <LessonCheck check={check.shown} quiet={!check.isWhole} online={showMistake} />
    {#if learn.step?.task && !learn.player?.mistake}
      <SolutionRecorder task={learn.step.task} />
    {:else if isFixed && total > 0}
      <p class="muted">{t("This is one of several included steps. To change it, include it in a step of its own.")}</p>
    {:else if learn.step?.question}
      <p class="muted">
        {t("Mark each right answer with [x]. The indented line below an answer is shown to those who choose it. Answers are shuffled.")}
      </p>
    {:else if learn.player?.wandered}
      <p class="wait">
        {t("What you do on the stage is not recorded here. To add it to this step, write its command into the step’s block.")}
      </p>
    {/if}
    {#if learn.step}<StepPreview step={learn.step} />{/if}
    {#if leftOut.length > 0}
      <div class="left-out">
        <ul aria-label={t("What the lesson lacks")}>
          {#each leftOut as sentence, at (at)}<li class="wait">{sentence}</li>{/each}
        </ul>
        <button class="as-link" type="button" onclick={() => drafts.change({ leftOut: [] })}>{t("Dismiss")}</button>
      </div>
    {/if}
    {#if shownStorageState() !== "persistent"}<div class="storage"><StorageNote /></div>{/if}
  </div>
  <div class="button-row steps">
    <button class="btn icon" type="button" aria-label={t("Previous step")} disabled={step === 0} onclick={() => editor.goToStep(step - 1)}>
      <ChevronLeft aria-hidden="true" />
    </button>
    <button
      class="btn icon"
      type="button"
      aria-label={t("Next step")}
      disabled={step + 1 >= total}
      onclick={() => editor.goToStep(step + 1)}
    >
      <ChevronRight aria-hidden="true" />
    </button>
    {#if total > 0}<span class="muted">{t("The stage shows step {number} of {total}.", { number: step + 1, total })}</span>{/if}
    <button
      class="btn remove"
      type="button"
      disabled={total < 2 || isFixed}
      title={lesson.steps.at(step + 1)?.scene === null ? t("What happens in it moves to the next step") : undefined}
      onclick={() => editor.edit(removeStep)}
    >
      {t("Remove the step")}
    </button>
  </div>
</div>

<TaskDialog bind:open={asksForTask} />

<style>
  .editor {
    display: grid;
    grid-template: auto auto minmax(6rem, 1fr) fit-content(36%) auto / minmax(0, 1fr);
    height: 100%;
  }

  :global(.stacked) .editor {
    height: max(30rem, 82dvh);
  }

  .button-row {
    align-items: center;
    gap: 0.35rem;
    padding: 0 0.7rem 0.5rem;
  }

  [role="group"] > .btn {
    padding-inline: 0.5rem;
  }

  .head,
  .steps {
    padding-top: 0.5rem;
  }

  .steps {
    border-top: 1px solid var(--line);
  }

  h2 {
    flex: 1;
    margin: 0;
    color: var(--text);
    font-size: 1.1rem;
    letter-spacing: 0;
    white-space: nowrap;
  }

  .remove {
    margin-left: auto;
  }

  .storage {
    font-size: 0.9rem;
  }

  .below {
    display: grid;
    align-content: start;
    gap: 0.5rem;
    overflow: auto;
    padding: 0.5rem 0.7rem;
    outline-offset: -2px;
    overflow-wrap: anywhere;
  }
</style>
