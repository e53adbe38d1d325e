<script lang="ts">
  import { untrack } from "svelte";
  import { clone, create } from "@bufbuild/protobuf";
  import { msg, t, tn, formatNumber } from "../../../i18n";
  import { countAllClients } from "../../../model/actions/workloadSettings";
  import { formatSize } from "../../../model/words/format";
  import { followsThePaper, paperOptions } from "../../../model/state/paperSettings";
  import { parseTimers, timerMillis } from "../../../model/runs/timerSettings";
  import type { Bug, Workload } from "../../../pb/sessionpb/v1/fault_pb";
  import { ConfigSchema, RaftOptionsSchema, RunSchema, type Config } from "../../../pb/sessionpb/v1/run_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import WorkloadFields from "../clients/WorkloadFields.svelte";
  import { openComparison } from "../compare/openComparison";
  import { dialogs } from "../../session/dialogs.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { runs } from "../../session/runs";
  import Choices from "../../widgets/Choices.svelte";
  import Dialog from "../../widgets/Dialog.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import PaperChoice from "./PaperChoice.svelte";
  import PlantedBugFields from "./PlantedBugFields.svelte";

  const isSame = (a: unknown, b: unknown) => toText(a) === toText(b);
  const toText = (value: unknown) => JSON.stringify(value, (_key, part) => (typeof part === "bigint" ? String(part) : part));

  const seedMax = 2n ** 64n - 1n;
  let seed = $state("");
  let stores = $state(5);
  let isAsInThePaper = $state(false);
  let electionTimeout = $state("");
  let heartbeat = $state("");
  let areTimersOpen = $state(false);
  let preVote = $state(true);
  let checkQuorum = $state(true);
  /** 0: all of them. */
  let members = $state(0);
  let leaseReads = $state(false);
  let regionBytesMax = $state(0);
  let logEntriesMax = $state(0);
  let chunkBytes = $state(0);
  let stopAtViolation = $state(false);
  let workloads = $state.raw<readonly Workload[]>([]);
  let bugs = $state.raw<readonly Bug[]>([]);
  let error = $state("");
  let timerError = $state("");
  /** What the fields said when the dialog was opened. */
  let initial: Config | null = null;

  const changesRegions = $derived(onScreen.capabilities.has(Capability.CHANGE_REGIONS));
  const clients = $derived(countAllClients(workloads));
  const storesMax = $derived(onScreen.hello?.limits?.storesMax ?? 9);
  const counts = $derived([1, 2, 3, 4, 5, 6, 7, 8, 9].filter((n) => n <= storesMax));

  const memberCounts = $derived(counts.filter((n) => n < stores));
  /** The usual choices from a minimum on, 0 for none, and the run's current value. */
  const choices = (usual: readonly number[], now: number, min = 0) =>
    [...new Set([...usual.filter((n) => n === 0 || n >= min), now])].sort((a, b) => a - b);
  const regionSizes = $derived(choices([0, 64, 256, 1024, 16_384, 67_108_864], regionBytesMax, Number(onScreen.hello?.limits?.regionBytesMin ?? 0n)));
  const logSizes = $derived(choices([0, 10, 20, 50, 200, 10_000], logEntriesMax));
  const chunkSizes = $derived(choices([64, 128, 256, 1024, 1_048_576], chunkBytes, onScreen.hello?.limits?.snapshotChunkBytesMin));

  // Input is kept while the run continues in the background.
  $effect(() => {
    if (dialogs.run) untrack(fillFields);
  });

  function fillFields(): void {
    const config = onScreen.config;
    seed = String(config?.seed ?? "");
    stores = config?.stores ?? 5;
    isAsInThePaper = followsThePaper(config?.raft);
    // Without that choice, the settings that it hides are the defaults again.
    const options = isAsInThePaper ? onScreen.hello?.configDefault?.raft : config?.raft;
    preVote = options?.preVote ?? true;
    checkQuorum = options?.checkQuorum ?? true;
    const timers = config?.raft ?? onScreen.hello?.configDefault?.raft;
    electionTimeout = String(timers ? timerMillis(timers.electionTicksMin, timers) : 1500);
    heartbeat = String(timers ? timerMillis(timers.heartbeatTicks, timers) : 300);
    members = Math.min(config?.members ?? 0, stores);
    if (members === stores) members = 0;
    leaseReads = options?.leaseReads ?? false;
    regionBytesMax = Number(config?.raft?.regionBytesMax ?? 0n);
    logEntriesMax = config?.raft?.logEntriesMax ?? 0;
    chunkBytes = config?.raft?.snapshotChunkBytesMax ?? 0;
    stopAtViolation = config?.stopAtViolation ?? false;
    workloads = config?.workloads ?? [];
    bugs = config?.bugs ?? [];
    error = "";
    initial = chosenConfig();
  }

  function drawSeed(): void {
    seed = String(crypto.getRandomValues(new Uint32Array(1))[0] % 1_000_000);
  }

  /** What the dialog chooses; null if the seed or a time is not valid. */
  function chosenConfig(): Config | null {
    if (!/^\d{1,20}$/.test(seed.trim()) || BigInt(seed.trim()) > seedMax) {
      error = t("Enter a whole number from 0 to {max}.", { max: formatNumber(seedMax) });
      return null;
    }
    const timers = parseTimers(electionTimeout, heartbeat);
    timerError = typeof timers === "string" ? timers : "";
    if (typeof timers === "string") {
      areTimersOpen = true;
      return null;
    }
    // Everything that the dialog does not show has its default, so that the same choices always give the same run.
    const config = clone(ConfigSchema, onScreen.hello?.configDefault ?? create(ConfigSchema));
    config.seed = BigInt(seed.trim());
    config.stores = stores;
    config.members = members < stores ? members : 0;
    const raft = config.raft ?? create(RaftOptionsSchema);
    config.raft = {
      ...raft,
      preVote,
      checkQuorum,
      leaseReads: leaseReads && checkQuorum,
      ...(isAsInThePaper ? paperOptions : {}),
      ...timers,
      regionBytesMax: BigInt(regionBytesMax),
      logEntriesMax,
      logEntriesKept: logEntriesMax === raft.logEntriesMax ? raft.logEntriesKept : Math.floor(logEntriesMax / 2),
      snapshotChunkBytesMax: chunkBytes,
    };
    config.stopAtViolation = stopAtViolation;
    config.workloads = [...workloads];
    config.bugs = [...bugs];
    return config;
  }

  function showScenes(): void {
    dialogs.run = false;
    dialogs.scenes = true;
  }

  function enterLogs(fromStage: boolean): void {
    const settings = chosenConfig();
    if (!settings) return;
    dialogs.run = false;
    dialogs.givenLogs = { fromStage, settings };
  }

  async function startRun(play: boolean): Promise<void> {
    const config = chosenConfig();
    if (!config) return;
    dialogs.run = false;
    await runs.open(create(RunSchema, { config }), { play });
  }

  /** Repeats the run with the settings that were changed in the dialog, side by side with the original. */
  async function compare(): Promise<void> {
    const config = chosenConfig();
    if (!config || !initial) return;
    const before = initial;
    const changed = (keys: readonly string[], now: object, was: object) =>
      Object.fromEntries(keys.filter((k) => !isSame(now[k as never], was[k as never])).map((k) => [k, now[k as never]]));
    const own = changed(["seed", "stores", "members", "workloads", "bugs"], config, before);
    const raft = changed(Object.keys(config.raft!), config.raft!, before.raft!);
    // Ticks only mean something together with their length.
    const { baseTickMicros, electionTicksMin, heartbeatTicks } = config.raft!;
    const timers = { baseTickMicros, electionTicksMin, heartbeatTicks };
    if (Object.keys(timers).some((key) => key in raft)) Object.assign(raft, timers);
    if (Object.keys({ ...own, ...raft }).length === 0) {
      error = t("Change a setting first. The same run with that setting then appears beside this one.");
      return;
    }
    dialogs.run = false;
    const comparison = await openComparison();
    await comparison?.withSettings((c) => {
      Object.assign(c, own);
      Object.assign(c.raft!, raft);
    });
  }
