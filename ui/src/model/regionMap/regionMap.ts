/** The map: a row for each store, and columns of regions in key order. The page, Present and exported pictures all draw it. */
import { compareBytes } from "../state/bytes";
import { findAwaitedSnapshot, percentArrived } from "../state/regions";
import { healths, replicaStates, type Cluster, type Health, type RegionStatus, type ReplicaState, type Store } from "../state/state";
import { mayOmitPeers, readRegions } from "./regionStatus";

export interface RegionMap {
  readonly columns: readonly MapColumn[];
  readonly rows: readonly MapRow[];
  /** How many regions have each health. A range of keys whose regions are unknown counts as one. */
  readonly counts: Readonly<Record<Health, number>>;
}

export interface MapColumn {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  /** Those that are known, the worst first. */
  readonly regions: readonly RegionStatus[];
  /** The worst of all its regions. */
  readonly health: Health;
  /** Its share of the recent commands, from 0 to 1. */
  readonly commands: number;
}

export interface MapRow {
  readonly storeId: number;
  readonly up: boolean;
  readonly cells: readonly MapCell[];
  /** These are null if they are unknown. The size leaves out replicas that wait for a snapshot. */
  readonly leaders: number | null;
  readonly replicas: number | null;
  readonly sizeBytes: number | null;
}

export interface MapCell {
  /** Of the replica that needs attention most. */
  state: ReplicaState;
  /** How many replicas are in that state. */
  inState: number;
  leaders: number;
  replicas: number;
  /** How much of a snapshot has arrived, in percent; null if none is known to be under way. */
  percent: number | null;
}

/** Neighbouring regions share a column if there are more than columnsMax. isReported: the stores are real. */
export function buildMap(cluster: Cluster, isReported: boolean, columnsMax: number): RegionMap {
  const known = readRegions(cluster, isReported);
  const all = isReported ? withUnknownRanges(known) : known;
  const count = Math.min(all.length, Math.max(1, columnsMax));
  const firstOf = (column: number): number => Math.floor((column * all.length) / count);
  const groups = Array.from({ length: count }, (_, i) => all.slice(firstOf(i), firstOf(i + 1)));
  const counts = { noLeader: 0, noQuorum: 0, fragile: 0, unknown: 0, healthy: 0 };
  for (const { health } of all) counts[health]++;
  const commands = Math.max(1, sumCommands(all));
  return { columns: groups.map((group) => buildColumn(group, commands)), rows: buildRows(cluster, groups, isReported), counts };
}

const isKnown = ({ region }: RegionStatus): boolean => region.id > 0;
const sumCommands = (regions: readonly RegionStatus[]): number => regions.reduce((sum, { commands }) => sum + commands, 0);

/** Adds a region without an id for each range of keys that no store has reported. */
function withUnknownRanges(known: readonly RegionStatus[]): readonly RegionStatus[] {
  const all: RegionStatus[] = [];
  const noKey = new Uint8Array();
  const addRange = (start: Uint8Array, end: Uint8Array): void => {
    const region = { id: 0, start, end, confVer: 0, version: 0, members: [] };
    all.push({ region, leader: 0, replicas: [], health: "unknown", sizeBytes: null, commands: 0 });
  };
  /** null: all keys are covered. */
  let next: Uint8Array | null = noKey;
  for (const status of known) {
    const { start, end } = status.region;
    if (next && compareBytes(next, start) < 0) addRange(next, start);
    all.push(status);
    next = end.length > 0 ? end : null;
  }
  if (next) addRange(next, noKey);
  return all;
}

function buildColumn(group: readonly RegionStatus[], allCommands: number): MapColumn {
  const ranked = group.map((status) => ({ status, rank: rankOf(status) })).sort((a, b) => a.rank - b.rank);
  return {
    start: group[0].region.start,
    end: group[group.length - 1].region.end,
    regions: ranked.map(({ status }) => status).filter(isKnown),
    health: ranked[0].status.health,
    commands: sumCommands(group) / allCommands,
  };
}

const stateRanks = Object.fromEntries(replicaStates.map((state, rank) => [state, rank])) as Record<ReplicaState, number>;

function rankOf({ health, replicas }: RegionStatus): number {
  return healths.indexOf(health) * replicaStates.length + replicas.reduce((worst, s) => Math.min(worst, stateRanks[s]), stateRanks.none);
}

function buildRows(cluster: Cluster, groups: readonly (readonly RegionStatus[])[], isReported: boolean): MapRow[] {
  const { stores, allRegions } = cluster;
  const emptyCell = (): MapCell => ({ state: "none", inState: 0, leaders: 0, replicas: 0, percent: null });
  // An unknown size is NaN, and so is every sum with it.
  const rows = new Map(stores.map((store) => [store.id, { store, cells: groups.map(emptyCell), bytes: 0, isComplete: true }]));
  const mayHaveMore = (store: Store): boolean => isReported && (!store.up || (!allRegions && mayOmitPeers(store)));

  groups.forEach((group, column) => {
    for (const { region, replicas, leader, sizeBytes } of group) {
      replicas.forEach((state, i) => {
        const { storeId } = region.members[i];
        const row = rows.get(storeId);
        if (!row) return;
        const cell = row.cells[column];
        addState(cell, state);
        cell.replicas++;
        if (storeId === leader) cell.leaders++;
        if (state !== "snapshot") row.bytes += sizeBytes ?? NaN;
        const snapshot = state === "snapshot" && findAwaitedSnapshot(cluster, region.id, storeId);
        if (snapshot) cell.percent = percentArrived(snapshot);
      });
    }
    if (group.every(isKnown)) return;
    for (const row of rows.values()) {
      if (!mayHaveMore(row.store)) continue;
      addState(row.cells[column], "unknown");
      row.isComplete = false;
    }
  });

  return [...rows.values()].map(({ store: { id, up }, cells, bytes, isComplete }) => ({
    storeId: id,
    up,
    cells,
    leaders: up && (!isComplete || cells.some(({ state }) => state === "unknown")) ? null : cells.reduce((sum, c) => sum + c.leaders, 0),
    replicas: isComplete ? cells.reduce((sum, c) => sum + c.replicas, 0) : null,
    sizeBytes: isComplete && !Number.isNaN(bytes) ? bytes : null,
  }));
}

function addState(cell: MapCell, state: ReplicaState): void {
  if (state === cell.state) cell.inState++;
  else if (stateRanks[state] < stateRanks[cell.state]) Object.assign(cell, { state, inState: 1 });
}
