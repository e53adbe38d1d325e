<!-- What the replay on the stage is about, what it lacks, and its steps. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { eventSentence } from "../../../model/words/describe/events";
  import { formatDate, formatSeconds } from "../../../model/words/format";
  import type { LoggedEvent } from "../../../model/eventLog/eventLog";
  import { wordSentences } from "../../../model/history/knownHistory";
  import { becomes, isRefusal } from "../../../model/words/why/past";
  import { Role } from "../../../pb/sessionpb/v1/event_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { shownHistory } from "./shownHistory.svelte";

  /** The last elections of a replay get a button each. */
  const whyButtonsMax = 3;

  const { replay } = $derived(shownHistory);
  const wallMicros = $derived(Number(replay?.wallMicros ?? 0n));
  // Votes that are granted show in the changes of roles, and on the stage.
  const isStep = (event: LoggedEvent): boolean =>
    isRefusal(event) || (event.message === null && event.kind !== "ticked" && event.kind !== "storeStateReported");
  const steps = $derived(onScreen.eventLog.events.filter(isStep));
  const reached = $derived(steps.findLast(({ seq }) => seq <= onScreen.seq));
  const elections = $derived(steps.filter((event) => becomes(event, Role.LEADER, onScreen.regionId)).slice(-whyButtonsMax));

  // Only the list scrolls along, not the page.
  let list = $state<HTMLOListElement>();
  $effect(() => {
    const item = reached && list?.children.item(steps.indexOf(reached));
    if (list && item instanceof HTMLElement) list.scrollTop = item.offsetTop + item.offsetHeight - list.clientHeight;
  });

  async function askWhy({ seq }: LoggedEvent): Promise<void> {
    await playback.seek(seq);
    panels.inspect({ kind: "event", seq }, "why");
  }

  async function goTo({ seq }: LoggedEvent): Promise<void> {
    await playback.seek(seq);
    sharedSelection.select({ kind: "event", seq });
  }
</script>

{#if replay}
  <section class="column" aria-labelledby="replay-title">
    {#key replay}<h2 id="replay-title">
        {t("Replay of {date} {time}", { date: formatDate(0), time: formatSeconds(steps.at(0)?.timeMicros ?? 0, 0) })}
      </h2>{/key}
    <p>{wordSentences(replay.sentences, wallMicros)}</p>
    {#each replay.notes as note, at (at)}<p class="muted">{wordSentences([note], wallMicros)}</p>{/each}
    {#if elections.length > 0}
      <div class="button-row">
        {#each elections as election (election.seq)}
          <button class="btn" type="button" onclick={() => void askWhy(election)}>
            {t("Why did {store} become leader?", { store: storeName(election.storeId) })}
          </button>
        {/each}
      </div>
    {/if}
    <ol class="choice-list" bind:this={list} aria-label={t("Steps of the replay")}>
      {#each steps as step (step)}
        <li>
          <button
            type="button"
            class={{ muted: step.seq > onScreen.seq }}
            aria-current={step === reached ? "step" : undefined}
            onclick={() => void goTo(step)}
          >
            <span class="mono muted nowrap">{formatSeconds(step.timeMicros)}</span>
            <span>{eventSentence(step)}</span>
          </button>
        </li>
      {/each}
    </ol>
  </section>
{/if}

<style>
  h2 {
    margin: 0;
  }

  p {
    overflow-wrap: anywhere;
  }

  ol {
    position: relative;
    max-height: 40dvh;
    overflow: auto;
  }

  li button {
    display: grid;
    grid-template-columns: max-content minmax(0, 1fr);
    outline-offset: -2px;
  }

  li button[aria-current] {
    border-radius: 0;
    background: var(--raised);
    box-shadow: inset 2px 0 0 var(--text);
  }
</style>
