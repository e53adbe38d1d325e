import { expect, test } from "vitest";
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { messageStatus } from "../words/describe";
import { applyEvent } from "./reducer/clusterReducer";
import { noCluster } from "./state";
import { EventScript } from "../../../tools/testing/eventScript";

/** What the page says of a message from S1 to S2, after some more events. */
function status(more: (script: EventScript) => void, willBeLost = false): string {
  const script = new EventScript();
  script.send(1, 1, 2, MessageType.APPEND, { willBeLost });
  more(script);
  const cluster = script.events.reduce(applyEvent, noCluster);
  return messageStatus(cluster, cluster.messages[0], script.micros);
}

const change = (link: { cut?: boolean; clogged?: boolean }) => (script: EventScript) => void script.add(0, { case: "settingsChanged", value: { links: [{ fromStore: 1n, toStore: 2n, ...link }] } });
const hold = (reason: HoldReason) => (script: EventScript) => void script.add(2, { case: "messageHeld", value: { id: 1n, reason } });
const pause = (script: EventScript) => void script.add(2, { case: "storePaused", value: {} });

test("a message only arrives if nothing is in its way", () => {
  expect(status(() => {})).toBe("arrives in 20 ms");
  expect(status(change({ cut: true }))).toBe("will be lost: the link is cut");
  expect(status((s) => void s.add(2, { case: "storeCrashed", value: {} }))).toBe("will be lost: S2 is down");
  expect(status(() => {}, true)).toBe("will be lost on the way");
  expect(status(change({ clogged: true }))).toBe("will wait: the link is clogged");
  expect(status(pause)).toBe("will wait: S2 is paused");
});

test("a held message waits, even if it would be lost after its release", () => {
  expect(status(hold(HoldReason.USER))).toBe("held manually");
  expect(status(hold(HoldReason.FILTER), true)).toBe("held by a filter");
  expect(status(hold(HoldReason.CLOGGED))).toBe("waits: the link is clogged");
});

test("a cut does not affect a message that has left its link and waited for a paused store", () => {
  const resume = (script: EventScript) => {
    pause(script);
    hold(HoldReason.PAUSED)(script);
    change({ cut: true })(script);
  };
  expect(status(resume)).toBe("waits: S2 is paused");
  const resumed = status((script) => {
    resume(script);
    script.add(2, { case: "storeResumed", value: {} });
    script.add(2, { case: "messageRescheduled", value: { id: 1n, dueMicros: BigInt(script.micros) } });
  });
  expect(resumed).toBe("arrives in 0 µs");
});
