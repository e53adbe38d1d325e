import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { extendEventLog, startEventLog, type EventLog } from "../../../../model/eventLog/eventLog";
import { summarize } from "../../../../model/eventLog/runSummary";
import type { Cluster } from "../../../../model/state/state";
import { EventSchema, HoldReason, LossReason, Role, type Event } from "../../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";
import { axisTicks, xToTime, timeToX, type ChartFrame } from "../chart/timeAxis";
import { linesMax, buildScene as buildSceneOf, type DiagramScene } from "./diagramScene";
import { marksMax } from "./markLayout";
import { hitTest, describeScene } from "./hitTest";

const empty: Cluster = {
  seq: 0,
  timeMicros: 0,
  config: null,
  stores: [],
  messages: [],
  lost: [],
  operations: [],
  violations: [],
  peerStores: new Map(),
};
const frame: ChartFrame = { width: 1100, height: 220, left: 50, right: 50, top: 20, bottom: 20 };
const window = { fromMicros: 0, toMicros: 1_000_000 };

type SceneInput = Parameters<typeof buildSceneOf> extends [unknown, unknown, ...infer Rest] ? Rest : never;

/** The scene of a run that is known completely. */
function buildScene(eventLog: EventLog, ...input: SceneInput): DiagramScene {
  return buildSceneOf(summarize(eventLog), eventLog.flights, ...input);
}

/** A run of three stores, written event by event. */
class Script {
  readonly events: Event[] = [];
  #message = 0n;

  constructor() {
    const peers = [1n, 2n, 3n].map((id) => ({ id, storeId: id }));
    this.add(0, 0, {
      case: "runStarted",
      value: {
        stores: [1n, 2n, 3n].map((id) => ({
          id,
          up: true,
          peers: [{ region: { id: 1n, peers }, peerId: id, role: Role.FOLLOWER, term: 1n }],
        })),
      },
    });
  }

  add(micros: number, storeId: number, body: NonNullable<Parameters<typeof create<typeof EventSchema>>[1]>["body"]): void {
    this.events.push(
      create(EventSchema, {
        seq: BigInt(this.events.length + 1),
        timeMicros: BigInt(micros),
        storeId: BigInt(storeId),
        body,
      }),
    );
  }

  role(micros: number, storeId: number, role: Role, roleBefore: Role, term: number): void {
    this.add(micros, storeId, {
      case: "roleChanged",
      value: { regionId: 1n, role, roleBefore, term: BigInt(term), termBefore: BigInt(term) },
    });
  }

  send(micros: number, from: number, to: number, type = MessageType.APPEND, willBeLost = false): bigint {
    const id = ++this.#message;
    this.add(micros, from, {
      case: "messageSent",
      value: {
        message: {
          id,
          regionId: 1n,
          fromStore: BigInt(from),
          toStore: BigInt(to),
          type,
          term: 2n,
          sentMicros: BigInt(micros),
          dueMicros: BigInt(micros + 20_000),
          willBeLost,
        },
      },
    });
    return id;
  }

  deliver(micros: number, storeId: number, id: bigint): void {
    this.add(micros, storeId, { case: "messageDelivered", value: { id } });
  }

  lose(micros: number, id: bigint, reason: LossReason): void {
    this.add(micros, 0, { case: "messageLost", value: { id, reason } });
  }

  eventLog(): EventLog {
    return extendEventLog(startEventLog(empty), this.events);
  }
}

