<!-- What was printed up to a moment, as in a terminal. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { firstIndexWhere } from "../../../model/collections/binarySearch";
  import { formatDecimal } from "../../../model/words/format";
  import type { Line, Output } from "../../../pb/ownraftpb/v1/ownraftpb_pb";

  const { title, output, seq, nowMicros }: { title: string; output: Output | undefined; seq: number; nowMicros: number } = $props();

  const linesAtOnce = 100;
  /** A line can be read after a message that was written later, because they take different pipes. */
  const lateMicrosMax = 10_000;
  const lateLinesMax = 8;

  let wanted = $state(linesAtOnce);
  const lines = $derived(output?.lines ?? []);
  const end = $derived(firstIndexWhere(lines, (line) => line.seq > seq));
  const late = $derived(lines.slice(end, end + lateLinesMax).filter(({ timeMicros }) => timeMicros <= nowMicros + lateMicrosMax));
</script>

{#snippet list(some: readonly Line[])}
  {#each some as line (line)}
    <p class="line" translate="no"><span class="muted">{formatDecimal(Number(line.timeMicros) / 1e6, 3)}</span> {line.text}</p>
  {/each}
{/snippet}

{#snippet missing(count: bigint)}
  <p class="muted">{tn(count, "The recording lacks {count} line here.", "The recording lacks {count} lines here.")}</p>
{/snippet}

<div class="output">
  <h2>{title}</h2>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
  <section aria-label={title} tabindex="0">
    <div>
      {#if end > wanted}
        <button class="as-link" type="button" onclick={() => (wanted *= 4)}>{t("Show earlier lines")}</button>
      {:else if output?.linesBefore}
        {@render missing(output.linesBefore)}
      {:else if end === 0}
        <p class="muted">{t("Nothing up to this moment.")}</p>
      {/if}
      {@render list(lines.slice(Math.max(0, end - wanted), end))}
      {#if late.length > 0}
        <p class="muted late">{t("Just afterwards:")}</p>
        {@render list(late)}
      {:else if output?.linesAfter && end === lines.length}
        {@render missing(output.linesAfter)}
      {/if}
    </div>
  </section>
</div>

<style>
  .output {
    display: flex;
    flex: 1 1 9rem;
    flex-direction: column;
    min-height: 9rem;
  }

  h2 {
    margin-bottom: 0.3rem;
  }

  /* Reversed, it stays scrolled to its end. */
  section {
    display: flex;
    flex: 1;
    flex-direction: column-reverse;
    contain: size;
    padding: 0.4rem 0.5rem;
    overflow: auto;
    border-radius: 0.4rem;
    background: var(--bg);

    > div {
      margin-bottom: auto;
    }
  }

  .line {
    font: 0.925rem / 1.35 var(--mono);
    white-space: pre-wrap;
  }

  .late {
    margin-top: 0.3rem;
    border-top: 1px dashed var(--line-strong);
  }
</style>
