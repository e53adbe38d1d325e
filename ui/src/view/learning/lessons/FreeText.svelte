<!-- A question that the reader answers in their own words. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { answerLengthMax } from "../../../lesson/homework/homeworkLink";
  import { learn } from "./learn.svelte";
  import LessonText from "./LessonText.svelte";

  const { text }: { text: string } = $props();

  const id = $props.id();
  const step = $derived(learn.player?.stepIndex ?? 0);
  const written = $derived(learn.answers?.textsAt(step).join("") ?? "");
</script>

<label for={id}><LessonText {text} inline /></label>
{#key step}
  <textarea
    {id}
    class="field"
    rows="6"
    maxlength={answerLengthMax}
    placeholder={t("Your answer")}
    disabled={!learn.takesAnswers}
    value={written}
    oninput={({ currentTarget }) => learn.answers?.answer(step, [currentTarget.value])}></textarea>
{/key}
{#if written.length >= answerLengthMax}
  <p class="bad" role="alert">{t("An answer ends after {count} characters.", { count: answerLengthMax })}</p>
{/if}

<style>
  label {
    display: block;
    margin-bottom: 0.5rem;
    font-weight: 700;
  }

  textarea {
    font: inherit;
    font-size: 1.1rem;
    resize: vertical;
  }
</style>
