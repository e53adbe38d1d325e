<!-- What the reader of a task needs: its commands, time, how the attempt stands, and help. -->
<script lang="ts">
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";
  import { tick } from "svelte";
  import { t, tc, tn } from "../../../i18n";
  import { waitCommand, type Task } from "../../../lesson/lesson";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { controls } from "../../session/shell/controls.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { isSmallScreen } from "../../widgets/smallScreen";
  import LessonText from "./LessonText.svelte";
  import { learn } from "./learn.svelte";

  interface Props {
    /** In the page's language. */
    task: Task;
    /** Scrolls the card to an element. */
    reveal: (element: HTMLElement) => void;
  }
  const { task, reveal }: Props = $props();

  const solved = $derived(learn.player?.solved === true);
  const isShown = $derived(learn.player?.isShown === true);
  const isOver = $derived(learn.player?.taskAttempt?.isOver === true);
  const hints = $derived(learn.player?.hints ?? 0);
  const actionsToSolve = $derived(learn.player?.actionsToSolve ?? 0);
  const actions = $derived(learn.player?.actions ?? 0);
  const isHomework = $derived(learn.lesson?.isHomework === true);
  /** An earlier attempt may still be on its way back. */
  const hasBegun = $derived(!!learn.player?.taskAttempt);
  const solution = $derived(learn.origin === "draft" || isHomework ? null : learn.lastSolution);
  const isResumed = $derived(learn.player?.isResumed === true && learn.player.wandered);

  let section: HTMLElement | undefined = $state();
  let help: HTMLElement | undefined = $state();
  $effect(() => {
    if (help && (learn.lost || solved || hints > 0 || isResumed)) reveal(help);
  });

  // The button that has the focus goes away when an attempt ends or begins.
  $effect.pre(() => {
    void [isOver, learn.player?.wandered];
    const next = solved ? "footer .primary" : ".task button";
    if (!section?.contains(document.activeElement)) return;
    void tick().then(() => {
      if (document.activeElement === document.body) section?.closest(".step-card")?.querySelector<HTMLElement>(next)?.focus();
    });
  });
</script>

<section class={["task", { homework: isHomework }]} aria-label={t("Task")} bind:this={section}>
  {#if !isOver}
    {#each task.hints.slice(0, hints) as hint, at (at)}<p class="hint"><LessonText text={hint} linked /></p>{/each}
    <LazyComponent onlyWhenWanted wanted={isHomework} load={() => import("./TaskRules.svelte")} />
    <div class="button-row commands" role="group" aria-label={t("Commands for this task")}>
      {#each learn.offered.filter((command) => command !== waitCommand) as command (command)}
        <button
          class="btn mono"
          type="button"
          translate="no"
          disabled={learn.player?.running || !hasBegun}
          onclick={() => void learn.run(command)}
        >
          {command}
        </button>
      {/each}
      <button
        class={["btn time", { primary: actions > 0 && !onScreen.playing && !learn.lost }]}
        type="button"
        disabled={!hasBegun && !(learn.player?.running && onScreen.seq > 0)}
        onclick={() => (onScreen.playing || learn.player?.running ? playback.toggle() : void learn.run(waitCommand))}
      >
        {#if onScreen.playing}
          <Pause aria-hidden="true" />{t("Pause")}
        {:else}
          <Play aria-hidden="true" /><span class="mono" translate="no">{waitCommand}</span>
        {/if}
      </button>
      <!-- Without a solution, `wait` does not know where a command may be due. -->
      {#if isHomework}
        <button class="btn" type="button" disabled={!hasBegun} onclick={() => void playback.tick()}>
          {tc("button that runs to the next tick", "Tick")}
        </button>
        <button class="btn" type="button" disabled={!hasBegun} onclick={() => void playback.nextMessage()}>{t("Next message")}</button>
      {/if}
      <!-- If a phone has no room for both, it shows the logs, and the card covers the command line. -->
      {#if isSmallScreen() && controls.commandPanel}
        <button class="btn" type="button" title={t("Type a command")} onclick={() => controls.commandPanel?.focus()}>{t("Type…")}</button>
      {/if}
    </div>
  {/if}
  {#if isResumed}<p class="clock">{t("This is your earlier attempt.")}</p>{/if}
  <p role="status" class={{ done: solved && !isShown, lost: learn.lost, clock: !solved && !learn.lost }}>
    {#if solved && isShown}
      {t("You have seen a solution. To solve the task yourself, start it again.")}
    {:else if solved}
      {actionsToSolve > 0 ? tn(actionsToSolve, "Solved with {count} command.", "Solved with {count} commands.") : t("Solved.")}
    {:else}
      <LessonText text={learn.lost || learn.timeStatus} inline />
    {/if}
  </p>
  <div class="button-row" bind:this={help}>
    <LazyComponent wanted={solution !== null} load={() => import("./HandIn.svelte")}>
      {#snippet children(HandIn)}{#if solution}<HandIn attempt={solution} />{/if}{/snippet}
    </LazyComponent>
    {#if learn.player?.wandered || isOver}
      <button class={["btn", { primary: learn.lost }]} type="button" onclick={() => void learn.player?.returnToLesson()}>
        {t("Start the task again")}
      </button>
    {/if}
    {#if !isOver && (hints < task.hints.length || task.solution.length > 0)}
      <button
        class="btn"
        type="button"
        onclick={() => (hints < task.hints.length ? learn.player?.showHint() : void learn.player?.showSolution())}
      >
        {hints === task.hints.length ? t("Show me") : hints === 0 ? t("Hint") : t("Another hint")}
      </button>
    {/if}
    <LazyComponent wanted={!!learn.attempts?.saved.length} stays load={() => import("./AttemptList.svelte")}>
      {#snippet children(AttemptList)}{#if learn.attempts}<AttemptList attempts={learn.attempts} />{/if}{/snippet}
    </LazyComponent>
  </div>
</section>

<style>
  section {
    display: grid;
    gap: 0.5em;
    margin-bottom: 0.6em;
  }

  .button-row {
    gap: 0.4rem;
    font-size: 1.05rem;
  }

  .commands .btn {
    max-width: 100%;
    padding-inline: 0.6rem;
    white-space: normal;
    text-align: left;
  }

  /* As wide with either label, so that nothing moves under the pointer. */
  .time {
    min-width: 6.2rem;
  }

  .hint,
  .lost {
    padding-left: 0.8rem;
    border-left: 3px solid var(--line-strong);
  }

  .lost {
    border-color: var(--bad);
  }

  .clock {
    color: var(--muted);
    font-size: 1rem;
  }

  .done {
    color: var(--good);
    font-weight: 600;
  }

  @media (max-width: 860px), (max-height: 520px) {
    section {
      gap: 0.3em;
      margin-bottom: 0;
    }

    .commands {
      gap: 0.3rem;
      font-size: 0.95rem;
    }

    /* Homework has no buttons for commands, so its few stay in view while the text scrolls. */
    .homework {
      display: contents;

      .commands {
        position: sticky;
        bottom: -0.3rem;
        z-index: 1;
        padding-block: 0.2rem;
        background: var(--panel);
      }
    }
  }
</style>
