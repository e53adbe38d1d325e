<!-- Where playback is. It changes in every frame, so it is laid out and painted apart from everything else. -->
<script lang="ts">
  import { fromCore, t, tc } from "../../../i18n";
  import { formatCount, formatSeconds } from "../../../model/words/format";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { speeds, speedLabel } from "../../session/playbackSpeeds";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";

  const atHead = $derived(onScreen.seq >= onScreen.headSeq);
  // While the stage follows a live cluster, this is a clock.
  const isNow = $derived(contributions.activity.strip !== undefined);
  const time = $derived(formatSeconds(onScreen.nowMicros, isNow ? 0 : 3));
  /** From here on, there is no room to show the same number twice. */
  const longRunEvents = 100_000;
  const count = $derived.by(() => {
    const number = formatCount(onScreen.seq);
    return atHead && onScreen.seq >= longRunEvents ? t("event {number}", { number }) : t("event {number} of {total}", { number, total: formatCount(onScreen.headSeq) });
  });
  const speed = $derived(speeds[onScreen.speedIndex]);
  const note = $derived.by(() => {
    const work = onScreen.status?.work;
    if (work) return work.total > 0n ? t("{work}: {percent}%", { work: fromCore(work.description), percent: Math.floor(Number((work.done * 100n) / work.total)) }) : fromCore(work.description);
    const { text, seq } = contributions.activity.pauseConditions?.lastMet ?? {};
    if (!onScreen.playing && text && seq === onScreen.seq) return t("paused: {condition}", { condition: text });
    if (onScreen.inPast && !onScreen.playing) return contributions.words.inPast;
    if (!onScreen.playing && atHead && contributions.activity.history?.isReplay) return t("end of the replay");
    if (!onScreen.playing) return atHead ? t("paused at the newest event") : tc("playback", "paused");
    // A real cluster has no virtual time, and its playback may be fast while messages are in flight.
    if (!onScreen.capabilities.has(Capability.EXPORT_RUN)) return speed.kind === "fixed" ? t("playing at {speed}", { speed: speedLabel(speed) }) : tc("playback", "playing");
    if (speed.kind === "fixed") return t("virtual time at {speed}", { speed: speedLabel(speed) });
    return onScreen.fastForward ? t("fast: nothing is in flight") : t("slow: messages are in flight");
  });
</script>

<div class="position mono">
  <div>
    <span class={["now", { short: isNow }]}>{#if !contributions.activity.history}<span class="symbol">t =</span>{/if} {time}</span>
    <span class="muted ellipsis">{count}</span>
    <span class={["note ellipsis", { past: onScreen.inPast && !onScreen.playing, working: onScreen.status?.work !== undefined }]} translate="yes">{note}</span>
  </div>
</div>

<style>
  .position {
    height: 2.9em;
  }

  .position > div {
    display: grid;
    grid-template-columns: max-content minmax(0, 1fr);
    column-gap: 0.9rem;
    height: 100%;
    contain: strict;
    background: var(--panel);
    will-change: opacity;
    white-space: nowrap;
    font-variant-numeric: tabular-nums;
  }

  .note {
    grid-column: 1 / -1;
    min-width: 0;
    min-height: 1.45em;
    color: var(--muted);
    font-family: var(--font);
  }

  .note.past {
    color: var(--leader);
  }

  /* One line, below the strip of the run. */
  @container playback (min-width: 70rem) {
    .position {
      height: 1.45em;
    }

    .position > div {
      grid-template-columns: max-content minmax(0, max-content) minmax(0, 1fr);
      align-items: baseline;
    }

    .note {
      grid-column: auto;
    }
  }

  @container playback (max-width: 52rem) {
    .position {
      height: 3rem;
      line-height: 1rem;
    }

    .position > div {
      display: block;
      align-content: center;
    }

    .position span {
      display: block;
      min-height: 0;
      white-space: normal;
    }

    /* Beside a live clock, the number of the event would only flicker over two lines. */
    .now.short + .muted,
    .position .symbol,
    .note:not(.past, .working),
    .position:has(.past, .working) .now {
      display: none;
    }
  }
</style>
