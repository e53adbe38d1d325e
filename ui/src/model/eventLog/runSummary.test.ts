import { expect, test } from "vitest";
import { LossReason, Role, type Event } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { noCluster } from "../state/state";
import { electLeader, EventScript, put } from "../../../tools/testing/eventScript";
import { extendEventLog, roleSpanKey, startEventLog, stateAt } from "./eventLog";
import { RunSummary, summarize as summarizeEventLog } from "./runSummary";

/** Elections, operations, messages and crashes, all of them more than once. */
function busyRun(): readonly Event[] {
  const script = new EventScript();
  electLeader(script);
  for (let i = 0; i < 60; i++) {
    const id = 10 + 2 * i;
    const request = { id: BigInt(i + 1), toStore: 1n, request: put(`k${i}`, "v"), startedMicros: BigInt(script.micros + 1000) };
    script.add(0, { case: "operationStarted", value: { operation: request } });
    script.send(id, 1, 2, MessageType.APPEND);
    script.send(id + 1, 1, 3, MessageType.HEARTBEAT);
    if (i % 7 === 3) script.add(0, { case: "messageLost", value: { id: BigInt(id), reason: LossReason.NETWORK } });
    else script.deliver(id, 2);
    for (const store of [1, 2]) script.add(store, { case: "committed", value: { regionId: 1n, index: BigInt(i + 2), indexBefore: BigInt(i + 1) } });
    if (i % 5 !== 2) script.add(0, { case: "operationEnded", value: { id: BigInt(i + 1), response: {} } });
    if (i % 20 === 10) {
      script.add(3, { case: "storeCrashed", value: {} });
      script.add(3, { case: "storeStarted", value: {} });
      script.changeRole(1, Role.FOLLOWER, i, { before: Role.LEADER });
      script.changeRole(1, Role.LEADER, i + 1, { before: Role.CANDIDATE });
    }
  }
  return script.events;
}

const events = busyRun();
const whole = extendEventLog(startEventLog(noCluster), events);

function summarize(count: number): RunSummary {
  const summary = new RunSummary(noCluster);
  summary.extend(extendEventLog(startEventLog(noCluster), events.slice(0, count)));
  return summary;
}

test("has the same counts as all events", () => {
  const summary = summarize(events.length);
  const count = (kind: Event["body"]["case"]) => events.filter((e) => e.body.case === kind).length;
  expect(summary.messages.length).toBe(count("messageSent"));
  expect(summary.messages.lost.filter((lost) => lost).length).toBe(count("messageLost"));
  expect(summary.messages.endSeq.filter((seq) => seq > 0).length).toBe(count("messageDelivered") + count("messageLost"));
  expect(summary.operations.length).toBe(count("operationStarted"));
  expect(summary.operations.filter((o) => o.operation.response).length).toBe(count("operationEnded"));
  expect(summary.marks.map((m) => m.kind)).toEqual(Array.from({ length: 3 }, () => ["storeCrashed", "storeStarted"]).flat());
  expect(summary.elections.length).toBe(4);
  // Every entry is committed on two stores.
  expect(summary.commits.length).toBe(count("committed") / 2);
  expect(summary.roleSpans).toEqual(whole.roleSpans);
});

test("is the same whether the events arrive one by one, with gaps in between, or from a later state", () => {
  const expected = summarize(events.length);
  const oneByOne = new RunSummary(noCluster);
  let eventLog = startEventLog(noCluster);
  for (const event of events) oneByOne.extend((eventLog = extendEventLog(eventLog, [event])));
  expect(oneByOne).toEqual(expected);

  const fromStates = new RunSummary(noCluster);
  for (let seq = 0; seq < events.length; seq += 37) {
    const later = extendEventLog(startEventLog(stateAt(whole, seq)!), events.slice(seq, seq + 50));
    expect(fromStates.extend(later)).toBe(true);
    if (seq + 51 < events.length) expect(fromStates.extend(startEventLog(stateAt(whole, seq + 51)!))).toBe(false);
  }
  expect(fromStates).toEqual(expected);
});

test("a branch has what was known where it begins", () => {
  const summary = summarize(events.length);
  for (const seq of [1, 8, 60, 111, 200, events.length]) {
    const expected = summarize(seq);
    expect(summary.between(summary.start, expected.end), `up to event ${seq}`).toEqual(expected);
  }
});

test("forgets the events that the source has dropped", () => {
  const summary = summarize(events.length);
  const from = stateAt(whole, 100)!;
  const { messages, operations, marks, roleSpans } = summary.between(from, summary.end);
  expect(messages.length).toBe(events.filter((e) => e.body.case === "messageSent" && e.seq > 100n).length);
  expect(marks.every((m) => m.seq > 100)).toBe(true);
  expect(operations[0].endedSeq === 0 || operations[0].endedSeq > 100).toBe(true);
  expect(roleSpans.get(roleSpanKey(1, 1))!.at(-1)).toEqual(summary.roleSpans.get(roleSpanKey(1, 1))!.at(-1));
});

test("messages to a store whose events were left out are no longer in flight", () => {
  const script = new EventScript();
  script.send(1, 1, 2, MessageType.APPEND);
  script.send(2, 1, 3, MessageType.APPEND);
  script.add(2, { case: "storeStateReported", value: { store: { id: 2n, up: true }, eventsLeftOut: 7n } });
  const { messages } = summarizeEventLog(extendEventLog(startEventLog(noCluster), script.events));
  expect(messages.endMicros).toEqual([4000, Infinity]);
});
