/**
 * Finds the next moment, or the next use of a rule, before the page goes there, so that playback can stop exactly at its end. A copy of a simulation runs ahead
 * for this. If the simulation itself did, each action of the lecturer would be one in the past, and start a branch.
 */
import type { Cluster } from "../../../model/state/state";
import { StepUnit } from "../../../pb/sessionpb/v1/session_pb";
import { followRun } from "../../../source/simulation/followRun";
import type { Simulation } from "../../../source/simulation/simulation";
import type { KnownEvents } from "../../../source/source";
import { StateViewer } from "../../../source/stateViewer";
import { onScreen } from "../onScreen.svelte";
import { runs } from "../runs";

/** A simulation in which nothing has mattered for this long is taken to be at rest. */
export const restSeconds = 30;
/** One press goes no further. */
const searchedEventsMax = 40_000;
const taskEvents = 1_000;
const strideMicrosMin = 200_000;
/** A prepared copy of a calm region is this far ahead, which covers an election timeout. */
const preparedMicros = 3_000_000;
/** A copy that is further behind the page is replaced, which is faster than catching up. */
const behindEventsMax = 2_000;

export interface Destination {
  readonly seq: number;
  /** They reach at least that far. */
  readonly events: KnownEvents;
  /** Otherwise the search has only got that far. */
  readonly isFound: boolean;
  /** Events that are yet to come cannot change it. */
  readonly isSettled: boolean;
}

/** Reads events in their order, and looks for something in them. */
export interface Searcher {
  readonly cluster: Cluster;
  /** A simulation is not at rest before this event, even if nothing is found up to there. */
  readonly lastChangeSeq?: number;
  readThrough(events: KnownEvents, seq: number): Searcher;
  /** The first find after an event, once nothing more can become part of it. isEnd: no further events will come. */
  settledAfter(seq: number, isEnd: boolean): { readonly seq: number } | undefined;
}

export type StartSearch = (events: KnownEvents, from: number) => Searcher;

/** Changes whenever the run gets another future. */
export const nameFuture = (): string => `${onScreen.runNumber} ${onScreen.status?.branchId} ${onScreen.status?.actions}`;

interface Copy {
  readonly simulation: Simulation;
  readonly runNumber: number;
  future: string;
}

export class LookAhead {
  /** The last search ended because the copy did not start or run, so nothing is known about the future. */
  hasFailed = false;
  #copy: Copy | null = null;
  /** The copy does one job at a time. */
  #lastJob: Promise<unknown> = Promise.resolve();
  #stopping = new AbortController();

  /** Resolves with null if the run has nothing further so far, or the signal has ended the search. */
  find(from: number, start: StartSearch, signal: AbortSignal, eventsMax = searchedEventsMax): Promise<Destination | null> {
    return this.#enqueue(() => this.#find(from, start, signal, eventsMax));
  }

