<!-- Says what a step of homework is worth, and lets the student see what is missing and hand it in. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import { t, tn } from "../../../i18n";
  import { exerciseName, type Exercise } from "../../../lesson/homework/exercises";
  import { attemptsMax, encodeHomework, nameLengthMax } from "../../../lesson/homework/homeworkLink";
  import { parseInline, plainText } from "../../../lesson/richText";
  import { shorten } from "../../../model/state/bytes";
  import { formatSeries } from "../../../model/words/format";
  import { offeredLink } from "../../../source/runs/shareLink";
  import { TooLargeError } from "../../../source/files/readStream";
  import { dialogs } from "../../session/dialogs.svelte";
  import { address } from "../../session/navigation/address";
  import StorageNote from "../../session/shell/StorageNote.svelte";
  import CopyField from "../../widgets/CopyField.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import { download, fileNameOf } from "../../widgets/download";
  import type { SavedAttempt } from "./keptAttempts.svelte";
  import { learn } from "./learn.svelte";
  import { lessonLinkLengthMax } from "../../../lesson/lessonLink";
  import type { KeptAnswers } from "./keptAnswers.svelte";

  const { answers }: { answers: KeptAnswers } = $props();

  const wordsLengthMax = 70;

  /** Of the step that the lesson is heading for, so that an unfolded earlier answer stays open while earlier steps are replayed. */
  const here = $derived(answers.exercises.filter(({ step }) => step === learn.player?.target));
  $effect(() => answers.remember());

  /** By step; null while they are being read. */
  let attempts = $state.raw<readonly (readonly SavedAttempt[])[] | null>(null);
  let madeMillis = 0;
  $effect(() => {
    attempts = null;
    if (dialogs.handIn) void gather();
  });

  async function gather(): Promise<void> {
    await answers.load();
    madeMillis = Date.now();
    attempts = (learn.player && (await learn.attempts?.ofLesson(learn.player))) ?? null;
  }

  function stateOf(exercise: Exercise): { isDone: boolean; words: string } {
    const { kind, step } = exercise;
    if (answers.isOutdated(exercise)) return { isDone: false, words: t("changed, check it") };
    if (kind !== "task") {
      const isDone = answers.textsAt(step).some((text) => text.trim());
      return { isDone, words: isDone ? t("answered") : t("not answered") };
    }
    const isDone = attempts![step].some(({ isSolved }) => isSolved);
    return { isDone, words: isDone ? t("solved") : attempts![step].length > 0 ? t("tried, not solved") : t("not tried") };
  }
  const missing = $derived(
    attempts ? answers.exercises.filter((exercise) => !stateOf(exercise).isDone && !answers.isOutdated(exercise)).length : 0,
  );

  /** Resolves with "" if it is too large. */
  async function makeHash(name: string, saved: NonNullable<typeof attempts>): Promise<string> {
    const { title, exercises } = answers;
    const solvedFirst = (step: number): SavedAttempt[] => saved[step].toSorted((a, b) => Number(b.isSolved) - Number(a.isSolved));
    // A chosen answer that this version lacks stays, so that the teacher decides about it.
    const questions = exercises.flatMap(({ kind, key }) =>
      kind === "task" ? [] : { key, kind, texts: answers.textsOf(key).filter(Boolean) },
    );
    const tasks = exercises.filter(({ kind }) => kind === "task").map(({ key, step }) => ({ key, attempts: solvedFirst(step) }));
    return encodeHomework({ title, name, madeMillis, questions, tasks }).catch((error: unknown) => {
      if (error instanceof TooLargeError) return "";
      throw error;
    });
  }

  /** The hand-in with the name as it is typed now; null until there is one. */
  let made = $state.raw<{ readonly hash: string; readonly link: string } | null>(null);
  const name = $derived(answers.name.trim());
  $effect(() => {
    made = null;
    if (!name || !attempts) return;
    let isCurrent = true;
    void makeHash(name, attempts).then(async (hash) => {
      const link = hash && (await offeredLink(Promise.resolve(hash), address.with));
      if (isCurrent) made = { hash, link };
    });
    return () => (isCurrent = false);
  });

  function save(): void {
    download(`${answers.title}\n${name}\n\n${address.with(made!.hash)}\n`, "text/plain", `${fileNameOf(`${answers.title} ${name}`)}.txt`);
  }

  const wordsOf = ({ kind }: Exercise, texts: readonly string[]): string =>
    formatSeries(texts.map((text) => (kind === "choice" ? plainText(parseInline(text)) : text)));

  function goTo(step: number): void {
    dialogs.handIn = false;
    void learn.player?.goTo(step);
  }
