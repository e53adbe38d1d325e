<!-- What a step of a lesson has besides its text: a question with the class's votes, the state of a task, or notes. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { answerOrder } from "../../../lesson/answerOrder";
  import { hasSeveralRight, isForTeachers, rightAnswers } from "../../../lesson/lesson";
  import AnswerList from "../lessons/AnswerList.svelte";
  import { learn } from "../lessons/learn.svelte";
  import LessonText from "../lessons/LessonText.svelte";
  import { lessonDeck } from "./lessonDeck.svelte";

  const { step, classVote } = $derived(learn);
  const original = $derived(learn.player?.step);
  const isAnswered = $derived(Boolean(learn.player?.chosen));
</script>

{#if step?.question && original?.question}
  {const { text, answers } = $derived(step.question)}
  <section aria-label={t("Prediction")}>
    <h2><LessonText {text} inline /></h2>
    <AnswerList
      answers={answerOrder(original.question).map((index) => ({ index, text: answers[index].text }))}
      chosen={learn.marked}
      several={hasSeveralRight(step.question)}
      right={isAnswered ? rightAnswers(step.question) : []}
      disabled={() => learn.starting || learn.player?.isOnItsWay || isAnswered}
      compact
      results={classVote?.results ?? []}
      voters={classVote?.voters}
      onchoose={(index) => learn.press(index)}
    />
  </section>
{:else if step?.prompt}
  <h2><LessonText text={step.prompt.text} inline /></h2>
{:else if step?.task}
  <p role="status" class={{ good: learn.player?.solved, bad: learn.lost }}>
    {#if learn.player?.solved}{learn.player.isShown ? t("This is one solution.") : t("Solved.")}
    {:else if learn.lost}{learn.lost}
    {:else if learn.player?.wandered && !lessonDeck.solution}<LessonText text={learn.timeStatus} inline />
    {:else if step.task.solution.length > 0 && !learn.player?.running}{t("Try it, or press Forward to see a solution.")}{/if}
  </p>
  {#if lessonDeck.solution}<p class="mono" translate="no">{lessonDeck.solution}</p>{/if}
{:else if step && original}
  {#each step.notes.filter((note, at) => !isForTeachers(original.notes[at] ?? note)) as { label, text }, at (at)}
    <p class="muted note"><b>{tc("label of a note", "{label}:", { label })}</b> <LessonText {text} onButton={!step.isSlide} /></p>
  {/each}
{/if}
