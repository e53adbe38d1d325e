<!-- What is known of a real store beside its part in Raft: where it runs, since when, and how much room it has. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { formatAge, formatSize } from "../../../model/words/format";
  import { liveConnection } from "../connection/liveConnection.svelte";
  import { shownHistory } from "../history/shownHistory.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import MemberMetrics from "./MemberMetrics.svelte";

  const { storeId }: { storeId: number } = $props();

  const isIt = (store: { readonly storeId: bigint }): boolean => Number(store.storeId) === storeId;
  const known = $derived(onScreen.hello?.live?.stores.find(isIt));
  const reported = $derived(liveConnection.isSilent ? undefined : liveConnection.status?.stores.find(isIt));
</script>

{#if known?.address}
  <section aria-label={t("Process of {store}", { store: storeName(storeId) })}>
    <h2>{t("Process")}</h2>
    <dl class="property-list short">
      <dt>{t("address")}</dt>
      <dd translate="no">{known.address}</dd>
      <dt>{t("version")}</dt>
      <dd translate="no">{known.version || t("unknown")}</dd>
      {#if reported}
        <dt>{t("uptime")}</dt>
        <dd>{formatAge(Number(reported.uptimeMicros))}</dd>
        <dt>{t("free space")}</dt>
        <dd>
          {reported.totalBytes > 0n
            ? t("{size} of {total}", { size: formatSize(Number(reported.freeBytes)), total: formatSize(Number(reported.totalBytes)) })
            : t("unknown")}
        </dd>
      {/if}
    </dl>
  </section>
{/if}
{#if !shownHistory.replay}<MemberMetrics {storeId} />{/if}
