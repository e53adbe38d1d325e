<!-- The dare with which the introduction ends, in the playground's row of replies. -->
<script lang="ts" module>
  /** isNew: the user has done nothing since the introduction. isMet stays true when one of the leaders steps down. */
  export const dare = $state({ isNew: true, isMet: false });
</script>

<script lang="ts">
  import { t } from "../../../i18n";
  import { hasQuorum, majorities } from "../../../model/state/members";
  import { onScreen } from "../../session/onScreen.svelte";

  /** Stores are down, and the rest could not elect a second leader without the first. */
  const lacksStores = $derived.by(() => {
    const { cluster, region } = onScreen;
    const running = cluster.stores.flatMap(({ id, up }) => (up ? id : []));
    if (!region || running.length === cluster.stores.length) return false;
    const others = running.filter((id) => id !== (region.leader?.storeId ?? running[0]));
    return !hasQuorum(majorities(region.region, others));
  });
</script>

<p class={{ alone: dare.isNew }} role="status">
  {#if dare.isMet}
    <b class="good">{t("You have made two leaders.")}</b>
    {t("That is safe: the older one can confirm no write.")}
  {:else}
    <b>{t("Can you make two leaders?")}</b>
    {lacksStores ? t("Hint: that takes more running stores. Restart one.") : t("Hint: a leader that is cut off misses the next election.")}
  {/if}
</p>

<style>
  b:not(.good) {
    color: var(--focus);
  }

  /* At first, the earlier commands are only those of the introduction. */
  .alone ~ :global([aria-expanded="false"]) {
    display: none;
  }
</style>
