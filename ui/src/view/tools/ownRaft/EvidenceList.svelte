<!-- Numbered events, each of which leads to its moment. -->
<script lang="ts">
  import { fromTest, t } from "../../../i18n";
  import { shorten } from "../../../model/state/bytes";
  import { formatSeconds } from "../../../model/words/format";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import type { Evidence } from "./recordedTest";

  const { evidence }: { evidence: readonly Evidence[] } = $props();

  /** The inspector has the whole message. */
  const quotedLengthMax = 400;

  function goTo({ seq, event: { body } }: Evidence): void {
    // The chart of clients scrolls to a selected operation.
    panels.inspect(body.case === "operationEnded" ? { kind: "operation", id: Number(body.value.id) } : { kind: "event", seq });
    void playback.seek(seq);
  }
</script>

{#if evidence.length > 0}
  <h2>{t("Evidence")}</h2>
  <ol aria-label={t("Evidence")}>
    {#each evidence as piece (piece.number)}
      {const { number, seq, note, event, origin } = $derived(piece)}
      <li>
        <button type="button" aria-current={seq === onScreen.seq} onclick={() => goTo(piece)}>
          <span class={["number", { ahead: seq > onScreen.seq }]}>{number}</span>
          <span>{fromTest(note)} <span class="muted nowrap">· {formatSeconds(Number(event.timeMicros))}</span></span>
          {#if origin.text}<code class="muted" translate="no">{origin.method} {shorten(origin.text, quotedLengthMax)}</code>{/if}
        </button>
      </li>
    {/each}
  </ol>
{/if}

<style>
  ol {
    margin: 0 -0.4rem 0.7rem;
  }

  li button {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0.15rem 0.5rem;
    width: 100%;
    padding: 0.4rem;
    border-radius: 0.5rem;
    text-align: left;

    &:hover,
    &[aria-current="true"] {
      background: var(--raised);
    }
  }

  .number {
    align-self: start;
    width: 1.45rem;
    border: 1.5px solid var(--bad);
    border-radius: 50%;
    background: var(--bad);
    color: var(--panel);
    font-weight: 600;
    line-height: 1.25rem;
    text-align: center;

    &.ahead {
      background: none;
      color: var(--bad);
    }
  }

  code {
    grid-column: 2;
    display: -webkit-box;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 4;
    line-clamp: 4;
    overflow: hidden;
    font: 0.925rem / 1.3 var(--mono);
    word-break: break-all;
  }

  @media (max-height: 800px) {
    code {
      -webkit-line-clamp: 2;
      line-clamp: 2;
    }
  }
</style>
