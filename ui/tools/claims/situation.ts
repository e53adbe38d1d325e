/** A situation from bin/claims: what a viewer knows at one instant, and what is true. */
import { deepStrictEqual } from "node:assert";
import { fromBinary } from "@bufbuild/protobuf";
import { InsideSchema, type Inside } from "../../src/pb/insidepb/v1/insidepb_pb";
import { decodeFrame } from "../../src/pb/sessionpb/v1/decoder_pb";
import { KeyframeSchema, LogEntrySchema, type Event, type Keyframe, type LogEntry } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import { FrameSchema, type Frame } from "../../src/pb/sessionpb/v1/session_pb";
import { clusterFromKeyframe } from "../../src/model/state/reducer/clusterReducer";
import { findEntry, findPeer } from "../../src/model/state/regions";
import type { Cluster, Entry, Peer, Store } from "../../src/model/state/state";
import { parseDuration } from "./forms";
import { StoreFacts, type ReportedFacts } from "./storeFacts";

/** One line of the output of server/internal/dev/claims, where the fields are explained. */
interface Line extends ReportedFacts {
  readonly seed: number;
  readonly instant: number;
  readonly frame: string;
  readonly applied: readonly { seq: number; entry: string }[] | null;
  readonly raftLines: readonly RaftLine[] | null;
  readonly now: string;
  readonly durable: string;
  readonly later: string;
  readonly future: string;
  readonly lost: readonly number[] | null;
  readonly afterLoss: string | null;
  readonly inside: { store: number; frame: string; insides: readonly string[] | null } | null;
}

/** A line that raft has logged in a step of the simulation. */
export interface RaftLine {
  readonly step: number;
  readonly store: number;
  readonly region: number;
  readonly text: string;
}

export interface Situation {
  readonly seed: number;
  readonly instant: number;
  readonly frame: Frame;
  /** The entries that were applied, by the number of the event. */
  readonly applied: ReadonlyMap<number, LogEntry>;
  readonly raftLines: readonly RaftLine[];
  readonly truth: Truth;
  /** Some stores, and what the others make of it if these are lost. Only at the last instant of a run. */
  readonly loss: { readonly lost: readonly number[]; readonly after: Cluster } | null;
  /** What the core says about one store during the latest events. Only at the last instant of a run. */
  readonly inside: { readonly storeId: number; readonly frame: Frame; readonly insides: readonly Inside[] } | null;
}

const bytes = (text: string) => Buffer.from(text, "base64");
const keyframe = (text: string): Keyframe => fromBinary(KeyframeSchema, bytes(text));

/** Decodes a frame as the page does, and compares the result with that of the general decoder. */
function parseFrame(encoded: Uint8Array): Frame {
  const frame = decodeFrame(encoded);
  deepStrictEqual(frame, fromBinary(FrameSchema, encoded));
  return frame;
}

export function parseSituation(text: string): Situation {
  const line = JSON.parse(text) as Line;
  return {
    seed: line.seed,
    instant: line.instant,
    frame: parseFrame(bytes(line.frame)),
    applied: new Map((line.applied ?? []).map((a) => [a.seq, fromBinary(LogEntrySchema, bytes(a.entry))])),
    raftLines: line.raftLines ?? [],
    truth: new Truth(keyframe(line.now), keyframe(line.durable), keyframe(line.later), fromBinary(FrameSchema, bytes(line.future)).events, new StoreFacts(line)),
    loss: line.lost && line.afterLoss ? { lost: line.lost, after: clusterFromKeyframe(keyframe(line.afterLoss)) } : null,
    inside: line.inside && {
      storeId: line.inside.store,
      frame: parseFrame(bytes(line.inside.frame)),
      insides: (line.inside.insides ?? []).map((text) => fromBinary(InsideSchema, bytes(text))),
    },
  };
}

/** What the simulation knows. */
export class Truth {
  readonly now: Cluster;
  /** The disks of all stores, if all crashed now. */
  readonly durable: Cluster;
  /** The cluster some time later, if nobody intervenes. */
  readonly later: Cluster;
  /** The events until then. */
  readonly future: readonly Event[];
  /** An earlier fault has broken an assumption that Raft's guarantees need. */
  readonly isUnsafe: boolean;
  readonly facts: StoreFacts;

  constructor(now: Keyframe, durable: Keyframe, later: Keyframe, future: readonly Event[], facts: StoreFacts) {
    this.facts = facts;
    this.now = clusterFromKeyframe(now);
    this.durable = clusterFromKeyframe(durable);
    this.later = clusterFromKeyframe(later);
    this.future = future;
    this.isUnsafe = now.violatedAssumptions.length > 0;
  }

  get hasChangedRule(): boolean {
    // The schema lists the changed rules after the planted bugs.
    return this.now.config!.bugs.some((bug) => bug >= Bug.IGNORE_LOGS_IN_VOTES);
  }

  follows(change: Bug): boolean {
    return this.now.config!.bugs.includes(change);
  }

  store(id: number): Store {
    return this.now.stores.find((s) => s.id === id)!;
  }

  peer(storeId: number, regionId: number): Peer | undefined {
    return findPeer(this.store(storeId), regionId);
  }

  /** A scheduled fault stops the store in the simulated future, which changes what happens next. */
  stopsSoon(storeId: number): boolean {
    return this.future.some((e) => (e.body.case === "storeCrashed" || e.body.case === "storeStopped") && Number(e.storeId) === storeId);
  }

  /** A claim that something happens after this duration is about a time after the simulated future. */
  isTooLate(duration: string): boolean {
    return parseDuration(duration) >= this.later.timeMicros - this.now.timeMicros - 100_000;
  }

  /** The stores whose disks keep an entry, or a snapshot that includes it. */
  holders(regionId: number, entry: Pick<Entry, "index" | "term">): readonly number[] {
    return this.durable.stores.filter((s) => hasEntry(findPeer(s, regionId), entry)).map((s) => s.id);
  }
}

export function hasEntry(peer: Peer | undefined, { index, term }: Pick<Entry, "index" | "term">): boolean {
  if (!peer || peer.uninitialized) return false;
  return index < peer.firstIndex || findEntry(peer, index)?.term === term;
}
