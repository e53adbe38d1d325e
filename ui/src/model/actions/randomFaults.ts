/**
 * What the switch "Random faults" does next: writes take turns with faults and repairs, one at a time. It goes by the run alone, so
 * it needs no care when the user goes back, changes the branch or acts.
 */
import { create } from "@bufbuild/protobuf";
import { RaftCommandRequestSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { PartitionKind } from "../../pb/sessionpb/v1/fault_pb";
import type { OperationSpan } from "../eventLog/operationSpans";
import { changedLinks } from "../state/linkState";
import { findLeader } from "../state/regions";
import type { Cluster } from "../state/state";
import { linkToProto } from "./activeFaults";
import { crashStore, partition, propose, restartStore, setLinks, type Action } from "./builders";

/** Returns a number in [0, 1). */
type Random = () => number;

/** After a fault, the cluster has this many of its shortest election timeouts, which is mostly enough to elect a leader. */
const electionsAfterFault = 1.5;
/** A write is mostly confirmed long before this. */
const electionsAfterWrite = 0.5;
/** So often, a fault comes while a write is on its way. */
const hastyEvery = 5;
/** So often, a fault may leave no majority. */
const outageChance = 0.15;

const isWrite = (action: Action | undefined): boolean => action?.action.case === "propose";

/** When the next action is due. done: the actions of the run so far. */
export function nextDueMicros(done: readonly Action[], { config }: Cluster): number {
  const last = done.at(-1);
  const electionMicros = (config?.raft?.electionTicksMin ?? 0) * Number(config?.raft?.baseTickMicros ?? 0n);
  let waitMicros = electionsAfterFault * electionMicros;
  if (isWrite(last)) {
    const isHasty = done.length % hastyEvery === 0;
    waitMicros = isHasty ? 1.5 * Number(config?.network?.latencyMicros ?? 0n) : electionsAfterWrite * electionMicros;
  }
  return Number(last?.atMicros ?? 0n) + waitMicros;
}

/** All of them are faults that Raft tolerates, and can be typed. */
export function drawNextAction(done: readonly Action[], cluster: Cluster, regionId: number, random: Random): Action {
  const isWaiting = cluster.operations.some(({ workloadClient, response }) => workloadClient === 0 && !response);
  const mayWrite = !isWrite(done.at(-1)) && !isWaiting && cluster.stores.some(({ up }) => up);
  return mayWrite ? write(done.filter(isWrite).length + 1) : drawFaultOrRepair(cluster, regionId, random);
}

function write(value: number): Action {
  const encoder = new TextEncoder();
  const put = { key: encoder.encode("n"), value: encoder.encode(String(value)) };
  return propose(0, create(RaftCommandRequestSchema, { header: {}, requests: [{ request: { case: "put", value: put } }] }));
}

function drawFaultOrRepair(cluster: Cluster, regionId: number, random: Random): Action {
  const oneOf = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)];
  const all = cluster.stores.map(({ id }) => id);
  const up = cluster.stores.filter((store) => store.up).map(({ id }) => id);
  const cut = changedLinks(cluster.config?.links ?? []).filter((link) => link.cut);
  const repairs = all.filter((id) => !up.includes(id)).map((id) => restartStore(id));
  if (cut.length > 0) repairs.push(setLinks(cut.map((link) => linkToProto({ ...link, cut: false }))));

  const minority = Math.floor((all.length - 1) / 2);
  // A partition counts as if it had taken a whole minority.
  const spare = minority - (all.length - up.length) - (cut.length > 0 ? Math.max(minority, 1) : 0);
  const mayHarm = spare > 0 || (spare === 0 && random() < outageChance);
  if (repairs.length > 0 && (!mayHarm || up.length === 0 || random() < 0.5)) return oneOf(repairs);

  // A follower's fault shows little.
  const leader = findLeader(cluster, regionId)?.storeId;
  const victim = leader !== undefined && up.includes(leader) && random() < 0.5 ? leader : oneOf(up);
  if (cut.length > 0 || all.length === 1 || random() < 0.5) return crashStore(victim);
  const side = spare > 1 ? all.filter((id) => id === victim || id === oneOf(all)).slice(0, spare) : [victim];
  return partition(PartitionKind.SYMMETRIC, [side, all.filter((id) => !side.includes(id))]);
}

/** Crashes and partitions, whoever has caused them. */
export function countFaults(done: readonly Action[]): number {
  const isFault = ({ action }: Action): boolean =>
    action.case === "crashStore" || (action.case === "partition" && action.value.kind !== PartitionKind.UNSPECIFIED);
  return done.filter(isFault).length;
}

/** Those of any client, up to an event. */
export function countConfirmedWrites(operations: readonly OperationSpan[], seq: number): number {
  return operations.filter(({ endedSeq, operation: { request, response } }) => {
    const writes = request.requests.some(({ request: part }) => part.case === "put" || part.case === "delete");
    return writes && endedSeq <= seq && response && !response.header?.error && !response.compareFailed;
  }).length;
}
