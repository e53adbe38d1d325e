<!-- The items of the list of events: the cluster's history among the page's own events, newest first, under their dates. -->
<script lang="ts">
  import { locale, t } from "../../../i18n";
  import { localDate } from "../../../model/words/format";
  import { searchEntries, wordSentences } from "../../../model/history/knownHistory";
  import type { HistoryListProps } from "../../session/activity";
  import HistoryEntry from "./HistoryEntry.svelte";
  import { shownHistory } from "./shownHistory.svelte";
  import { todayMicros } from "../../widgets/timeOfDay";

  const { events, row, wanted }: HistoryListProps = $props();

  /** How many entries are shown at first, and added at a time. */
  const pageEntries = 50;

  let entriesMax = $state(pageEntries);
  const allEntries = $derived(shownHistory.known?.entries ?? []);
  const entries = $derived(wanted ? searchEntries(allEntries, wanted) : allEntries);
  const notes = $derived(shownHistory.known?.notes ?? []);
  const ofEntries = $derived(
    entries.slice(-entriesMax).map((entry) => ({ key: `entry ${entry.id}`, micros: Number(entry.timeMicros), entry })),
  );
  // A replay lists its events itself.
  const ofEvents = $derived(
    shownHistory.replay
      ? []
      : events.map((event, at) => ({ key: `event ${event.seq}`, micros: shownHistory.zeroMicros + event.timeMicros, event, at })),
  );
  const items = $derived([...ofEvents, ...ofEntries.toReversed()].sort((a, b) => b.micros - a.micros));

  function describeDay(micros: number): string {
    return new Date(micros / 1000).toLocaleDateString(locale(), { dateStyle: "full" });
  }
</script>

{#if !shownHistory.known}<li class="muted note">{t("Reading the stores' journals…")}</li>{/if}
{#each notes as note, at (at)}<li class="muted note">{wordSentences([note], todayMicros())}</li>{/each}
{#if wanted && items.length === 0}<li class="muted note">{t("No line of this list says this.")}</li>{/if}
{#each items as item, at (item.key)}
  {#if at === 0 || localDate(item.micros) !== localDate(items[at - 1].micros)}<li class="day muted">{describeDay(item.micros)}</li>{/if}
  {#if "entry" in item}<HistoryEntry entry={item.entry} />{:else}{@render row(item.event, item.at)}{/if}
{/each}
{#if entries.length > entriesMax}
  <li class="note"><button class="as-link" type="button" onclick={() => (entriesMax += pageEntries)}>{t("Show earlier")}</button></li>
{/if}

<style>
  .note,
  .day {
    padding: 0.25rem 0.45rem;
    overflow-wrap: anywhere;
  }

  .day {
    font-size: 0.925rem;
    font-weight: 600;
  }
</style>
