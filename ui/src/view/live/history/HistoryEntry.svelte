<!-- An entry of the history. If its sentences only count some events, it unfolds to all of them. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import type { Entry, PastEvent } from "../../../pb/journalpb/v1/past_pb";
  import HistoryRow from "./HistoryRow.svelte";
  import { shownHistory } from "./shownHistory.svelte";

  const { entry }: { entry: Entry } = $props();

  const micros = $derived(Number(entry.timeMicros));
  let events = $state.raw<readonly PastEvent[]>([]);
  const isUnfolded = $derived(events.length > 0);

  async function loadMore(): Promise<void> {
    const before = events;
    const more = await shownHistory.details(entry.id, before.length);
    if (events === before) events = [...before, ...more];
  }
</script>

<li>
  <HistoryRow {micros} sameDayMicros={micros} sentences={entry.sentences} replay={entry.replay} isFault={entry.isFault} />
  {#if entry.events > 0}
    <button class="as-link" type="button" aria-expanded={isUnfolded} onclick={() => (isUnfolded ? (events = []) : void loadMore())}>
      {isUnfolded ? t("Hide its events") : tn(entry.events, "Show its {count} event", "Show its {count} events")}
    </button>
  {/if}
  {#if isUnfolded}
    <ol aria-label={t("Its events, oldest first")}>
      {#each events as { timeMicros, sentence, replay }, at (at)}
        <li><HistoryRow micros={Number(timeMicros)} sameDayMicros={micros} sentences={sentence ? [sentence] : []} {replay} /></li>
      {/each}
    </ol>
    {#if events.length < entry.events}<button class="as-link" type="button" onclick={() => void loadMore()}>{t("Show more")}</button>{/if}
  {/if}
</li>

<style>
  .as-link {
    margin: 0 0 0.3rem 5.55rem;
  }

  ol {
    margin: 0 0 0.3rem 0.45rem;
    border-left: 1px solid var(--line-strong);
  }
</style>
