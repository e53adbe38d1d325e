import { create } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { RaftCommandResponseSchema } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { Bug, WorkloadKind } from "../../pb/sessionpb/v1/fault_pb";
import { KeyVerdictSchema, VerdictKind, VerdictSchema } from "../../pb/sessionpb/v1/session_pb";
import { countClients, workloadTiming, withClients, withTiming } from "../actions/workloadSettings";
import { encodeText } from "../state/bytes";
import { describeDestination, formatCommand, sortBySeverity, formatKeys, splitAtOperations, describeScope, describeWorkloads } from "../words/describe";
import { eventSentence } from "../words/describe/events";
import { bugGroups, bugDescriptions } from "../words/describe/plantedBugs";
import { applyEvent, operationsMax } from "../state/reducer/clusterReducer";
import { noCluster, type Operation } from "../state/state";
import { put, EventScript } from "../../../tools/testing/eventScript";
import { truncateEventLog, extendEventLog, startEventLog } from "./eventLog";
import { mergeOperations } from "./knownOperations";

const ok = create(RaftCommandResponseSchema, { responses: [{ response: { case: "put", value: {} } }] });

const noOperation: Operation = { id: 1, toStore: 3, anyStore: true, request: put("k", "v"), startedMicros: 0, response: null, endedMicros: 0, workloadClient: 0, retryOf: 0 };

function ask(script: EventScript, id: number, workloadClient = 0, retryOf = 0): void {
  const operation = { id: BigInt(id), toStore: 1n, request: put(`k${id}`, "v"), startedMicros: BigInt(script.micros), workloadClient: workloadClient, retryOf: BigInt(retryOf) };
  script.add(1, { case: "operationStarted", value: { operation } });
}

function answer(script: EventScript, id: number): void {
  script.add(1, { case: "operationEnded", value: { id: BigInt(id), response: ok } });
}

describe("operations", () => {
  test("an operation is open again after going back to before its response", () => {
    const script = new EventScript();
    ask(script, 1, 3);
    const eventsBefore = script.events.slice();
    answer(script, 1);
    const eventLog = extendEventLog(startEventLog(noCluster), script.events);
    expect(eventLog.operations.map((o) => [o.id, o.operation.workloadClient, o.startedSeq, o.endedSeq])).toEqual([[1, 3, 2, 3]]);
    const at = eventsBefore.reduce(applyEvent, noCluster);
    const [open] = truncateEventLog(eventLog, at).operations;
    expect([open.endedSeq, open.operation.response]).toEqual([0, null]);
  });

  test("a command without a leader waits until it is sent", () => {
    const script = new EventScript();
    script.add(0, { case: "operationStarted", value: { operation: { id: 1n, anyStore: true, request: put("k", "v") } } });
    script.add(2, { case: "operationSent", value: { id: 1n, toStore: 2n } });
    const [, waiting, sent] = script.events.map((_, i) => script.events.slice(0, i + 1).reduce(applyEvent, noCluster).operations[0]);
    expect([describeDestination(waiting), describeDestination(sent)]).toEqual(["waiting for a leader", "at S2"]);
    const eventLog = extendEventLog(startEventLog(noCluster), script.events);
    expect(eventLog.operations[0].operation.toStore).toBe(2);
    expect(eventLog.events.slice(1).map((e) => `${e.group}: ${eventSentence(e)}`)).toEqual([
      "client: Client waits for a leader: put k v",
      "client: Client sends S2: put k v",
    ]);
  });

  test("a command is shown as it was typed, with the store that it was for", () => {
    const typed = (anyStore: boolean) => formatCommand({ ...noOperation, anyStore });
    expect([typed(true), typed(false)]).toEqual(["put k v", "@S3 put k v"]);
  });

  test("many workload operations do not displace the user's own", () => {
    const script = new EventScript();
    ask(script, 1);
    for (let id = 2; id < operationsMax + 50; id++) ask(script, id, 1);
    const { operations } = script.events.reduce(applyEvent, noCluster);
    expect(operations[0].id).toBe(1);
    expect(operations.filter((o) => o.workloadClient > 0)).toHaveLength(operationsMax);
  });

  test("workload operations have their own event group and name the client", () => {
    const script = new EventScript();
    ask(script, 1);
    ask(script, 2, 4);
    ask(script, 3, 4, 2);
    const { events } = extendEventLog(startEventLog(noCluster), script.events);
    expect(events.slice(1).map((e) => `${e.group}: ${eventSentence(e)}`)).toEqual([
      "client: Client sends S1: put k1 v",
      "workloads: Client 4 sends S1: put k2 v",
      "workloads: Client 4 retries at S1: put k3 v",
    ]);
  });

  test("checked operations that the event log has dropped are listed before the remembered ones", () => {
    const script = new EventScript();
    ask(script, 7, 1);
    const { operations } = extendEventLog(startEventLog(noCluster), script.events);
    const checked = new Map<number, Operation>([2, 7, 9].map((id) => [id, { ...operations[0].operation, id }]));
    // 9 began later than what is known now: it is of another future.
    expect(mergeOperations(operations, checked).map((o) => o.id)).toEqual([2, 7]);
  });
});