describe("a held message", () => {
  it("is drawn as a horizontal line while held, and continues when released", () => {
    const script = new Script();
    const id = script.send(100_000, 1, 3);
    script.add(110_000, 3, { case: "messageHeld", value: { id, reason: HoldReason.USER } });
    script.add(300_000, 3, { case: "messageRescheduled", value: { id, dueMicros: 310_000n } });
    script.deliver(310_000, 3, id);
    const at = (nowMicros: number) => buildScene(extendEventLog(startEventLog(empty), script.events), [1, 2, 3], 1, window, nowMicros, frame).lines[0];
    const [held, on] = at(400_000).via;
    expect([held.x, on.x]).toEqual([160, 350]);
    expect(held.y).toBe(on.y);
    expect(held.y).toBe((at(400_000).y0 + at(400_000).y1) / 2);
    const waiting = new Script();
    waiting.send(100_000, 1, 3);
    waiting.add(110_000, 3, { case: "messageHeld", value: { id: 1n, reason: HoldReason.USER } });
    const [line] = buildScene(extendEventLog(startEventLog(empty), waiting.events), [1, 2, 3], 1, window, 500_000, frame).lines;
    expect([line.x1, line.y1, line.end]).toEqual([550, held.y, "flying"]);
  });
});

describe("diagram scene", () => {
  it("has a lane per store whose segments follow its roles and crashes", () => {
    const script = new Script();
    script.role(100_000, 2, Role.CANDIDATE, Role.FOLLOWER, 2);
    script.role(200_000, 2, Role.LEADER, Role.CANDIDATE, 2);
    script.add(600_000, 2, { case: "storeCrashed", value: { batchesLost: 0, bytesLost: 0 } });
    const scene = buildScene(script.eventLog(), [1, 2, 3], 1, window, 800_000, frame);
    expect(scene.lanes.map((l) => l.segments.map((s) => [s.tone, Math.round(s.x0), Math.round(s.x1)]))).toEqual([
      [["follower", 50, 850]],
      [
        ["follower", 50, 150],
        ["candidate", 150, 250],
        ["leader", 250, 650],
        ["down", 650, 850],
      ],
      [["follower", 50, 850]],
    ]);
    expect(scene.marks.map((m) => m.label)).toEqual(["S2 leads term 2", "S2 crashes"]);
    expect(scene.playheadX).toBe(850);
  });

  it("draws a message from its send time to its delivery", () => {
    const script = new Script();
    const id = script.send(100_000, 1, 3);
    script.deliver(120_000, 3, id);
    const [line] = buildScene(script.eventLog(), [1, 2, 3], 1, window, 500_000, frame).lines;
    expect(line).toMatchObject({ id: 1, x0: 150, x1: 170, y0: 50, y1: 170, end: "arrived", colour: "append" });
  });

  it("ends a lost message before its receiver, and a dropped one where it was dropped", () => {
    const script = new Script();
    const willBeLost = script.send(100_000, 1, 3, MessageType.APPEND, true);
    script.lose(120_000, willBeLost, LossReason.NETWORK);
    const dropped = script.send(200_000, 1, 3);
    script.lose(205_000, dropped, LossReason.USER);
    const [first, second] = buildScene(script.eventLog(), [1, 2, 3], 1, window, 500_000, frame).lines;
    expect(first.end).toBe("lost");
    expect(first.y1).toBeLessThan(170);
    expect(first.y1).toBeGreaterThan(90);
    expect(second).toMatchObject({ end: "lost", x1: 255, y1: 80 });
  });

  it("ends a message in flight at the current time", () => {
    const script = new Script();
    script.send(100_000, 1, 3);
    const [line] = buildScene(script.eventLog(), [1, 2, 3], 1, window, 110_000, frame).lines;
    expect(line).toMatchObject({ end: "flying", x1: 160, y1: 110 });
  });

  it("draws messages whose events are not loaded from the summary", () => {
    const script = new Script();
    script.deliver(120_000, 3, script.send(100_000, 1, 3));
    script.lose(220_000, script.send(200_000, 2, 1, MessageType.HEARTBEAT, true), LossReason.NETWORK);
    script.send(490_000, 1, 2);
    const eventLog = script.eventLog();
    const scene = (flights: EventLog["flights"]) => buildSceneOf(summarize(eventLog), flights, [1, 2, 3], 1, window, 500_000, frame).lines;
    const plain = scene([]);
    expect(plain.map((l) => l.flight)).toEqual([null, null, null]);
    // Only the position of a message in flight is not known exactly.
    expect(plain.slice(0, 2)).toEqual(scene(eventLog.flights).slice(0, 2).map((l) => ({ ...l, flight: null })));
    expect(plain[2]).toMatchObject({ end: "flying", x1: 550 });
  });

  it("counts messages if there are too many to draw, and leaves none out", () => {
    const script = new Script();
    for (let i = 0; i < linesMax + 500; i++) {
      const id = script.send(i * 100, 1 + (i % 3), 1 + ((i + 1) % 3), i % 2 ? MessageType.HEARTBEAT : MessageType.APPEND);
      if (i % 50 === 7) script.lose(i * 100 + 50, id, LossReason.NETWORK);
      else if (i % 5) script.deliver(i * 100 + 50, 1 + ((i + 1) % 3), id);
    }
    const eventLog = script.eventLog();
    const { lines, density, lanes } = buildScene(eventLog, [1, 2, 3], 1, window, 900_000, frame);
    expect(lines).toEqual([]);
    const slots = density!.lanes.flat().filter((slot) => slot !== undefined);
    expect(density!.totalMax).toBe(Math.max(...slots.map((slot) => slot.total)));
    for (const slot of slots) {
      const sent = eventLog.flights.filter((f) => f.from === slot.storeId && f.sentMicros >= slot.fromMicros && f.sentMicros < slot.toMicros);
      const heartbeats = sent.filter((f) => f.type === MessageType.HEARTBEAT).length;
      expect(slot).toMatchObject({ total: sent.length, lost: sent.filter((f) => f.outcome === "lost").length, counts: [heartbeats, 0, sent.length - heartbeats, 0, 0, 0] });
    }
    expect(slots.reduce((sum, slot) => sum + slot.total, 0)).toBe(linesMax + 500);
    const scene = buildScene(eventLog, [1, 2, 3], 1, window, 900_000, frame);
    expect(hitTest(scene, null, 60, lanes[1].y - 5)).toMatchObject({ storeId: 2, fromMicros: 10_000 });
    expect(describeScene(scene, 900_000)).toContain("2500 messages, 50 lost.");
  });

  it("does not move the counts of a slot when the window moves", () => {
    const script = new Script();
    for (let i = 0; i < 3 * linesMax; i++) script.send(i * 100, 1, 2);
    const slotsOf = (fromMicros: number) => buildScene(script.eventLog(), [1, 2, 3], 1, { fromMicros, toMicros: fromMicros + 500_000 }, 900_000, frame).density!.lanes[0];
    const [here, later] = [slotsOf(0), slotsOf(3456)];
    const shared = here.filter((slot) => slot && slot.fromMicros >= 10_000 && slot.fromMicros < 400_000);
    expect(shared.length).toBeGreaterThan(100);
    const laterByStart = new Map(later.map((slot) => [slot?.fromMicros, slot]));
    for (const slot of shared) expect(laterByStart.get(slot!.fromMicros)).toEqual(slot);
  });

  it("joins marks and commits that would cover each other, and says how many there are", () => {
    const script = new Script();
    for (let i = 0; i < 2 * marksMax; i++) script.add(i * 1000, 1 + (i % 3), { case: "storeCrashed", value: {} });
    for (let i = 1; i <= 300; i++) script.add(400_000 + i * 100, 1, { case: "committed", value: { regionId: 1n, index: BigInt(i) } });
    const { marks, commits } = buildScene(script.eventLog(), [1, 2, 3], 1, window, 900_000, frame);
    expect(marks.length).toBeLessThan(marksMax);
    expect(marks.reduce((sum, mark) => sum + 1 + mark.more, 0)).toBe(2 * marksMax);
    expect(commits.length).toBeLessThan(10);
    expect(commits.at(-1)!.index).toBe(300);
  });

  it("labels marks only where the labels do not overlap", () => {
    const script = new Script();
    for (let i = 0; i < 10; i++) {
      script.add(300_000 + i * 5000, 1, { case: "storeCrashed", value: {} });
    }
    const { marks } = buildScene(script.eventLog(), [1, 2, 3], 1, window, 900_000, frame);
    expect(marks).toHaveLength(10);
    const labels = marks.filter((m) => m.labelX !== null).map((m) => m.labelX as number);
    expect(labels.length).toBeGreaterThan(0);
    labels.sort((a, b) => a - b);
    for (let i = 1; i < labels.length; i++) expect(labels[i] - labels[i - 1]).toBeGreaterThan(70);
  });

  it("marks a commit once, on the store that knew it first", () => {
    const script = new Script();
    script.add(100_000, 2, { case: "committed", value: { regionId: 1n, index: 5n, indexBefore: 4n } });
    script.add(150_000, 1, { case: "committed", value: { regionId: 1n, index: 5n, indexBefore: 4n } });
    script.add(300_000, 2, { case: "committed", value: { regionId: 1n, index: 6n, indexBefore: 5n } });
    const { commits } = buildScene(script.eventLog(), [1, 2, 3], 1, window, 900_000, frame);
    expect(commits.map((c) => [c.index, c.y, c.label])).toEqual([
      [5, 110, "5"],
      [6, 110, "6"],
    ]);
  });

  it("has a text description", () => {
    const script = new Script();
    script.role(200_000, 2, Role.LEADER, Role.CANDIDATE, 2);
    const id = script.send(300_000, 2, 1);
    script.lose(320_000, id, LossReason.NETWORK);
    const scene = buildScene(script.eventLog(), [1, 2, 3], 1, window, 800_000, frame);
    expect(describeScene(scene, 800_000)).toBe(
      "From 0.00 s to 1.00 s, now at 0.80 s. 1 message, 1 lost. S2 leads term 2 at 0.20 s.",
    );
  });
});

