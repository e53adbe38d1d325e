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
  import { t, tc } from "../../i18n";
  import { storeName } from "../../model/describe";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { speeds, speedLabel } from "../session/playbackSpeeds";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { playback } from "../session/playback";
  import { preferences } from "../session/preferences.svelte";
  import { runs } from "../session/runs";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import PlaybackPosition from "./PlaybackPosition.svelte";

  const Strip = $derived(contributions.activity.strip);
  const canStep = $derived(onScreen.can(Capability.STEP));
  const canPlay = $derived(onScreen.can(Capability.PLAY));
  const canGoBack = $derived(onScreen.can(Capability.GO_BACK));
  const atStart = $derived(onScreen.seq <= 1);
  const atHead = $derived(onScreen.seq >= onScreen.headSeq);
  const speed = $derived(speeds[onScreen.speedIndex]);
  const tickStore = $derived(sharedSelection.selected.kind === "store" ? sharedSelection.selected.id : 0);

  /** What is rarely used is folded away until it is asked for, or is the way back from the past or to another branch. */
  const showsAll = $derived(preferences.panels.more === true);

  let branchesOpen = $state(false);
  /** A press outside the panel closes it before the button is clicked. */
  let wasOpen = false;
  let branchesButton: HTMLButtonElement | undefined = $state();
</script>

