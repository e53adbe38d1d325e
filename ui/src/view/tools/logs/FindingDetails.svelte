<!-- What follows the sentence about a finding or a change of leader: its election, the lines that prove it, and what to do next. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t } from "../../../i18n";
  import { placeOf } from "../../../model/words/answerMarkdown";
  import type { Evidence } from "../../../pb/etcdpb/v1/etcdpb_pb";
  import { readExcerpt, shortLine, type LogExcerpt } from "../../../source/logs/logExcerpt";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import AdviceText from "./AdviceText.svelte";
  import { frameElection, playElection, simulateChange, type Change } from "./elections";
  import { openedRecording } from "../../session/openedRecording.svelte";

  interface Props {
    change?: Change;
    evidence: readonly Evidence[];
    advice: readonly string[];
    /** The event that shows a line, or 0. */
    seqOf: (line: Evidence) => number;
    timeOf: (line: Evidence) => string;
  }

  const { change, evidence, advice, seqOf, timeOf }: Props = $props();

  const framedSeq = $derived(openedRecording.shown ? change?.seq : undefined);
  $effect(() => (framedSeq ? untrack(() => change && frameElection(change)) : undefined));

  /** The line whose place in its log is shown. Without an excerpt, a sentence says why there is none. */
  let opened = $state.raw<{ readonly line: Evidence; readonly excerpt: LogExcerpt | string } | null>(null);
  let reading = new AbortController();
  $effect(() => () => reading.abort());

  async function open(line: Evidence): Promise<void> {
    const seq = seqOf(line);
    if (seq > 0) void playback.seek(seq);
    if (seq > 0) sharedSelection.select({ kind: "event", seq });
    reading.abort();
    const { signal } = (reading = new AbortController());
    const readRange = openedRecording.opened?.readRange;
    opened = opened?.line === line ? null : { line, excerpt: readRange ? t("Looking for the line in its log…") : "" };
    if (!opened || !readRange) return;
    const excerpt = await readExcerpt((from, to) => readRange(line.file, from, to, signal), Number(line.line), Number(line.offset)).catch(
      () => t("The log cannot be read again. If it has changed, open it once more."),
    );
    if (!signal.aborted) opened = { line, excerpt };
  }
</script>

{#if change}
  <div class="button-row">
    <button class="btn primary" type="button" onclick={() => void playElection(change)}>{t("Play the election")}</button>
    {#if change.causes[0] !== "unknown" && change.fromStore}
      <button
        class="btn"
        type="button"
        title={t("Opens a simulated cluster shortly before the same fault, to try what would have helped")}
        onclick={() => void simulateChange(change)}
      >
        {t("What if?")}
      </button>
    {/if}
  </div>
{/if}
{#if evidence.length > 0}
  <h3>{t("Evidence")}</h3>
  <ol class="choice-list" aria-label={t("Evidence")}>
    {#each evidence as line, at (at)}
      {const excerpt = $derived(opened?.line === line ? opened.excerpt : "")}
      {const title = $derived(seqOf(line) > 0 ? t("Go to this moment, and show the line in its log") : t("Show the line in its log"))}
      <li>
        <button
          type="button"
          aria-expanded={opened?.line === line}
          title={line.line > 0n ? title : undefined}
          onclick={() => void open(line)}
        >
          <span translate="no">{line.text}</span>
          <span class="muted mono" translate="no">{timeOf(line)} {placeOf(line)}</span>
        </button>
        {#if typeof excerpt !== "string"}
          <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
          <div
            class="log mono"
            role="region"
            aria-label={t("{file}, around line {line}", { file: line.file, line: line.line })}
            tabindex="0"
          >
            {#each excerpt.lines as text, index (index)}
              {const number = $derived(excerpt.first + index)}
              <div translate="no" class={{ here: number === Number(line.line) }} title={text}>
                <span class="muted">{number}</span>
                {shortLine(text)}
              </div>
            {/each}
          </div>
        {:else if excerpt}<p class="muted status" role="status">{excerpt}</p>{/if}
      </li>
    {/each}
  </ol>
{/if}
{#if advice.length > 0}
  <h3>{t("What to do next")}</h3>
  {#each advice as text, at (at)}<p><AdviceText {text} hasLinks /></p>{/each}
{/if}

<style>
  h3,
  p {
    margin: 0;
    overflow-wrap: anywhere;
  }

  h3 {
    margin-top: 0.4rem;
    font-size: 1rem;
  }

  li button[aria-expanded="true"],
  .here {
    background: var(--raised);
  }

  .status {
    padding: 0.25rem 0.45rem;
  }

  .log {
    margin: 0.2rem 0.45rem 0.5rem;
    padding: 0.4rem 0;
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: 0.4rem;
    font-size: 0.85rem;
    white-space: pre;
  }

  .log div {
    width: max-content;
    min-width: 100%;
    padding: 0 0.5rem;
  }
</style>
