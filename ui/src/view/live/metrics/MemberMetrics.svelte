<!-- What a member of an etcd cluster reports about its database, its disk and its connections. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { formatDuration, formatSize } from "../../../model/words/format";
  import { onScreen } from "../../session/onScreen.svelte";
  import { liveConnection } from "../connection/liveConnection.svelte";

  interface Props {
    storeId: number;
  }

  const { storeId }: Props = $props();
  const point = $derived(liveConnection.metrics.findLast((p) => Number(p.timeMicros) <= onScreen.nowMicros) ?? liveConnection.metrics[0]);
  const member = $derived(point?.members.find((m) => Number(m.storeId) === storeId));
  const size = (bytes: bigint) => formatSize(Number(bytes));
</script>

{#if member?.databaseBytes}
  {const sizes = $derived({ size: size(member.databaseBytes), used: size(member.databaseBytesUsed), limit: size(member.databaseBytesMax) })}
  <section aria-label={t("Metrics of {store}", { store: storeName(storeId) })}>
    <h2>{t("Metrics")}</h2>
    <dl class="property-list short">
      <dt>{t("database")}</dt>
      <dd>{member.databaseBytesMax > 0n ? t("{size} of at most {limit}, {used} in use", sizes) : t("{size}, {used} in use", sizes)}</dd>
      {#if member.syncP99Micros > 0n}
        <dt>{t("log syncs")}</dt>
        <dd>{t("99% within {duration}", { duration: formatDuration(Number(member.syncP99Micros)) })}</dd>
      {/if}
      {#if member.commitP99Micros > 0n}
        <dt>{t("database commits")}</dt>
        <dd>{t("99% within {duration}", { duration: formatDuration(Number(member.commitP99Micros)) })}</dd>
      {/if}
      {#each member.roundTrips as { toStore, p99Micros } (toStore)}
        <dt>{t("round trip to {store}", { store: storeName(Number(toStore)) })}</dt>
        <dd>{t("99% within {duration}", { duration: formatDuration(Number(p99Micros)) })}</dd>
      {/each}
    </dl>
  </section>
{/if}
