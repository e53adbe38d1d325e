<!-- The dare with which the introduction ends, in the playground's row of replies. -->
<script lang="ts" module>
  /** isNew: the user has done nothing since the introduction. isMet stays true when one of the leaders steps down. */
  export const dare = $state({ isNew: true, isMet: false });
</script>

<script lang="ts">
  import { t } from "../../../i18n";
  import { onScreen } from "../../session/onScreen.svelte";

  const { stores } = $derived(onScreen.cluster);
  const running = $derived(stores.filter(({ up }) => up).length);
  /** The stores that run beside the leader could not elect another one. */
  const lacksStores = $derived(running < stores.length && running - 1 <= stores.length / 2);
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
