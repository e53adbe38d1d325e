/** What the tab Code shows: the lines that were measured for one instant, and the place in the source that the reader is at. */
import { sayError, noWords, t, type Wording } from "../../../i18n";
import { keyLinesFor, keyLinesOfRule, type KeyLine } from "../../../model/code/keyLines";
import {
  currentTurn,
  offeredLines,
  openEvent,
  openLatest,
  openLine,
  preferring,
  type Instant,
  type Opening,
} from "../../../model/code/opening";
import type { Line, Probe, Sources } from "../../../model/code/sources";
import { enterWord, lineOf, statementWord, type Spot } from "../../../model/code/trace";
import type { RuleId } from "../../../model/decisions/ruleId";
import type { LoggedEvent } from "../../../model/eventLog/loggedEvent";
import { eventSentence } from "../../../model/words/describe/events";
import { storeName } from "../../../model/words/describe/names";
import { formatDuration, withFullStop } from "../../../model/words/format";
import type { Run } from "../../../pb/sessionpb/v1/run_pb";
import { compileTracer } from "../../../source/code/codeFiles";
import { MeasuredRuns } from "../../../source/code/measuredRun";
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";

export interface RunInstant extends Instant {
  /** null: nothing can be measured. */
  readonly run: Run | null;
}

/** What to show at an instant. storeId 0: on any store. */
export type Subject =
  | { readonly kind: "event"; readonly event: LoggedEvent; readonly alikeBefore: number; readonly rule?: RuleId }
  | { readonly kind: "functions"; readonly names: readonly string[]; readonly storeId: number; readonly isCallSite?: boolean }
  /** A line that has run in a step. */
  | { readonly kind: "line"; readonly probe: Probe; readonly storeId: number; readonly step: number; readonly turn: number }
  | { readonly kind: "nothing"; readonly storeId: number };

export type LineSubject = Extract<Subject, { kind: "line" }>;

/** A line, and the call that it is shown in, if any. */
export interface Place extends Line {
  readonly spot?: Spot;
  /** The reader was here before the marks changed, so the caret and the scroll position stay. */
  readonly isKept?: boolean;
  /** It is only still in view, and has nothing to do with the subject. */
  readonly isLeftOver?: boolean;
}

export interface Stop {
  readonly label: () => string;
  readonly place: Place;
}

/** What there is to read about a subject. */
export interface Reading {
  readonly sentence: Wording;
  /** null: nothing is measured. */
  readonly opening: Opening | null;
  readonly stops: readonly Stop[];
  /** Without one, the source stays where it is. */
  readonly first?: Place;
}

class ShownCode {
  readonly sources: Sources;
  reading = $state.raw<Reading | null>(null);
  place = $state.raw<Place | null>(null);
  /** The places that the reader has left by a jump, since the tab last followed the run. */
  earlier = $state.raw<readonly Place[]>([]);
  /** The reading is not yet that of the wanted subject. */
  isBehind = $state(false);
  failure = $state.raw<Wording | null>(null);
  /** The place is that of an address, so it stays while the page is still finding its instant. */
  isPinned = false;
  /** Names the instant and the store that the tab has followed last. */
  where = "";

  #measured: Promise<MeasuredRuns> | null = null;
  #wanted: { readonly subject: Subject; readonly instant: RunInstant } | null = null;
  /** The reader has gone elsewhere while the wanted subject was measured. */
  #hasJumped = false;
  #isEnded = false;

  constructor(sources: Sources) {
    this.sources = sources;
  }

  /** While one subject is measured, only the latest of the others waits. */
  follow(subject: Subject, instant: RunInstant): void {
    this.#wanted = { subject, instant };
    this.#hasJumped = false;
    if (!this.isBehind) void this.retry();
  }

