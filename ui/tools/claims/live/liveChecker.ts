/** Compares what the page says of a cluster that it has watched through the gateway with the truth. See server/internal/view/gateway/claims_test.go. */
import { fromBinary } from "@bufbuild/protobuf";
import { eventSentence } from "../../../src/model/words/describe/events";
import { withFullStop } from "../../../src/model/words/format";
import { extendEventLog, startEventLog, type EventLog, type LoggedEvent } from "../../../src/model/eventLog/eventLog";
import { applyHistory, wordSentences, type KnownHistory } from "../../../src/model/history/knownHistory";
import { bodyOf, eventsOf, isRefusal, Past } from "../../../src/model/words/why/past";
import { questionsAbout } from "../../../src/model/words/why/questions";
import { PastSchema, type Entry, type Replay } from "../../../src/pb/journalpb/v1/past_pb";
import { decodeFrame } from "../../../src/pb/sessionpb/v1/decoder_pb";
import { Role } from "../../../src/pb/sessionpb/v1/event_pb";
import { EventBuffer } from "../../../src/source/events/eventBuffer";
import { Findings } from "../findings";
import { effectForms } from "./effectClaims";
import { entryForms } from "./historyClaims";
import { RunTruth } from "./runTruth";
import { sampleForms, trueRolesOf } from "./sampleClaims";

/** watchedRun in Go, where the fields are explained. */
interface Line {
  readonly seed: number;
  readonly zeroMicros: number;
  readonly clocksJump: boolean;
  readonly connections: readonly (readonly string[])[];
  readonly past: string;
  readonly truth: string;
}

/** How far a time may be off if no clock was set. */
const errorMicros = 400_000;

const historyForms = [...effectForms, ...entryForms];

const bytes = (text: string): Uint8Array => Buffer.from(text, "base64");

function eventLogOf(buffer: EventBuffer): EventLog {
  return extendEventLog(startEventLog(buffer.clusterAt(buffer.startSeq)), buffer.eventsBetween(buffer.startSeq, buffer.lastSeq), Infinity);
}

export class LiveChecker {
  readonly #findings = new Findings((detail) => `seed ${this.#line.seed}: ${detail}\n    make live-claims SEED=${this.#line.seed} RUNS=1`);
  #line!: Line;
  #truth!: RunTruth;
  #ballots = new Set<string>();

  check(text: string): void {
    this.#line = JSON.parse(text) as Line;
    this.#truth = new RunTruth(decodeFrame(bytes(this.#line.truth)).events, this.#line.zeroMicros);
    this.#ballots = new Set(this.#truth.ballots.map((m) => [m.fromStore, m.toStore, m.regionId, m.type, m.term, m.reject].join()));
    const { buffer, known } = this.#receive();
    const eventLog = eventLogOf(buffer);
    this.#checkEvents("the stage", eventLog, true);
    this.#checkEnd(eventLog);

    const recorded = fromBinary(PastSchema, bytes(this.#line.past));
    const ids = (entries: readonly Entry[]): string => entries.map(({ id }) => id).join();
    this.#findings.note(
      "history: the frames add up to what a recording gets",
      ids(known?.entries ?? []) === ids(recorded.entries),
      () => "they do not",
    );
    for (const entry of recorded.entries) this.#checkEntry(entry);
    for (const replay of recorded.replays) this.#checkReplay(replay);
  }

  report(verbose: boolean): boolean {
    return this.#findings.report(verbose, { history: historyForms, answers: sampleForms });
  }

  #receive(): { buffer: EventBuffer; known: KnownHistory | null } {
    const buffer = new EventBuffer(Infinity, Infinity);
    let known: KnownHistory | null = null;
    for (const frames of this.#line.connections) {
      buffer.beginConnection();
      for (const frame of frames.map((encoded) => decodeFrame(bytes(encoded)))) {
        if (frame.keyframe) buffer.addKeyframe(frame.keyframe, frame.gap ?? null);
        buffer.addEvents(frame.events);
        if (frame.past.length > 0) known = applyHistory(known, fromBinary(PastSchema, frame.past));
      }
    }
    return { buffer, known };
  }

