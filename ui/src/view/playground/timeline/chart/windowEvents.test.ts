import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { eventAt, extendEventLog, firstSeq, lastSeq, startEventLog } from "../../../../model/eventLog/eventLog";
import { EventScript, keyframe } from "../../../../../tools/testing/eventScript";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";
import { EventBuffer } from "../../../../source/events/eventBuffer";
import { WindowEvents } from "./windowEvents.svelte";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("loads the events of a window that is far from the shown instant", () => {
  const script = new EventScript();
  for (let id = 1; id <= 2000; id++) {
    script.send(id, 1, 2, MessageType.HEARTBEAT);
    script.deliver(id, 2);
  }
  const buffer = new EventBuffer();
  buffer.addKeyframe(keyframe(1), null);
  buffer.addEvents(script.events.slice(1));
  buffer.summary.extend(extendEventLog(startEventLog(buffer.clusterAt(1)), buffer.eventsBetween(1, buffer.lastSeq)));
  const near = extendEventLog(startEventLog(buffer.clusterAt(3900)), buffer.eventsBetween(3900, buffer.lastSeq));

  const windows = new WindowEvents();
  const window = { fromMicros: 1_000_000, toMicros: 1_100_000 };
  expect(windows.find(near, buffer.summary, { fromMicros: 3_950_000, toMicros: 9_000_000 })).toBe(near);
  expect(windows.find(near, buffer.summary, window)).toBeNull();

  // The window moves on before it is loaded.
  windows.load(buffer, { fromMicros: 0, toMicros: 5 })();
  windows.load(buffer, window);
  vi.runAllTimers();
  const found = windows.find(near, buffer.summary, window)!;
  expect(eventAt(found, 1050)!.timeMicros).toBe(1_050_000);
  expect([firstSeq(found) <= 1000, lastSeq(found) >= 1100, found.events.length < 250]).toEqual([true, true, true]);

  // Between two events, there is nothing to load, but that is known.
  const gap = { fromMicros: 2_000_100, toMicros: 2_000_120 };
  windows.load(buffer, gap);
  vi.runAllTimers();
  expect(windows.find(near, buffer.summary, gap)).not.toBeNull();
  expect(windows.find(near, buffer.summary, window)).toBeNull();
});
