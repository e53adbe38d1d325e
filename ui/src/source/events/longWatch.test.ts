import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { extendEventLog, startEventLog } from "../../model/eventLog/eventLog";
import { operationsMax } from "../../model/state/reducer/clusterReducer";
import { EventSchema } from "../../pb/sessionpb/v1/event_pb";
import { GapSchema } from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer, keyframesMax } from "./eventBuffer";
import { LiveScript } from "../../../tools/testing/liveScript";

test("the page keeps a bounded part of a busy live cluster, however long it watches", () => {
  const script = new LiveScript();
  const buffer = new EventBuffer();
  buffer.addKeyframe(script.keyframe(), null);
  let eventLog = startEventLog(buffer.clusterAt(0));
  const loggedEvents = 100;
  for (let second = 1; second <= 400; second++) {
    // Each second, an operation starts, and its end is among the events that are left out.
    const operation = { id: BigInt(second), workloadClient: 1, request: {} };
    buffer.addEvents([script.next(create(EventSchema, { body: { case: "operationStarted", value: { operation } } }))]);
    buffer.addKeyframe(script.keyframe(second * 1_000_000), create(GapSchema, { events: 5_000n }));
    eventLog = extendEventLog(eventLog, buffer.eventsBetween(eventLog.end.seq, buffer.lastSeq), loggedEvents);
    buffer.summary.extend(eventLog);
  }
  expect(buffer.segmentsFrom()).toHaveLength(keyframesMax);
  expect(buffer.summary.operations.at(-1)?.id).toBe(400);
  expect(buffer.summary.operations.length).toBeLessThanOrEqual(operationsMax + keyframesMax);
  expect(eventLog.operations.length).toBeLessThanOrEqual(operationsMax + loggedEvents);
});
