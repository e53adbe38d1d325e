<script lang="ts">
  import ChevronFirst from "@lucide/svelte/icons/chevron-first";
  import ChevronLast from "@lucide/svelte/icons/chevron-last";
  import Ellipsis from "@lucide/svelte/icons/ellipsis";
  import GitBranch from "@lucide/svelte/icons/git-branch";
  import Pause from "@lucide/svelte/icons/pause";
  import Play from "@lucide/svelte/icons/play";
  import RotateCcw from "@lucide/svelte/icons/rotate-ccw";
  import StepBack from "@lucide/svelte/icons/step-back";
  import StepForward from "@lucide/svelte/icons/step-forward";
  import type { Component } from "svelte";
  import type { ClassValue } from "svelte/elements";
  import { MediaQuery } from "svelte/reactivity";
  import { t } from "../../../i18n";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { speeds, speedLabel } from "../../session/playbackSpeeds";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { preferences } from "../../session/preferences.svelte";
  import { runs } from "../../session/runs";
  import { stepping } from "../../session/stepping.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import { repeatWhileHeld } from "../../widgets/repeatWhileHeld";
  import PlaybackPosition from "./PlaybackPosition.svelte";
  import { isMoving, timeActions, type TimeAction } from "./timeActions";

  const Strip = $derived(contributions.activity.strip);
  const { play, step, back, tick, nextMessage, nextEvent, previousEvent, first, newest, reset, branches } = timeActions;
  const speed = $derived(speeds[onScreen.speedIndex]);

  const isNarrow = new MediaQuery("max-width: 34rem");
  /** What is rarely used is folded away until it is asked for, or is the way back from the past or to another branch. */
  const showsAll = $derived(preferences.showsAllControls);
  /** Without Step, these are the only way to go on by hand. */
  const showsFineSteps = $derived(showsAll || !stepping.isOffered);

  let overview: HTMLElement;
  /** Its button is gone or disabled afterwards, so the focus goes to the strip. */
  const toNewest: TimeAction = { ...newest, run: () => (overview.querySelector<HTMLElement>("[role=slider]")?.focus(), newest.run()) };

  const branchesTotal = $derived(runs.shownBranches.length);
  /** A press outside the panel closes it before the button is clicked. */
  let wasOpen = false;
  let branchesButton: HTMLButtonElement | undefined = $state();
</script>

