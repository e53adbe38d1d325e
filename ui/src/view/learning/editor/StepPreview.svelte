<!-- The words of the step on the stage, as its readers will see them. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { answerOrder } from "../../../lesson/answerOrder";
  import type { Step } from "../../../lesson/lesson";
  import LessonText from "../lessons/LessonText.svelte";

  const { step }: { step: Step } = $props();

  const { question } = $derived(step);
  const asked = $derived(question ?? step.prompt);
</script>

<details open>
  <summary class="muted">{t("Preview")}</summary>
  <div>
    <p><LessonText text={step.text} linked /></p>
    {#if asked}<p><b><LessonText text={asked.text} inline /></b></p>{/if}
    {#if question}
      <ol>
        {#each answerOrder(question) as index (index)}<li><LessonText text={question.answers[index].text} inline /></li>{/each}
      </ol>
    {/if}
  </div>
</details>

<style>
  div {
    display: grid;
    gap: 0.3rem;
    padding-left: 0.7rem;
    border-left: 3px solid var(--line-strong);
    font-size: 1.1rem;
  }

  ol {
    list-style: upper-alpha inside;
  }
</style>
