<!-- The fields for the number and the timing of workload clients, used for the current run and for a new one. -->
<script lang="ts">
  import Minus from "@lucide/svelte/icons/minus";
  import Plus from "@lucide/svelte/icons/plus";
  import { t } from "../../../i18n";
  import { commandsPerSecond, countClients, countAllClients, workloadTiming, withClients, withRate, withTiming, workloadKinds, type WorkloadTiming } from "../../../model/actions/workloadSettings";
  import { workloadDescriptions } from "../../../model/words/describe";
  import { formatDuration } from "../../../model/words/format";
  import type { Workload, WorkloadKind } from "../../../pb/sessionpb/v1/fault_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import GlossaryTerm from "../../widgets/GlossaryTerm.svelte";

  interface Props {
    workloads: readonly Workload[];
    disabled?: boolean;
    /** Why the workload cannot be changed. */
    refusal?: string;
    /** Whether think time, timeout and attempts are offered. */
    hasTiming?: boolean;
    /** Gets the change as a function, so that it can be made in each of two runs. */
    onchange: (change: (before: readonly Workload[]) => readonly Workload[]) => void;
  }

  const { workloads, disabled = false, refusal = "", hasTiming = true, onchange }: Props = $props();
  const id = $props.id();
  const timing = $derived(workloadTiming(workloads));
  /** How many more clients can be added. */
  const clientsLeft = $derived((onScreen.hello?.limits?.clientsMax ?? 0) - countAllClients(workloads));
  const none = $derived(workloads.length === 0);

  function choices(usual: readonly number[], now: number): readonly number[] {
    return [...new Set([...usual, now])].sort((a, b) => a - b);
  }

  const thinkTimes = $derived(choices([10_000, 50_000, 200_000, 1_000_000, 5_000_000], timing.thinkMicros));
  const timeouts = $derived(choices([200_000, 500_000, 1_000_000, 3_000_000, 10_000_000], timing.timeoutMicros));
  const attempts = $derived(choices([1, 2, 3, 5, 10], timing.attemptsMax));

  function addClients(kind: WorkloadKind, added: number): void {
    // Each client keeps its pace, as far as the source allows.
    const rateMax = onScreen.hello?.limits?.operationsPerSecondMax || Infinity;
    onchange((before) => {
      const changed = withClients(before, kind, Math.max(0, countClients(before, kind) + added));
      return commandsPerSecond(changed) > rateMax ? withRate(changed, rateMax) : changed;
    });
  }

  function changeTiming(changed: Partial<WorkloadTiming>): void {
    onchange((before) => withTiming(before, { ...workloadTiming(before), ...changed }));
  }
</script>

<div class="kinds" role="group" aria-label={t("Workload clients")}>
  {#each workloadKinds as kind (kind)}
    {const clients = $derived(countClients(workloads, kind))}
    {const { name, does } = $derived(workloadDescriptions[kind])}
    <span translate="no"><GlossaryTerm label={name} note={does} /></span>
    <span class="count">
      <button class="step" type="button" aria-label={t("Remove a client from {workload}", { workload: name })} title={refusal || undefined} disabled={disabled || clients === 0} onclick={() => addClients(kind, -1)}><Minus aria-hidden="true" /></button>
      <output class={["mono", { some: clients > 0 }]} aria-label={t("Clients on {workload}", { workload: name })}>{clients}</output>
      <button class="step" type="button" aria-label={t("Add a client to {workload}", { workload: name })} title={refusal || does} disabled={disabled || clientsLeft <= 0} onclick={() => addClients(kind, 1)}><Plus aria-hidden="true" /></button>
    </span>
  {/each}
</div>
<details hidden={!hasTiming}>
  <summary>{t("Timing")}</summary>
  <div class="more">
    <label for="{id}-think">{t("Think time")}</label>
    <select id="{id}-think" class="field" disabled={disabled || none} value={timing.thinkMicros} onchange={(e) => changeTiming({ thinkMicros: Number(e.currentTarget.value) })}>
      {#each thinkTimes as micros (micros)}<option value={micros}>{t("about {duration}", { duration: formatDuration(micros) })}</option>{/each}
    </select>
    <label for="{id}-timeout">{t("Timeout")}</label>
    <select id="{id}-timeout" class="field" disabled={disabled || none} value={timing.timeoutMicros} onchange={(e) => changeTiming({ timeoutMicros: Number(e.currentTarget.value) })}>
      {#each timeouts as micros (micros)}<option value={micros}>{formatDuration(micros)}</option>{/each}
    </select>
    <label for="{id}-attempts">{t("Attempts")}</label>
    <select id="{id}-attempts" class="field" disabled={disabled || none} value={timing.attemptsMax} onchange={(e) => changeTiming({ attemptsMax: Number(e.currentTarget.value) })}>
      {#each attempts as n (n)}<option value={n}>{n === 1 ? t("1, no retry") : t("at most {attempts}", { attempts: n })}</option>{/each}
    </select>
  </div>
  <p class="muted">
    {none
      ? t("Add a client first.")
      : t("The think time is the pause between a response and the next command. A command without a response is retried with the same request id. After the last attempt, its outcome remains unknown.")}
  </p>
</details>

<style>
  .kinds {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: center;
    gap: 0.15rem 0.6rem;
    margin-top: 0.3rem;
  }

  .count {
    display: flex;
    align-items: center;
    gap: 0.2rem;
  }

  output {
    min-width: 2rem;
    color: var(--muted);
    text-align: center;
    font-variant-numeric: tabular-nums;
  }

  output.some {
    color: var(--text);
    font-weight: 600;
  }

  .step {
    display: grid;
    place-items: center;
    width: 1.9rem;
    height: 1.75rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.4rem;
    background: var(--raised);
  }

  .step:hover:not(:disabled) {
    border-color: var(--edge);
    background: var(--hover);
  }

  .step :global(svg) {
    width: 0.95rem;
    height: 0.95rem;
  }

  details {
    margin-top: 0.4rem;
  }

  summary {
    color: var(--muted);
    cursor: pointer;
  }

  .more {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-items: center;
    gap: 0.35rem 0.7rem;
    margin-top: 0.4rem;
  }

  p {
    margin: 0.4rem 0 0;
  }
</style>
