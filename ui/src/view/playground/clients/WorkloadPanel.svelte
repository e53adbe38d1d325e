<!-- Starts and stops workload clients. -->
<script lang="ts">
  import { untrack } from "svelte";
  import { t, tc, tn } from "../../../i18n";
  import { setWorkloads } from "../../../model/actions/builders";
  import { unsupportedReason } from "../../../model/actions/capabilities";
  import { toSentence } from "../../../model/words/format";
  import { operationOutcome } from "../../../model/state/operationOutcome";
  import type { Workload } from "../../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { commands } from "../../session/commands";
  import { onScreen } from "../../session/onScreen.svelte";
  import WorkloadFields from "./WorkloadFields.svelte";

  const workloads = $derived(chosenRun.config?.workloads ?? []);
  const isLive = $derived(onScreen.hello?.live !== undefined);
  const canChange = $derived(onScreen.can(Capability.WORKLOADS));
  const refusal = $derived(onScreen.capabilities.has(Capability.WORKLOADS) || onScreen.capabilities.size === 0 ? "" : toSentence(unsupportedReason(Capability.WORKLOADS)));

  /** Counts of the operations that the page remembers. */
  let outcomeCounts = $state.raw({ open: 0, ok: 0, refused: 0, unknown: 0 });
  // Updated only twice a second, so that it can be read.
  $effect(() => {
    const read = () => {
      const counts = { open: 0, ok: 0, refused: 0, unknown: 0 };
      for (const { operation, startedSeq } of chosenRun.eventLog.operations) {
        if (operation.workloadClient > 0 && startedSeq <= chosenRun.cluster.seq) counts[operationOutcome(operation)]++;
      }
      outcomeCounts = counts;
    };
    untrack(read);
    const timer = setInterval(() => untrack(read), 500);
    return () => clearInterval(timer);
  });
  const anyOperation = $derived(outcomeCounts.open + outcomeCounts.ok + outcomeCounts.refused + outcomeCounts.unknown > 0);

  const outcomes = $derived.by(() => {
    const { ok, refused, unknown, open } = outcomeCounts;
    return [
      { tone: "good", text: tn(ok, "{count} completed", "{count} completed") },
      { tone: "bad", text: refused > 0 && tn(refused, "{count} failed", "{count} failed") },
      { tone: "wait", text: unknown > 0 && tn(unknown, "{count} unknown", "{count} unknown") },
      { tone: "muted", text: open > 0 && tn(open, "{count} pending", "{count} pending") },
    ].filter(({ text }) => text);
  });

  function change(changed: (before: readonly Workload[]) => readonly Workload[]): void {
    void commands.act(({ config }) => setWorkloads(changed(config?.workloads ?? [])));
  }
</script>

<WorkloadFields {workloads} disabled={!canChange} {refusal} hasTiming={!isLive} onchange={change} />
{#if refusal}<p class="muted">{refusal}</p>{/if}
{#if isLive}
  <p class="muted">{t("The load has keys of its own, which are deleted when it stops. It stops by itself when no operator is left.")}</p>
{:else if anyOperation}
  <p class="outcomes">
    {#each outcomes as { tone, text }, at (tone)}{at > 0 ? tc("between counts", ", ") : ""}<span class={tone}>{text}</span>{/each}
    </p>
{/if}

<style>
  p {
    margin: 0.4rem 0 0;
  }

  .outcomes {
    font-variant-numeric: tabular-nums;
  }
</style>