  async retry(): Promise<void> {
    this.isBehind = true;
    this.failure = null;
    for (let asked = null; this.#wanted && asked !== this.#wanted && !this.#isEnded;) {
      asked = this.#wanted;
      const { subject, instant } = asked;
      const reading = await this.#read(subject, instant).catch((error: unknown) => {
        this.#fail(error);
        return this.#readUnmeasured(subject);
      });
      if (asked === this.#wanted) this.#present(reading);
    }
    this.isBehind = false;
  }

  end(): void {
    this.#isEnded = true;
    this.#stopWorker();
  }

  /** The place to show while there is no line to point at. */
  get leftOver(): Place {
    const { file, line } = this.place ?? this.sources.lineAt("core/store/store.go")!;
    return { file, line, isKept: true, isLeftOver: true };
  }

  placeOf(spot: Spot): Place {
    return { ...lineOf(spot, this.sources), spot };
  }

  /** Goes to a line that the reader has chosen. It is shown in a call of this turn, if its function has one. */
  jump(line: Line, preferred?: Spot): void {
    const { functions } = this.sources.index;
    const { opening } = this.reading ?? {};
    const calls = [...(preferred?.call.children ?? []), ...(opening?.trace.callsIn(opening.turn, opening.storeId) ?? [])];
    const own = calls.filter(({ goFunction }) => {
      const { file, line: first, lastLine } = functions[goFunction];
      return file === line.file && first <= line.line && line.line <= lastLine;
    });
    const call = own.find(({ site }) => preferred && site?.call === preferred.call && site.statement === preferred.statement) ?? own.at(0);
    this.#hasJumped = true;
    if (this.place) this.earlier = [...this.earlier, this.place];
    this.place = { file: line.file, line: line.line, spot: call && { call } };
  }

  jumpBack(): void {
    this.place = this.earlier.at(-1) ?? this.place;
    this.earlier = this.earlier.slice(0, -1);
  }

  /** Runs until a line runs. If it does not within the limit, the result says for how long that was tried. null: cancelled or failed. */
  async runUntil(
    probe: Probe,
    storeId: number,
    instant: RunInstant,
    signal: AbortSignal,
  ): Promise<LineSubject | { micros: number } | null> {
    const { run } = instant;
    if (!run) return null;
    try {
      const measured = await this.#startWorker();
      const traces = measured.tracesOf(run);
      const present = await traces.of(instant.step);
      let opening = openLine(present, probe, storeId, currentTurn(present, instant) + 1);
      if (!opening) {
        const word = probe.statement === undefined ? enterWord(probe.goFunction) : statementWord(probe.statement);
        const { isFound, step, reachedMicros } = await measured.findNext(run, word, storeId, instant, signal);
        if (!isFound) return signal.aborted ? null : { micros: reachedMicros - instant.micros };
        opening = openLine(await traces.of(step), probe, storeId, 0)!;
      }
      if (signal.aborted) return null;
      const { trace, turn } = opening;
      await playback.runToStep(trace.step, trace.measured.turns[turn].micros);
      return { kind: "line", probe, storeId, step: trace.step, turn };
    } catch (error) {
      this.#fail(error);
      return null;
    }
  }

  #present(reading: Reading): void {
    this.reading = reading;
    const staysPut = this.isPinned || this.#hasJumped;
    const withoutCall = ({ file, line }: Place): Place => ({ file, line });
    this.earlier = staysPut ? this.earlier.map(withoutCall) : [];
    if (this.place && staysPut) this.place = { ...withoutCall(this.place), isKept: true };
    else this.place = reading.first ?? this.leftOver;
  }

  async #read(subject: Subject, instant: RunInstant): Promise<Reading> {
    if (!instant.run || subject.kind === "nothing") return this.#readUnmeasured(subject);
    const traces = (await this.#startWorker()).tracesOf(instant.run);
    if (subject.kind === "event") {
      const found = await openEvent(subject.event, subject.alikeBefore, traces);
      const opening = subject.rule ? preferring(keyLinesOfRule(subject.rule), found) : found;
      const stops = opening.spot ? offeredLines(opening).map(({ label, spot }) => ({ label, place: this.placeOf(spot) })) : [];
      return { sentence: sentenceOf(subject), opening, stops, first: opening.spot ? this.placeOf(opening.spot) : undefined };
    }
    let opening: Opening | null;
    if (subject.kind === "line") {
      opening = openLine(await traces.of(subject.step), subject.probe, subject.storeId, subject.turn);
    } else {
      opening = await openLatest(keysOf(subject), subject.storeId, instant, traces, this.sources);
    }
    if (!opening?.spot) {
      const unmeasured = this.#readUnmeasured(subject);
      return unmeasured.first
        ? { ...unmeasured, sentence: () => t("This function has not run lately, so no line is marked.") }
        : unmeasured;
    }
    const values = { store: storeName(opening.storeId), name: opening.spot.call.name };
    const micros = instant.micros - opening.trace.measured.turns[opening.turn].micros;
    const sentence = (): string =>
      micros > 0
        ? t("{store} ran {name} {duration} earlier.", { ...values, duration: formatDuration(micros) })
        : t("{store} runs {name}.", values);
    return { sentence, opening, stops: [], first: this.placeOf(opening.spot) };
  }

  /** The functions that usually have to do with a subject. */
  #readUnmeasured(subject: Subject): Reading {
    const stops = keysOf(subject).flatMap((key): Stop[] => {
      const name = key.in ?? key.calls!;
      const place = this.sources.lineAt(name);
      return place ? [{ label: key.label ?? (() => name), place }] : [];
    });
    if (subject.kind === "functions" && stops.length === 0) {
      return { sentence: () => t("The source has no function called {name}.", { name: subject.names[0] }), opening: null, stops };
    }
    return { sentence: sentenceOf(subject), opening: null, stops, first: stops.at(0)?.place };
  }

  #startWorker(): Promise<MeasuredRuns> {
    return (this.#measured ??= compileTracer().then((module) => new MeasuredRuns(module, this.sources)));
  }

  #stopWorker(): void {
    void this.#measured?.then((measured) => measured.stop()).catch(() => {});
    this.#measured = null;
  }

  #fail(error: unknown): void {
    this.#stopWorker();
    this.failure = () => (error instanceof TypeError ? t("the connection failed") : sayError(error));
  }
}