  /** Lets the copy repeat the user's latest actions and run a little ahead, before anybody waits for it. */
  prepare(): void {
    void this.#enqueue(async () => {
      const copy = runs.simulation?.isIdle && (await this.#copyOfRun());
      if (!copy) return;
      const isCalm = onScreen.regions.length === 1 && !onScreen.config?.workloads.length;
      await runUntil(copy, onScreen.nowMicros + (isCalm ? preparedMicros : strideMicrosMin));
    });
  }

  #enqueue<Result>(job: () => Promise<Result>): Promise<Result | null> {
    const { signal } = this.#stopping;
    const result = this.#lastJob.then(() => (signal.aborted ? null : job()));
    this.#lastJob = result.catch(() => {});
    return result;
  }

  async #find(from: number, start: StartSearch, signal: AbortSignal, eventsMax: number): Promise<Destination | null> {
    if (signal.aborted) return null;
    const { nowMicros } = onScreen;
    const copy = await this.#copyOfRun();
    this.hasFailed = runs.simulation !== null && !copy;
    let reader: Searcher | undefined;
    while (!signal.aborted) {
      const events = copy?.events ?? onScreen.knownEvents;
      if (!events) break;
      reader ??= start(events, from);
      const { seq, timeMicros } = reader.readThrough(events, reader.cluster.seq + taskEvents).cluster;
      const moment = reader.settledAfter(from, false);
      // A find that has begun is read to its end.
      const givesUp = seq > from + eventsMax && !reader.settledAfter(from, true);
      if (moment || givesUp) return { seq: moment?.seq ?? seq, events, isFound: moment !== undefined, isSettled: true };
      if (seq < events.lastSeq) await new Promise((resolve) => setTimeout(resolve));
      else if (!copy || !(await this.#runFurther(copy, timeMicros, nowMicros))) {
        if (signal.aborted) break;
        const hasClients = copy && reader.cluster.config?.workloads.length;
        const { lastChangeSeq = 0 } = reader;
        const change = copy && !hasClients && lastChangeSeq > from ? { seq: lastChangeSeq } : undefined;
        const last = reader.settledAfter(from, true) ?? change;
        return last || hasClients ? { seq: last?.seq ?? seq, events, isFound: last !== undefined, isSettled: false } : null;
      }
    }
    return null;
  }

  stop(): void {
    this.#stopping.abort();
    this.#stopping = new AbortController();
    this.#dropCopy();
  }

  #dropCopy(): void {
    this.#copy?.simulation.stop();
    this.#copy = null;
  }

  async #copyOfRun(): Promise<Simulation | null> {
    const { signal } = this.#stopping;
    const known = this.#copy;
    if (known && !this.hasFailed && (await catchUp(known))) return known.simulation;
    this.#dropCopy();
    if (signal.aborted) return null;
    const future = nameFuture();
    const { runNumber } = onScreen;
    const simulation = await runs.simulation?.fork(new StateViewer());
    this.#copy = simulation ? { simulation, runNumber, future } : null;
    if (signal.aborted) this.#dropCopy();
    return this.#copy?.simulation ?? null;
  }

  /** Lets a simulation pass the time of its last event. Reports whether it has, and is not at rest. */
  async #runFurther(copy: Simulation, lastMicros: number, fromMicros: number): Promise<boolean> {
    const { nowMicros, actionsAhead } = copy.known!.state.status!;
    const reached = Math.max(lastMicros, Number(nowMicros));
    if (reached - fromMicros > restSeconds * 1e6 && actionsAhead === 0) return false;
    this.hasFailed = !(await runUntil(copy, reached + Math.max(strideMicrosMin, reached - fromMicros)));
    return !this.hasFailed;
  }
}

/** Reports whether a simulation has reached a time. */
async function runUntil(simulation: Simulation, micros: number): Promise<boolean> {
  const nowMicros = BigInt(Math.round(micros));
  if (nowMicros <= simulation.known!.state.status!.nowMicros) return true;
  const reply = await simulation.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros } });
  return reply?.failure === "";
}

/** Gives a copy the actions and the time that it lacks, which is faster than starting a worker. Reports whether that was possible. */
async function catchUp(copy: Copy): Promise<boolean> {
  const { simulation } = copy;
  const { seq, nowMicros, runNumber } = onScreen;
  const { events } = simulation;
  const isNear = events && events.startSeq <= seq && seq - events.lastSeq <= behindEventsMax;
  if (copy.runNumber !== runNumber || !isNear) return false;
  const future = nameFuture();
  if (copy.future !== future) {
    const run = runs.simulation?.knownPosition?.run;
    if (!run || !(await followRun(simulation, run))) return false;
    copy.future = future;
  }
  const hasInstant = (): boolean => (simulation.events?.lastSeq ?? 0) >= seq;
  if (!hasInstant()) await runUntil(simulation, nowMicros + strideMicrosMin);
  return hasInstant();
}
