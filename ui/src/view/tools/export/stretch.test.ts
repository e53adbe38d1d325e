import { expect, test } from "vitest";
import { create } from "@bufbuild/protobuf";
import { EventSchema, MessageSchema, type Event } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { RunSummary } from "../../../model/eventLog/runSummary";
import { applyEvent } from "../../../model/state/reducer/clusterReducer";
import { noCluster } from "../../../model/state/state";
import type { KnownEvents } from "../../../source/source";
import { instantAt, playStretch } from "./stretch";

/** Nothing happens for a second, then a message travels for 20 ms. */
const message = create(MessageSchema, { id: 1n, fromStore: 1n, toStore: 2n, type: MessageType.VOTE, sentMicros: 1_000_000n, dueMicros: 1_020_000n });
const events: readonly Event[] = [
  create(EventSchema, { seq: 1n, timeMicros: 0n, body: { case: "runStarted", value: {} } }),
  create(EventSchema, { seq: 2n, timeMicros: 1_000_000n, body: { case: "messageSent", value: { message } } }),
  create(EventSchema, { seq: 3n, timeMicros: 1_020_000n, body: { case: "messageDelivered", value: { id: 1n } } }),
];
const known: KnownEvents = {
  summary: new RunSummary(noCluster),
  save: () => {},
  startSeq: 0,
  lastSeq: 3,
  seqAt: (micros) => events.filter((e) => Number(e.timeMicros) <= micros).length,
  clusterAt: (seq) => events.slice(0, seq).reduce(applyEvent, noCluster),
  eventsBetween: (after, through) => events.slice(after, through),
  encodeThrough: () => null,
};
const end = { cluster: known.clusterAt(3), nowMicros: 1_020_000 };

test("in story mode, quiet time passes quickly, and a message can be followed", () => {
  const instants = playStretch(known, 0, end, { kind: "story" }, 50_000, 1000);
  expect(instants.at(-1)).toMatchObject({ nowMicros: 1_020_000, cluster: { seq: 3, messages: [] } });
  const flying = instants.filter((i) => i.cluster.messages.length > 0);
  // 500 ms of 50 ms each; at real time, the second before would take 20 frames.
  expect(flying.length).toBe(10);
  expect(instants.length - flying.length).toBeLessThan(20);
  expect(instants.every((instant, i) => i === 0 || instant.nowMicros > instants[i - 1].nowMicros)).toBe(true);
});

test("at a fixed speed, all frames are equally far apart", () => {
  const instants = playStretch(known, 900_000, end, { kind: "fixed", ppm: 500_000 }, 50_000, 1000);
  expect(instants.map((i) => [i.nowMicros, i.cluster.seq])).toEqual([
    [900_000, 1],
    [925_000, 1],
    [950_000, 1],
    [975_000, 1],
    [1_000_000, 2],
    [1_020_000, 3],
  ]);
  expect(playStretch(known, 0, end, { kind: "fixed", ppm: 10_000 }, 50_000, 20)).toHaveLength(20);
});

/** Three events at a time between two milliseconds, as when a store becomes leader and the user crashes another. */
const burst: readonly Event[] = [events[0], ...[2n, 3n, 4n].map((seq) => create(EventSchema, { seq, timeMicros: 1_000_400n, body: { case: "ticked", value: {} } }))];
const knownBurst: KnownEvents = {
  ...known,
  lastSeq: 4,
  seqAt: (micros) => burst.filter((e) => Number(e.timeMicros) <= micros).length,
  clusterAt: (seq) => burst.slice(0, seq).reduce(applyEvent, noCluster),
  eventsBetween: (after, through) => burst.slice(after, through),
};

test.each([2, 3, 4])("an animation ends at event %i if the page shows that one", (seq) => {
  const shown = { cluster: knownBurst.clusterAt(seq), nowMicros: 1_000_400 };
  expect(playStretch(knownBurst, 0, instantAt(knownBurst, 1_000_000, shown), { kind: "story" }, 50_000, 1000).at(-1)).toBe(shown);
});

test("an animation up to another time ends after all events of that time, and not after the run", () => {
  const shown = { cluster: knownBurst.clusterAt(1), nowMicros: 0 };
  const instants = playStretch(knownBurst, 0, instantAt(knownBurst, 9_000_000, shown), { kind: "story" }, 50_000, 1000);
  expect(instants.at(-1)).toMatchObject({ nowMicros: 1_000_400, cluster: { seq: 4 } });
});