  #checkEntry({ timeMicros, endMicros, sentences, storeIds, isOngoing }: Entry): void {
    const entry = {
      truth: this.#truth,
      from: Number(timeMicros),
      to: Number(endMicros),
      lastFrom: Number(sentences.find(({ text }) => text.includes("most recently"))?.timeMicros ?? timeMicros),
      storeIds: storeIds.map(Number),
      isOngoing,
      errorMicros: this.#line.clocksJump ? Infinity : errorMicros,
    };
    const what = `${(entry.from - this.#line.zeroMicros) / 1e6} s, "${wordSentences(sentences, entry.from)}"`;
    for (const sentence of sentences) {
      const context = { ...entry, namedMicros: Number(sentence.timeMicros) };
      this.#findings.checkSentences("history", what, [wordSentences([sentence], entry.from)], historyForms, context);
    }
  }

  #checkReplay({ segment, sentences, wallMicros }: Replay): void {
    const what = `the replay of "${wordSentences(sentences, Number(wallMicros))}"`;
    const buffer = new EventBuffer(Infinity, Infinity);
    buffer.addSegments([segment!]);
    const eventLog = eventLogOf(buffer);
    this.#checkEvents(what, eventLog, false);

    // Whatever the clocks say, a leader is elected before anybody follows it. One with a description was only found later.
    const changes = eventLog.events.flatMap((event) => (event.event.description ? [] : (bodyOf(event, "roleChanged") ?? [])));
    for (const [at, { role, term }] of changes.entries()) {
      if (role !== Role.LEADER) continue;
      const isFollowedBefore = changes
        .slice(0, at)
        .some((earlier) => earlier.term === term && earlier.leader !== 0n && earlier.role !== Role.LEADER);
      this.#findings.note("replays: a leader comes before its followers", !isFollowedBefore, () => `${what}, term ${term}`);
    }
    for (const { message: shown } of eventLog.flights) {
      const isSent = this.#ballots.has([shown.from, shown.to, shown.regionId, shown.type, shown.term, shown.reject].join());
      this.#findings.note("replays: each message was sent", isSent, () => `${what}, ${JSON.stringify(shown)}`);
    }
  }

  /** Checks each change of a role, and asks why it has happened. */
  #checkEvents(what: string, eventLog: EventLog, isWhole: boolean): void {
    const past = new Past(eventsOf(eventLog));
    for (const event of eventLog.events) {
      // A voter that is down now may still grant its vote later, so this is only wrong if some of the votes may be missing.
      const { failedElection: failed } = event.context;
      const hasWinner = failed && !isWhole && this.#truth.leaderOf(failed.regionId, failed.term);
      if (failed)
        this.#findings.note("events: an election without a winner has had none", !hasWinner, () => `${what}, term ${failed.term}`);
      if (bodyOf(event, "storeStateReported")?.eventsLeftOut) isWhole = false;
      const change = bodyOf(event, "roleChanged");
      if (change) this.#checkRole(what, event);
      if (!isRefusal(event) && change?.role === change?.roleBefore) continue;
      for (const step of questionsAbout(past, { kind: "event", seq: event.seq }, event.regionId).flatMap(
        (question) => question.answer().steps,
      )) {
        const named = past.eventAt(step.seq)!;
        if (step.sentence === withFullStop(eventSentence(named))) continue;
        this.#findings.checkSentences("answers", `${what}, event ${step.seq}`, [step.sentence], sampleForms, {
          truth: this.#truth,
          event: named,
        });
      }
    }
  }

  #checkRole(what: string, event: LoggedEvent): void {
    const { role, term } = bodyOf(event, "roleChanged")!;
    // With a description, it is concluded from the journals of others, or has only been found.
    const isTrue = event.event.description
      ? role !== Role.LEADER || this.#truth.leaderOf(event.regionId, Number(term))?.storeId === event.storeId
      : trueRolesOf({ truth: this.#truth, event }).length > 0;
    this.#findings.note("events: each change of a role has happened", isTrue, () => `${what}, "${eventSentence(event)}"`);
  }

  /** When the cluster has come to rest, the stage has the true roles, however many events were left out. */
  #checkEnd({ end }: EventLog): void {
    for (const store of end.stores) {
      const isOut = this.#truth.outages.some((o) => o.storeId === store.id && o.to === Infinity);
      this.#findings.note("the stage: a store is up if it runs", store.up !== isOut, () => `S${store.id}`);
      for (const { regionId, term, role } of store.up ? store.peers : []) {
        const leads = this.#truth.leaderOf(regionId, term)?.storeId === store.id;
        const last = this.#truth.roles.findLast((r) => r.storeId === store.id && r.regionId === regionId);
        const hasRestarted = this.#truth.starts.some((s) => s.storeId === store.id && s.micros >= (last?.micros ?? 0));
        const isTrue = (role === Role.LEADER) === (leads && last?.change.role === Role.LEADER && !hasRestarted);
        this.#findings.note("the stage: a store leads if it does", isTrue, () => `S${store.id} in region ${regionId}`);
      }
    }
  }
}
