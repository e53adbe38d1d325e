/**
 * What the page shows: one instant of one run. Any panel may read all of it, and nothing in it changes anything.
 *
 * A panel may also read `contributions`, which is what the activity and its extensions bring. It may read and change the state of the page
 * itself, which never affects a run: `sharedSelection`, `eventList`, `preferences`, `dialogs` and the other small files of this folder.
 * To act, it imports the part for that job: `playback` moves in time, `commands` acts on the cluster, `runs` replaces or exports the run,
 * `showRegion` chooses the region, `notices` tells the user something, and `extensions` adds to the activity. A folder's row in
 * ui/tools/imports.test.ts must name those of them that change the run or the activity.
 *
 * While two runs are compared, `commands` reaches the one that the user has chosen. Controls therefore read `chosenRun`.
 *
 * The stage, the table of logs, the inside of a store and the widgets import nothing from this folder: they get what they show as props.
 */
import { withIncluded } from "../../model/actions/capabilities";
import { nameStores, watchNames } from "../../model/words/describe/names";
import { noSessionState, type SessionState } from "../../model/eventLog/sessionState";
import { listRegions, type RegionView } from "../../model/state/regions";
import type { Cluster, Store } from "../../model/state/state";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import type { Condition, KnownEvents } from "../../source/source";
import { current } from "./current.svelte";
import { speedIndexDefault } from "./playbackSpeeds";

class OnScreen {
  // The parts of the state. Each frame changes few of them, and Svelte only looks at what depends on those.
  /** What the events say, without the overview of a live cluster. */
  reduced = $state.raw(noSessionState.cluster);
  cluster: Cluster = $derived.by(() => {
    const { reduced } = this;
    return this.knownEvents?.withOverview?.(reduced, this.nowMicros, current.regionChosen) ?? reduced;
  });
  eventLog = $state.raw(noSessionState.eventLog);
  checkResults = $state.raw(noSessionState.checkResults);
  branches = $state.raw(noSessionState.branches);
  seq = $derived(this.cluster.seq);
  config = $derived(this.cluster.config);

  // Where playback is.
  status = $state.raw(noSessionState.status);
  nowMicros = $state(0);
  playing = $state(false);
  /** The speed that the user has chosen, in `speeds`. */
  speedIndex = $state(speedIndexDefault);
  speedPpm = $state(0);
  fastForward = $state(false);
  headSeq = $state(0);
  inPast = $state(false);

  /** All regions, and the one that stage, diagram and inspector show. */
  regions = $derived<readonly RegionView[]>(listRegions(this.cluster));
  region = $derived<RegionView | undefined>(this.regions.find((r) => r.id === current.regionChosen) ?? this.regions[0]);
  regionId = $derived(this.region?.id ?? 1);

  /** The balance in progress, or its result until that is dismissed. */
  balance = $derived([this.status?.live?.balance, this.cluster.balance].find((progress) => progress?.stage));

  /** How many runs the source has begun. */
  runsBegun = $state(0);
  /** It changes with each other run or branch. */
  readonly branchKey: string = $derived.by(() => `${this.runsBegun}/${this.status?.branchId ?? 0}`);
  /** Increases with each run that begins. A run that is replayed after a failure is still the same. */
  runNumber = $state(0);
  /** The events of the whole run; null at its start. A new object whenever there may be more of them. */
  run = $derived.by<{ readonly events: KnownEvents | null }>(() => {
    void [this.status, this.eventLog, current.updates];
    return { events: this.knownEvents };
  });

  /** The events that the page can show at once. */
  get knownEvents(): KnownEvents | null {
    return current.activity.source.events;
  }

  // The source: whether it runs, and what it can do.
  condition = $state.raw<Condition>({ kind: "loading" });
  hello = $state.raw(noSessionState.hello);
  isSimulated = $derived(current.simulation !== null);
  /** The stores are another program's, and only their messages are seen. Nothing may be shown or said that needs more. */
  isInferred = $derived(this.reduced.stores[0]?.inferred !== undefined);
  capabilities = $derived(withIncluded(this.hello?.capabilities ?? []));
  /** Stores can be added up to this number; 0 if the source cannot add any. */
  storesMax = $derived(this.capabilities.has(Capability.ADD_STORES) ? (this.hello?.limits?.storesMax ?? 0) : 0);

  readonly can = (capability: Capability): boolean => this.condition.kind === "running" && this.capabilities.has(capability);

  /** Reports whether the source lacks a capability, so that its controls can be hidden. While a simulation loads, it lacks none. */
  lacks(capability: Capability): boolean {
    return (!current.activity.ownsRun || this.capabilities.size > 0) && !this.capabilities.has(capability);
  }

  /** Resolves when the current source is ready, or the page has left it. */
  loaded(): Promise<void> {
    return current.state.hello ? Promise.resolve() : new Promise((resolve) => current.waitingForHello.push(resolve));
  }

  /** Ends with the current activity. Code that continues after an `await` first checks the signal that it began with. */
  get signal(): AbortSignal {
    return current.leaving.signal;
  }
}

/** Only for the files of this folder, like writeState. */
export const writableScreen = new OnScreen();
export const onScreen: Readonly<OnScreen> = writableScreen;

/** The stores when a name has last changed. */
let namedStores = $state.raw<readonly Store[]>([]);
watchNames(() => void namedStores);

export function writeState(state: SessionState): void {
  current.state = state;
  const { eventLog, checkResults, status, branches, hello, runs, headSteps } = state;
  let { cluster } = state;
  const stores = cluster.stores.filter((s) => s.up || !current.last("hasLeft")?.(s.id));
  if (stores.length < cluster.stores.length) cluster = { ...cluster, stores };
  const isRetired = (store: Store): boolean => !store.up && current.last("isRetired")?.(store.id) === true;
  if (stores.some(isRetired)) cluster = { ...cluster, stores: stores.map((s) => (isRetired(s) ? { ...s, retired: true } : s)) };
  if (cluster.stores !== onScreen.reduced.stores && nameStores(cluster.stores)) namedStores = cluster.stores;
  Object.assign(writableScreen, { reduced: cluster, eventLog, checkResults, status, branches, hello, runsBegun: runs });
  writableScreen.nowMicros = Number(status?.nowMicros ?? 0n);
  writableScreen.playing = status?.playing ?? false;
  writableScreen.speedPpm = Number(status?.speedPpm ?? 0n);
  writableScreen.fastForward = status?.fastForward ?? false;
  writableScreen.headSeq = Math.max(Number(status?.headSeq ?? 0n), cluster.seq);
  writableScreen.inPast = Number(status?.steps ?? 0n) < headSteps || (status?.actionsAhead ?? 0) > 0;
}
