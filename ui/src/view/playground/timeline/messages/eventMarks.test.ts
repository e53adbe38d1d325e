import { expect, test } from "vitest";
import { extendEventLog, startEventLog } from "../../../../model/eventLog/eventLog";
import { noCluster } from "../../../../model/state/state";
import { EventScript } from "../../../../../tools/testing/eventScript";
import { DiskFault, FilterAction } from "../../../../pb/sessionpb/v1/fault_pb";
import { isBadEvent } from "./eventMarks";
import { layoutMarks } from "./markLayout";

const frame = { width: 1100, height: 220, left: 50, right: 50, top: 20, bottom: 20 };
const cutPairs = (...pairs: [number, number][]) =>
  pairs.flatMap(([a, b]) => [[a, b], [b, a]].map(([from, to]) => ({ fromStore: BigInt(from), toStore: BigInt(to), cut: true })));

test("a change of settings is marked with what has changed", () => {
  const base = { network: { latencyMicros: 20_000n }, disk: { fsyncMicros: 4000n } };
  const script = new EventScript(5);
  const changes: (readonly [object, string])[] = [
    [{ links: cutPairs([1, 4]) }, "link cut"],
    [{ links: cutPairs([1, 4], [1, 5]) }, "link cut"],
    [{}, "links repaired"],
    [{ links: cutPairs([1, 3], [1, 4], [1, 5], [2, 3], [2, 4], [2, 5]) }, "partition"],
    [{}, "partition healed"],
    // Of three stores, these would be a partition; of five, they are not.
    [{ links: cutPairs([1, 2], [1, 3]) }, "links cut"],
    [{ links: cutPairs([1, 2]) }, "link repaired"],
    [{}, "link repaired"],
    [{ links: [{ fromStore: 1n, toStore: 2n, clogged: true }] }, "link clogged"],
    [{}, "links"],
    [{ filters: [{ action: FilterAction.DROP }] }, "filter"],
    [{}, "filters"],
    [{ network: { latencyMicros: 90_000n } }, "network"],
  ];
  for (const [change] of changes) script.add(0, { case: "settingsChanged", value: { ...base, ...change } });
  const eventLog = extendEventLog(startEventLog(noCluster), script.events);
  const marks = layoutMarks(eventLog, 1, { fromMicros: 0, toMicros: 100_000 }, (micros) => 50 + micros / 100, new Map(), frame, () => 1);
  expect(marks.map((mark) => mark.label)).toEqual(changes.map(([, label]) => label));
});

test("only faults are bad: not the start of a run, a repair or a restart", () => {
  const script = new EventScript(3);
  script.add(2, { case: "storeCrashed", value: {} });
  script.add(2, { case: "storeStarted", value: {} });
  script.add(2, { case: "storePaused", value: {} });
  script.add(2, { case: "storeResumed", value: {} });
  script.add(2, { case: "faultScheduled", value: { diskFault: DiskFault.FULL } });
  script.add(2, { case: "faultScheduled", value: {} });
  script.add(0, { case: "settingsChanged", value: { links: cutPairs([1, 2]) } });
  script.add(0, { case: "settingsChanged", value: {} });
  const { events } = extendEventLog(startEventLog(noCluster), script.events);
  expect(events.map(isBadEvent)).toEqual([false, true, false, true, false, true, false, true, false]);
});
