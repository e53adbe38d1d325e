<!-- The rows of one page of keys. -->
<script lang="ts">
  import Eye from "@lucide/svelte/icons/eye";
  import Pencil from "@lucide/svelte/icons/pencil";
  import Trash from "@lucide/svelte/icons/trash";
  import { t, tc } from "../../../i18n";
  import { formatBytes } from "../../../model/state/bytes";
  import { formatSize } from "../../../model/words/format";
  import type { KeyRow } from "../../../pb/sessionpb/v1/session_pb";
  import { labelKeys } from "./keyLabels";

  interface Props {
    rows: readonly KeyRow[];
    canWrite: boolean;
    onopen: (row: KeyRow) => void;
    ondelete: (row: KeyRow) => void;
  }

  const { rows, canWrite, onopen, ondelete }: Props = $props();
  const valueLengthMax = 60;
  const labels = $derived(labelKeys(rows.map((row) => row.key)));

  /** The second click of a double click would hit the row that has moved up. */
  function remove(event: MouseEvent, row: KeyRow): void {
    if (event.detail <= 1) ondelete(row);
  }
</script>

<table aria-label={t("Keys")}>
  <thead>
    <tr><th>{t("Key")}</th><th>{t("Value")}</th><th>{t("Region")}</th><th><span class="visually-hidden">{t("Actions")}</span></th></tr>
  </thead>
  <tbody>
    {#each rows as row, at (row.key.join())}
      {const key = $derived(labels[at])}
      <tr>
        <td class="bytes key" translate="no">{key}</td>
        <td class="value">
          <span class="bytes" translate="no">{formatBytes(row.value, valueLengthMax)}</span>
          {#if row.valueSizeBytes > valueLengthMax}<span class="muted nowrap">{formatSize(row.valueSizeBytes)}</span>{/if}
        </td>
        <td class="nowrap region"><span class="muted" aria-hidden="true">#</span>{row.regionId}</td>
        <td class="nowrap actions">
          {#if canWrite}
            <button type="button" aria-label={t("Change {key}", { key })} onclick={() => onopen(row)}>
              <Pencil aria-hidden="true" /><span>{tc("verb", "Change")}</span>
            </button>
            <button type="button" aria-label={t("Delete {key}", { key })} onclick={(event) => remove(event, row)}>
              <Trash aria-hidden="true" /><span>{t("Delete")}</span>
            </button>
          {:else}
            <button type="button" aria-label={t("Show {key}", { key })} onclick={() => onopen(row)}>
              <Eye aria-hidden="true" /><span>{t("Show")}</span>
            </button>
          {/if}
        </td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  thead {
    position: sticky;
    top: 0;
    background: var(--panel);
  }

  td {
    /* Combining marks cannot cover other rows. */
    overflow: hidden;
    vertical-align: middle;
  }

  tbody tr:hover {
    background: var(--raised);
  }

  .bytes {
    white-space: pre-wrap;
    word-break: break-all;
    unicode-bidi: isolate;
  }

  .key {
    width: 36%;
  }

  .region,
  .actions {
    width: 0;
  }

  .actions {
    padding-right: 0;
  }

  button {
    display: inline-flex;
    align-items: center;
    justify-content: center;
    gap: 0.3rem;
    min-height: 1.9rem;
    padding: 0 0.45rem;
    border-radius: 0.4rem;
    color: var(--link);
    font-family: var(--font);
    vertical-align: middle;
    outline-offset: -2px;
    /* The header stays at the top. */
    scroll-margin-top: 2.5rem;
  }

  button:hover {
    background: var(--hover);
  }

  button :global(svg) {
    width: 1rem;
    height: 1rem;
  }

  /* Four columns would leave a few letters for each. So a row has the key above its value, and the rest beside them. */
  @media (max-width: 600px) {
    tr {
      display: grid;
      grid-template: "key region actions" "value region actions" / minmax(0, 1fr) auto auto;
      align-items: center;
      padding: 0.2rem 0;
      border-bottom: 1px solid var(--line);
    }

    td,
    th {
      padding-block: 0;
      border: 0;
    }

    .key,
    .region,
    .actions {
      width: auto;
    }

    tr > :nth-child(1) {
      grid-area: key;
      font-weight: 600;
    }

    tr > :nth-child(2) {
      grid-area: value;
    }

    tr > :nth-child(3) {
      grid-area: region;
    }

    tr > :nth-child(4) {
      display: flex;
      justify-content: flex-end;
      grid-area: actions;
      min-width: 7.6rem;
    }

    button {
      flex-direction: column;
      gap: 0;
      padding: 0.1rem 0.3rem;
    }
  }
</style>
