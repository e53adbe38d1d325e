/** The places at which a script has to stop, and the conditions that a person would write there. */
import { eventCondition } from "../../model/command/eventCondition";
import type { LoggedEvent } from "../../model/eventLog/eventLog";
import { findPeerOn } from "../../model/state/regions";
import type { Cluster, Peer } from "../../model/state/state";
import { Role, type RoleChanged } from "../../pb/sessionpb/v1/event_pb";

export interface Stop {
  /** The last event before it. */
  readonly seq: number;
  /** The first event that is as good. Greater than seq if time has passed since the last event. */
  readonly seqMin: number;
  readonly micros: number;
  /** Conditions that may first be true there, the best first. waits.ts tries them. */
  readonly conditions: readonly string[];
  /** A time in this range is as good. Without it, only an event is. */
  readonly times?: { readonly min: number; readonly max: number };
}

/** Conditions are about this region, and so are the texts of the steps. */
export const firstRegionId = 1;

const counts = ["two", "three", "four", "five", "six", "seven", "eight", "nine"];
const clientConditions = ["the client is answered", "the client gives up", "a command succeeds"];

/** The best come first. after: the cluster at the end of the event's step. */
export function guessConditions(event: LoggedEvent, after: Cluster): string[] {
  if (event.kind === "operationEnded") return event.group === "client" ? clientConditions : [];
  if (event.regionId > firstRegionId) return [];
  const peer = findPeerOn(after, event.storeId, firstRegionId);
  const usual = eventCondition(event)
    .replace(" a append", " an append")
    .replace(/ a (pre-)?vote$/, "$& request");
  const conditions = [usual, ...(peer ? peerConditions(event, peer, after.stores.length) : [])];
  // An empty log has no last entry.
  return conditions.filter((text) => text !== "" && !/\bentry 0\b/.test(text));
}

function peerConditions({ event: { body } }: LoggedEvent, peer: Peer, stores: number): string[] {
  const store = `S${peer.storeId}`;
  switch (body.case) {
    case "roleChanged":
      return roleConditions(store, body.value, peer);
    case "writeStarted":
      return [`${store} has entry ${peer.lastIndex}`, `${store} has replaced an entry`];
    case "synced": {
      const disks = counts.slice(0, stores - 1).map((count) => `${count} disks`);
      return [...disks, `${store}'s disk`].map((where) => `entry ${peer.syncedIndex} is on ${where}`);
    }
    case "committed": {
      const committed = `entry ${body.value.index} is committed`;
      return [committed, `${committed} on ${store}`];
    }
    case "applied": {
      const applied = `applied entry ${body.value.index}`;
      return [`all stores have ${applied}`, `${store} has ${applied}`];
    }
    default:
      return [];
  }
}

function roleConditions(store: string, change: RoleChanged, { leader, vote }: Peer): string[] {
  const isFollower = change.role === Role.FOLLOWER;
  return [
    change.role === Role.CANDIDATE ? `${store} is a candidate` : "",
    isFollower && leader > 0 ? `${store} follows S${leader}` : "",
    isFollower && vote > 0 ? `${store} votes for S${vote}` : "",
    change.term > change.termBefore ? `${store}'s term is ${change.term}` : "",
  ];
}

/** What a step can point at because it ends with this condition; "" if nothing. */
export function partOf(condition: string): string {
  if (clientConditions.includes(condition)) return "the answer";
  const store = /^(S\d) (?:leads|steps down|asks for votes|is a candidate)$/.exec(condition);
  const entry = /^(entry \d+) is (?:committed|on \w+ disks)$/.exec(condition);
  return (store ?? entry)?.[1] ?? "";
}
