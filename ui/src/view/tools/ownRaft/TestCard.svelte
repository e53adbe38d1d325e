<!-- The result of a test: the first broken rule, or else why it has failed, stalled or ended early, or else how much it proves. -->
<script lang="ts">
  import { fromTest, t } from "../../../i18n";
  import { formatDuration } from "../../../model/words/format";
  import { formatRoute, lessonRoute } from "../../../model/navigation/route";
  import { rulesOfFindings } from "../../../model/words/rules/figure2";
  import { noSelection } from "../../../model/navigation/selection";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import CandidateList from "./CandidateList.svelte";
  import EvidenceList from "./EvidenceList.svelte";
  import { shownTest } from "./shownTest.svelte";
  import TestCoverage from "./TestCoverage.svelte";

  const test = $derived(shownTest());
  const { report, evidence, findings, earlyEnd, gaps, resultSeq } = $derived(test);
  const { violation, lab, diagnosis } = $derived(report);
  const candidates = $derived(diagnosis?.candidates ?? []);
  const failure = $derived(lab?.failure);
  const phase = $derived(report.phases.findLast(({ seq }) => seq <= onScreen.seq));

  function goToResult(): void {
    sharedSelection.select(noSelection);
    void playback.seek(resultSeq);
  }
</script>

{#snippet quote(label: string, text: string)}
  <p><b>{label}</b> <span class="quoted" translate="no">{text}</span></p>
{/snippet}

{#snippet handler()}
  {#if lab?.handler}{@render quote(t("The function involved:"), lab.handler)}{/if}
{/snippet}

{#snippet lessonLink(name: string, label: string)}
  {#if name}<p><a class="as-link" href={formatRoute(lessonRoute(encodeURIComponent(name)))}>{label}</a></p>{/if}
{/snippet}

{#snippet support(finding: (typeof findings)[number])}
  {@render lessonLink(finding.lesson, t("The lesson about this"))}
  <EvidenceList evidence={finding.evidence} />
{/snippet}

{#snippet howFar()}
  {#if diagnosis?.howFar}<p><b>{t("How far it gets:")}</b> {fromTest(diagnosis.howFar)}</p>{/if}
{/snippet}

{#snippet wait()}
  {#each findings as finding, at (at)}
    {#if at === 0}
      <h2>{t("What the cluster was doing")}</h2>
      <p class="what long">{fromTest(finding.what)}</p>
      {@render handler()}
      {@render support(finding)}
    {:else if finding.evidence.length === 0}
      <p>{fromTest(finding.what)}</p>
    {:else}
      <details><summary>{fromTest(finding.what)}</summary>{@render support(finding)}</details>
    {/if}
  {/each}
  <CandidateList {candidates} />
{/snippet}

<div class="test-card">
  <div class="text">
    {#if diagnosis?.crash.length}{@render quote(t("A node has printed:"), diagnosis.crash.join("\n"))}{/if}
    {#if violation && findings.length > 0}
      <h2 class="bad">{t("No progress")}</h2>
      <p class="what">{fromTest(violation.what)}</p>
      {@render howFar()}
      {@render wait()}
    {:else if violation?.rule}
      {const rule = $derived(violation.rule)}
      {const inPanel = $derived(rulesOfFindings[rule.name]?.[0])}
      <h2 class="bad">{t("The first mistake")}</h2>
      {#each violation.what.split("\n") as line, at (at)}<p class={{ what: at === 0 }}>{fromTest(line)}</p>{/each}
      {@render handler()}
      {@render howFar()}
      {#if diagnosis?.window}<p>{fromTest(diagnosis.window)}</p>{/if}
      {#if failure}
        {const duration = $derived(formatDuration(Math.max(0, Number(failure.timeMicros - (test.eventAt(resultSeq)?.timeMicros ?? 0n)))))}
        {@render quote(t("The course's test failed {duration} later:", { duration }), fromTest(failure.text))}
      {:else if lab}
        <p>{t("The course's test passed nevertheless.")}</p>
      {/if}
      <p><b>{t("The rule ({section} of the paper):", { section: fromTest(rule.section) })}</b> {fromTest(rule.statement)}</p>
      <p><b>{t("What can go wrong:")}</b> {fromTest(rule.consequence)}</p>
      {#if inPanel}<p>
          <button class="as-link" type="button" onclick={() => panels.showRule(inPanel)}>{t("Show it among the paper’s rules")}</button>
        </p>{/if}
      {@render lessonLink(rule.lesson, t("The lesson about this rule"))}
      <CandidateList {candidates} />
      <EvidenceList {evidence} />
    {:else if failure}
      <h2 class="bad">{t("The course's test failed")}</h2>
      <p class="quoted" translate="no">{fromTest(failure.text)}</p>
      {#if failure.crash.length > 0}{@render quote(t("Go printed:"), failure.crash.join("\n"))}{/if}
      {@render howFar()}
      {@render wait()}
    {:else if earlyEnd}
      <h2 class="bad">{t("The test did not finish")}</h2>
      <p class="what long">{fromTest(earlyEnd)}</p>
      <p>{t("No rule was broken until then.")}</p>
    {:else if !lab && findings.length > 0}
      <h2 class="bad">{t("The cluster stalled")}</h2>
      <p class="what">{t("The test waited in vain for a leader or a write.")}</p>
      {@render howFar()}
      {@render wait()}
      <p>{t("None of the rules that could be checked was broken.")}</p>
    {:else if gaps.length > 0}
      <h2>{t("The test was incomplete")}</h2>
      {#each gaps as gap, at (at)}<p class={{ what: at === 0 }}>{fromTest(gap)}</p>{/each}
      {@render howFar()}
      <p>{t("None of the rules that could be checked was broken.")}</p>
    {:else}
      <h2>{t("Result of the test")}</h2>
      {#if lab}
        <p class="what">{t("The course's test passed, and no mistake was found.")}</p>
        <p>{t("That holds for this run, and for the rules that could be checked. Another run may still find one.")}</p>
      {:else}
        <p class="what">{t("No mistake was found.")}</p>
        <p>{t("That holds for this run, and for the rules that could be checked. Another seed may still find one.")}</p>
      {/if}
      {@render howFar()}
      {@render wait()}
    {/if}
    {#if violation && earlyEnd}<p class="muted">{fromTest(earlyEnd)}</p>{/if}
    {#each diagnosis?.hints ?? [] as hint, at (at)}<p><b>{t("A hint:")}</b> {fromTest(hint)}</p>{/each}
    {#each report.notes as note, at (at)}<p class={violation || failure ? "muted" : "wait"}>{fromTest(note)}</p>{/each}
    {#if !violation && !failure}<TestCoverage {report} />{/if}
  </div>
  <div class="now">
    {#if phase}<p class="muted">
        {lab ? fromTest(phase.text) : t("The test at this moment: {phase}", { phase: fromTest(phase.text) })}
      </p>{/if}
    {#if violation || failure}
      {const isThere = $derived(onScreen.seq === resultSeq)}
      {const [go, there] = $derived(
        violation ? [t("Go to the mistake"), t("At the mistake")] : [t("Go to the failure"), t("At the failure")],
      )}
      <button class={["btn", { primary: !isThere }]} type="button" aria-disabled={isThere} onclick={goToResult}>
        {isThere ? there : go}
      </button>
    {/if}
  </div>
</div>

<style>
  .test-card {
    display: flex;
    flex-direction: column;
    height: 100%;
    overflow-wrap: anywhere;
  }

  .text {
    flex: 1;
    padding: 0.9rem 1rem;
    overflow: auto;
  }

  .text p {
    margin-bottom: 0.7rem;
  }

  .what {
    font-size: 1.2rem;
    font-weight: 600;
    line-height: 1.3;

    &.long {
      font-size: 1.05rem;
    }
  }

  .quoted {
    display: block;
    font: 0.925rem / 1.35 var(--mono);
    white-space: pre-wrap;
    tab-size: 2;
  }

  details {
    border-top: 1px solid var(--line);
  }

  summary {
    padding: 0.6rem 0;
    cursor: pointer;
  }

  /* It keeps its room and the focus. */
  .btn[aria-disabled="true"] {
    border-color: transparent;
    background: none;
    color: var(--muted);
    opacity: 1;
    cursor: default;
  }

  .now {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 0.3rem 0.7rem;
    padding: 0.5rem 1rem;
    border-top: 1px solid var(--line);
  }

  .now:not(:has(*)) {
    display: none;
  }

  .now p {
    flex: 1 1 11rem;
  }
</style>
