/** What the page shows comes from a source: the simulation in a worker, a live cluster, or a recording. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { RunSummary } from "../model/eventLog/runSummary";
import type { SessionState } from "../model/eventLog/sessionState";
import type { Cluster } from "../model/state/state";
import type { Event } from "../pb/sessionpb/v1/event_pb";
import type { Run } from "../pb/sessionpb/v1/run_pb";
import type { CommandSchema, Frame, Reply } from "../pb/sessionpb/v1/session_pb";

export const protocolVersion = 1;

export type CommandInit = Exclude<MessageInitShape<typeof CommandSchema>["command"], undefined | { case: undefined }>;

export type Condition =
  | { readonly kind: "loading" }
  | { readonly kind: "running" }
  | { readonly kind: "replaying"; readonly sentence: string }
  /** canReset: a reset may help. */
  | { readonly kind: "failed"; readonly sentence: string; readonly canReset: boolean };

/** Receives what a source sends. */
export interface Viewer {
  /**
   * reset: a run may begin in this frame, with its first event or a keyframe. at: the state before the frame's events,
   * from a source that keeps states itself; it replaces a keyframe. Returns what the viewer shows afterwards.
   */
  frame(frame: Frame, reset: boolean, at?: Cluster): SessionState;
  /** Replaces what the page knows besides the instant that it shows: the events around it, and the results of checks. */
  update(known: Partial<Pick<SessionState, "eventLog" | "checkResults">>): SessionState;
  condition(condition: Condition): void;
  /** A new worker has reached the position of the previous one. */
  replayed(): void;
}

/** Where a run is, so that it can be continued from there. */
export interface RunPosition {
  /** With the position in steps and time. */
  readonly run: Run;
  /** The last event shown, which may be in the middle of a step; 0 if it is not known. */
  readonly seq: bigint;
  readonly playing: boolean;
}

/** The events that a source has kept, and the state at any of them. */
export interface KnownEvents {
  /** Adds what a live cluster has reported about all its regions at a time. regionId: the one on the stage; 0 for the first. */
  withOverview?(cluster: Cluster, micros: number, regionId: number): Cluster;
  readonly summary: RunSummary;
  /** The event before the first one. Its state is known. */
  readonly startSeq: number;
  readonly lastSeq: number;
  /** The last event up to a time; 0 if the events do not reach back that far. */
  seqAt(micros: number): number;
  /** The state just after an event. */
  clusterAt(seq: number): Cluster;
  /** The events after one and up to another. */
  eventsBetween(after: number, through: number): Event[];
  /** Saves a state that is known anyway. */
  save(state: Cluster): void;
  /** Everything up to an event as encoded frames; null if they would lack the state at their beginning. */
  encodeThrough(seq: number): Uint8Array[] | null;
}

export interface Source {
  /** The first frame has a Hello. */
  start(): void;
  /** Resolves with the reply, or with null if the source was gone before. */
  send(command: CommandInit): Promise<Reply | null>;
  /** Starts again after a failure. */
  restart(): void;
  /** The last known position of the run, if the source has one. It is known even when the core is gone. */
  readonly knownPosition: RunPosition | null;
  /** The events that the source still has; null if there are none yet. */
  readonly events: KnownEvents | null;
  /** Stops the source for good. Pending commands resolve with null. */
  stop(): void;
}