</script>

<Dialog bind:open={dialogs.run} title={t("New run")}>
  <form onsubmit={(event) => (event.preventDefault(), startRun(true))}>
    <Choices label={t("Stores")} choices={counts.map((count) => ({ value: count, name: String(count) }))} bind:value={stores} />
    <div class="button-row">
      <button class="btn" type="button" title={t("Start from any logs, and see who can win and what is safe")} onclick={() => enterLogs(false)}>{t("Enter logs")}</button>
      <button class="btn" type="button" title={t("The same, beginning with the logs on the stage")} onclick={() => enterLogs(true)}>{t("Edit these logs")}</button>
    </div>
    <label for="run-seed">{t("Seed")}</label>
    <div class="seed">
      <input
        id="run-seed"
        class="field mono"
        inputmode="numeric"
        autocomplete="off"
        bind:value={seed}
        aria-invalid={error !== ""}
        aria-describedby={error ? "run-wrong" : undefined}
      />
      <button class="btn" type="button" onclick={drawSeed}>{t("Random seed")}</button>
    </div>
    {#if error}<p id="run-wrong" class="bad" role="alert">{error}</p>{/if}
    <p class="muted">{t("The seed determines all random timeouts, delays and losses, so the same seed gives the same run.")}</p>
    <PaperChoice bind:isChosen={isAsInThePaper} />
    {#if !isAsInThePaper}
      <label class="check"><input type="checkbox" bind:checked={preVote} /> {t("Pre-vote: before an election, a store asks whether it could win")}</label>
      <label class="check"><input type="checkbox" bind:checked={checkQuorum} /> {t("Check quorum: a leader without contact to a quorum steps down")}</label>
    {/if}
    <details bind:open={areTimersOpen}>
      <summary>{t("Election timeout and heartbeat")}</summary>
      <div class="grid">
        <label for="run-election">{t("Shortest election timeout, in ms")}</label>
        <input id="run-election" class="field mono" size="8" inputmode="numeric" autocomplete="off" bind:value={electionTimeout} />
        <label for="run-heartbeat">{t("Time between heartbeats, in ms")}</label>
        <input id="run-heartbeat" class="field mono" size="8" inputmode="numeric" autocomplete="off" bind:value={heartbeat} />
      </div>
      {#if timerError}<p class="bad inside" role="alert" {@attach (element) => element.scrollIntoView({ block: "center" })}>{timerError}</p>{/if}
      <p class="muted inside">{t("Each timeout is drawn between the shortest and twice as much. The paper suggests 150 ms; here a message takes about 20 ms.")}</p>
    </details>
    {#if changesRegions}
      <details>
        <summary>{t("Regions and log")}</summary>
        <div class="grid">
          <label for="run-members">{t("Initial members")}</label>
          <select id="run-members" class="field" bind:value={members}>
            <option value={0}>{t("All stores")}</option>
            {#each memberCounts as count (count)}<option value={count}>{count === 1 ? t("S1 only") : t("S1 to S{number}", { number: count })}</option>{/each}
          </select>
          <label for="run-region-size">{t("Split regions larger than")}</label>
          <select id="run-region-size" class="field" bind:value={regionBytesMax}>
            {#each regionSizes as size (size)}<option value={size}>{size === 0 ? t("No automatic splits") : formatSize(size)}</option>{/each}
          </select>
          <label for="run-log">{t("Compact logs longer than")}</label>
          <select id="run-log" class="field" bind:value={logEntriesMax}>
            {#each logSizes as size (size)}<option value={size}>{size === 0 ? t("No automatic compaction") : tn(size, "{count} applied entry", "{count} applied entries")}</option>{/each}
          </select>
          <label for="run-chunk">{t("Snapshot chunk size")}</label>
          <select id="run-chunk" class="field" bind:value={chunkBytes}>
            {#each chunkSizes as size (size)}<option value={size}>{size === 0 ? t("Default") : formatSize(size)}</option>{/each}
          </select>
        </div>
        <label class="check">
          <input type="checkbox" bind:checked={() => leaseReads && !isAsInThePaper, (on) => (leaseReads = on)} disabled={!checkQuorum || isAsInThePaper} />
          <span><Rich message={msg("Lease reads: a leader can serve <code>get k --lease</code> without asking a quorum; requires check quorum")} /></span>
        </label>
        <p class="muted"><Rich message={msg("Stores that are not initial members have no data. To add one, type <code>add S4</code>. With small sizes, you soon see splits, compaction and snapshots.")} /></p>
      </details>
    {/if}
    {#if onScreen.capabilities.has(Capability.WORKLOADS)}
      <details>
        <summary>{clients > 0 ? t("Workload clients: {clients}", { clients }) : t("Workload clients")}</summary>
        <div class="inside"><WorkloadFields {workloads} onchange={(change) => (workloads = change(workloads))} /></div>
      </details>
    {/if}
    <PlantedBugFields bind:bugs />
    <label class="check"><input type="checkbox" bind:checked={stopAtViolation} /> {t("Stop at a violation: pause the run when a check finds an error")}</label>
    <p class="muted">{t("The new run starts without faults, and with the default network and disks. You can restore the previous run afterwards.")}</p>
    <p><button class="as-link" type="button" onclick={showScenes}>{t("Open a prepared scene instead")}</button></p>
    <div class="button-row end sticky">
      {#if onScreen.isSimulated}<button class="btn" type="button" onclick={() => void compare()}>{t("Compare with this run")}</button>{/if}
      <button class="btn" type="button" title={t("Time then passes only when you press Tick or Play")} onclick={() => void startRun(false)}>{t("Start paused")}</button>
      <button class="btn primary" type="submit">{t("Start run")}</button>
    </div>
  </form>
</Dialog>

<style>
  .seed {
    display: flex;
    gap: 0.6rem;
  }

  .seed .btn {
    flex: none;
  }

  .check {
    display: flex;
    align-items: baseline;
    gap: 0.55rem;
  }

  /* These also apply to the section of PlantedBugFields. */
  form > :global(details > summary) {
    cursor: pointer;
  }

  form > :global(details[open]) {
    padding: 0.6rem 0.75rem;
    border: 1px solid var(--line);
    border-radius: 0.55rem;
  }

  .inside {
    margin-top: 0.6rem;
  }

  details .check {
    margin: 0.6rem 0;
  }

  .grid {
    display: grid;
    grid-template-columns: minmax(0, auto) minmax(max-content, 1fr);
    align-items: center;
    gap: 0.45rem 0.8rem;
    margin-top: 0.6rem;
    
    @media (max-width: 520px) {
      grid-template-columns: minmax(0, 1fr);
    }
  }

  .check input {
    accent-color: var(--focus);
  }
</style>
