import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { applyFrame, noSessionState, type SessionState } from "../../model/eventLog/sessionState";
import { EventSchema, OperationEndedSchema, OperationStartedSchema, Role, type Event } from "../../pb/sessionpb/v1/event_pb";
import { FrameSchema, Pace, StepUnit, type Reply } from "../../pb/sessionpb/v1/session_pb";
import { EventBuffer } from "../events/eventBuffer";
import { LiveScript } from "../../../tools/testing/liveScript";
import { atPresent, delayMicros, Playback, type Clock, type PlaybackPosition } from "./playback";

class HandClock implements Clock {
  now = 0;
  #calls = new Map<number, () => void>();
  #id = 0;

  millis(): number {
    return this.now;
  }

  schedule(call: () => void): () => void {
    const id = ++this.#id;
    this.#calls.set(id, call);
    return () => this.#calls.delete(id);
  }

  /** Pictures, 16 ms apart. */
  pass(millis: number, before: () => void = () => {}): void {
    for (const end = this.now + millis; this.now < end; ) {
      this.now += 16;
      before();
      const calls = [...this.#calls.values()];
      this.#calls.clear();
      for (const call of calls) call();
    }
  }
}

/** A page that looks at a cluster. */
class Page {
  readonly clock = new HandClock();
  readonly story = new LiveScript();
  readonly playback: Playback;
  timeline: SessionState = noSessionState;
  standing: PlaybackPosition = atPresent;
  isSampled = false;

  constructor(live = true, held = new EventBuffer()) {
    const viewer = {
      frame: (...[frame, reset, at]: Parameters<ConstructorParameters<typeof Playback>[0]["frame"]>) => {
        return (this.timeline = applyFrame(this.timeline, frame, reset, at));
      },
      update: () => this.timeline,
      condition: () => {},
      replayed: () => {},
    };
    const listener = { positionChanged: (s: PlaybackPosition) => (this.standing = s) };
    this.playback = new Playback(viewer, listener, live, held, this.clock);
  }

  /** The cluster tells; its clock runs with the wall's. */
  receive(events: Event[], micros = this.clock.now * 1000, keyframe = false): void {
    const status = { nowMicros: BigInt(micros), live: { isSampled: this.isSampled } };
    this.playback.receive(create(FrameSchema, { keyframe: keyframe ? this.story.keyframe(0) : undefined, events, status }));
  }

  /** The wall's time goes on with a cluster that ticks. */
  watch(millis: number): void {
    let lastTick = this.clock.now;
    this.clock.pass(millis, () => {
      if (this.clock.now - lastTick < 96) return;
      lastTick = this.clock.now;
      this.receive([this.story.ticked(1, lastTick * 1000)]);
    });
  }

  ask(command: Parameters<Playback["handleCommand"]>[0]): Reply | null {
    return this.playback.handleCommand(command);
  }

