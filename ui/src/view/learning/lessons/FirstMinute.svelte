<!-- What a first visit opens with: a cluster, one sentence and one thing to do. It is a lesson without a card. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tc } from "../../../i18n";
  import { offeredCommands } from "../../../lesson/offeredCommands";
  import { router } from "../../session/navigation/router.svelte";
  import { coreStatus } from "../../session/coreStatus.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { takeFocus } from "../../widgets/takeFocus";
  import LessonText from "./LessonText.svelte";
  import Verdict from "./Verdict.svelte";
  import { learn } from "./learn.svelte";
  import { tryThings } from "./tryThings";
  import "./lessonLayout.css";

  const touch = matchMedia("(pointer: coarse)").matches;
  const step = $derived(learn.step);
  /** The visitor's prediction, whose verdict is shown during the step after it. */
  let prediction = $state.raw<{ chosen: readonly number[]; stepIndex: number }>();

  const guessing = $derived(!!step?.question && !learn.player!.chosen);
  const waiting = $derived(onScreen.condition.kind === "failed" || coreStatus.problem ? "" : t("A cluster of five computers is starting…"));
  const headline = $derived(step?.question && guessing && !learn.player!.running ? step.question.text : (step?.text ?? waiting));

  // A prediction, and a command that was answered, lead on by themselves.
  $effect(() => {
    const { player } = learn;
    if (!player) return;
    const { chosen, stepIndex, solved } = player;
    if (step?.question && chosen) prediction = { chosen, stepIndex };
    if ((chosen || solved) && !learn.starting) untrack(() => void player.next());
  });

  /** The way on has the focus, so that Enter is enough. */
  let wayOn: HTMLElement | undefined = $state();
  $effect(() => {
    if (document.activeElement === document.body) takeFocus(wayOn);
  });

  const openPlayground = () => void router.navigate(router.playground);
</script>

<div class="opening step-card column">
  <h1 aria-live="polite"><LessonText text={headline} linked /></h1>
  <p class="muted" role="status">
    {#if guessing && !learn.player?.running}
      <LessonText text={step?.text ?? ""} inline />
      <span>{touch ? t("Tap one of them.") : t("Click one of them, or press its number.")}</span>
    {:else if prediction && learn.player?.stepIndex === prediction.stepIndex + 1}
      <Verdict question={learn.lesson!.steps[prediction.stepIndex].question!} chosen={prediction.chosen} />
    {:else if step?.task && !learn.player?.solved}
      {step.task.failures[learn.player?.taskAttempt?.failure ?? -1]?.reason}
    {/if}
  </p>
  {#if learn.player?.atEnd}
    <div class="button-row doors">
      <button bind:this={wayOn} class="btn primary" type="button" onclick={() => void learn.open("02-write-done")}>{t("Why does that work?")}</button>
      <button class="btn" type="button" onclick={tryThings}>{t("Let me try things")}</button>
      <button class="btn" type="button" onclick={() => void learn.open()}>{t("I know Raft")}</button>
    </div>
  {:else if step?.task && touch}
    <div class="button-row doors" role="group" aria-label={t("Commands for this task")}>
      {#each offeredCommands(step.task) as command (command)}
        <button class="btn mono" type="button" translate="no" onclick={() => void learn.run(command)}>{command}</button>
      {/each}
    </div>
  {:else if learn.player && step && !step.question && !step.task && !learn.player.running}
    <button bind:this={wayOn} class="btn primary" type="button" disabled={learn.starting} onclick={() => void learn.player?.next()}>{step.button || tc("next step of a lesson", "Next")}</button>
  {/if}
  <button class="as-link skip" type="button" onclick={openPlayground}>{t("Skip")}</button>
  <button class="as-link skip logs" type="button" onclick={() => (dialogs.files = true)}>{t("Explain logs of etcd or TiKV")}</button>
</div>

<style>
  .opening {
    position: relative;
    align-items: center;
    min-height: 12.3rem;
    padding: 3rem 5rem 0.5rem;
    font-size: 1.3rem;
    text-align: center;
  }

  h1 {
    margin: 0;
    font-size: clamp(1.5rem, 3.2vw, 2.3rem);
    line-height: 1.2;
    letter-spacing: -0.01em;
    text-wrap: balance;
  }

  p :global(> span) {
    display: inline-block;
    margin: 0;
  }

  .btn {
    min-height: 3.2rem;
    padding-inline: 1.6rem;
    font-size: 1.3rem;
  }

  .btn.mono {
    padding-inline: 0.6rem;
    font-size: 1rem;
  }

  .doors {
    justify-content: center;
    gap: 0.7rem;
  }

  .skip {
    position: absolute;
    top: 1rem;
    right: 1.2rem;
    font-size: 1.1rem;
  }

  .logs {
    right: auto;
    left: 1.2rem;
  }

  @media (max-width: 640px) {
    .opening {
      padding: 4.2rem 1.2rem 0.5rem;
    }
  }

  @media (max-height: 520px) and (min-width: 560px) {
    .opening {
      padding: 3.6rem 1rem 0.5rem;
      font-size: 1.1rem;
    }

    h1 {
      font-size: 1.4rem;
    }

    .skip {
      top: 0.4rem;
      font-size: 1rem;
    }
  }
</style>
