import { describe, expect, test } from "vitest";
import { create } from "@bufbuild/protobuf";
import { HoldReason, Role } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { FrameSchema } from "../../pb/sessionpb/v1/session_pb";
import { applyEvent } from "../state/reducer/clusterReducer";
import { noCluster } from "../state/state";
import { electLeader, keyframe, EventScript } from "../../../tools/testing/eventScript";
import { truncateEventLog, eventAt, extendEventLog, firstSeq, loggedEventsMax, roleSpanKey, startEventLog, stateAt } from "./eventLog";
import { lastSharedSeq, applyFrame, noSessionState } from "./sessionState";

function elected(): EventScript {
  const script = new EventScript();
  electLeader(script);
  return script;
}

describe("the event log", () => {
  test("a message's flight begins when it is sent and ends when it is delivered or lost", () => {
    const script = elected();
    script.send(4, 1, 2, MessageType.APPEND);
    const eventLog = extendEventLog(startEventLog(noCluster), script.events);
    expect(eventLog.flights.map((f) => [f.id, f.outcome])).toEqual([
      [1, "delivered"],
      [2, "flying"],
      [3, "delivered"],
      [4, "flying"],
    ]);
    expect(eventAt(eventLog, eventLog.flights[0].endSeq)?.kind).toBe("messageDelivered");
    expect(eventLog.flights[1].endMicros).toBe(eventLog.flights[1].message.dueMicros);
  });

  test("role spans cover a store's roles without gaps", () => {
    const eventLog = extendEventLog(startEventLog(noCluster), elected().events);
    const spans = eventLog.roleSpans.get(roleSpanKey(1, 1))!;
    expect(spans.map((s) => s.role)).toEqual([Role.FOLLOWER, Role.CANDIDATE, Role.LEADER]);
    expect(spans.slice(1).map((s) => s.fromMicros)).toEqual(spans.slice(0, -1).map((s) => s.toMicros));
    expect(spans[2].toMicros).toBeNull();
  });

  test("a paused store gets a role span of its own", () => {
    const script = elected();
    script.add(1, { case: "storePaused", value: {} });
    script.add(1, { case: "storeResumed", value: {} });
    const spans = extendEventLog(startEventLog(noCluster), script.events).roleSpans.get(roleSpanKey(1, 1))!;
    expect(spans.slice(2).map((s) => [s.role, s.paused])).toEqual([
      [Role.LEADER, false],
      [Role.LEADER, true],
      [Role.LEADER, false],
    ]);
  });

  test("a truncated event log keeps only the path segments before the cut", () => {
    const script = elected();
    script.add(0, { case: "messageHeld", value: { id: 2n, reason: HoldReason.USER } });
    script.add(0, { case: "messageRescheduled", value: { id: 2n, dueMicros: 40_000n } });
    const eventLog = extendEventLog(startEventLog(noCluster), script.events);
    expect(eventLog.flights[1].pathSegments.map((l) => [l.seq, l.holdReason])).toEqual([
      [10, HoldReason.USER],
      [11, HoldReason.UNSPECIFIED],
    ]);
    expect(eventLog.flights[1].endMicros).toBe(40_000);
    const before = truncateEventLog(eventLog, script.events.slice(0, 10).reduce(applyEvent, noCluster));
    expect(before.flights[1].pathSegments.map((l) => l.seq)).toEqual([10]);
    expect(truncateEventLog(eventLog, script.events.slice(0, 4).reduce(applyEvent, noCluster)).flights[1].endMicros).toBe(eventLog.flights[1].message.dueMicros);
  });

  test("events that the event log already has are skipped", () => {
    const script = elected();
    const eventLog = extendEventLog(startEventLog(noCluster), script.events);
    expect(extendEventLog(eventLog, script.events)).toBe(eventLog);
    expect(extendEventLog(eventLog, [...script.events.slice(-2), script.add(1, { case: "ticked", value: {} })]).events.length).toBe(
      eventLog.events.length + 1,
    );
  });

  test("the state after any event is known, also after old events were dropped", () => {
    const script = elected();
    while (script.seq < loggedEventsMax + 4000) script.add(1, { case: "committed", value: { regionId: 1n, index: BigInt(script.seq) } });
    let eventLog = startEventLog(noCluster);
    for (let at = 0; at < script.events.length; at += 1000) eventLog = extendEventLog(eventLog, script.events.slice(at, at + 1000));
    expect(firstSeq(eventLog)).toBeGreaterThan(1);
    for (const seq of [firstSeq(eventLog) - 1, firstSeq(eventLog) + 77, script.seq]) {
      expect(stateAt(eventLog, seq)).toEqual(script.events.slice(0, seq).reduce(applyEvent, noCluster));
    }
    expect(stateAt(eventLog, firstSeq(eventLog) - 2)).toBeUndefined();
    const before = truncateEventLog(eventLog, stateAt(eventLog, script.seq - 5)!);
    expect(stateAt(before, script.seq - 5)).toEqual(before.end);
  });

  test("truncating to before a delivery puts the message back in flight", () => {
    const script = elected();
    const eventLog = extendEventLog(startEventLog(noCluster), script.events);
    const at = script.events.slice(0, 4).reduce(applyEvent, noCluster);
    const before = truncateEventLog(eventLog, at);
    expect(before.events.length).toBe(4);
    expect(before.flights.map((f) => [f.id, f.outcome])).toEqual([
      [1, "flying"],
      [2, "flying"],
    ]);
    expect(before.elections).toEqual([]);
    expect(before.roleSpans.get(roleSpanKey(1, 1))!.map((s) => s.role)).toEqual([Role.FOLLOWER, Role.CANDIDATE]);
    expect(before.roleSpans.get(roleSpanKey(1, 1))![1].toSeq).toBeNull();
  });
});

