<!-- Badges for what is special about this run: an older revision, planted bugs, violated assumptions and violations. -->
<script lang="ts">
  import { msg, t, tn } from "../../i18n";
  import { fromCoreWithNames } from "../../model/words/describe/names";
  import { plantedBugsLabel, bugDescriptions, isExamChange } from "../../model/words/describe/plantedBugs";
  import { formatCount, formatSeconds } from "../../model/words/format";
  import { shownViolation } from "../checks/shownViolation.svelte";
  import { repeatWithLatest } from "../revision/repeatWithLatest";
  import { contributions } from "../session/contributions.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import Rich from "../widgets/Rich.svelte";

  const id = $props.id();
  const bugs = $derived(onScreen.config?.bugs ?? []);
  /** Planted bugs have a badge of their own. */
  const assumptionsViolated = $derived(onScreen.checkResults.assumptionsViolated.filter((m) => bugs.length === 0 || m.timeMicros > 0));
  const total = $derived(shownViolation.violations.length);
</script>

{#if onScreen.isOlderRevision}
  <button class="chip ellipsis" type="button" popovertarget="{id}-revision" aria-haspopup="dialog">{t("earlier version")}</button>
  <div id="{id}-revision" class="explanation" popover="auto" role="dialog" aria-labelledby="{id}-revision-title">
    <h2 id="{id}-revision-title">{t("This run uses the store of an earlier raftplay")}</h2>
    <p>{t("That store keeps its bugs, so that saved runs and lessons play as they used to. Most runs never meet one.")}</p>
    {#if contributions.activity.ownsRun}
      <p class="muted">{t("You can repeat the same actions at the same times with today’s store, and return to this run afterwards.")}</p>
      <button class="btn" type="button" onclick={() => void repeatWithLatest()}>{t("Repeat with today’s store")}</button>
    {/if}
  </div>
{/if}
{#if bugs.length > 0}
  <button class="chip ellipsis planted-bug" type="button" popovertarget="{id}-bugs" aria-haspopup="dialog">{plantedBugsLabel(bugs)}</button>
  <div id="{id}-bugs" class="explanation" popover="auto" role="dialog" aria-label={t("Broken Raft")}>
    <h2>{bugs.every(isExamChange) ? t("Changed rules") : t("Planted bugs")}</h2>
    <dl>
      {#each bugs as bug (bug)}
        <dt>{bugDescriptions[bug].name}</dt>
        <dd class="muted">{bugDescriptions[bug].effect}</dd>
      {/each}
    </dl>
    <p class="muted">{t("These are not part of Raft, so a violation in this run is not Raft’s fault. To start a run without them, press New run.")}</p>
  </div>
{/if}
{#if assumptionsViolated.length > 0}
  <button class="chip ellipsis" type="button" popovertarget="{id}-left" aria-haspopup="dialog"
    ><Rich message={msg("assumption violated<detail>: {reason}</detail>", { reason: fromCoreWithNames(assumptionsViolated[0].reason) })}>{#snippet detail(words)}<span class="reason">{words}</span>{/snippet}</Rich></button
  >
  <div id="{id}-left" class="explanation" popover="auto" role="dialog" aria-label={t("Assumption violated")}>
    <h2>{t("This run violates an assumption of Raft")}</h2>
    <p>
      {t("With Raft, committed entries survive crashes, lost or delayed messages, and partitions. They may not survive disks that lose or change synced data, or clocks that drift more than a lease allows.")}
    </p>
    <ul>
      {#each assumptionsViolated as { seq, timeMicros, reason } (reason)}
        <li><span class="mono muted">{formatSeconds(timeMicros)}</span> {fromCoreWithNames(reason)} <span class="muted">{t("(event {number})", { number: formatCount(seq) })}</span></li>
      {/each}
    </ul>
    <p class="muted">{t("Later violations are not errors in Raft.")}</p>
  </div>
{/if}
{#if total > 0 && !shownViolation.open}
  <button class="chip ellipsis planted-bug" type="button" onclick={() => shownViolation.showAgain()}>{tn(total, "{count} violation", "{count} violations")}</button>
{/if}

<style>
  /* Not a flexbox, because only a line of text can end in an ellipsis. */
  .chip {
    display: inline-block;
    max-width: min(24rem, 100%);
  }

  .planted-bug {
    border-color: var(--bad);
    color: var(--bad);
  }

  button.planted-bug:hover {
    color: var(--bad);
    background: var(--hover);
  }

  .explanation {
    inset: 3.4rem auto auto 50%;
    translate: -50% 0;
    width: min(32rem, calc(100vw - 1.5rem));
    max-height: calc(100dvh - 5rem);
    padding: 0.9rem 1.1rem 1.1rem;
    border-radius: 0.7rem;
  }

  h2 {
    color: var(--text);
    font-size: 1.05rem;
  }

  p,
  dl,
  ul {
    margin: 0 0 0.6rem;
  }

  p:last-child {
    margin: 0;
  }

  ul {
    padding-left: 1.1rem;
    list-style: disc;
  }

  dt {
    font-weight: 600;
  }

  dd {
    margin: 0 0 0.45rem;
  }

  @media (max-width: 1180px) {
    .reason {
      display: none;
    }
  }
</style>
