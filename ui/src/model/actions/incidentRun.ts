/** Builds a simulated run in which a cluster loses its leader for the same reason as in a log. */
import { create } from "@bufbuild/protobuf";
import type { LeaderChange } from "../../pb/etcdpb/v1/etcdpb_pb";
import { RaftCommandRequestSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { PartitionKind } from "../../pb/sessionpb/v1/fault_pb";
import { ConfigSchema, RunSchema, type Config, type Run } from "../../pb/sessionpb/v1/run_pb";
import { encodeText } from "../state/bytes";
import { crashStore, heal, partition, pauseStore, propose, resumeStore, setDisk, slowDisk, timeOutStore, type Action } from "./builders";
import { changePeers, removePeer, transferLeader } from "./regionRequests";

const second = 1_000_000;
/** When the leader gets into trouble. The run is opened shortly before. */
const faultMicros = 6 * second;
const openedMicros = faultMicros - second / 5;

interface Step {
  readonly at: number;
  readonly action: Action;
}

/** Returns null if the cause is unknown, or the cluster too large. defaults: those of the simulation. logged: the configuration of the logs. */
export function incidentRun(change: LeaderChange, defaults: Config, logged: Pick<Config, "raft" | "stores">, storesMax: number): Run | null {
  const leader = Number(change.fromStore);
  const stores = Array.from({ length: logged.stores }, (_, i) => i + 1);
  const others = stores.filter((id) => id !== leader);
  const end = faultMicros + Math.max(Number(change.withoutLeaderMicros), 2 * second) + 2 * second;
  const successor = Number(change.toStore) || others[0];
  const faults: Record<string, readonly Step[]> = {
    killed: [{ at: faultMicros, action: crashStore(leader) }],
    stopped: [
      { at: faultMicros, action: propose(leader, transferLeader(successor)) },
      { at: faultMicros + second / 5, action: crashStore(leader) },
    ],
    transferred: [{ at: faultMicros, action: propose(leader, transferLeader(successor)) }],
    removed: [{ at: faultMicros, action: propose(leader, changePeers([removePeer(leader)])) }],
    frozen: [
      { at: faultMicros, action: pauseStore(leader) },
      { at: end, action: resumeStore(leader) },
    ],
    disk: [
      { at: faultMicros, action: setDisk(slowDisk(defaults, second), leader) },
      { at: end, action: setDisk(undefined, leader) },
    ],
    network: [
      { at: faultMicros, action: partition(PartitionKind.SYMMETRIC, [[leader], others]) },
      { at: end, action: heal() },
    ],
    quorum_lost: [...others.map((id) => ({ at: faultMicros, action: crashStore(id) })), { at: end, action: heal() }],
    // A member that was cut off for some time comes back.
    disturbed: [
      { at: faultMicros - 4 * second, action: partition(PartitionKind.SYMMETRIC, [[successor], stores.filter((id) => id !== successor)]) },
      { at: faultMicros, action: heal() },
    ],
  };
  const fault = faults[change.causes[0]];
  if (!fault || leader === 0 || others.length === 0 || stores.length > storesMax) return null;
  const behind = change.behindStores.map(Number).filter((id) => id !== leader);
  const isBehind = behind.length > 0 && change.causes[0] !== "disturbed";
  const steps: Step[] = [
    { at: second / 10, action: timeOutStore(leader) },
    ...[1, 2, 3].map((n) => ({ at: second + (n * second) / 2, action: put(n) })),
    // The last entries do not reach those whose logs were behind.
    ...(isBehind ? [{ at: openedMicros - second / 5, action: partition(PartitionKind.SYMMETRIC, [behind, stores.filter((id) => !behind.includes(id))]) }] : []),
    ...(isBehind ? [{ at: openedMicros - second / 10, action: put(4) }] : []),
    ...(isBehind ? [{ at: faultMicros, action: heal() }] : []),
    ...fault,
  ];
  const actions = steps.sort((a, b) => a.at - b.at).map(({ at, action }) => ({ ...action, byTime: true, atMicros: BigInt(at) }));
  const config = create(ConfigSchema, { ...defaults, stores: stores.length, raft: { ...defaults.raft!, ...timeouts(logged) } });
  const actionsDone = steps.filter((s) => s.at <= openedMicros).length;
  return create(RunSchema, { config, actions, actionsDone, nowMicros: BigInt(openedMicros), byTime: true });
}

function timeouts({ raft }: Pick<Config, "raft">) {
  // A running cluster does not tell them.
  if (!raft) return {};
  const { baseTickMicros, heartbeatTicks, electionTicksMin, preVote, checkQuorum } = raft;
  return { baseTickMicros, heartbeatTicks, electionTicksMin, preVote, checkQuorum };
}

function put(n: number): Action {
  const request = { case: "put", value: { key: encodeText(`key${n}`), value: encodeText(String(n)) } } as const;
  return propose(0, create(RaftCommandRequestSchema, { header: {}, requests: [{ request }] }));
}