describe("workloads", () => {
  test("changing the number of clients of one kind keeps their timing", () => {
    const two = withClients(withClients([], WorkloadKind.BANK, 2), WorkloadKind.REGISTERS, 4);
    expect(describeWorkloads(two)).toBe("4 clients in the registers workload and 2 clients in the bank workload");
    const slow = withTiming(two, { ...workloadTiming(two), thinkMicros: 5_000_000 });
    expect(workloadTiming(withClients(slow, WorkloadKind.SETS, 1).filter((w) => w.kind === WorkloadKind.SETS)).thinkMicros).toBe(5_000_000);
    expect(countClients(withClients(slow, WorkloadKind.BANK, 0), WorkloadKind.BANK)).toBe(0);
    expect(describeWorkloads([])).toBe("none");
  });
});

test("every planted bug is offered once, with a unique name and description", () => {
  const all = Object.values(Bug).filter((b): b is Bug => typeof b === "number" && b !== Bug.UNSPECIFIED);
  const offered = bugGroups.flatMap((g) => g.bugs);
  expect([...offered].sort((a, b) => a - b)).toEqual(all);
  expect(new Set(offered.map((b) => bugDescriptions[b].name)).size).toBe(all.length);
  for (const bug of offered) expect(bugDescriptions[bug].effect).toMatch(/^[A-Z].*\.$/);
});

describe("description of a verdict", () => {
  test("states how many operations were left out", () => {
    expect(describeScope(create(VerdictSchema, { checked: 12 }))).toBe("12 operations were checked.");
    expect(describeScope(create(VerdictSchema, { checked: 1, leftOut: 3 }))).toContain("1 operation was checked. 3 were left out, because linearizability does not cover stale reads, scans, seeks, status requests and region changes.");
  });

  test("separates the operations that a sentence mentions from its text", () => {
    expect(splitAtOperations("S3 answered operation 357 although operation 12 was acknowledged.")).toEqual([
      { text: "S3 answered ", operationId: 0 },
      { text: "operation 357", operationId: 357 },
      { text: " although ", operationId: 0 },
      { text: "operation 12", operationId: 12 },
      { text: " was acknowledged.", operationId: 0 },
    ]);
  });

  test("lists violations first", () => {
    const found = [VerdictKind.LINEARIZABLE, VerdictKind.UNDECIDED, VerdictKind.VIOLATED].map((kind) => create(KeyVerdictSchema, { kind }));
    expect(sortBySeverity(found).map((f) => f.kind)).toEqual([VerdictKind.VIOLATED, VerdictKind.UNDECIDED, VerdictKind.LINEARIZABLE]);
    expect(formatKeys(create(KeyVerdictSchema, { keys: ["a", "b"].map(encodeText) }))).toBe("keys a and b");
  });
});
