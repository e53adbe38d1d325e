<!-- Checks the open lesson, and then gives its version for students. -->
<script lang="ts">
  import { onDestroy } from "svelte";
  import { sayError, t, tn } from "../../../i18n";
  import { stepsThatLeadTo } from "../../../lesson/attempt";
  import { checkInBackground } from "../../../lesson/backgroundCheck";
  import { isBuiltIn } from "../../../lesson/builtIn";
  import type { CheckedLesson } from "../../../lesson/checkLesson";
  import { exerciseName, exercisesOf, sumPoints, titleOf } from "../../../lesson/homework/exercises";
  import { studentVersion, type StudentVersion } from "../../../lesson/homework/studentVersion";
  import { includedNames } from "../../../lesson/includeSteps";
  import { encodeLessonLink } from "../../../lesson/lessonLink";
  import { parseLesson } from "../../../lesson/parseLesson";
  import { formatSeries } from "../../../model/words/format";
  import { offeredLink } from "../../../source/runs/shareLink";
  import { address } from "../../session/navigation/address";
  import { download, fileNameOf } from "../../widgets/download";
  import { learn } from "./learn.svelte";
  import LessonCheck from "./LessonCheck.svelte";
  import LinkField from "./LinkField.svelte";
  import { keepGrading } from "./openGrading";

  const { hasImageFiles }: { hasImageFiles: boolean } = $props();

  const { source } = learn;
  const lesson = parseLesson(source);
  const exercises = exercisesOf(lesson);
  const isPublic = learn.origin === "course" || isBuiltIn(source) || includedNames(source).length > 0;
  const closing = new AbortController();
  onDestroy(() => closing.abort());

  async function make(): Promise<CheckedLesson | (StudentVersion & { readonly link: string })> {
    const checked = await checkInBackground(lesson, closing.signal);
    const version = checked.mistakes.length === 0 ? studentVersion(source) : null;
    if (!version || version.mistakes.length > 0) return version ? { lesson, mistakes: version.mistakes } : checked;
    // From now on, the teacher finds this version under Learn, even if the lesson's file or draft changes.
    await keepGrading(source);
    return { ...version, link: await offeredLink(encodeLessonLink(version.text), address.with) };
  }

  function chainedTasks(text: string): string {
    const given = parseLesson(text);
    const chained = exercisesOf(given).filter(({ kind, step }) => kind === "task" && stepsThatLeadTo(given, step).length > 0);
    return chained.length > 0 ? formatSeries(chained.map(exerciseName)) : "";
  }

  function save(text: string): void {
    download(text, "text/markdown", `${fileNameOf(t("{title} for students", { title: titleOf(lesson) }))}.md`);
  }
</script>

{#if exercises.length === 0}
  <p role="alert">{t("This lesson has no question and no task, so there is nothing to hand in.")}</p>
{:else}
  {#await make()}
    <LessonCheck check="running" />
  {:then made}
    {#if "link" in made}
      <p>{t("This version has no solutions, right answers, feedback or notes for teachers. Students hand it in with their name.")}</p>
      {#if made.link}
        <LinkField label={t("Link to the homework")} link={made.link} />
      {:else}
        <p role="status">{t("This lesson is too long for a link. Send it as a file, which your students drop on the page.")}</p>
      {/if}
      <div class="button-row">
        <button class={["btn", { primary: !made.link }]} type="button" onclick={() => save(made.text)}>{t("Save as a file")}</button>
      </div>
      <p class="muted">
        {t("Points: {list}. In all: {total}.", {
          list: formatSeries(exercises.map((exercise) => `${exerciseName(exercise)} (${exercise.points})`)),
          total: sumPoints(exercises.map(({ points }) => points)),
        })}
        {#if made.hintsLeftOut > 0}
          {tn(
            made.hintsLeftOut,
            "One hint is left out, because it names a command of the solution.",
            "{count} hints are left out, because they name a command of the solution.",
          )}
        {/if}
        {t("Students see all steps, so open the link once and check that none of them tells an answer.")}
      </p>
      {const chained = $derived(chainedTasks(made.text))}
      {#if chained}
        <p class="wait">
          {t(
            "These begin wherever a student has left the task before, even unsolved: {tasks}. For the same start, begin their block with a scene or with “back to step”.",
            { tasks: chained },
          )}
        </p>
      {/if}
      {#if hasImageFiles}<p class="muted">{t("It does not contain image files. Readers see an image’s description instead.")}</p>{/if}
      {#if isPublic}<p class="wait">
          {t("Students can read the lessons under Learn with their solutions, including those that you have used here.")}
        </p>{/if}
    {:else}
      <p class="bad" role="alert">{t("Correct your lesson first, and then share it as homework.")}</p>
      <LessonCheck check={made} />
    {/if}
  {:catch error}
    <p class="bad" role="alert">{t("Your lesson could not be checked. {reason}", { reason: sayError(error) })}</p>
  {/await}
{/if}
