/** Moves an unseen simulation forward, and stops it only where a lesson's script can stop it, too. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { fromCore } from "../../i18n";
import type { CommandLimits } from "../../model/command/limits";
import { limitsOf } from "../../model/command/limitsOf";
import { loggedEventsMax, type EventLog } from "../../model/eventLog/eventLog";
import type { Cluster } from "../../model/state/state";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { Pace, StepUnit, type Reply, type WatchSchema } from "../../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../../source/source";
import type { UnseenCluster } from "../checkLesson";
import type { Command } from "./actionLines";

type Watch = MessageInitShape<typeof WatchSchema>;

/** The event log must still have all events of a stretch when they are read. */
const stretchEventsMax = loggedEventsMax / 2;
/** The watch that pauses. The ids of the others follow it. */
const goalId = 1;

export class Playhead {
  /** Is called after each stretch of events. */
  onEvents: () => void = () => {};
  readonly #core: UnseenCluster;
  readonly #signal: AbortSignal;

  constructor(core: UnseenCluster, signal: AbortSignal) {
    this.#core = core;
    this.#signal = signal;
  }

  get cluster(): Cluster {
    return this.#core.state.cluster;
  }

  get eventLog(): EventLog {
    return this.#core.state.eventLog;
  }

  /** The last event that has been shown. Later ones of the same step may be pending. */
  get seq(): number {
    return Number(this.#core.state.status!.seq);
  }

  get micros(): number {
    return Number(this.#core.state.status!.nowMicros);
  }

  get steps(): number {
    return Number(this.#core.state.status!.steps);
  }

  /** What the commands of a lesson may name now. */
  get limits(): CommandLimits {
    return this.limitsAt(this.cluster);
  }

  limitsAt(cluster: Cluster): CommandLimits {
    return limitsOf(cluster, this.#core.state.hello);
  }

  /** Goes to the position of a run, without the actions that lie ahead of it. */
  async open(run: Run): Promise<void> {
    const past = run.byTime ? run : { ...run, actions: run.actions.slice(0, run.actionsDone) };
    await this.#require({ case: "reset", value: { run: past, restorePosition: true } });
  }

  /** Reports whether the cluster has accepted the command. */
  async give({ actions }: Command): Promise<boolean> {
    for (const action of actions) {
      const { failure } = await this.#send({ case: "act", value: { action } });
      if (failure) return false;
    }
    return true;
  }

  /** Stops before anything that is due at that time, as a time in a script does. */
  async passTo(micros: number): Promise<void> {
    if (micros > this.micros) await this.playUntil({ condition: passes(micros - this.micros) });
  }

  /** Carries out everything that is due at the present time. */
  async finishInstant(): Promise<void> {
    const value = { unit: StepUnit.TIME, nowMicros: BigInt(this.micros) };
    await this.#require({ case: "step", value });
  }

  /** Carries out the next step that has events, unless it is more than microsMax away. */
  async step(microsMax: number): Promise<void> {
    const condition = `event ${this.seq + 1} happens`;
    await this.playUntil({ condition, microsMax: BigInt(microsMax) });
    await this.showPending();
  }

  async showPending(): Promise<void> {
    const untilSeq = this.#core.state.status!.headSeq;
    if (untilSeq <= this.seq) return;
    await this.#require({ case: "play", value: { pace: Pace.INSTANT, untilSeq } });
  }

  /**
   * Plays until the goal is met or has expired. Returns the event at which the goal and each of the
   * others was first met, in that order; undefined if it was not.
   */
  async playUntil(goal: Watch, others: readonly Watch[] = []): Promise<(number | undefined)[]> {
    const all = [{ ...goal, pause: true }, ...others];
    const watches = all.map((watch, at) => ({ ...watch, id: goalId + at }));
    const metSeqs: (number | undefined)[] = watches.map(() => undefined);
    let hasEnded = false;
    this.#core.onWatchMet = ({ id, seq, expired }) => {
      if (!expired) metSeqs[id - goalId] = Number(seq);
      hasEnded ||= id === goalId;
    };
    // In a browser, commands that are sent together take only one frame.
    const watching = this.#require({ case: "setWatches", value: { watches } });
    await Promise.all([watching, this.#playStretch()]);
    while (!hasEnded) await this.#playStretch();
    this.#core.onWatchMet = () => {};
    return metSeqs;
  }

  #playStretch(): Promise<void> {
    const untilSeq = BigInt(this.seq + stretchEventsMax);
    return this.#require({ case: "play", value: { pace: Pace.INSTANT, untilSeq } });
  }

  async #require(command: CommandInit): Promise<void> {
    const { failure } = await this.#send(command);
    if (failure) throw new Error(fromCore(failure));
  }

  async #send(command: CommandInit): Promise<Reply> {
    this.#signal.throwIfAborted();
    const reply = await this.#core.send(command);
    this.#signal.throwIfAborted();
    if (!reply) throw new Error("The simulation stopped.");
    this.onEvents();
    return reply;
  }
}

/** The condition that is true after a time. */
export function passes(micros: number): string {
  return `${micros / 1000} ms pass`;
}
