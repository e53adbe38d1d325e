<!-- The switch, and what the run has come to so far. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { countConfirmedWrites, countFaults } from "../../../model/actions/randomFaults";
  import { formatSeries } from "../../../model/words/format";
  import { eventList } from "../../session/eventList.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { randomFaults } from "./randomFaults.svelte";

  const counts = $derived.by(() => {
    const { seq } = eventList;
    const summary = onScreen.run.events?.summary;
    const faults = countFaults(randomFaults.done);
    const writes = countConfirmedWrites(summary?.operations ?? [], seq);
    const violations = onScreen.checkResults.violations.filter((violation) => violation.seq <= seq).length;
    return formatSeries([
      tn(faults, "{count} fault", "{count} faults"),
      // The page has dropped the oldest events of a long run.
      summary?.startSeq
        ? tn(writes, "at least {count} confirmed write", "at least {count} confirmed writes")
        : tn(writes, "{count} confirmed write", "{count} confirmed writes"),
      tn(violations, "{count} violation", "{count} violations"),
    ]);
  });

  function toggle(event: Event & { currentTarget: HTMLInputElement }): void {
    if (event.currentTarget.checked) void randomFaults.start();
    else randomFaults.stop();
  }
</script>

<div>
  <label title={t("Stores crash and return, and the network splits and heals, while a client writes. The run pauses at a violation")}>
    <input type="checkbox" role="switch" checked={randomFaults.isOn} disabled={!randomFaults.isPossible} onchange={toggle} />
    {t("Random faults")}
  </label>
  {#if randomFaults.isOn}<span class="muted">{counts}</span>{/if}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 0.7rem;
    margin-bottom: 0.2rem;
  }

  label {
    white-space: nowrap;
  }

  span {
    font-size: 0.925rem;
  }
</style>
