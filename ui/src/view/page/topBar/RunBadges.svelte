<!-- Badges for what is special about this run: planted bugs, violated assumptions and violations. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { fromCoreWithNames } from "../../../model/words/describe/names";
  import { plantedBugsLabel, bugDescriptions, isExamChange } from "../../../model/words/describe/plantedBugs";
  import { formatCount, formatSeconds } from "../../../model/words/format";
  import { shownViolation } from "../../playground/checks/shownViolation.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import Badge from "../../widgets/Badge.svelte";

  const bugs = $derived(onScreen.config?.bugs ?? []);
  /** Planted bugs have a badge of their own. */
  const assumptionsViolated = $derived(onScreen.checkResults.assumptionsViolated.filter((m) => bugs.length === 0 || m.timeMicros > 0));
  const total = $derived(shownViolation.violations.length);
</script>

{#if bugs.length > 0}
  <Badge label={plantedBugsLabel(bugs)} title={bugs.every(isExamChange) ? t("Changed rules") : t("Planted bugs")} tone="bad">
    <dl>
      {#each bugs as bug (bug)}
        <dt>{bugDescriptions[bug].name}</dt>
        <dd class="muted">{bugDescriptions[bug].effect}</dd>
      {/each}
    </dl>
    <p class="muted">{t("These are not part of Raft, so a violation in this run is not Raft’s fault. To start a run without them, press New run.")}</p>
  </Badge>
{/if}
{#if assumptionsViolated.length > 0}
  <Badge label={t("Assumption violated")} title={t("This run violates an assumption of Raft")}>
    <p>
      {t("With Raft, committed entries survive crashes, lost or delayed messages, and partitions. They may not survive disks that lose or change synced data, or clocks that drift more than a lease allows.")}
    </p>
    <ul>
      {#each assumptionsViolated as { seq, timeMicros, reason } (reason)}
        <li><span class="mono muted">{formatSeconds(timeMicros)}</span> {fromCoreWithNames(reason)} <span class="muted">{t("(event {number})", { number: formatCount(seq) })}</span></li>
      {/each}
    </ul>
    <p class="muted">{t("Later violations are not errors in Raft.")}</p>
  </Badge>
{/if}
{#if total > 0 && !shownViolation.open}
  <button class="chip ellipsis bad" type="button" onclick={() => shownViolation.showAgain()}>{tn(total, "{count} violation", "{count} violations")}</button>
{/if}

<style>
  /* Not a flexbox, because only a line of text can end in an ellipsis. */
  .chip {
    display: inline-block;
    border-color: var(--bad);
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
</style>
