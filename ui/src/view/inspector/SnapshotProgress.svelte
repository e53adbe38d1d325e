<!-- Snapshots being sent from or to a store, with their progress. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { storeName } from "../../model/describe";
  import { formatSize } from "../../model/format";
  import type { SnapshotTransfer } from "../../model/state";

  interface Props {
    transfers: readonly SnapshotTransfer[];
    storeId: number;
  }

  const { transfers, storeId }: Props = $props();
</script>

{#each transfers as { id, from, to, index, bytesDone, bytesTotal } (`${from}/${id}`)}
  <div class="transfer">
    <label for="snapshot-{from}-{id}">
      {from === storeId ? t("To {store}: state at entry {index}", { store: storeName(to), index }) : t("From {store}: state at entry {index}", { store: storeName(from), index })}
    </label>
    <progress id="snapshot-{from}-{id}" max={Math.max(1, bytesTotal)} value={bytesDone}></progress>
    <span class="mono muted">{t("{size} of {total} received", { size: formatSize(bytesDone), total: formatSize(bytesTotal) })}</span>
  </div>
{/each}

<style>
  .transfer {
    display: flex;
    flex-direction: column;
    gap: 0.25rem;
  }

  progress {
    appearance: none;
    width: 100%;
    height: 8px;
    border: 0;
    border-radius: 4px;
    overflow: hidden;
    background: var(--line);
  }

  progress::-webkit-progress-bar {
    background: var(--line);
  }

  progress::-webkit-progress-value {
    background: var(--snapshot);
  }

  progress::-moz-progress-bar {
    background: var(--snapshot);
  }
</style>
