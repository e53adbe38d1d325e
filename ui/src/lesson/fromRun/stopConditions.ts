/** Guesses the conditions that a person would write to stop at an event. waits.ts tries them. */
import { eventCondition } from "../../model/command/eventCondition";
import type { HistoryEvent } from "../../model/history/history";
import { findPeerOn } from "../../model/state/regions";
import type { Cluster } from "../../model/state/state";
import { Role } from "../../pb/sessionpb/v1/event_pb";

/** Conditions are about this region, and so are the texts of the steps. */
export const firstRegionId = 1;

const counts = ["two", "three", "four", "five", "six", "seven", "eight", "nine"];

/** The best come first. after: the cluster at the end of the event's step. */
export function guessConditions(event: HistoryEvent, after: Cluster): string[] {
  if (event.regionId > firstRegionId && event.kind !== "operationEnded") return [];
  const usual = eventCondition(event).replace(/ a (?=append)/, " an ");
  const conditions = event.kind === "operationEnded" && event.group === "client" ? clientConditions : [usual];
  return [...conditions, ...stateConditions(event, after)].filter(Boolean);
}

const clientConditions = ["the client is answered", "the client gives up", "a command succeeds"];

function stateConditions({ event: { body }, storeId }: HistoryEvent, after: Cluster): string[] {
  const store = `S${storeId}`;
  const peer = findPeerOn(after, storeId, firstRegionId);
  if (!peer) return [];
  switch (body.case) {
    case "roleChanged": {
      const { role, roleBefore, term, termBefore, vote, leader } = body.value;
      const isFollower = role === Role.FOLLOWER;
      return [
        role === Role.CANDIDATE && roleBefore !== role ? `${store} is a candidate` : "",
        isFollower && leader > 0n ? `${store} follows S${peer.leader}` : "",
        isFollower && vote > 0n ? `${store} votes for S${peer.vote}` : "",
        term > termBefore ? `${store}'s term is ${term}` : "",
      ];
    }
    case "writeStarted":
      return [`${store} has entry ${peer.lastIndex}`, `${store} has replaced an entry`];
    case "synced": {
      const entry = `entry ${peer.syncedIndex}`;
      return [
        ...counts.slice(0, after.stores.length - 1).map((count) => `${entry} is on ${count} disks`),
        `${entry} is on ${store}'s disk`,
      ];
    }
    case "committed":
      return [`entry ${body.value.index} is committed`, `entry ${body.value.index} is committed on ${store}`];
    case "applied":
      return [`all stores have applied entry ${body.value.index}`, `${store} has applied entry ${body.value.index}`];
    default:
      return [];
  }
}

/** What a step can point at because it ends with this condition; "" if nothing. */
export function partOf(condition: string): string {
  if (clientConditions.includes(condition)) return "the answer";
  const store = /^(S\d) (?:leads|steps down|asks for votes|is a candidate)$/.exec(condition);
  const entry = /^(entry \d+) is (?:committed|on \w+ disks)$/.exec(condition);
  return (store ?? entry)?.[1] ?? "";
}
