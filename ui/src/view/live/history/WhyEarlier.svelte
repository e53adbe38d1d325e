<!-- What the journals say about a store's state, which may have begun long before the page was opened. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { findExplainingEntry } from "../../../model/history/knownHistory";
  import { onScreen } from "../../session/onScreen.svelte";
  import HistoryRow from "./HistoryRow.svelte";
  import { shownHistory } from "./shownHistory.svelte";

  const { storeId }: { storeId: number } = $props();

  /** The clocks of the journals and of the picture may differ by this much. */
  const sameMomentMicros = 100_000;

  // Like the rest of the answer, it is about the moment at which it was asked.
  const entry = $derived.by(() => {
    const { known, zeroMicros } = shownHistory;
    const { cluster, nowMicros } = untrack(() => ({ cluster: onScreen.cluster, nowMicros: onScreen.nowMicros }));
    const isUp = cluster.stores.some(({ id, up }) => id === storeId && up);
    return known && findExplainingEntry(known, storeId, isUp, zeroMicros + nowMicros + sameMomentMicros);
  });
</script>

{#if entry}
  <p class="muted">{t("The stores' journals say:")}</p>
  <div><HistoryRow micros={Number(entry.timeMicros)} sentences={entry.sentences} replay={entry.replay} isFault={entry.isFault} /></div>
{:else}
  <p class="muted">{t("The stores' journals do not say how this began.")}</p>
{/if}

<style>
  p {
    margin: 0.5rem 0 0;
  }

  div {
    margin: 0.2rem -0.45rem 0.5rem;
  }
</style>
