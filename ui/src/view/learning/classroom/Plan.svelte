<!-- The parts of the lecture, as its notes for teachers mark them: see docs/lecture.md. Each opens the lecture at its first step. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { loadIncluded } from "../../../lesson/includeSteps";
  import { isForTeachers } from "../../../lesson/lesson";
  import { parseLesson, parseTranslatedLesson } from "../../../lesson/parseLesson";
  import { parseBlocks, plainText } from "../../../lesson/richText";
  import { fetchLesson, learn } from "../lessons/learn.svelte";

  const name = "lecture";
  let source = $state("");
  let problem = $state("");

  async function load(): Promise<void> {
    const lecture = await fetchLesson(name);
    problem = typeof lecture === "string" ? lecture : "";
    if (typeof lecture === "string") return;
    await loadIncluded(lecture.text, fetchLesson);
    source = lecture.text;
  }

  const parts = $derived.by(() => {
    const translated = parseTranslatedLesson(source).steps;
    return parseLesson(source).steps.flatMap(({ notes }, step) => {
      const [, minute, skip] = /^Minute (\d+)\.( Skip)?/.exec(notes.find(isForTeachers)?.text ?? "") ?? [];
      const title = plainText(parseBlocks(translated[step].text).slice(0, 1));
      return minute ? { step, title, minute: Number(minute), isOptional: Boolean(skip) } : [];
    });
  });
  const current = $derived(learn.name === name ? parts.findLast(({ step }) => step <= (learn.player?.stepIndex ?? 0)) : undefined);
</script>

<details ontoggle={() => source || load()}>
  <summary>{t("A lecture of 80 or 45 minutes")}</summary>
  {#if problem}<p class="bad" role="alert">{problem}</p>{/if}
  <ol>
    {#each parts as part (part.step)}
      <li aria-current={part === current ? "step" : undefined}>
        <span class="muted">{t("Minute {minute}", { minute: part.minute })}</span>
        <span>
          <button class="as-link" type="button" onclick={() => void learn.open(name, part.step)}>{part.title}</button>
          {#if part.isOptional}<span class="muted">{t("(skip it for 45 minutes)")}</span>{/if}
        </span>
      </li>
    {/each}
  </ol>
</details>

<style>
  ol {
    display: grid;
    gap: 0.4rem;
    margin: 0.5rem 0 0;
  }

  li {
    display: grid;
    grid-template-columns: 6rem 1fr;
    gap: 0.6rem;
    align-items: baseline;
  }

  button {
    text-align: left;
  }

  li[aria-current] {
    font-weight: 650;
  }
</style>
