<!-- The result of the linearizability check. -->
<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import { say, t } from "../../../i18n";
  import { formatRequest } from "../../../model/state/requests";
  import { clientShortName, describeKeyVerdict, describeOperation, describeScope, formatKeys, sortBySeverity, splitAtOperations, verdictTitle, verdictTone } from "../../../model/words/describe";
  import { formatSeconds, joinSentences, toSentence } from "../../../model/words/format";
  import { VerdictKind } from "../../../pb/sessionpb/v1/session_pb";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import { historyCheck } from "./historyCheck.svelte";

  const operationsMax = 12;
  const findingsMax = 20;
  const check = $derived(historyCheck.state);
  const tones = { good: "good", bad: "bad", unsure: "wait" } as const;
  const symbols = { good: "✓", bad: "✕", unsure: "?" } as const;
</script>

<!-- A sentence in which "operation 354" links to that operation. -->
{#snippet withLinks(sentence: string)}
  {#each splitAtOperations(sentence) as { text, operationId }, at (at)}{#if operationId > 0}<button class="as-link" type="button" onclick={() => sharedSelection.select({ kind: "operation", id: operationId })}>{text}</button>{:else}{text}{/if}{/each}
{/snippet}

<section class="verdict" aria-label={t("Linearizability check")}>
  <div class="head">
    {#if check.kind === "working"}
      <h2><span class="spinner" aria-hidden="true"></span>{say(check.title)}</h2>
      <button class="btn small" type="button" onclick={() => historyCheck.cancel()}>{t("Cancel")}</button>
    {:else}
      {#if check.kind === "done"}
        {const tone = $derived(verdictTone(check.verdict.kind))}
        <h2 class={tones[tone]}><span aria-hidden="true">{symbols[tone]}</span> {verdictTitle(check.verdict.kind)}</h2>
      {:else}
        <h2 class="bad">{t("Check failed")}</h2>
      {/if}
      <button class="btn small icon" type="button" aria-label={t("Close the result")} onclick={() => historyCheck.clear()}><X aria-hidden="true" /></button>
    {/if}
  </div>
  {#if check.kind === "working"}
    <p class="muted">{say(check.detail)}</p>
  {:else if check.kind === "failed"}
    <p role="alert">{toSentence(check.sentence)}</p>
  {:else if check.kind === "done"}
    {const verdict = $derived(check.verdict)}
    <!-- A violation's message is shown with its key below. -->
    {#if !verdict.keyVerdicts.some((f) => f.message === verdict.message && f.kind !== VerdictKind.LINEARIZABLE)}<p>{@render withLinks(verdict.message)}</p>{/if}
    <p class="muted">{joinSentences([describeScope(verdict), t("The check covers the run up to {time}.", { time: formatSeconds(check.nowMicros) })])}</p>
    {const findings = $derived(sortBySeverity(verdict.keyVerdicts))}
    <ul class="findings" aria-label={t("Results by key")}>
      {#each findings.slice(0, findingsMax) as finding, at (at)}
        {const tone = $derived(verdictTone(finding.kind))}
        <li>
          <p>
            <span class={tones[tone]} aria-hidden="true">{symbols[tone]}</span>
            <b>{formatKeys(finding)}</b>
            <span class="muted">{describeKeyVerdict(finding)}</span>
          </p>
          {#if finding.kind !== VerdictKind.LINEARIZABLE && finding.message}<p>{@render withLinks(finding.message)}</p>{/if}
          {#if finding.operationIds.length > 0}
            <ul class="operations" aria-label={t("Operations that are not linearizable, {keys}", { keys: formatKeys(finding) })}>
              {#each finding.operationIds.slice(0, operationsMax) as id (id)}
                {const o = $derived(historyCheck.operations.get(Number(id)))}
                <li>
                  <button
                    type="button"
                    aria-pressed={sharedSelection.selected.kind === "operation" && sharedSelection.selected.id === Number(id)}
                    onclick={() => sharedSelection.select({ kind: "operation", id: Number(id) })}
                  >
                    <span class="mono muted">{o ? clientShortName(o.workloadClient) : ""}</span>
                    <span translate="no">{o ? formatRequest(o.request) : t("operation {id}", { id })}{#if o}<span class="muted">{" → "}{describeOperation(o, o.endedMicros, false)}</span>{/if}</span>
                  </button>
                </li>
              {/each}
            </ul>
            {#if finding.operationIds.length > operationsMax}<p class="muted">{t("and {number} more, marked in the chart", { number: finding.operationIds.length - operationsMax })}</p>{/if}
          {/if}
        </li>
      {/each}
    </ul>
    {#if findings.length > findingsMax}<p class="muted">{t("and {number} more like the last one", { number: findings.length - findingsMax })}</p>{/if}
  {/if}
</section>

<style>
  .verdict {
    max-height: 55cqh;
    margin-bottom: 0.4rem;
    overflow: auto;
    border-bottom: 1px solid var(--line);
  }

  .head {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 0.6rem;
  }

  h2 {
    margin: 0;
    font-size: 1.05rem;
  }

  h2:not(.good, .bad, .wait) {
    color: var(--text);
  }

  .small {
    min-height: 1.9rem;
    padding: 0.1rem 0.6rem;
  }

  .small.icon {
    min-width: 1.9rem;
    padding: 0.1rem;
  }

  p {
    margin: 0.3rem 0 0;
    overflow-wrap: anywhere;
  }

  .findings > li {
    margin-top: 0.5rem;
    padding-top: 0.25rem;
    border-top: 1px solid var(--line);
  }

  b {
    font-weight: 600;
  }

  .operations button {
    display: grid;
    grid-template-columns: 2.2rem minmax(0, 1fr);
    gap: 0.4rem;
    width: 100%;
    padding: 0.15rem 0.3rem;
    border-radius: 0.35rem;
    text-align: left;
    overflow-wrap: anywhere;
  }

  .operations button:hover {
    background: var(--hover);
  }

  .operations [aria-pressed="true"] {
    background: var(--raised);
    box-shadow: inset 2px 0 0 var(--focus);
  }

  .spinner {
    display: inline-block;
    width: 0.9em;
    height: 0.9em;
    margin-right: 0.5em;
    border: 2px solid var(--line-strong);
    border-top-color: var(--focus);
    border-radius: 50%;
    vertical-align: -0.1em;
    animation: turn 0.9s linear infinite;
  }

  @keyframes turn {
    to {
      rotate: 1turn;
    }
  }
</style>