describe("session state", () => {
  const status = (branchId: number, steps = 0n) => ({ branchId, steps });

  test("going back keeps the events that lie ahead", () => {
    const script = elected();
    let timeline = applyFrame(noSessionState, create(FrameSchema, { events: script.events, status: status(1, 9n) }), true);
    expect(timeline.cluster).toBe(timeline.eventLog.end);
    timeline = applyFrame(timeline, create(FrameSchema, { keyframe: keyframe(1), events: script.events.slice(1, 3), status: status(1, 3n) }), false);
    expect(timeline.cluster.seq).toBe(3);
    expect(timeline.cluster.messages.map((m) => m.id)).toEqual([1]);
    expect(timeline.eventLog.end.seq).toBe(9);
    expect(timeline.headSteps).toBe(9);
    // Forth again: nothing twice.
    timeline = applyFrame(timeline, create(FrameSchema, { events: script.events.slice(3), status: status(1, 9n) }), false);
    expect(timeline.eventLog.events.length).toBe(9);
    expect(timeline.cluster).toBe(timeline.eventLog.end);
  });

  test("going back drops the events that lie ahead if the future is discarded", () => {
    const script = elected();
    let timeline = applyFrame(noSessionState, create(FrameSchema, { events: script.events, status: { ...status(1, 9n), headSeq: 9n } }), true);
    timeline = applyFrame(timeline, create(FrameSchema, { keyframe: keyframe(1), events: script.events.slice(1, 3), status: { ...status(1, 3n), headSeq: 3n } }), false);
    expect(timeline.cluster.seq).toBe(3);
    expect(timeline.cluster).toBe(timeline.eventLog.end);
    expect(timeline.eventLog.events.length).toBe(3);
    expect(timeline.headSteps).toBe(3);
  });

  test("acting in the past drops the events that belong to the other branch", () => {
    const script = elected();
    let timeline = applyFrame(noSessionState, create(FrameSchema, { events: script.events, status: status(1, 9n) }), true);
    timeline = applyFrame(timeline, create(FrameSchema, { keyframe: keyframe(1), events: script.events.slice(1, 3), status: status(1, 3n) }), false);
    const other = new EventScript();
    other.changeRole(1, Role.CANDIDATE, 1, { vote: 1, termBefore: 0 });
    other.send(1, 1, 2, MessageType.VOTE);
    const crash = other.add(2, { case: "storeCrashed", value: {} });
    const branches = [
      { id: 1, parentId: 0, forkSeq: 0n },
      { id: 2, parentId: 1, forkSeq: 3n },
    ];
    timeline = applyFrame(timeline, create(FrameSchema, { events: [crash], status: status(2, 3n), branchList: { branches } }), false);
    expect(timeline.eventLog.end.seq).toBe(4);
    expect(timeline.eventLog.events.map((e) => e.kind)).toEqual(["runStarted", "roleChanged", "messageSent", "storeCrashed"]);
    expect(timeline.headSteps).toBe(3);
  });

  test("two branches share the events before both of their forks", () => {
    const branch = (id: number, parentId: number, forkSeq: number) => ({ id, parentId, forkSeq: BigInt(forkSeq) });
    const { branches } = create(FrameSchema, {
      branchList: { branches: [branch(1, 0, 0), branch(2, 1, 50), branch(3, 1, 30), branch(4, 2, 70)] },
    }).branchList!;
    expect(lastSharedSeq(branches, 1, 2)).toBe(50);
    expect(lastSharedSeq(branches, 4, 1)).toBe(50);
    expect(lastSharedSeq(branches, 4, 3)).toBe(30);
    expect(lastSharedSeq(branches, 2, 4)).toBe(70);
  });
});
