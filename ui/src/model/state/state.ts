/**
 * What a viewer knows of a cluster at one instant. Every value is immutable: each event makes new ones, which share what
 * has not changed, so `===` shows whether a part has changed. Ids, indexes, terms and times are numbers (all stay below 2^53);
 * times are virtual microseconds. Client ids stay bigint.
 */
import type { PeerRole } from "../../pb/metapb/v1/metapb_pb";
import type { RaftCommandRequest, RaftCommandResponse, ProgressState } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { BalanceProgress, Role, EntryType, HoldReason, LossReason, SnapshotSignal } from "../../pb/sessionpb/v1/event_pb";
import type { CrashDurability, CrashMoment, DiskFault, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";

export interface Cluster {
  /** The end of the latest stretch whose events were left out, if there was one. */
  readonly gapMicros?: number;
  /** The last event applied; 0 before the first. */
  readonly seq: number;
  /** The virtual time of that event. */
  readonly timeMicros: number;
  /** Includes the current settings of network, links, filters and disks. */
  readonly config: Config | null;
  /** By id, ascending. */
  readonly stores: readonly Store[];
  /** In flight, in the order in which they were sent. */
  readonly messages: readonly Message[];
  /** The most recent losses, newest last, at most 32. The view decides how long each stays visible. */
  readonly lost: readonly LostMessage[];
  /** In the order in which they started; at most the newest 200 of the user and of the workload clients each. */
  readonly operations: readonly Operation[];
  readonly violations: readonly Violation[];
  /** The store of each peer, by peer id. */
  readonly peerStores: ReadonlyMap<number, number>;
  /** Of a live cluster: what its stores have last reported about all regions, in key order. See regionMap/overview.ts. */
  readonly overview?: readonly RegionStatus[];
  /** All regions, if there are so many that `stores` has the peers of only a few. */
  readonly allRegions?: readonly RegionView[];
  /** Nothing but the overview is known of the region on the stage. */
  readonly lacksDetails?: boolean;
  /** A simulation's latest balance. That of a live cluster is in its status. */
  readonly balance?: BalanceProgress;
  /** By region id, ascending. A region has none before the page has seen one of its commits. */
  readonly commitPoints?: readonly CommitPoint[];
  /** The page has joined at a keyframe without commit points, so it may not know of a commit that a crash has made a store forget. */
  readonly lacksEarlierCommits?: boolean;
}

export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** The entry with the highest index that has ever been committed in a region. Its term is 0 if that is not known. */
export interface CommitPoint extends LogPosition {
  readonly regionId: number;
  /** Where other committed logs end, which conflict with this one. Raft's rules allow none. */
  readonly rivals?: readonly LogPosition[];
}

export type Vote = Pick<Peer, "term" | "vote">;

export const noCluster: Cluster = {
  seq: 0,
  timeMicros: 0,
  config: null,
  stores: [],
  messages: [],
  lost: [],
  operations: [],
  violations: [],
  peerStores: new Map(),
};

export interface Store {
  readonly id: number;
  /** The name that its cluster has given it; empty or absent: none. */
  readonly name?: string;
  readonly up: boolean;
  readonly stoppedReason: string;
  /** By region id, ascending. */
  readonly peers: readonly Peer[];
  /** How many replicas it has, if `peers` has only some of them. */
  readonly peersTotal?: number;
  /** Writes that the disk has not finished. After `written`, the engine has them, but a crash still loses them. */
  readonly writes: readonly Write[];
  /** Snapshots that the store is sending, in the order in which they started. */
  readonly snapshots: readonly SnapshotTransfer[];
  /** Its process is paused: it neither ticks nor receives nor responds. */
  readonly paused: boolean;
  /** In recordings of an etcd cluster: the member's log has nothing about this time, and its state is what the others' logs suggest. */
  readonly logMissing?: boolean;
  /** In a live etcd cluster: the server cannot reach the member, and its state is what the others report. */
  readonly outOfReach?: boolean;
  /** Of a live store that is not up: only that it has not answered since this time, counted from 1970, is known. 0: the time is unknown. */
  readonly silentSinceMicros?: number;
  /** When the event was that has shown such a store as down, if the page has had one. */
  readonly downMicros?: number;
  /** It does not answer, and no region needs it any more. */
  readonly retired?: boolean;
  /** In a replay: its journal has nothing about this time. Only what the others know of it is shown. */
  readonly journalMissing?: boolean;
  /** A node of another program, of which only messages are seen. indexOffset: what to add to an index to get the program's own. */
  readonly inferred?: { readonly indexOffset: number };
  /** The disk's active or scheduled fault. */
  readonly diskFault: DiskFault;
  /** When the store will crash, if a crash is scheduled, and which unsynced writes survive it. */
  readonly crashMoment: CrashMoment;
  readonly crashDurability: CrashDurability;
  readonly clock: StoreClock;
}

/** A store's own clock: the time it showed at one moment, and its rate since then. */
export interface StoreClock {
  /** 1,000,000 is true time. */
  readonly ratePpm: number;
  /** Each tick is late by up to this much. */
  readonly tickJitterMicros: number;
  readonly atMicros: number;
  readonly localMicros: number;
}

/** A region as one store knows it. */
export interface Region {
  readonly id: number;
  readonly start: Uint8Array;
  /** Empty: unbounded. */
  readonly end: Uint8Array;
  /** The epoch: confVer increases with each membership change, version with each split. */
  readonly confVer: number;
  readonly version: number;
  /** By store id, ascending. */
  readonly members: readonly Member[];
}

export interface RegionView {
  readonly id: number;
  /** As its leader knows it, or else the peer with the highest epoch. */
  readonly region: Region;
  readonly leader: Peer | undefined;
}

/** What needs attention most comes first. A store that is no member of a region has "none". */
export const replicaStates = [
  "down",
  "paused",
  "cutOff",
  "snapshot",
  "lagging",
  "unknown",
  "learner",
  "leader",
  "follower",
  "none",
] as const;
export type ReplicaState = (typeof replicaStates)[number];

/** The worst comes first. noQuorum: a store still leads, but cannot commit. fragile: one more crash may take the quorum. */
export const healths = ["noLeader", "noQuorum", "fragile", "unknown", "healthy"] as const;
export type Health = (typeof healths)[number];

export interface RegionStatus {
  readonly region: Region;
  /** The leader's store; 0 for none. */
  readonly leader: number;
  /** In the order of the region's members. */
  readonly replicas: readonly ReplicaState[];
  readonly health: Health;
  /** Of its keys and values; null if unknown. */
  readonly sizeBytes: number | null;
  /** How many of the recent commands it has got. */
  readonly commands: number;
}

export interface Member {
  readonly peerId: number;
  readonly storeId: number;
  readonly role: PeerRole;
}

export interface SnapshotTransfer {
  readonly id: number;
  readonly regionId: number;
  readonly from: number;
  readonly to: number;
  readonly index: number;
  readonly term: number;
  /** How much the receiver has, and the approximate total. */
  readonly bytesDone: number;
  readonly bytesTotal: number;
}

export interface Peer {
  readonly regionId: number;
  readonly region: Region;
  /** It waits for its first snapshot and knows only its region's id. */
  readonly uninitialized: boolean;
  readonly peerId: number;
  readonly storeId: number;
  readonly role: Role;
  readonly term: number;
  /** The store voted for in this term; 0 is none. */
  readonly vote: number;
  /** In a run with bugs: the first vote that it has cleared or forgotten, in the latest term in which that has happened. */
  readonly lostVote?: Vote & { readonly inCrash: boolean };
  /** The store known as leader; 0 is none. */
  readonly leader: number;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  /** The term of the entry before firstIndex; 0 or absent if there is none, or it is not known. */
  readonly snapshotTerm?: number;
  readonly lastIndex: number;
  /** The last entry that would survive a crash. */
  readonly syncedIndex: number;
  /** Newest last, at most 1,000, without gaps; the last one's index is lastIndex. */
  readonly entries: readonly Entry[];
  readonly timer: Timer;
  /** The stores whose (pre-)votes a (pre-)candidate has received, including itself. */
  readonly votes: readonly number[];
  /** A leader's view of the other peers, by store id; empty on other peers. */
  readonly progress: readonly Progress[];
  /** By key. */
  readonly keys: readonly KeyRecord[];
  /** The number of all keys; `keys` has only the first 1,000. */
  readonly keysTotal: number;
  /** It has at least keysTotal keys. A live store stops counting, and a put beyond `keys` may or may not add one. */
  readonly hasMoreKeys?: boolean;
  /** The store that this leader is transferring leadership to; 0 for none. */
  readonly transferTo: number;
}

export interface Timer {
  readonly elapsedTicks: number;
  readonly timeoutTicks: number;
}

export interface Entry {
  readonly index: number;
  readonly term: number;
  readonly type: EntryType;
  /** Its command as it is typed: "put city Kyoto". Empty if it has none, or that is not known; describeEntry has words for all entries. */
  readonly description: string;
  /** In another program's log: what the source says about the entry, in English. */
  readonly sourceText?: string;
  /** What it writes; absent if its command is not known, or puts nothing. */
  readonly puts?: readonly Put[];
  readonly sizeBytes: number;
}

/** Both are formatted as in a KeyRecord. */
export interface Put {
  readonly key: string;
  readonly value: string;
}

export interface Progress {
  readonly peerId: number;
  /** 0 while the peer's store is unknown. */
  readonly storeId: number;
  readonly match: number;
  readonly next: number;
  readonly state: ProgressState;
  readonly recentActive: boolean;
  readonly learner: boolean;
  /** The index of the snapshot being sent to it; 0 for none. */
  readonly pendingSnapshot: number;
}

export interface KeyRecord {
  /** Text if it is UTF-8, otherwise 0x… */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  readonly value: string;
  readonly valueSizeBytes: number;
  readonly revision: number;
}

export interface Write {
  readonly id: number;
  readonly mustSync: boolean;
  readonly sizeBytes: number;
  readonly startedMicros: number;
  readonly writtenDueMicros: number;
  readonly syncedDueMicros: number;
  readonly written: boolean;
  /** The effect of this write on the log of each region. */
  readonly logs: readonly LogWrite[];
}

interface LogWrite {
  readonly regionId: number;
  /** The first entry written; 0 if there is none. */
  readonly firstIndex: number;
  /** The last entry of the log once this write is durable. */
  readonly lastIndex: number;
}

export interface Message {
  readonly id: number;
  readonly regionId: number;
  readonly from: number;
  readonly to: number;
  readonly type: MessageType;
  readonly term: number;
  readonly logTerm: number;
  readonly index: number;
  readonly commit: number;
  readonly reject: boolean;
  readonly rejectHint: number;
  readonly entryTerms: readonly number[];
  readonly readContext: boolean;
  readonly snapshotIndex: number;
  /** For a snapshot chunk, its number from 1; for an acknowledgement, the next chunk wanted. */
  readonly chunk: number;
  readonly lastChunk: boolean;
  readonly snapshotSignal?: SnapshotSignal;
  /** For a snapshot chunk, the bytes sent including it, and the approximate total. */
  readonly snapshotBytes: number;
  readonly snapshotBytesTotal: number;
  readonly sizeBytes: number;
  readonly sentMicros: number;
  readonly dueMicros: number;
  readonly willBeLost: boolean;
  /** Between inferred stores: all that is understood of it, in English. */
  readonly summary?: string;
  /** Its live receiver reports its arrival, even if it has been leaving out events. */
  readonly isWatched?: boolean;
  /** The message that this is a copy of; 0 for none. */
  readonly copyOf: number;
  /** The vote that the user has replaced by this opposite one, which its sender has therefore never given. */
  readonly reversalOf?: number;
  /** The reversal that this is a copy of, directly or through other copies. */
  readonly copyOfReversal?: number;
  /** Why the message is held. Its due time is meaningless meanwhile. */
  readonly holdReason: HoldReason;
  /** It has left its link and waited for a paused store. */
  readonly queuedAtStore?: boolean;
  /** The user or a filter has delayed it. */
  readonly delayed: boolean;
  /** When its path last changed, and its position then, from 0 to 1; see messagePosition.ts. */
  readonly segmentStartMicros: number;
  readonly segmentStartPosition: number;
}

export interface LostMessage {
  readonly message: Message;
  readonly reason: LossReason;
  readonly detail: string;
  readonly timeMicros: number;
  readonly seq: number;
}

export interface Operation {
  readonly id: number;
  /** 0: the client waits for a leader, or the store is unknown. */
  readonly toStore: number;
  /** The store that had the command before, if the client has moved on from one. */
  readonly triedStore?: number;
  /** The client looks for the leader. Otherwise it sends the command to one store, once. */
  readonly anyStore: boolean;
  readonly request: RaftCommandRequest;
  readonly startedMicros: number;
  readonly response: RaftCommandResponse | null;
  readonly endedMicros: number;
  /** The number of the workload client, from 1; 0 is the user. */
  readonly workloadClient: number;
  /** The first attempt of the same request, if this is a retry; otherwise 0. */
  readonly retryOf: number;
}

export interface Violation {
  readonly seq: number;
  readonly timeMicros: number;
  readonly check: string;
  readonly message: string;
  /** 0 if it is about no particular region. */
  readonly regionId: number;
  readonly storeIds: readonly number[];
  readonly index: number;
  readonly term: number;
  readonly evidenceSeqs: readonly number[];
}