</script>

<div class="bar">
  <span class="muted">
    {here.map((each) => `${exerciseName(each)} · ${tn(each.points, "{count} point", "{count} points")}`).join(", ") || t("Homework")}
  </span>
  <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (dialogs.handIn = true)}>{t("Hand in…")}</button>
</div>
{#each here.filter((exercise) => answers.isOutdated(exercise)) as exercise (exercise)}
  <p class="wait outdated">
    {t("This question has changed since you answered it. Check your answer.")}
    {#if exercise.kind === "choice"}
      {t("You had chosen: {answers}", { answers: wordsOf(exercise, answers.textsOf(exercise.key)) })}
    {/if}
  </p>
{/each}
{#each here.flatMap((exercise) => answers.earlierAnswers(exercise).map((texts) => wordsOf(exercise, texts))) as words, at (at)}
  <details class="earlier">
    <summary>{t("An earlier answer")}</summary>
    <p dir="auto">{words}</p>
  </details>
{/each}

<Dialog bind:open={dialogs.handIn} title={t("Hand in your homework")}>
  {#if attempts}
    <ul aria-label={t("Questions and tasks")}>
      {#each answers.exercises as exercise (exercise)}
        {const { isDone, words } = $derived(stateOf(exercise))}
        <li>
          <button class="as-link nowrap" type="button" onclick={() => goTo(exercise.step)}>{exerciseName(exercise)}</button>
          <bdi class="muted">{shorten(exercise.words, wordsLengthMax)}</bdi>
          <span class={["nowrap", isDone ? "good" : "wait"]}>
            {#if isDone}<Check aria-hidden="true" />{/if}
            {words}
          </span>
        </li>
      {/each}
    </ul>
    {#if missing > 0}
      <p class="wait">
        {tn(missing, "One is still missing. You can hand in without it.", "{count} are still missing. You can hand in without them.")}
      </p>
    {/if}
    {#if attempts.some(({ length }) => length > attemptsMax)}
      <p class="muted">{t("It has {count} attempts at each task: your solutions, and then the newest.", { count: attemptsMax })}</p>
    {/if}
    <label>{t("Your name")} <input class="field" autocomplete="name" maxlength={nameLengthMax} bind:value={answers.name} /></label>
    {#if made?.hash === ""}
      <p class="bad" role="alert">{t("This is too much to hand in. Delete your longest attempts under “Your attempts”.")}</p>
    {:else}
      <p>
        {name
          ? t("Nothing is sent from here. Give your teacher the file or the link. After a change, make a new one.")
          : t("Type your name, and you get a file and a link for your teacher.")}
      </p>
      <div class="button-row">
        <button class="btn primary" type="button" disabled={!made} onclick={save}>{t("Save as a file")}</button>
      </div>
      <CopyField label={t("Link to your hand-in")} text={made?.link ?? ""} action={t("Copy link")} />
      {#if made && (!made.link || made.link.length > lessonLinkLengthMax)}
        <p class="wait">{t("The link is so long that a mail program or a form may cut it. Hand in the file.")}</p>
      {/if}
    {/if}
    <p class="muted">{t("To continue on another day, open the homework again in this browser. It is listed under Learn.")}</p>
    <StorageNote />
  {/if}
</Dialog>

<style>
  .bar,
  li {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 0.7rem;
    font-size: 1rem;
  }

  .bar {
    margin-block: -0.3rem 0.5rem;
  }

  .earlier p {
    margin-top: 0.4rem;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }

  .earlier,
  .outdated,
  .bar :global(~ dialog) {
    font-size: 1rem;
  }

  li {
    padding-block: 0.2rem;
  }

  bdi {
    flex: 1;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }

  li :global(svg) {
    width: 1em;
    height: 1em;
    vertical-align: -0.15em;
  }
</style>
