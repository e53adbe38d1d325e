<!-- A violation that a check has found, with links to its evidence. -->
<script lang="ts">
  import ChevronLeft from "@lucide/svelte/icons/chevron-left";
  import ChevronRight from "@lucide/svelte/icons/chevron-right";
  import X from "@lucide/svelte/icons/x";
  import { fromCore, msg, t } from "../../../i18n";
  import { storeName } from "../../../model/words/describe";
  import { eventSentence } from "../../../model/words/describe/events";
  import { fromCoreWithNames, sentenceFromCore } from "../../../model/words/describe/names";
  import { formatCount, formatSeconds } from "../../../model/words/format";
  import { eventAt } from "../../../model/eventLog/eventLog";
  import { findViolatedAssumption } from "../../../model/eventLog/violations";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { showRegion } from "../../session/showRegion";
  import Rich from "../../widgets/Rich.svelte";
  import { shownViolation } from "./shownViolation.svelte";

  const shownMax = 6;

  const total = $derived(shownViolation.violations.length);
  const violation = $derived(shownViolation.current);
  const assumption = $derived(violation ? findViolatedAssumption(onScreen.checkResults, violation) : null);
  const canGo = $derived(onScreen.can(Capability.GO_BACK));
  let allShown = $state(false);
  const evidence = $derived(violation ? violation.evidenceSeqs.slice(0, allShown ? undefined : shownMax) : []);
  const more = $derived((violation?.evidenceSeqs.length ?? 0) - evidence.length);

  $effect(() => {
    if (total === 0) shownViolation.reset();
  });

  function showEntry(index: number, storeId: number): void {
    if (!violation) return;
    const regionId = violation.regionId || onScreen.regionId;
    showRegion(regionId);
    panels.inspect({ kind: "entry", storeId, regionId, index });
  }

  $effect(() => () => shownViolation.reset());
</script>

{#if violation && shownViolation.open}
  {const values = $derived({ check: fromCore(violation.check), time: formatSeconds(violation.timeMicros), message: sentenceFromCore(violation.message) })}
  {const entryName = $derived(t("entry {index}", { index: formatCount(violation.index) }))}
  <section class="banner notice" aria-label={t("Violation")}>
    <div class="message">
      <div class="about">
        <span role="alert"><Rich message={msg("<b>Violation of {check}</b> at {time}: {message}", values)} /></span>
        {#each violation.storeIds as id (id)}
          <button class="chip" type="button" title={t("Select {store}", { store: storeName(id) })} onclick={() => panels.inspect({ kind: "store", id })}>{storeName(id)}</button>
        {/each}
        {#if violation.regionId > 0 && onScreen.regions.length > 1}<span class="muted">{t("region {region}", { region: violation.regionId })}</span>{/if}
        {#if violation.term > 0}<span class="muted">{t("term {term}", { term: violation.term })}</span>{/if}
        {#if violation.index > 0}
          {#if violation.storeIds.length > 0}
            <button class="as-link" type="button" onclick={() => showEntry(violation.index, violation.storeIds[0])}>{entryName}</button>
          {:else}
            <span class="muted">{entryName}</span>
          {/if}
        {/if}
      </div>
      {#if assumption}
        <p class="muted">{t("This is not an error in Raft: the run had already violated an assumption of Raft ({reason}).", { reason: fromCoreWithNames(assumption.reason) })}</p>
      {/if}
      {#if violation.evidenceSeqs.length > 0}
        <details>
          <summary>{t("Related events")}</summary>
          <ol aria-label={t("Related events")}>
            {#each evidence as seq (seq)}
              {const event = $derived(eventAt(onScreen.eventLog, seq))}
              <li>
                <button
                  type="button"
                  disabled={!canGo}
                  aria-current={onScreen.seq === seq}
                  title={canGo ? t("Go to event {number}", { number: seq }) : t("Going back is not possible here")}
                  onclick={() => shownViolation.goTo(violation, seq)}
                >
                  <span class="mono muted nowrap">{event ? formatSeconds(event.timeMicros) : ""}</span>
                  <span>{event ? eventSentence(event) : t("event {number}", { number: formatCount(seq) })}</span>
                </button>
              </li>
            {/each}
          </ol>
          {#if more > 0}<button class="as-link" type="button" onclick={() => (allShown = true)}>{t("{number} more", { number: more })}</button>{/if}
        </details>
      {/if}
    </div>
    <div class="button-row">
      {#if total > 1}
        <span class="which">
          <button class="btn icon compact" type="button" aria-label={t("Previous violation")} onclick={() => shownViolation.next(-1)}><ChevronLeft aria-hidden="true" /></button>
          <span class="mono">{t("{number} of {total}", { number: Math.min(shownViolation.index, total - 1) + 1, total })}</span>
          <button class="btn icon compact" type="button" aria-label={t("Next violation")} onclick={() => shownViolation.next(1)}><ChevronRight aria-hidden="true" /></button>
        </span>
      {/if}
      <button class="btn" type="button" disabled={!canGo || onScreen.seq === violation.seq} onclick={() => shownViolation.goTo(violation, violation.seq)}>{t("Go to violation")}</button>
      <button class="btn icon compact" type="button" aria-label={t("Hide the violation")} title={t("Hide the violation; the button above shows it again")} onclick={() => shownViolation.dismiss()}><X aria-hidden="true" /></button>
    </div>
  </section>
{/if}

<style>
  .banner {
    border-left-color: var(--bad);
  }

  summary {
    cursor: pointer;
  }

  .message {
    flex: 1 1 100%;
    min-width: 0;
  }

  .about :global(b) {
    color: var(--bad);
    font-weight: 600;
  }

  .about {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0.3rem 0.7rem;
  }

  .about .chip {
    min-height: 1.7rem;
  }

  ol {
    display: flex;
    flex-wrap: wrap;
    gap: 0.3rem 0.5rem;
    margin: 0.35rem 0 0;
  }

  li {
    min-width: 0;
  }

  li button {
    display: flex;
    gap: 0.5rem;
    padding: 0.2rem 0.6rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.4rem;
    background: var(--panel);
    text-align: left;
    overflow-wrap: anywhere;
  }

  li button:hover:not(:disabled) {
    border-color: var(--edge);
    background: var(--hover);
  }

  li button[aria-current="true"] {
    border-color: var(--focus);
  }

  .button-row,
  .which {
    display: flex;
    align-items: center;
    gap: 0.4rem;
    white-space: nowrap;
  }
</style>