describe("hit test", () => {
  it("finds the message under the pointer, otherwise a mark, otherwise the nearest event on the lane", () => {
    const script = new Script();
    const id = script.send(100_000, 1, 3);
    script.deliver(120_000, 3, id);
    script.role(500_000, 2, Role.LEADER, Role.CANDIDATE, 2);
    script.add(700_000, 3, { case: "synced", value: { writeId: 1n } });
    const eventLog = script.eventLog();
    const scene = buildScene(eventLog, [1, 2, 3], 1, window, 900_000, frame);
    expect(hitTest(scene, eventLog, 160, 111)).toMatchObject({ id: 1 });
    expect(hitTest(scene, eventLog, 551, 60)).toMatchObject({ event: { kind: "roleChanged" } });
    expect(hitTest(scene, eventLog, 752, 168)).toMatchObject({ kind: "synced" });
    expect(hitTest(scene, eventLog, 900, 110)).toBeNull();
  });

  it("converts between times and positions", () => {
    expect(xToTime(frame, window, timeToX(frame, window, 123_456))).toBeCloseTo(123_456);
  });
});

describe("axis ticks", () => {
  it("are round times spaced wide enough for their labels", () => {
    expect(axisTicks({ fromMicros: 9_430_000, toMicros: 12_430_000 }, frame).map((t) => t.label)).toEqual([
      "9.5 s",
      "10.0 s",
      "10.5 s",
      "11.0 s",
      "11.5 s",
      "12.0 s",
    ]);
    const fine = axisTicks({ fromMicros: 1_000_000, toMicros: 1_020_000 }, frame);
    expect(fine[0].label).toBe("1.000 s");
    for (let i = 1; i < fine.length; i++) expect(fine[i].x - fine[i - 1].x).toBeGreaterThanOrEqual(88);
  });
});
