/**
 * Finds the next moment, or the next use of a rule, before the page goes there, so that playback can stop exactly at its end. A copy of a simulation runs ahead
 * for this. If the simulation itself did, each action of the lecturer would be one in the past, and start a branch.
 */
import type { Cluster } from "../../model/state/state";
import { StepUnit } from "../../pb/sessionpb/v1/session_pb";
import type { Simulation } from "../../source/simulation/simulation";
import type { KnownEvents } from "../../source/source";
import { StateViewer } from "../../source/stateViewer";
import { onScreen } from "../session/onScreen.svelte";
import { runs } from "../session/runs";

/** A simulation in which nothing has mattered for this long is taken to be at rest. */
export const restSeconds = 30;
/** One press goes no further. */
const searchedEventsMax = 40_000;
const taskEvents = 1_000;
const strideMicrosMin = 200_000;

export interface Destination {
  readonly seq: number;
  /** They reach at least that far. */
  readonly events: KnownEvents;
  /** Otherwise the search has only got that far. */
  readonly isFound: boolean;
}

/** Reads events in their order, and looks for something in them. */
export interface Searcher {
  readonly cluster: Cluster;
  readThrough(events: KnownEvents, seq: number): Searcher;
  /** The first find after an event, once nothing more can become part of it. isEnd: no further events will come. */
  settledAfter(seq: number, isEnd: boolean): { readonly seq: number } | undefined;
}

export type StartSearch = (events: KnownEvents, from: number) => Searcher;

/** Changes whenever the run gets another future. */
export const nameFuture = (): string => `${onScreen.runNumber} ${onScreen.status?.branchId} ${onScreen.status?.actions}`;

export class LookAhead {
  /** The last search ended because the copy did not start or run, so nothing is known about the future. */
  hasFailed = false;
  #copy: { readonly future: string; readonly simulation: Promise<Simulation | null> } | null = null;

  /** Resolves with null if the run has nothing further so far, or the signal has ended the search. */
  async find(from: number, start: StartSearch, signal: AbortSignal): Promise<Destination | null> {
    const { nowMicros } = onScreen;
    const copy = await this.#copyOfRun();
    this.hasFailed = this.#copy !== null && !copy;
    let reader: Searcher | undefined;
    while (!signal.aborted) {
      const events = copy?.events ?? onScreen.knownEvents;
      if (!events) break;
      reader ??= start(events, from);
      const { seq, timeMicros } = reader.readThrough(events, reader.cluster.seq + taskEvents).cluster;
      const moment = reader.settledAfter(from, false);
      if (moment || seq > from + searchedEventsMax) return { seq: moment?.seq ?? seq, events, isFound: moment !== undefined };
      if (seq < events.lastSeq) await new Promise((resolve) => setTimeout(resolve));
      else if (!copy || !(await this.#runFurther(copy, timeMicros, nowMicros))) {
        const last = reader.settledAfter(from, true);
        const hasClients = copy && reader.cluster.config?.workloads.length;
        return last || hasClients ? { seq: last?.seq ?? seq, events, isFound: last !== undefined } : null;
      }
    }
    return null;
  }

  stop(): void {
    void this.#copy?.simulation.then((simulation) => simulation?.stop());
    this.#copy = null;
  }

  async #copyOfRun(): Promise<Simulation | null> {
    const future = nameFuture();
    const known = !this.hasFailed && this.#copy?.future === future && (await this.#copy.simulation)?.events;
    if (!known || known.lastSeq < onScreen.seq || known.startSeq > onScreen.seq) {
      this.stop();
      this.#copy = runs.simulation && { future, simulation: runs.simulation.fork(new StateViewer()) };
    }
    return this.#copy?.simulation ?? null;
  }

  /** Lets a simulation pass the time of its last event. Reports whether it has, and is not at rest. */
  async #runFurther(copy: Simulation, lastMicros: number, fromMicros: number): Promise<boolean> {
    const { nowMicros, actionsAhead } = copy.known!.state.status!;
    const reached = Math.max(lastMicros, Number(nowMicros));
    if (reached - fromMicros > restSeconds * 1e6 && actionsAhead === 0) return false;
    const until = BigInt(Math.round(reached + Math.max(strideMicrosMin, reached - fromMicros)));
    this.hasFailed = (await copy.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: until } }))?.failure !== "";
    return !this.hasFailed;
  }
}
