<!-- An entry of the history, or one of its events: a time and some sentences. A click replays it. -->
<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { formatMoment } from "../../../model/words/format";
  import { wordSentences } from "../../../model/history/knownHistory";
  import type { ReplayKey, Sentence } from "../../../pb/journalpb/v1/past_pb";
  import { shownHistory } from "./shownHistory.svelte";
  import { todayMicros } from "../../widgets/timeOfDay";

  interface Props {
    micros: number;
    /** The date is left out on this day. */
    sameDayMicros?: number;
    sentences: readonly Sentence[];
    replay: ReplayKey | undefined;
    isFault?: boolean;
  }

  const { micros, sameDayMicros = todayMicros(), sentences, replay, isFault = false }: Props = $props();

  const first = $derived(wordSentences(sentences.slice(0, 1), micros));
  // It begins with the space between two sentences, if the language has one.
  const rest = $derived(wordSentences(sentences, micros).slice(first.length));
  const shown = $derived(shownHistory.replay?.key);
  const isShown = $derived(shown !== undefined && shown.entryId === replay?.entryId && shown.regionId === replay.regionId);
</script>

{#snippet content(isButton: boolean)}
  <span class="time mono muted">{formatMoment(micros, sameDayMicros)}</span>
  <span>
    <span class={{ bad: isFault }}>{first}</span>{rest}
    {#if isButton}<span class="replay">{tc("verb", "Replay")}</span>{/if}
  </span>
{/snippet}

{#if replay && shownHistory.canReplay}
  <button
    class="row"
    type="button"
    aria-current={isShown}
    data-replay={replay.entryId}
    title={t("Replays this on the stage")}
    onclick={() => void shownHistory.play(replay)}
  >
    {@render content(true)}
  </button>
{:else}
  <div class="row">{@render content(false)}</div>
{/if}

<style>
  .row {
    display: grid;
    grid-template-columns: 4.6rem minmax(0, 1fr);
    gap: 0.5rem;
    width: 100%;
    padding: 0.25rem 0.45rem;
    border-radius: 0.4rem;
    text-align: left;
    overflow-wrap: anywhere;
  }

  button:hover {
    background: var(--hover);
  }

  button:focus-visible {
    outline-offset: -2px;
  }

  button[aria-current="true"] {
    border-radius: 0;
    background: var(--raised);
    box-shadow: inset 2px 0 0 var(--text);
  }

  .time {
    overflow-wrap: normal;
  }

  .replay {
    color: var(--link);
    white-space: nowrap;
  }
</style>
