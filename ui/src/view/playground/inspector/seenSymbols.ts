/** Which symbols of the legend the stage shows, or has shown in this run. */
import type { EventLog } from "../../../model/eventLog/eventLog";
import { changedLinks } from "../../../model/state/linkState";
import type { Cluster } from "../../../model/state/state";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { GlossaryKey } from "../../widgets/glossary";

/** In the order of the legend. */
export const messageTerms = new Map<MessageType, GlossaryKey>([
  [MessageType.APPEND, "append"],
  [MessageType.APPEND_RESPONSE, "append response"],
  [MessageType.HEARTBEAT, "heartbeat"],
  [MessageType.PRE_VOTE, "pre-vote"],
  [MessageType.VOTE, "vote"],
  [MessageType.SNAPSHOT, "snapshot"],
]);

const roleTerms: Partial<Record<Role, GlossaryKey>> = {
  [Role.LEADER]: "leader",
  [Role.CANDIDATE]: "candidate",
  [Role.PRE_CANDIDATE]: "pre-candidate",
};

export function seenSymbols(cluster: Cluster, eventLog: EventLog): ReadonlySet<GlossaryKey> {
  const seen = new Set<GlossaryKey>(["election timer"]);
  if (!cluster.stores.at(0)?.inferred) seen.add("disk");
  if (eventLog.flights.length > 0 && !cluster.stores.at(0)?.inferred) for (const term of ["strong arrow", "dashed arrow", "count"] as const) seen.add(term);
  const addIf = (is: boolean, term: GlossaryKey) => void (is && seen.add(term));
  for (const spans of eventLog.roleSpans.values()) {
    for (const { up, paused, learner, role } of spans) {
      seen.add(!up ? "down" : learner ? "learner" : (roleTerms[role] ?? "follower"));
      addIf(paused, "paused");
    }
  }
  for (const peer of cluster.stores.flatMap((s) => s.peers)) {
    if (peer.lastIndex > 0) for (const term of ["entry", "not synced", "committed", "applied"] as const) seen.add(term);
    addIf(peer.firstIndex > 1, "compacted");
  }
  for (const { type, message, outcome, pathSegments } of eventLog.flights) {
    const term = messageTerms.get(type);
    if (term) seen.add(term);
    addIf(message.reject, "refused");
    addIf(outcome === "lost", "lost");
    addIf(pathSegments.length > 0, "held");
  }
  const configs = [cluster.config, ...eventLog.marks.map((m) => m.context.config)];
  for (const link of configs.flatMap((c) => changedLinks(c?.links ?? []))) {
    addIf(link.cut, "cut");
    addIf(link.clogged, "clogged");
  }
  return seen;
}
