import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { extendHistory, startHistory } from "../../model/eventLog/eventLog";
import { operationsMax } from "../../model/state/reducer/clusterReducer";
import { EventSchema } from "../../pb/sessionpb/v1/event_pb";
import { GapSchema } from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer, keyframesMax } from "./eventBuffer";
import { LiveScript } from "../../../tools/testing/liveScript";

test("the page keeps a bounded part of a busy live cluster, however long it watches", () => {
  const script = new LiveScript();
  const buffer = new EventBuffer();
  buffer.addKeyframe(script.keyframe(), null);
  let history = startHistory(buffer.clusterAt(0));
  const historyEvents = 100;
  for (let second = 1; second <= 400; second++) {
    // Each second, an operation starts, and its end is among the events that are left out.
    const operation = { id: BigInt(second), workloadClient: 1, request: {} };
    buffer.addEvents([script.next(create(EventSchema, { body: { case: "operationStarted", value: { operation } } }))]);
    buffer.addKeyframe(script.keyframe(second * 1_000_000), create(GapSchema, { events: 5_000n }));
    history = extendHistory(history, buffer.eventsBetween(history.end.seq, buffer.lastSeq), historyEvents);
    buffer.summary.extend(history);
  }
  expect(buffer.segmentsFrom()).toHaveLength(keyframesMax);
  expect(buffer.summary.operations.at(-1)?.id).toBe(400);
  expect(buffer.summary.operations.length).toBeLessThanOrEqual(operationsMax + keyframesMax);
  expect(history.operations.length).toBeLessThanOrEqual(operationsMax + historyEvents);
});
