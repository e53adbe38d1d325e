<!-- One step of a lesson: at most two sentences, a question or a task, and the way on. -->
<script lang="ts">
  import { tick, untrack } from "svelte";
  import { t, tc } from "../../../i18n";
  import { answerOrder } from "../../../lesson/answerOrder";
  import { hasSeveralRight, isForTeachers, rightAnswers } from "../../../lesson/lesson";
  import { decodeName } from "../../../lesson/lessonAddress";
  import { lookOf } from "../../../lesson/named";
  import { namedIn } from "../../../lesson/stepFocus";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { preferences } from "../../session/preferences.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { takeFocus } from "../../widgets/takeFocus";
  import AnswerList from "./AnswerList.svelte";
  import LessonText from "./LessonText.svelte";
  import TaskControls from "./TaskControls.svelte";
  import { tryThings } from "./tryThings";
  import Verdict from "./Verdict.svelte";
  import { keepPictureInView } from "./keepPictureInView";
  import { learn } from "./learn.svelte";
  import "./lessonLayout.css";

  const step = $derived(learn.step);
  /** In the original language. */
  const original = $derived(learn.player?.step);
  const number = $derived(learn.numbered.indexOf(learn.item!) + 1);
  const title = $derived(learn.lesson?.title || learn.item?.title || decodeName(learn.name));
  const mistake = $derived(learn.player?.mistake ?? learn.lesson?.mistakes[0] ?? null);

  /** A slide with a title, or one before the lesson has a cluster. */
  const hasWholePage = $derived(step?.isSlide && (step.text.startsWith("#") || !learn.lesson!.steps.some(({ scene }, at) => scene && at <= learn.player!.stepIndex)));

  const answers = $derived(original?.question ? answerOrder(original.question) : []);
  const { classVote } = $derived(learn);
  const follows = $derived(classVote?.follows === true);
  /** Its answers are only saved: nothing says whether they are right. */
  const isHomework = $derived(learn.lesson?.isHomework === true);
  /** The lesson, if its author has dropped it on this page. */
  const own = $derived(learn.origin === "file" && !follows && !!learn.player && !isHomework);
  const waitsForAnswer = $derived(!!step?.question && !!learn.player && (isHomework || !learn.player.chosen) && !classVote?.isInterrupted);
  const several = $derived(!!step?.question && hasSeveralRight(step.question));
  /** Otherwise, the look of the answers would show which of them name something that exists. */
  const namedInAnswers = $derived(original?.question ? namedIn(original.question.answers.map((a) => a.text), learn.player!.lesson, learn.written) : []);
  const answersExist = $derived(namedInAnswers.every((thing) => lookOf(thing, onScreen.cluster, onScreen.regionId)));

  /** On a small screen, what has just appeared is below the fold of the card. */
  function reveal(part: HTMLElement): void {
    void tick().then(() => {
      if (!card) return;
      // If the page is longer than the window, the footer covers the end of the card.
      const footer = card.parentElement!.querySelector("footer")?.getBoundingClientRect().top ?? innerHeight;
      card.scrollBy(0, Math.max(0, part.getBoundingClientRect().bottom + 12 - Math.min(footer, card.getBoundingClientRect().bottom)));
    });
  }

  async function answer(button: HTMLElement, chosen: readonly number[]): Promise<void> {
    const hadFocus = document.activeElement === button;
    learn.player?.choose(chosen);
    await tick();
    if (hadFocus) card?.parentElement?.querySelector<HTMLElement>("footer .primary")?.focus({ preventScroll: true });
  }

  /** A link can open any step, so who has written a stranger's lesson stays in view until the reader does something. */
  let hasActed = $state(false);
  let card: HTMLElement | undefined = $state();
  /** The bar of homework loads later than the text below it. */
  let barHeight = $state(0);
  // "Next" cannot keep the focus while a question waits for its answer.
  $effect(() => {
    if (waitsForAnswer && document.activeElement === document.body) takeFocus(card?.querySelector<HTMLElement>("[aria-pressed]"), { preventScroll: true });
  });
  // A new step is read from its beginning.
  $effect(() => {
    void [original, barHeight];
    untrack(() => {
      // If the card is too small for everything, the title that the reader already knows goes first.
      const text = learn.player?.stepIndex || original?.task ? card?.querySelector<HTMLElement>(".text") : null;
      const covered = card?.querySelector<HTMLElement>(".origin.stays")?.offsetHeight ?? 0;
      card?.scrollTo({ top: text && card.clientHeight < 400 ? text.offsetTop - 4 - covered : 0 });
    });
  });
  // All answers stay in view while votes make them grow, or the card shrinks.
  $effect(() => {
    const list = original && waitsForAnswer && card?.querySelector<HTMLElement>(".question [role=group]");
    if (!list) return;
    const observer = new ResizeObserver(() => card!.clientHeight >= 400 && reveal(list));
    for (const element of [list, card!]) observer.observe(element);
    return () => observer.disconnect();
  });
  $effect(() => original && card && keepPictureInView(original, card.parentElement!));
