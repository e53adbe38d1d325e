import { expect, test } from "vitest";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { noCluster } from "../state/state";
import { electLeader, EventScript } from "../../../tools/testing/eventScript";
import { countFilteredEvents, groupsInDetail, matchesFilter, type EventFilter } from "./eventFilter";
import { extendEventLog, startEventLog } from "./eventLog";

test("the list is counted exactly, and a second count only looks at the newest events", () => {
  const script = new EventScript();
  electLeader(script);
  for (let id = 4; id < 2_000; id++) script.send(id, 1, 2, MessageType.APPEND);
  const eventLog = extendEventLog(startEventLog(noCluster), script.events);
  for (const groups of [null, groupsInDetail])
    for (const regionId of [0, 2])
      for (const seq of [0, 255, 256, 1_000, 5_000]) {
        const filter: EventFilter = { groups, regionId };
        const listed = eventLog.events.filter((event) => event.seq <= seq && matchesFilter(event, filter));
        expect(countFilteredEvents(eventLog, filter, seq)).toBe(listed.length);
      }
  let looks = 0;
  const groups = Object.assign(new Set(groupsInDetail), { has: () => ++looks > 0 });
  countFilteredEvents(eventLog, { groups, regionId: 0 }, 5_000);
  looks = 0;
  expect(countFilteredEvents(eventLog, { groups, regionId: 0 }, 5_000)).toBe(eventLog.events.length);
  expect(looks).toBeLessThan(2 * 256);
});