const ofActivities = new WeakMap<AbortSignal, ShownCode>();

/** It outlasts the tab, so that the reader finds their place again, and a long run need not be repeated. */
export function shownCodeOf(sources: Sources): ShownCode {
  const { signal } = onScreen;
  let shown = ofActivities.get(signal);
  if (!shown) {
    ofActivities.set(signal, (shown = new ShownCode(sources)));
    signal.addEventListener("abort", () => ofActivities.get(signal)?.end());
  }
  return shown;
}

function keysOf(subject: Subject): readonly KeyLine[] {
  if (subject.kind === "functions") return subject.names.map((name) => (subject.isCallSite ? { calls: name } : { in: name, at: "start" }));
  if (subject.kind !== "event") return [];
  if (subject.event.kind === "messageSent" && keyLinesFor(subject.event).length === 0) return [{ in: "peer.queueMessages" }];
  const ofRule = subject.rule ? keyLinesOfRule(subject.rule) : [];
  // A changed rule is the exception, so it is shown only if it was seen to run.
  return (ofRule.length > 0 ? ofRule : keyLinesFor(subject.event)).filter((key) => !key.in?.startsWith("ChangedRules."));
}

function sentenceOf(subject: Subject): Wording {
  if (subject.kind === "event") return () => withFullStop(eventSentence(subject.event));
  if (subject.kind !== "nothing") return noWords;
  const { storeId } = subject;
  return () => (storeId > 0 ? t("{store} has had no event lately.", { store: storeName(storeId) }) : t("No store has had an event yet."));
}
