/** How a read was served (readDetail in model/describe/responses.ts). */
import { hasQuorum, majorities, votersAll } from "../../src/model/state/members";
import { findPeerOn } from "../../src/model/state/regions";
import type { Cluster, Operation } from "../../src/model/state/state";
import { ReadMode, type RaftCommandResponse } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role, type Event } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { firstWrong, wrong, type Form } from "./forms";

export interface ReadContext {
  /** The state when the response was given. */
  readonly cluster: Cluster;
  /** The state when the operation began. */
  readonly began: Cluster;
  readonly operation: Operation;
  readonly response: RaftCommandResponse;
  /** Who has confirmed which leader, when. */
  readonly confirmations: readonly Confirmation[];
}

/** A heartbeat response that confirms a read has reached the leader. */
export interface Confirmation {
  readonly micros: number;
  readonly regionId: number;
  readonly leader: number;
  readonly by: number;
}

export function confirmationOf(before: Cluster, event: Event): Confirmation | null {
  if (event.body.case !== "messageDelivered") return null;
  const id = Number(event.body.value.id);
  const m = before.messages.find((one) => one.id === id);
  if (m?.type !== MessageType.HEARTBEAT_RESPONSE || !m.readContext) return null;
  return { micros: Number(event.timeMicros), regionId: m.regionId, leader: m.to, by: m.from };
}

function isConfirmed({ cluster, operation, response, confirmations }: ReadContext): boolean {
  const regionId = Number(response.header!.regionId);
  const peer = findPeerOn(cluster, operation.toStore, regionId);
  if (!peer) return true;
  const by = confirmations.filter((c) => c.regionId === regionId && c.leader === operation.toStore && c.micros >= operation.startedMicros).map((c) => c.by);
  return hasQuorum(majorities(peer.region, [operation.toStore, ...by]));
}

/** Whether the region had other voters, or none, when the operation began or ended. The members may have changed in between. */
function hadOthers({ cluster, began, operation, response }: ReadContext, others: boolean): boolean {
  return [began, cluster].some((state) => {
    const region = findPeerOn(state, operation.toStore, Number(response.header!.regionId))?.region;
    return !region || votersAll(region).length > 1 === others;
  });
}

const at = (index: string, { response }: ReadContext) => wrong(index === String(response.header!.index), `the entry is ${response.header!.index}`);
const mode = (wanted: ReadMode, { response }: ReadContext) => wrong(response.header!.readMode === wanted, `the mode is ${ReadMode[response.header!.readMode]}`);

export const readForms: readonly Form<ReadContext>[] = [
  {
    form: "read at entry {n}, the leader was confirmed by a quorum",
    check: ([index], c) =>
      firstWrong(at(index, c), mode(ReadMode.READ_INDEX, c), wrong(isConfirmed(c), "no quorum has confirmed the leader since the read began"), wrong(hadOthers(c, true), "there was nobody to confirm it")),
  },
  {
    form: "read at entry {n}, the leader was the only voter and asked nobody",
    check: ([index], c) => firstWrong(at(index, c), mode(ReadMode.READ_INDEX, c), wrong(hadOthers(c, false), "there were other voters")),
  },
  {
    form: "read at entry {n}, within the lease",
    check([index], c) {
      const peer = findPeerOn(c.cluster, c.operation.toStore, Number(c.response.header!.regionId));
      return firstWrong(at(index, c), mode(ReadMode.LEASE, c), wrong(peer?.role === Role.LEADER && c.cluster.config?.raft?.leaseReads === true, "it has no lease"));
    },
  },
  { form: "read at entry {n}, may be out of date", check: ([index], c) => firstWrong(at(index, c), mode(ReadMode.STALE, c)) },
  ...["each leader was confirmed by a quorum", "each leader was its region's only voter and asked nobody", "within the lease", "may be out of date", "through the log"].map((how): Form<ReadContext> => ({
    form: `read region by region, ${how}`,
    check: (_, c) => wrong(c.response.header!.index === 0n, "it was one region"),
  })),
  { form: "read at entry {n}, through the log", check: ([index], c) => firstWrong(at(index, c), mode(ReadMode.LOG, c)) },
];
