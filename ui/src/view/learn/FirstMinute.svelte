<!-- What a first visit opens with: a cluster, one sentence and one thing to do. It is a lesson without a card. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { router } from "../navigation/router.svelte";
  import { dialogs } from "../session/dialogs.svelte";
  import { session } from "../session/session.svelte";
  import LessonText from "./LessonText.svelte";
  import { learn } from "./learn.svelte";

  const touch = matchMedia("(pointer: coarse)").matches;
  const step = $derived(learn.player?.step);
  /** What came of the visitor's prediction. */
  let feedback = $state("");

  const guessing = $derived(!!step?.question && learn.player!.answer < 0);
  const waiting = $derived(session.condition.kind === "failed" ? "" : "A cluster of five computers is starting…");
  const headline = $derived(step?.question && guessing && !learn.player!.running ? step.question.text : (step?.text ?? waiting));

  // A prediction, and a command that was answered, lead on by themselves.
  $effect(() => {
    const answer = learn.player?.answer ?? -1;
    const said = step?.question?.answers[answer]?.feedback;
    if (said !== undefined || learn.player?.solved) untrack(() => goOn(said ?? ""));
  });

  /** The way on has the focus, so that Enter is enough. */
  let wayOn: HTMLElement | undefined = $state();
  $effect(() => {
    if (document.activeElement === document.body) wayOn?.focus();
  });

  const openPlayground = () => void router.navigate(router.playground);

  function goOn(said: string): void {
    feedback = said;
    void learn.player?.next();
  }
</script>

<div class="opening">
  <h1 aria-live="polite"><LessonText text={headline} linked /></h1>
  {#if guessing && !learn.player?.running}<p>{touch ? "Tap one of them." : "Click one of them, or press its number."}</p>{:else if feedback}<p><LessonText text={feedback} linked /></p>{/if}
  {#if learn.player?.atEnd}
    <div class="doors">
      <button bind:this={wayOn} class="btn primary" type="button" onclick={() => void learn.open("02-write-done")}>Why does that work?</button>
      <button class="btn" type="button" onclick={openPlayground}>Let me try things</button>
      <button class="btn" type="button" onclick={() => void learn.open()}>I know Raft</button>
    </div>
  {:else if learn.player && step && !step.question && !step.task && !learn.player.running}
    <button bind:this={wayOn} class="btn primary" type="button" onclick={() => goOn("")}>{step.button || "Next"}</button>
  {/if}
  <button class="as-link skip" type="button" onclick={openPlayground}>Skip</button>
  <button class="as-link skip logs" type="button" onclick={() => (dialogs.files = true)}>Explain logs of etcd or TiKV</button>
</div>

<style>
  .opening {
    position: relative;
    display: flex;
    flex-direction: column;
    align-items: center;
    gap: 0.6rem;
    min-height: 12.3rem;
    padding: 3rem 5rem 0.5rem;
    font-size: 1.3rem;
    text-align: center;
  }

  h1 {
    color: var(--text);
    margin: 0;
    font-size: clamp(1.5rem, 3.2vw, 2.3rem);
    line-height: 1.2;
    letter-spacing: -0.01em;
    text-wrap: balance;
  }

  p {
    margin: 0;
    color: var(--muted);
  }

  .btn {
    min-height: 3.2rem;
    padding-inline: 1.6rem;
    font-size: 1.3rem;
  }

  .doors {
    display: flex;
    flex-wrap: wrap;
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
</style>
