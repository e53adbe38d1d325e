<!-- What a member of an etcd cluster reports about its database, its disk and its connections. -->
<script lang="ts">
  import { storeName } from "../../model/describe";
  import { formatDuration, formatSize } from "../../model/format";
  import { session } from "../session/session.svelte";
  import { liveConnection } from "./liveConnection.svelte";

  interface Props {
    storeId: number;
  }

  const { storeId }: Props = $props();
  const point = $derived(liveConnection.metrics.findLast((p) => Number(p.timeMicros) <= session.nowMicros) ?? liveConnection.metrics[0]);
  const member = $derived(point?.members.find((m) => Number(m.storeId) === storeId));
  const size = (bytes: bigint) => formatSize(Number(bytes));
</script>

{#if member?.databaseBytes}
  <section aria-label="Metrics of {storeName(storeId)}">
    <h2>Metrics</h2>
    <dl class="property-list short">
      <dt>database</dt>
      <dd>{size(member.databaseBytes)}{member.databaseBytesMax > 0n ? ` of at most ${size(member.databaseBytesMax)}` : ""}, {size(member.databaseBytesUsed)} in use</dd>
      {#if member.syncP99Micros > 0n}
        <dt>log syncs</dt>
        <dd>99% within {formatDuration(Number(member.syncP99Micros))}</dd>
      {/if}
      {#if member.commitP99Micros > 0n}
        <dt>database commits</dt>
        <dd>99% within {formatDuration(Number(member.commitP99Micros))}</dd>
      {/if}
      {#each member.roundTrips as { toStore, p99Micros } (toStore)}
        <dt>round trip to {storeName(Number(toStore))}</dt>
        <dd>99% within {formatDuration(Number(p99Micros))}</dd>
      {/each}
    </dl>
  </section>
{/if}
