<!-- Says whether a prediction was right, and if not, which answer was. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import X from "@lucide/svelte/icons/x";
  import { t } from "../../i18n";
  import type { Question } from "../../lesson/lesson";
  import LessonText from "./LessonText.svelte";

  interface Props {
    question: Question;
    /** The index of the reader's answer; beyond the last one if the reader gave none. */
    answer: number;
  }
  const { question, answer }: Props = $props();

  const chosen = $derived(question.answers.at(answer));
  const right = $derived(question.answers.find((a) => a.right));
</script>

{#if chosen}
  <span>
    {#if chosen.right}
      <b class="good"><Check aria-hidden="true" /> {t("Your answer is right.")}</b>
    {:else}
      <b class="bad"><X aria-hidden="true" /> {t("Your answer is wrong.")}</b>
    {/if}
    <LessonText text={chosen.feedback} linked />
  </span>
{/if}
{#if right && !chosen?.right}
  <span><b>{t("The right answer is:")}</b> <LessonText text={right.text} inline linked /></span>
  {#if !chosen}<span><LessonText text={right.feedback} linked /></span>{/if}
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