<div class="controls" class:few={!showsAll}>
  <div class="overview">
    <LazyComponent wanted={!Strip} load={() => import("./overview/RunOverview.svelte")} />
    <Strip />
  </div>
  <div class="playback" role="group" aria-label={t("Time")}>
    <div class="button-row keys">
      {#if showsAll}<button class="btn icon" type="button" aria-label={t("First event")} title={t("First event")} disabled={!canGoBack || atStart} onclick={() => void playback.seek(1)}><ChevronFirst aria-hidden="true" /></button>{/if}
      <button class="btn icon" type="button" aria-label={t("Previous event")} title={t("Previous event (←)")} disabled={!canGoBack || atStart} onclick={() => void playback.previousEvent()}><StepBack aria-hidden="true" /></button>
      <button class="btn icon play" type="button" aria-label={onScreen.playing ? t("Pause") : t("Play")} title={onScreen.playing ? t("Pause (Space)") : t("Play (Space)")} disabled={!canPlay} onclick={() => playback.toggle()}>
        {#if onScreen.playing}<Pause aria-hidden="true" />{:else}<Play aria-hidden="true" />{/if}
      </button>
      <button class="btn icon" type="button" aria-label={t("Next event")} title={t("Next event (→)")} disabled={!canStep} onclick={() => void playback.nextEvent()}><StepForward aria-hidden="true" /></button>
      {#if showsAll || onScreen.inPast}<button class="btn icon" type="button" aria-label={t("Newest event")} title={t("Newest event")} disabled={!canGoBack || atHead} onclick={() => void playback.newest()}><ChevronLast aria-hidden="true" /></button>{/if}
      {#if showsAll && !onScreen.isInferred}<button class="btn" type="button" title={tickStore ? t("Run to the next tick of {store} (T)", { store: storeName(tickStore) }) : t("Run to the next tick (T)")} disabled={!canStep} onclick={() => void playback.tick(tickStore)}>{tc("button that runs to the next tick", "Tick")}</button>{/if}
      {#if showsAll}<button class="btn" type="button" title={t("Run until a message is delivered or lost (M)")} disabled={!canStep} onclick={() => void playback.nextMessage()}>{t("Next message")}</button>{/if}
      {#if showsAll && !onScreen.lacks(Capability.RESET)}<button class="btn icon" type="button" aria-label={t("Reset")} title={t("Reset: restart with the same seed")} disabled={onScreen.condition.kind === "loading" || onScreen.condition.kind === "replaying"} onclick={() => void runs.restartRun()}><RotateCcw aria-hidden="true" /></button>{/if}
      {#if contributions.activity.ownsRun && (showsAll || branchesOpen || runs.branchesTotal > 1)}
        <button
          class="btn icon"
          type="button"
          aria-label={t("Branches")}
          title={t("Branches, and two futures side by side")}
          aria-haspopup="dialog"
          aria-expanded={branchesOpen}
          disabled={!canGoBack}
          bind:this={branchesButton}
          onpointerdown={() => (wasOpen = branchesOpen)}
          onkeydown={() => (wasOpen = branchesOpen)}
          onclick={() => (branchesOpen = !wasOpen)}><GitBranch aria-hidden="true" />{#if runs.branchesTotal > 1}{runs.branchesTotal}{/if}</button
        >
      {/if}
      <button class="btn icon" type="button" aria-label={t("More controls")} title={t("More controls: ticks, messages, reset, branches and checks")} aria-expanded={showsAll} onclick={() => preferences.setPanel("more", !showsAll)}><Ellipsis aria-hidden="true" /></button>
    </div>
    <PlaybackPosition />
    <div class="speed">
      <span class="muted" aria-hidden="true">{t("Speed")}</span>
      <span class="mono value" aria-hidden="true">{speedLabel(speed)}</span>
      <input
        type="range"
        min="0"
        max={speeds.length - 1}
        step="1"
        value={onScreen.speedIndex}
        aria-label={t("Speed")}
        aria-valuetext={speedLabel(speed)}
        disabled={!canPlay}
        oninput={(e) => playback.setSpeed(e.currentTarget.valueAsNumber)}
      />
    </div>
  </div>
</div>
<LazyComponent wanted={branchesOpen} load={() => import("../compare/BranchTree.svelte")}>
  {#snippet children(BranchTree)}<BranchTree anchor={branchesButton!} onclose={() => (branchesOpen = false)} />{/snippet}
</LazyComponent>

<style>
  .overview {
    min-height: calc(32px * var(--zoom));
    padding: 0.35rem 1rem 0;
    border-top: 1px solid var(--line);
    background: var(--panel);
  }

  .playback {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.35rem 1rem;
    padding: 0.45rem 1rem;
    background: var(--panel);
  }

  .keys {
    gap: 0.4rem;
  }

  .play {
    min-width: 3rem;
    background: var(--text);
    border-color: var(--text);
    color: var(--bg);
  }

  .play:hover:not(:disabled) {
    background: var(--muted);
    border-color: var(--muted);
    color: var(--bg);
  }

  .play:disabled {
    background: var(--raised);
    border-color: var(--line-strong);
    color: var(--faint);
  }

  .speed {
    display: flex;
    flex: 1 1 11.5rem;
    align-items: center;
    gap: 0.6rem;
    max-width: 15.8rem;
  }

  .speed .value {
    min-width: 3.4rem;
    text-align: right;
  }

  .speed input {
    flex: 1;
    min-width: 0;
  }

  [aria-expanded="true"] {
    border-color: var(--focus);
  }

  /* With few buttons, the strip of the run fits into their row. Its place stays the same when another one appears. */
  @media (min-width: 1181px) {
    :global([data-text="normal"]) .few {
      display: grid;
      grid-template-columns: min(50rem, 75%) minmax(0, 1fr);
      align-items: center;
      border-top: 1px solid var(--line);

      .overview {
        order: 1;
        padding: 0.2rem 1rem 0 0;
        border: 0;
      }
    }
  }

  @media (max-width: 1180px) {
    .controls:not(.few) .keys {
      flex-basis: 100%;
    }
  }

  /* Two rows: playing and the speed above, single steps and the position below. */
  @media (max-width: 860px) {
    .overview {
      padding-inline: 0.7rem;
    }

    .playback {
      gap: 0.3rem;
      padding: 0.4rem 0.7rem;
    }

    .keys {
      display: contents;
    }

    .few .speed {
      flex-basis: 30%;
    }

    .btn:nth-child(n + 6) {
      order: 1;
    }

    .btn {
      padding-inline: 0.5rem;
    }

    .speed {
      flex-basis: 7.4rem;
      gap: 0.3rem;
      max-width: none;
    }

    .speed > .muted {
      display: none;
    }

    .speed input {
      width: 4rem;
    }
  }
</style>
