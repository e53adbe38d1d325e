<!-- What the logs show, as `raftplay explain` says it: the findings in their order, of which one is open, and the notes. -->
<script lang="ts">
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import { tick } from "svelte";
  import { t, tn } from "../../../i18n";
  import { formatCount } from "../../../model/words/format";
  import type { Answer, Finding } from "../../../pb/etcdpb/v1/etcdpb_pb";
  import { router } from "../../session/navigation/router.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { playback } from "../../session/playback";
  import AdviceText from "./AdviceText.svelte";
  import CopyAnswer from "./CopyAnswer.svelte";
  import { leaderChanges } from "./elections";
  import FindingDetails from "./FindingDetails.svelte";
  import LeaderChanges from "./LeaderChanges.svelte";
  import { openedRecording } from "../../session/openedRecording.svelte";
  import { wordAnswer, wordPhrase } from "../../../model/words/phrase";
  import { describeUnused } from "../../../source/logs/unusedFiles";

  const { opened, answer, hasEvents, finding: first } = openedRecording;
  const { findings = [], notes = [], recording = 0, title = "" }: Partial<Answer> = $derived(answer ? wordAnswer(answer) : {});
  const changes = $derived(leaderChanges());
  /** The position of the list of all changes. */
  const allChanges = answer?.findings.length ?? 0;
  const hasOtherChanges = $derived(changes.some(({ seq }) => !findings.some((f) => f.recording === recording && Number(f.seq) === seq)));
  const ignored = $derived(opened?.unused && describeUnused(opened.unused).ignored);
  /** -1: none. */
  let open = $state(first);

  const seqHere = (finding: Finding, seq: bigint): number => (finding.recording === recording ? Number(seq) : 0);
  /** Which other recording shows a finding, or -1. A saved file has only one. */
  const elsewhere = (finding: Finding): number =>
    finding.seq > 0n && finding.recording !== recording ? (opened?.answers.findIndex((a) => a?.recording === finding.recording) ?? -1) : -1;

  const titleOf = (at: number): string => wordPhrase(opened?.answers[at]?.titlePhrase, opened?.answers[at]?.title ?? "");

  function toggle(event: Event, at: number): void {
    event.preventDefault();
    // Selecting words of a finding does not fold it.
    if (event.target instanceof Node && getSelection()?.type === "Range" && getSelection()?.containsNode(event.target, true)) return;
    open = open === at ? -1 : at;
    const seq = at === allChanges ? changes.at(-1)?.seq : seqHere(findings[at], findings[at].seq);
    if (open === at && seq) void playback.seek(seq);
    // The finding that closes may have been above it.
    const summary = event.currentTarget as HTMLElement;
    void tick().then(() => summary.scrollIntoView({ block: "nearest" }));
  }

  function show(at: number): void {
    openedRecording.wantedFinding = at;
    if (opened) void router.navigate({ kind: "recording", file: opened.id, cluster: elsewhere(findings[at]) });
  }

  /** After a change of the recording, the finding that was asked for has the focus again. */
  function follow(element: HTMLElement, at: number): void {
    if (at === first && at > 0 && document.activeElement === document.body) element.focus();
  }
</script>

{#snippet details(finding: Finding, at: number)}
  {const other = $derived(elsewhere(finding))}
  {#if other >= 0 && !contributions.of("follows")}
    <div class="button-row">
      <button class="btn primary" type="button" onclick={() => show(at)}>{t("Show {cluster}", { cluster: titleOf(other) })}</button>
    </div>
  {/if}
  <FindingDetails
    change={changes.find(({ seq }) => seq === seqHere(finding, finding.seq))}
    evidence={finding.evidence}
    advice={finding.advice}
    seqOf={(line) => seqHere(finding, line.seq)}
    timeOf={(line) => line.time}
  />
{/snippet}

<section class={["column", { alone: !hasEvents }]} aria-labelledby="answer-title">
  <header>
    <h2 id="answer-title">{t("What the logs show")}</h2>
    <CopyAnswer />
  </header>
  {#if findings.length > 1}<p class="muted">
      {tn(findings.length, "{count} finding:", "{count} findings, the most important one first:")}
    </p>{/if}
  {#each findings as finding, at (at)}
    {#if findings.length === 1 && !hasOtherChanges}
      <p class="sentence">{finding.text}</p>
      {@render details(finding, at)}
    {:else}
      <details open={open === at}>
        <summary {@attach (summary) => follow(summary, at)} onclick={(event) => toggle(event, at)}>
          <ChevronRight aria-hidden="true" /><span class={{ sentence: open === at }}>{finding.text}</span>
        </summary>
        {#if open === at}<div class="body column">{@render details(finding, at)}</div>{/if}
      </details>
    {/if}
  {/each}
  {#if hasOtherChanges}
    <details open={open === allChanges}>
      <summary onclick={(event) => toggle(event, allChanges)}>
        <ChevronRight aria-hidden="true" />
        <span>
          {(opened?.answers.length ?? 0) > 1
            ? t("All changes of leader in {cluster} ({count})", { cluster: title, count: formatCount(changes.length) })
            : t("All changes of leader ({count})", { count: formatCount(changes.length) })}
        </span>
      </summary>
      {#if open === allChanges}<div class="body column"><LeaderChanges inAnswer /></div>{/if}
    </details>
  {/if}
  {#each notes as text, at (at)}<p class="muted"><AdviceText {text} /></p>{/each}
  {#if ignored}<p class="muted">{ignored}</p>{/if}
</section>

<style>
  /* A column in the middle, with the scroll bar at the edge of the page. */
  .alone {
    height: 100%;
    padding: 1.4rem max(1rem, 50% - 25rem) 2rem;
    overflow: auto;
  }

  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 0.4rem;
  }

  h2,
  p {
    margin: 0;
    overflow-wrap: anywhere;
  }

  .sentence {
    font-size: 1.1rem;
    line-height: 1.5;
  }

  details {
    padding-bottom: 0.6rem;
    border-bottom: 1px solid var(--line);
  }

  summary {
    scroll-margin: 0.6rem;
    display: flex;
    gap: 0.3rem;
    overflow-wrap: anywhere;
    cursor: pointer;
  }

  summary :global(svg) {
    flex: none;
    width: 1rem;
    height: 1.5rem;
    color: var(--muted);
  }

  [open] > summary :global(svg) {
    rotate: 90deg;
  }

  details:not([open]) span {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 2;
    line-clamp: 2;
  }

  .body {
    margin-top: 0.6rem;
  }
</style>
