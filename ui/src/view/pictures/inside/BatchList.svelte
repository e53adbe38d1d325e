<!-- The batch that the disk is writing, or the last one that it wrote. It is not modal, so the user can step while it is open. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { t, tc, tn } from "../../../i18n";
  import { batchLines } from "../../../model/inside/batchLines";
  import type { InsideModel } from "../../../model/inside/insideModel";
  import { formatSeconds, formatSize, joinFacts } from "../../../model/words/format";
  import { takeFocus } from "../../widgets/takeFocus";

  interface Props {
    model: InsideModel;
    peerStores: ReadonlyMap<number, number>;
    onclose: () => void;
    oncode?: () => void;
  }

  const { model, peerStores, onclose, oncode }: Props = $props();
  const { batch, missing, role } = $derived(model);
  const lines = $derived(batch ? batchLines(batch.contents, peerStores) : []);
  const count = $derived(lines.reduce((sum, line) => sum + 1 + line.more, 0));

  const summary = $derived.by(() => {
    if (missing === "asking") return t("Asking the store…");
    if (missing === "failed") return t("The store could not be asked. Close it and open it again.");
    if (missing) return t("Events do not show what a batch contains. Only a simulated store can be asked for that.");
    if (role === "down") return t("The store is down, so it has no batch.");
    if (!batch) return t("The store has written no batch since it started.");
    const time = formatSeconds(batch.micros);
    return batch.isWriting
      ? t("The disk has been working on this batch since {time}.", { time })
      : t("The disk is idle. This is the last batch that it wrote, begun at {time}.", { time });
  });
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (the keyboard must be able to scroll it) -->
<section class="batch" aria-label={t("Write batch")} tabindex="0" {@attach takeFocus}>
  <div class="head">
    <h2>
      {t("Write batch")}
      {#if oncode}<button class="as-link" type="button" onclick={oncode}>{tc("source code", "Code")}</button>{/if}
    </h2>
    <button class="btn icon" type="button" aria-label={t("Close")} onclick={onclose}><X aria-hidden="true" /></button>
  </div>
  <p class="muted">{summary}</p>
  {#if batch}
    {const sync = $derived(batch.mustSync ? t("with a sync") : t("without a sync"))}
    <p class="muted">{joinFacts([tn(count, "{count} operation", "{count} operations"), formatSize(batch.sizeBytes), sync])}</p>
    <ol>
      {#each lines as { verb, key, value, more }, at (at)}
        <li>
          <code class="muted" translate="no">{verb}</code>
          <div>
            <div class="key">{key}</div>
            {#if value}<div class="value">{value}</div>{/if}
            {#if more > 0}
              <div class="muted">{tn(more, "{count} more of this kind is not listed", "{count} more of this kind are not listed")}</div>
            {/if}
          </div>
        </li>
      {/each}
    </ol>
  {/if}
</section>

<style>
  .batch {
    margin: 0.2rem 0;
    padding: 0 0.7rem 0.4rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.55rem;
    background: var(--panel);
    font-size: 0.925rem;
    line-height: 1.35;
    overflow: hidden auto;
    overflow-wrap: anywhere;
    scrollbar-width: thin;
  }

  .head {
    position: sticky;
    top: 0;
    display: flex;
    align-items: center;
    justify-content: space-between;
    padding: 0.3rem 0;
    background: var(--panel);
  }

  h2,
  .key {
    margin: 0;
    color: inherit;
    font-size: inherit;
    font-weight: 600;
  }

  .key,
  .value {
    white-space: pre-wrap;
  }

  ol {
    margin: 0.4rem 0 0;
    padding: 0;
  }

  li {
    display: grid;
    grid-template-columns: 3.8rem minmax(0, 1fr);
    gap: 0.4rem;
    padding: 0.25rem 0;
    border-top: 1px solid var(--line);
  }

  code {
    font: inherit;
    font-family: var(--mono);
  }
</style>