</script>

<svelte:window onclickcapture={() => (hasActed = true)} onkeydowncapture={() => (hasActed = true)} />

<div class={["card step-card", { "whole-page": hasWholePage }]}>
  <div class="content" bind:this={card}>
    <nav>
      <button class="as-link" type="button" onclick={() => void learn.open()}>{t("All lessons")}</button>
      {#if number > 0}<span class="muted">{t("Lesson {number} of {total}", { number, total: learn.numbered.length })}</span>{:else if learn.course.includes(learn.item!)}<span class="muted">{t("Challenge")}</span>{/if}
      {#if learn.player && !follows}<button class="as-link" type="button" disabled={learn.starting} title={t("Continue with this cluster in the playground")} onclick={tryThings}>{t("Let me try things")}</button>{/if}
    </nav>
    {#if learn.isFromStranger}<p class={["note origin", { stays: !hasActed }]}>{t("This lesson comes from a link. Its sender wrote it, not raftplay.")}</p>{/if}
    <h2><LessonText text={title} inline /></h2>
    <div bind:offsetHeight={barHeight}>
      <LazyComponent onlyWhenWanted wanted={isHomework} load={() => import("./HomeworkBar.svelte")}>
        {#snippet children(HomeworkBar)}{#if learn.answers}<HomeworkBar answers={learn.answers} />{/if}{/snippet}
      </LazyComponent>
    </div>
    {#if !learn.player || !step}
      {#if learn.error}<p class="mistake" role="alert">{learn.error}</p>{:else}<p class="muted">{t("The cluster is starting…")}</p>{/if}
    {:else}
      {#if learn.player.stepIndex === 0}<p class="muted"><LessonText text={learn.lesson!.promise} /></p>{/if}
      <p class="text"><LessonText text={step.text} linked /></p>

      {#if step.question && classVote?.isInterrupted}
        {#if !follows}<p class="note">{t("The lesson’s question returns when you end your own.")}</p>{/if}
      {:else if step.question}
        <section class="question" aria-label={isHomework ? t("Question") : t("Prediction")}>
          <h3><LessonText text={step.question.text} inline linked /></h3>
          {#if several && waitsForAnswer}<p class="note">{follows ? t("Several answers are right. Each tick is part of your vote at once.") : t("Several answers are right. Tick each right one.")}</p>{/if}
          <AnswerList
            answers={answers.map((index) => ({ index, text: step.question!.answers[index].text }))}
            chosen={learn.marked}
            {several}
            right={waitsForAnswer ? [] : rightAnswers(step.question)}
            disabled={(index) => (follows ? !classVote?.open : isHomework ? !learn.takesAnswers : learn.starting || (!waitsForAnswer && (several || !learn.marked.includes(index))))}
            results={classVote?.results ?? []}
            voters={classVote?.voters}
            compact={preferences.textSize !== "normal"}
            linked={!waitsForAnswer || (answersExist && "neutral")}
            onchoose={(index) => learn.press(index)}
          />
          <!-- Screen readers announce only what changes in an element that was already there. -->
          <p class="feedback" role="status">
            {#if !waitsForAnswer}
              <span {@attach reveal}><Verdict question={step.question} chosen={learn.player.chosen ?? []} /></span>
            {:else if follows && classVote?.open}{classVote.chosen.length === 0 ? (classVote.results.length > 0 ? t("What do you think now?") : t("What do you think?")) : t("Your teacher will show the answers. Until then, you can change yours.")}{/if}
          </p>
          {#if waitsForAnswer && !classVote && !isHomework}
            <button class="as-link" type="button" disabled={learn.starting} onclick={(event) => answer(event.currentTarget, [])}>{t("I don’t know")}</button>
          {/if}
        </section>
      {/if}

      <LazyComponent onlyWhenWanted wanted={!!step.prompt} load={() => import("./FreeText.svelte")}>
        {#snippet children(FreeText)}{#if step.prompt}<div class="question"><FreeText text={step.prompt.text} /></div>{/if}{/snippet}
      </LazyComponent>

      {#if step.task}<TaskControls task={step.task} {reveal} />{/if}

      {#each step.notes as note, at}
        {#if !isForTeachers(original!.notes[at] ?? note)}
          <p class="note"><b>{tc("label of a note", "{label}:", { label: note.label })}</b> <LessonText text={note.text} /></p>
        {:else if !classVote}
          <details class="note"><summary>{note.label}</summary><p><LessonText text={note.text} /></p></details>
        {/if}
      {/each}
      {#if mistake && !own && learn.check !== "running"}<p class="mistake" role="alert">{t("Line {line} of the lesson: {mistake}", { line: mistake.line, mistake: mistake.sentence })}</p>{/if}
    {/if}
    {#if own}
      <LazyComponent wanted load={() => import("./LessonCheck.svelte")}>
        {#snippet children(LessonCheck)}<LessonCheck check={learn.check} showsRevision={false} quiet={learn.player?.stepIndex !== 0} />{/snippet}
      </LazyComponent>
      {#if learn.mistakes.length > 0}<p class="note advice">{t("Correct the file, and drop it on the page again.")}</p>{/if}
    {/if}
  </div>

  {#if learn.player && step && !follows}
    {#if learn.player.wandered && !step.task}
      <p class="wandered">{t("You have tried something of your own.")} <button class="as-link" type="button" onclick={() => void learn.player?.returnToLesson()}>{t("Back to the lesson")}</button></p>
    {/if}
    <footer>
      <button class="btn" type="button" disabled={learn.starting || learn.player.stepIndex === 0} onclick={() => void learn.back()}>{tc("previous step of a lesson", "Back")}</button>
      {#if classVote && !isHomework && waitsForAnswer && !learn.player.running}
        <button class={["btn", { primary: classVote.results.length > 0 }]} type="button" disabled={learn.starting} onclick={(event) => answer(event.currentTarget, [])}>{t("Show what is right")}</button>
      {:else if several && !isHomework && waitsForAnswer && !learn.player.running}
        <button class="btn primary" type="button" disabled={learn.starting || learn.marked.length === 0} onclick={(event) => answer(event.currentTarget, learn.marked)}>{t("Check my answers")}</button>
      {:else if learn.player.atEnd && !learn.player.running}
        {#if isHomework}
          <button class="btn primary" type="button" onclick={() => (dialogs.handIn = true)}>{t("Finish…")}</button>
        {:else if learn.following}
          <button class={["btn", { primary: !step.task || learn.player.solved }]} type="button" onclick={() => void learn.next()}>{t("Next lesson")}</button>
        {:else}
          <button class={["btn", { primary: !step.task }]} type="button" onclick={() => void learn.open()}>{t("All lessons")}</button>
        {/if}
      {:else}
        <button class={["btn", { primary: !step.task || learn.player.solved }]} type="button" disabled={learn.starting || (!learn.player.running && !learn.player.canContinue)} onclick={() => void learn.next()}>
          {learn.player.running ? t("Skip ahead") : step.task && !learn.player.solved ? t("Skip the task") : step.button || tc("next step of a lesson", "Next")}
        </button>
      {/if}
      <ol class="dots" aria-label={t("Step {number} of {total}", { number: learn.player.stepIndex + 1, total: learn.player.lesson.steps.length })}>
        {#each learn.player.lesson.steps as _, at}<li class={{ done: at <= learn.player.stepIndex }}></li>{/each}
      </ol>
    </footer>
  {/if}
</div>

<style>
  .card {
    display: grid;
    grid-template-rows: minmax(0, 1fr);
    height: 100%;
    min-height: 0;
    font-size: 1.25rem;
  }

  .content {
    position: relative;
    overflow: auto;
    padding: 1.1rem 1.3rem;
  }

  nav {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 1rem;
    font-size: 1rem;
  }

  h2 {
    color: var(--text);
    margin: 0.7rem 0 0.9rem;
    font-size: 1.7rem;
    line-height: 1.2;
    letter-spacing: -0.01em;
    text-wrap: balance;
  }

  p {
    margin: 0 0 0.8rem;
  }

  .question {
    margin-top: 1.1rem;
    padding: 0.9rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.8rem;
    background: var(--raised);
  }

  h3 {
    margin: 0 0 0.7rem;
    font-size: 1.25rem;
  }

  .feedback {
    margin: 0;
  }

  .feedback > span {
    display: block;
  }

  .note {
    color: var(--muted);
    font-size: 1rem;
  }

  .origin {
    margin: 0.4rem 0 0.3rem;
    padding-left: 0.6rem;
    border-left: 3px solid var(--leader);
  }

  .stays {
    position: sticky;
    top: 0;
    z-index: 1;
    background: var(--panel);
  }

  .advice {
    margin-top: 0.5rem;
  }

  .mistake {
    color: var(--bad);
    font-size: 1rem;
  }

  .wandered {
    margin: 0;
    padding: 0.6rem 1.3rem;
    border-top: 1px solid var(--line);
    background: var(--raised);
    font-size: 1rem;
  }

  footer {
    position: sticky;
    bottom: 0;
    background: var(--panel);
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.6rem;
    padding: 0.9rem 1.3rem;
    border-top: 1px solid var(--line);
  }

  .dots {
    display: flex;
    flex: 1;
    gap: min(0.35rem, 1%);
    min-width: 5rem;
  }

  .dots li {
    flex: 1;
    max-width: 2rem;
    height: 0.35rem;
    border-radius: 1rem;
    background: var(--line-strong);
  }

  .dots .done {
    background: var(--focus);
  }

  /* Large text on a projector: the room goes to the step, not to the title and the frames. */
  @media (min-width: 861px) and (max-height: 900px) {
    :global(:is([data-text="larger"], [data-text="largest"])) .card {
      line-height: 1.25;

      .content,
      footer {
        padding: 0.5rem 0.9rem;
      }

      h2 {
        margin: 0.2rem 0 0.5rem;
        font-size: 1em;
      }

      .question {
        --answer-padding: 0.25rem 0.6rem;
        margin-top: 0;
        padding: 0 0 2rem;
        border: 0;
        background: none;
      }
    }
  }

  @media (max-width: 860px), (max-height: 520px) {
    .card {
      font-size: 1.15rem;
      line-height: 1.4;
    }

    .content {
      padding: 0 0.9rem 0.3rem;
      scroll-padding-bottom: 3.6rem;
    }

    nav {
      min-height: 2.4rem;
    }

    h2 {
      margin: 0 0 0.4rem;
      font-size: 1.25rem;
    }

    p {
      margin-bottom: 0.5rem;
    }

    .question {
      margin-top: 0;
      padding: 0;
      border: 0;
      background: none;
    }

    h3 {
      margin-bottom: 0.4rem;
      font-size: 1em;
    }

    footer,
    .wandered {
      padding: 0.3rem 0.9rem;
    }
  }
</style>
