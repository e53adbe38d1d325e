/**
 * The events of the runs that were open last, so that these open again at once, and with the events of all branches. Nothing is lost
 * without them: the core then repeats the run.
 */
import { fromBinary } from "@bufbuild/protobuf";
import type { CheckResults } from "../../model/eventLog/violations";
import type { SessionState } from "../../model/eventLog/sessionState";
import type { Cluster } from "../../model/state/state";
import { BranchListSchema } from "../../pb/sessionpb/v1/session_pb";
import { readEvents } from "../events/encodedEvents";
import { encodeBranchList } from "../simulation/branchLists";
import { KnownRun, type StoredRun } from "../simulation/knownRun";
import { database, randomId } from "./database";

const cachesMax = 10;
/** Of one run, and of one write, which must fit into a frame. */
const bytesMax = 32 << 20;
const writeBytesMax = 256 << 10;
/** A state has the logs and keys of all stores, so it is only saved after this many events. Later ones are computed from it. */
const stateEvents = { playing: 5_000, paused: 1_000 };

/** The numbers of a cache's records. Those of its events count from 1. */
const [stateNumber, headerNumber] = [-1, 0];

interface Header {
  /** A sessionpb.v1.BranchList. */
  readonly branches: Uint8Array;
  readonly actionSeqs: ReadonlyMap<number, readonly number[]>;
  /** How many records of events there are. */
  readonly records: number;
}

interface EventsRecord {
  readonly branchId: number;
  readonly seq: number;
  readonly bytes: Uint8Array;
}

interface StateRecord {
  readonly branchId: number;
  readonly cluster: Cluster;
  readonly checkResults: CheckResults;
}

/** Each time that a run is opened, it gets a cache of its own, so no two tabs write to the same. */
export class EventCache {
  /** Names sort by age. */
  readonly name = `${Date.now()} ${randomId()}`;
  #records = 0;
  #bytes = 0;
  #queued: EventsRecord[] = [];
  /** null if the next state has to be saved. */
  #state: StateRecord | null = null;

  /** Saves what has changed since the last call, or a part of it. Resolves with whether that was all. */
  async save(run: KnownRun, { status, cluster, checkResults }: SessionState): Promise<boolean> {
    const { branchId, playing } = status!;
    const isFirst = this.#records === 0;
    for (const { id, log } of this.#bytes < bytesMax ? run.known : []) {
      for (const { seq, bytes } of log.takeUnsaved()) {
        this.#queued.push({ branchId: id, seq, bytes });
        this.#bytes += bytes.length;
        // They may replace events that have led to the state.
        if (id === this.#state?.branchId && seq <= this.#state.cluster.seq) this.#state = null;
      }
    }
    const changed = new Map<number, Header | EventsRecord | StateRecord>();
    for (let bytes = 0; this.#queued.length > 0 && bytes < writeBytesMax;) {
      const events = this.#queued.shift()!;
      changed.set(++this.#records, { ...events, bytes: events.bytes.slice() });
      bytes += events.bytes.length;
    }
    const isAll = this.#queued.length === 0;
    if (isAll) {
      const actionSeqs = new Map(run.known.map((branch) => [branch.id, branch.actionSeqs]));
      changed.set(headerNumber, { branches: encodeBranchList(run.branchList(branchId)), actionSeqs, records: this.#records });
      const saved = this.#state;
      const since = saved?.branchId === branchId && saved.checkResults === checkResults ? cluster.seq - saved.cluster.seq : -1;
      if (since < 0 || since > stateEvents[playing ? "playing" : "paused"]) {
        changed.set(stateNumber, copy((this.#state = { branchId, cluster, checkResults })));
      }
    }
    const transaction = (await database()).transaction("cache", "readwrite", { durability: "relaxed" });
    const written = [...changed].map(([number, record]) => transaction.store.put(record, [this.name, number]));
    // Otherwise, the browser would drop the transaction of a page that is being left.
    transaction.commit();
    await Promise.all([...written, transaction.done]);
    if (isFirst) await removeOldCaches();
    return isAll;
  }
}

const recordsOf = (name: string): IDBKeyRange => IDBKeyRange.bound([name], [name, []]);

/** Resolves with null if the cache is gone, or only a part of it is left. */
export async function loadEvents(name: string): Promise<Omit<StoredRun, "shown"> | null> {
  const [state, header, ...records] = (await (await database()).getAll("cache", recordsOf(name))) as [
    StateRecord,
    Header,
    ...EventsRecord[],
  ];
  if (!state?.cluster || !(records.length >= header?.records)) return null;
  const branchList = fromBinary(BranchListSchema, header.branches);
  const run = new KnownRun(branchList);
  for (const { id } of branchList.branches) {
    const own = records.slice(0, header.records).filter(({ branchId }) => branchId === id);
    const events = own.map(({ seq, bytes }) => readEvents(seq, bytes));
    run.restore(id, header.actionSeqs.get(id) ?? [], events);
  }
  run.branch(state.branchId)?.log.save(state.cluster);
  return { run, checkResults: state.checkResults };
}

async function removeOldCaches(): Promise<void> {
  const db = await database();
  const names = [...new Set((await db.getAllKeys("cache")).map(([name]) => name))];
  if (names.length > cachesMax) await db.delete("cache", IDBKeyRange.upperBound([names.at(-cachesMax)]));
}

/** Copies a state. Without it, the browser would store the whole buffers that its byte strings are parts of. */
function copy<T>(value: T): T {
  if (value instanceof Uint8Array) return value.slice() as T;
  if (Array.isArray(value)) return value.map(copy) as T;
  if (value === null || typeof value !== "object" || value instanceof Map) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copy(part)])) as T;
}