{#snippet button(action: TimeAction, look: ClassValue, Icon?: Component)}
  <button class={["btn", look, { icon: Icon }]} type="button" aria-label={Icon && action.name()} title={action.detail()} disabled={!action.isPossible()} onclick={() => action.run()}>
    {#if Icon}<Icon aria-hidden="true" />{:else}{action.name()}{/if}
  </button>
{/snippet}

{#snippet fineSteps()}
  {@render button(nextMessage, "step")}
  {@render button(previousEvent, "", StepBack)}
  {@render button(nextEvent, "", StepForward)}
{/snippet}

<!-- The main buttons never move: whatever comes and goes is beside the strip of the run. -->
<div class={["controls", { all: showsAll, brief: !showsFineSteps && !Strip && arrangement.hasSheets }]} role="group" aria-label={t("Time")}>
  <div class="keys">
    {#if stepping.isOffered}{@render button(back, "step")}{/if}
    {@render button(play, ["play", { main: !stepping.isOffered }], isMoving() ? Pause : Play)}
    {#if stepping.isOffered}{@render button(step, "step primary")}{/if}
    {#if !onScreen.isInferred}
      <button class="btn step" type="button" title={tick.detail()} disabled={!tick.isPossible()} {@attach repeatWhileHeld(tick.run)}>{tick.name()}</button>
    {/if}
    <button class="btn icon" type="button" aria-label={t("More controls")} title={t("More controls: single events, speed, reset and branches")} aria-expanded={showsAll} onclick={() => preferences.setShowsAllControls(!showsAll)}><Ellipsis aria-hidden="true" /></button>
    {#if showsFineSteps && !isNarrow.current}{@render fineSteps()}{/if}
  </div>
  {#if showsFineSteps && isNarrow.current}<div class="keys fine">{@render fineSteps()}</div>{/if}
  <PlaybackPosition />
  <div class="speed" title={t("Speed")}>
    <span class="mono value" aria-hidden="true">{speedLabel(speed)}</span>
    <input
      id="speed"
      type="range"
      min="0"
      max={speeds.length - 1}
      step="1"
      value={onScreen.speedIndex}
      aria-label={t("Speed")}
      aria-valuetext={speedLabel(speed)}
      disabled={!play.isPossible()}
      oninput={(e) => playback.setSpeed(e.currentTarget.valueAsNumber)}
    />
  </div>
  <div class="run">
    <div class="overview" bind:this={overview}>
      <LazyComponent wanted={!Strip} load={() => import("./overview/RunOverview.svelte")} />
      <Strip />
    </div>
    {#if showsAll}{@render button(first, "compact", ChevronFirst)}{/if}
    <!-- Its place is kept, so that the strip does not change its width while the user drags into the past. -->
    <div class="newest">{#if showsAll || onScreen.inPast}{@render button(toNewest, "compact", ChevronLast)}{/if}</div>
    {#if showsAll && !onScreen.lacks(Capability.RESET)}{@render button(reset, "compact", RotateCcw)}{/if}
    {#if contributions.activity.ownsRun && (showsAll || dialogs.branches || branchesTotal > 1)}
      <button
        class="btn icon compact"
        type="button"
        id="branches-button"
        aria-label={branches.name()}
        title={t("Branches, and two futures side by side")}
        aria-haspopup="dialog"
        aria-expanded={dialogs.branches}
        disabled={!branches.isPossible()}
        bind:this={branchesButton}
        onpointerdown={() => (wasOpen = dialogs.branches)}
        onkeydown={() => (wasOpen = dialogs.branches)}
        onclick={() => (dialogs.branches = !wasOpen)}><GitBranch aria-hidden="true" />{#if branchesTotal > 1}{branchesTotal}{/if}</button
      >
    {/if}
  </div>
</div>
<LazyComponent wanted={dialogs.branches && Boolean(branchesButton)} load={() => import("../compare/BranchTree.svelte")}>
  {#snippet children(BranchTree)}<BranchTree anchor={branchesButton!} onclose={() => (dialogs.branches = false)} />{/snippet}
</LazyComponent>

<style>
  .controls {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) clamp(9.5rem, 15cqw, 14rem);
    grid-template-areas:
      "run run run"
      "keys position speed";
    align-items: center;
    gap: 0.1rem 1rem;
    padding: 0.1rem 1rem 0.1rem 0.5rem;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  .keys {
    grid-area: keys;
    display: flex;
    gap: 0.4rem;
  }

  .run {
    grid-area: run;
    /* Its buttons come and go, and move nothing. */
    height: 2.8rem;
    display: flex;
    align-items: center;
    gap: 0.4rem;
  }

  .overview {
    flex: 1;
    min-width: 0;
    min-height: 2.1rem;
  }

  .newest {
    min-width: 2rem;

    @media (pointer: coarse) {
      min-width: 44px;
    }
  }

  .controls > :global(.position) {
    grid-area: position;
  }

  /* It is held, which must neither select its text nor zoom the page. */
  .step {
    touch-action: manipulation;
    -webkit-user-select: none;
    user-select: none;
  }

  .play {
    min-width: 3rem;
  }

  .main {
    background: var(--text);
    border-color: var(--text);
    color: var(--bg);
  }

  .main:hover:not(:disabled) {
    background: var(--muted);
    border-color: var(--muted);
    color: var(--bg);
  }

  .main:disabled {
    background: var(--raised);
    border-color: var(--line-strong);
    color: var(--faint);
  }

  .speed {
    grid-area: speed;
    display: flex;
    align-items: center;
    gap: 0.5rem;
  }

  .controls:not(.all) .speed {
    display: none;
  }

  .speed .value {
    min-width: 3.4rem;
    text-align: right;
  }

  .speed input {
    flex: 1;
    width: 0;
  }

  [aria-expanded="true"] {
    border-color: var(--focus);
  }

  @container playback (min-width: 70rem) {
    .controls {
      grid-template-areas:
        "keys run run"
        "keys position speed";
    }
  }

  /* The buttons have a row of their own. */
  @container playback (max-width: 52rem) {
    .controls {
      grid-template-columns: 9.5rem minmax(0, 1fr);
      grid-template-areas:
        "position run"
        "fine fine"
        "keys keys";
      gap: 0 0.4rem;
      padding-inline: 0.25rem;
    }

    .controls.all {
      grid-template-areas:
        "run run"
        "position speed"
        "fine fine"
        "keys keys";
    }

    .keys.fine {
      grid-area: fine;
      margin-bottom: 0.2rem;
    }

    .keys {
      gap: 0.3rem;
    }

    .step {
      flex: 1 1 auto;
      min-width: 44px;
      padding-inline: 0.3rem;
      line-height: 1.1;
      white-space: normal;
    }
  }

  /* On a phone, the stage needs the height, so there is one row until the user asks for more. */
  @container playback (max-width: 34rem) {
    .controls.brief {
      grid-template: "run keys" / minmax(0, 1fr) auto;

      .keys {
        gap: 0.15rem;
      }

      .play {
        min-width: 44px;
      }

      > :global(.position),
      .newest {
        display: none;
      }
    }
  }
</style>
