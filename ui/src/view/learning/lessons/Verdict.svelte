<!-- Says whether a prediction was right, and if not, which answers were. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import X from "@lucide/svelte/icons/x";
  import { t } from "../../../i18n";
  import type { Answer, Question } from "../../../lesson/lesson";
  import { explainedAnswers } from "../../../lesson/stepFocus";
  import LessonText from "./LessonText.svelte";

  interface Props {
    question: Question;
    /** The indexes of the reader's answers; empty if the reader gave none. */
    chosen: readonly number[];
  }
  const { question, chosen }: Props = $props();

  const right = $derived(question.answers.filter((answer) => answer.right));
  const isRight = $derived(question.answers.every((answer, index) => answer.right === chosen.includes(index)));
  const explained = $derived(explainedAnswers(question, chosen));

  function labelOf(answer: Answer): string {
    if (!answer.right) return t("Wrong:");
    return chosen.length === 0 || chosen.includes(question.answers.indexOf(answer)) ? t("Right:") : t("You missed:");
  }
</script>

{#if chosen.length > 0}
  <span>
    {#if isRight}
      <b class="good"><Check aria-hidden="true" /> {t("Your answer is right.")}</b>
    {:else if chosen.some((index) => question.answers[index]?.right)}
      <b class="bad"><X aria-hidden="true" /> {t("Your answer is only partly right.")}</b>
    {:else}
      <b class="bad"><X aria-hidden="true" /> {t("Your answer is wrong.")}</b>
    {/if}
    {#if right.length < 2}<LessonText text={explained[0]?.feedback ?? ""} linked />{/if}
  </span>
{/if}
{#if right.length > 1}
  {#each explained as answer (answer)}
    <span>
      <b>{labelOf(answer)} <LessonText text={answer.text} inline linked /></b>
      {#if answer.feedback}<br /><LessonText text={answer.feedback} linked />{/if}
    </span>
  {/each}
{:else if right.length === 1 && !isRight}
  <span><b>{t("The right answer is:")}</b> <LessonText text={right[0].text} inline linked /></span>
  {#if chosen.length === 0}<span><LessonText text={right[0].feedback} linked /></span>{/if}
{/if}

<style>
  span {
    display: block;
  }

  span + span {
    margin-top: 0.3em;
  }

  b {
    font-weight: 650;
  }

  b :global(svg) {
    width: 1.1em;
    height: 1.1em;
    vertical-align: -0.18em;
    stroke-width: 3;
  }
</style>