  get seq(): number {
    return this.timeline.cluster.seq;
  }
}

function watching(): Page {
  const page = new Page();
  page.receive([], 0, true);
  return page;
}

describe("playback of a live cluster", () => {
  it("stays a fixed delay behind the cluster", () => {
    const page = watching();
    page.watch(4000);
    expect(page.standing.behindMicros).toBeGreaterThanOrEqual(delayMicros);
    expect(page.standing.behindMicros).toBeLessThan(delayMicros + 200_000);
    expect(page.standing.isBusy).toBe(false);
  });

  it.each([Pace.STORY, Pace.FIXED, Pace.INSTANT])("stops just after an event at pace %i, however far the cluster is ahead", (pace) => {
    const page = watching();
    page.watch(1000);
    page.ask({ case: "pause", value: {} });
    const untilSeq = page.seq + 5;
    page.watch(6000);
    page.ask({ case: "play", value: { pace, speedPpm: 50_000_000n, untilSeq: BigInt(untilSeq) } });
    page.watch(3000);
    expect([page.seq, page.standing.paused]).toEqual([untilSeq, true]);
  });

  it("shows a message that took half a millisecond for a third of a second", () => {
    const page = watching();
    page.watch(2000);
    const sent = page.clock.now * 1000;
    page.receive([page.story.sent(1n, 1, 2, sent), page.story.delivered(1n, 2, sent + 500)]);
    let began = 0;
    let ended = 0;
    const seen = new Set<number>();
    page.clock.pass(1500, () => {
      page.receive([], page.clock.now * 1000);
      const message = page.timeline.cluster.messages[0];
      if (message) {
        began ||= page.clock.now;
        expect(message.dueMicros - message.sentMicros).toBe(500);
        seen.add(Number(page.timeline.status!.nowMicros));
      } else if (began && !ended) ended = page.clock.now;
    });
    expect(ended - began).toBeGreaterThan(200);
    expect(ended - began).toBeLessThan(450);
    // Picture by picture, not in a jump.
    expect(seen.size).toBeGreaterThan(10);
  });

  it("skips ahead when it is more than three seconds behind, and says that the cluster is busy", () => {
    const page = watching();
    page.watch(1000);
    const from = page.clock.now * 1000;
    const burst: Event[] = [];
    for (let i = 0; i < 300; i++) {
      const id = BigInt(i + 1);
      burst.push(page.story.sent(id, 1, 2, from + i * 1000), page.story.delivered(id, 2, from + i * 1000 + 400));
    }
    page.receive(burst);
    page.watch(7000);
    expect(page.standing.isBusy).toBe(true);
    expect(page.standing.behindMicros).toBeLessThan(3_500_000);
  });

  /** Messages that would take half a minute to watch. */
  function burst({ story, clock }: Page, firstId: number): Event[] {
    const from = clock.now * 1000;
    return Array.from({ length: 100 }, (_, i) => [story.sent(BigInt(firstId + i), 1, 2, from + i * 100), story.delivered(BigInt(firstId + i), 2, from + i * 100 + 80)]).flat();
  }

  it("shows a new leader of a busy cluster at once, however many messages came before", () => {
    const page = watching();
    page.isSampled = true;
    page.watch(1000);
    page.receive([...burst(page, 1), page.story.elected(2, page.clock.now * 1000 + 10_000)]);
    page.watch(50);
    expect(page.timeline.cluster.stores[1].peers[0].role).toBe(Role.LEADER);
    expect(page.standing.unshownMicros).toBe(0);
  });

  it("says how old a change of leader is that it has not reached", () => {
    const page = watching();
    page.watch(1000);
    page.receive([...burst(page, 1), page.story.elected(2, page.clock.now * 1000 + 10_000)]);
    page.watch(2000);
    expect(page.timeline.cluster.stores[1].peers[0].role).toBe(Role.FOLLOWER);
    expect(page.standing.unshownMicros).toBeGreaterThan(1_900_000);
  });

  it("skips to a command from a page in a busy cluster, and shows its messages one by one", () => {
    const page = watching();
    page.isSampled = true;
    page.watch(1000);
    const { story } = page;
    const before = burst(page, 1);
    const at = page.clock.now * 1000 + 20_000;
    const own = (body: Event["body"], micros: number) => story.next(create(EventSchema, { storeId: 1n, timeMicros: BigInt(micros), body }));
    const started = own({ case: "operationStarted", value: create(OperationStartedSchema, { operation: { id: 7n, toStore: 1n, request: {} } }) }, at);
    const append = [story.sent(500n, 1, 2, at + 100), story.delivered(500n, 2, at + 600)];
    page.receive([...before, started, ...append, own({ case: "operationEnded", value: create(OperationEndedSchema, { id: 7n, response: {} }) }, at + 900)]);
    let framesInFlight = 0;
    page.clock.pass(1500, () => {
      page.receive([]);
      if (page.timeline.cluster.messages.some(({ id }) => id === 500)) framesInFlight++;
    });
    expect(framesInFlight).toBeGreaterThan(5);
    expect(page.timeline.cluster.operations.at(-1)?.response).not.toBeNull();
  });

  it("stays at the paused moment while the cluster continues, and returns to the present on request", () => {
    const page = watching();
    page.watch(1000);
    page.ask({ case: "pause", value: {} });
    const { seq } = page;
    page.watch(5000);
    expect(page.seq).toBe(seq);
    expect(page.standing).toMatchObject({ paused: true, byHand: true });
    expect(page.standing.behindMicros).toBeGreaterThan(4_500_000);
    expect(Number(page.timeline.status!.headSeq)).toBeGreaterThan(seq + 40);
    page.playback.skipToPresent();
    page.watch(200);
    expect(page.standing).toMatchObject({ paused: false, byHand: false });
    expect(page.standing.behindMicros).toBeLessThan(600_000);
  });

  it("continues from the paused moment without skipping", () => {
    const page = watching();
    page.watch(1000);
    page.ask({ case: "pause", value: {} });
    page.watch(6000);
    const { seq } = page;
    page.ask({ case: "play", value: { pace: Pace.FIXED, speedPpm: 1_000_000n } });
    page.watch(500);
    expect(page.standing.isBusy).toBe(false);
    expect(page.seq - seq).toBeGreaterThan(2);
    expect(page.seq - seq).toBeLessThan(12);
  });

  it("steps by events, messages and interesting events, and fails when there is none", () => {
    const page = watching();
    page.ask({ case: "pause", value: {} });
    const { story } = page;
    page.receive([story.ticked(1, 1000), story.sent(1n, 1, 2, 1100), story.delivered(1n, 2, 1400), story.ticked(2, 1500), story.elected(2, 1600)]);
    page.ask({ case: "step", value: { unit: StepUnit.EVENT_EXCEPT_TICK } });
    expect(page.seq).toBe(2);
    page.ask({ case: "step", value: { unit: StepUnit.MESSAGE } });
    expect(page.seq).toBe(3);
    expect(page.timeline.cluster.messages).toEqual([]);
    page.ask({ case: "step", value: { unit: StepUnit.INTERESTING } });
    expect(page.seq).toBe(5);
    expect(page.ask({ case: "step", value: { unit: StepUnit.MESSAGE } })?.failure).not.toBe("");
    expect(page.seq).toBe(5);
  });

  it("steps over the responses to workload clients, but not over those to the user", () => {
    const page = watching();
    page.ask({ case: "pause", value: {} });
    const { story } = page;
    const add = (micros: number, body: Event["body"]) => story.next(create(EventSchema, { storeId: 1n, timeMicros: BigInt(micros), body: body as never }));
    const started = (id: bigint, workloadClient: number) =>
      add(1000, { case: "operationStarted", value: create(OperationStartedSchema, { operation: { id, workloadClient } }) });
    const ended = (id: bigint) => add(1100, { case: "operationEnded", value: create(OperationEndedSchema, { id }) });
    page.receive([started(1n, 3), started(2n, 3), ended(1n), started(3n, 0), ended(2n), ended(3n), ended(2n)]);
    page.ask({ case: "step", value: { unit: StepUnit.EVENT } });
    page.ask({ case: "step", value: { unit: StepUnit.INTERESTING } });
    expect(page.seq).toBe(6);
  });

  it("ticks all stores once, and does not wait for one whose ticks are missing", () => {
    const page = watching();
    page.receive([2, 3, 1, 2, 1, 2, 1].map((store, at) => page.story.ticked(store, 1000 + 100 * at)));
    for (const seq of [3, 5]) {
      page.ask({ case: "step", value: { unit: StepUnit.TICK_ALL } });
      expect(page.seq).toBe(seq);
    }
  });

  it("seeks back and forth within the buffered events", () => {
    const page = watching();
    page.receive([page.story.ticked(1, 1000), page.story.sent(1n, 1, 2, 1100), page.story.delivered(1n, 2, 1400)]);
    page.ask({ case: "seek", value: { seq: 0n } });
    expect(page.seq).toBe(3);
    page.ask({ case: "seek", value: { seq: 2n } });
    expect(page.timeline.cluster.messages.map((m) => m.id)).toEqual([1]);
    expect(page.timeline.eventLog.events.length).toBe(3);
    page.ask({ case: "seek", value: { seq: 3n } });
    expect(page.timeline.cluster.messages).toEqual([]);
  });

  it("seeks to a time between two events", () => {
    const page = watching();
    page.receive([page.story.ticked(1, 1000), page.story.ticked(2, 1500)]);
    for (const [seq, micros, reached] of [[1n, 1200n, 1200n], [1n, 9000n, 1500n], [1n, 0n, 1000n], [0n, 400n, 400n]] as const) {
      page.ask({ case: "seek", value: { seq, nowMicros: micros } });
      expect([page.seq, page.timeline.status?.nowMicros]).toEqual([Number(seq), reached]);
    }
  });

  it("continues with the oldest buffered event when the shown one was dropped", () => {
    const page = new Page(true, new EventBuffer(50));
    page.receive([], 0, true);
    page.watch(500);
    page.ask({ case: "pause", value: {} });
    page.watch(20_000);
    page.ask({ case: "step", value: { unit: StepUnit.EVENT } });
    expect(page.seq).toBeGreaterThanOrEqual(page.playback.buffer.firstSeq);
  });
});

describe("playback of a recording", () => {
  it("passes idle time quickly, stops at the end, and starts again from the beginning", () => {
    const story = new LiveScript();
    const held = new EventBuffer();
    held.addKeyframe(story.keyframe(), null);
    held.addEvents([story.ticked(1, 100_000), story.elected(1, 5_000_000), story.ticked(1, 5_100_000)]);
    const page = new Page(false, held);
    page.playback.begin();
    page.clock.pass(2000);
    expect(page.seq).toBe(3);
    expect(page.timeline.status?.playing).toBe(false);
    page.ask({ case: "play", value: { pace: Pace.STORY } });
    expect(page.seq).toBe(1);
    expect(page.timeline.status?.playing).toBe(true);
  });

  it("shows a tested program’s message without latency, even while another is held", () => {
    const [story, held] = [new LiveScript(), new EventBuffer()];
    const keyframe = story.keyframe();
    for (const store of keyframe.stores) store.inferred = true;
    held.addKeyframe(keyframe, null);
    held.addEvents([story.sent(1n, 1, 2, 0), story.sent(2n, 1, 3, 0), story.delivered(2n, 3, 0), story.delivered(1n, 2, 900_000)]);
    const page = new Page(false, held);
    page.playback.begin();
    for (const inFlight of [[1, 2], [1], []]) {
      page.clock.pass(240);
      expect(page.timeline.cluster.messages.map(({ id }) => id)).toEqual(inFlight);
    }
  });
});
