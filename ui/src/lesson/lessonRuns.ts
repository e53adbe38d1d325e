/** The runs of a lesson that is being played: where each step has ended, and the ways to bring the cluster there. Steps count from 0. */
import { create } from "@bufbuild/protobuf";
import { t } from "../i18n";
import { noCluster } from "../model/state/state";
import { RunSchema, type Config, type Run } from "../pb/sessionpb/v1/run_pb";
import { Future, type Reply } from "../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source/source";
import { isSamePosition, positionOf, type Attempt } from "./attempt";
import type { Lesson, Step } from "./lesson";
import { sceneConfig } from "./scene";
import { addSceneLogs } from "./sceneLogs";
import type { PlayedCluster } from "./taskAttempt";
import { findExcluded } from "./taskRules";

/** The simulated cluster that the lesson is played on. */
export interface LessonCluster extends PlayedCluster {
  /** Shows another run beside this one, at the same time. own: the configuration of this run. without: the commands that it lacks. */
  compare?(other: Run, own: Config, without: readonly string[]): Promise<unknown>;
  /** That other run, as it is now. */
  otherRun?(): Promise<Run | undefined>;
  /** Stops or continues to show what happens. What the reader must not see takes many frames, and long on a busy machine. */
  holdPicture?(isHeld: boolean): void;
}

/** An attempt with all that the reader needs to continue it. */
export interface OwnAttempt extends Attempt {
  /** How many hints are shown. */
  readonly hints?: number;
  /** The run that the lesson compares with, if the reader's commands have reached it: now, and when the task began. */
  readonly other?: Run;
  readonly otherAtStart?: Run;
}

/** The sequence number alone does not say how much time has passed since the event. */
interface Instant {
  readonly seq: bigint;
  readonly nowMicros: bigint;
}

/** Where a step has ended. */
interface Position extends Instant {
  /** With the position in steps and time. */
  readonly run: Run;
  /** Which of the lesson's clusters it is: the number of the step that has started it. */
  readonly cluster: number;
  /** See LessonRuns.otherRun. */
  readonly otherRun: Run | undefined;
  /** The one from which the cluster has come here. After `back to step`, that is not the end of the previous step. */
  readonly before: Position | undefined;
}

const leadsTo = (earlier: Position, later: Position | undefined): boolean =>
  later !== undefined && (later === earlier || leadsTo(earlier, later.before));

interface Player {
  /** Changes whenever another step begins. What was begun before then has no more effect. */
  turn(): number;
  /** The step is being played, and the reader has not interfered. */
  isInStep(): boolean;
  /** A failure is a mistake in that line of the lesson, or else in the step's first. */
  send(command: CommandInit, line?: number): Promise<Reply | null>;
  report(line: number, sentence: string): void;
}

export class LessonRuns {
  /** Where each step has ended so far. */
  readonly ends: Position[] = [];
  /** The run that this one is compared with, if the reader has acted since the comparison began. */
  otherRun: Run | undefined;
  /** The reader has acted since the last step of the lesson, so what follows is worth keeping. */
  readerActed = false;

  readonly #cluster: LessonCluster;
  readonly #player: Player;
  /** See Position.cluster. */
  #shown = 0;
  /** The last position that the cluster has been at; undefined if it is new. */
  #latest: Position | undefined;
  /** The clusters that repeat what has happened in another one, each with a position in that one. */
  readonly #repeated = new Map<number, { readonly from: Position; readonly config: Config; readonly without: readonly string[] }>();

  constructor(cluster: LessonCluster, player: Player) {
    this.#cluster = cluster;
    this.#player = player;
  }

  /** Starts the scene's cluster, without its script. Resolves with whether it could. */
  async startScene(scene: NonNullable<Step["scene"]>, step: number, { revision }: Lesson): Promise<boolean> {
    const player = this.#player;
    const turn = player.turn();
    const defaults = this.#cluster.state.hello?.configDefault;
    if (!defaults) return false;
    const { repeats } = scene;
    const from = repeats && this.ends[repeats.step - 1];
    if (repeats && !from) {
      player.report(repeats.line, t("no step before this one is step {step}", { step: repeats.step }));
      return false;
    }
    const begin = repeats?.from === undefined ? from : this.ends[repeats.from - 1];
    if (repeats && from && (begin?.cluster !== from.cluster || begin.nowMicros > from.nowMicros)) {
      player.report(repeats.line, t("after “from”, name a step of the same cluster that comes before step {step}", { step: repeats.step }));
      return false;
    }
    let config = sceneConfig(scene.settings, from?.run.config ?? defaults, ({ line, sentence }) => player.report(line, sentence));
    if (scene.logs) {
      const { config: withLogs, mistake } = await addSceneLogs(config, scene.logs, revision);
      if (turn !== player.turn()) return false;
      if (mistake) player.report(mistake.line, mistake.sentence);
      config = withLogs;
    }
    this.#shown = step + 1;
    this.otherRun = this.#latest = undefined;
    const run = from ? repeatRun(from.run, config, repeats.without, begin!.run) : create(RunSchema, { config });
    await player.send({ case: "reset", value: { run, restorePosition: from !== null } }, scene.settings[0]?.line);
    if (repeats && from) this.#repeated.set(this.#shown, { from, config, without: repeats.without });
    return true;
  }

  /** A step ends where the cluster stands. Resolves with whether its run could be had. */
  async noteEnd(step: number): Promise<boolean> {
    const turn = this.#player.turn();
    const { status } = this.#cluster.state;
    const run = await this.#cluster.send({ case: "exportRun", value: {} });
    if (turn !== this.#player.turn() || !status || run?.result.case !== "run") return false;
    const { seq, nowMicros } = status;
    const end = { run: run.result.value, seq, nowMicros, cluster: this.#shown, otherRun: this.otherRun, before: this.#latest };
    this.#latest = this.ends[step] = end;
    return true;
  }

  /** A command of the reader may have reached the other run, too. */
  async noteOtherRun(): Promise<void> {
    const turn = this.#player.turn();
    const otherRun = this.#repeated.has(this.#shown) ? await this.#cluster.otherRun?.() : undefined;
    if (otherRun && turn === this.#player.turn()) this.otherRun = otherRun;
  }

  /** Shows the run that this one repeats, as far as the lesson and the reader have played it. */
  async compare(): Promise<void> {
    const repeated = this.#repeated.get(this.#shown);
    const whole = this.ends.filter((end) => end.cluster === repeated?.from.cluster).at(-1);
    if (!repeated || !whole) return;
    // A comparison belongs to the run that is shown.
    this.#cluster.holdPicture?.(false);
    const turn = this.#player.turn();
    const before = this.#cluster.state.status!;
    await this.#cluster.compare?.(this.otherRun ?? whole.run, repeated.config, repeated.without);
    // The reader may have let time pass while the other run was loading, which must not move the end of the step.
    const isInStep = turn === this.#player.turn() && this.#player.isInStep();
    if (isInStep && !this.#standsAt(before)) await this.#seek(before, Future.KEEP);
  }

  /** Brings the cluster to where a step has ended, if it has. */
  async restore(step: number): Promise<void> {
    const to = this.ends[step] as Position | undefined;
    if (!to) return;
    const isOnBranch = leadsTo(to, this.#latest);
    this.#latest = to;
    const { readerActed } = this;
    if (isOnBranch && !readerActed && this.#standsAt(to)) return;
    const hasOtherChanged = this.otherRun !== to.otherRun;
    this.otherRun = to.otherRun;
    // A scene that repeats another one can have actions that are still to come, and a seek would drop them.
    const canSeek = isOnBranch && to.run.actionsDone === to.run.actions.length;
    if (canSeek) await this.#seek(to, readerActed ? Future.BRANCH : Future.DISCARD);
    else {
      await this.#player.send({ case: "reset", value: { run: to.run, restorePosition: true } });
      this.#shown = to.cluster;
    }
    this.readerActed = false;
    // A reset ends a comparison, and the reader's commands may have gone to the other run, too.
    if (!canSeek || readerActed || hasOtherChanged) await this.compare();
  }

  /**
   * Brings the cluster to the end of an attempt at a step's task. The step then ends where that attempt began. If the core refuses the
   * attempt, this resolves with false, and the cluster is at the end of the step again.
   */
  async restoreAttempt(step: number, { run, start, other, otherAtStart }: OwnAttempt): Promise<boolean> {
    const turn = this.#player.turn();
    const isCurrent = (): boolean => turn === this.#player.turn();
    const resetTo = async (to: Run): Promise<boolean> => {
      const reply = isCurrent() ? await this.#cluster.send({ case: "reset", value: { run: to, restorePosition: true } }) : null;
      return reply !== null && !reply.failure && isCurrent();
    };
    // The reader may leave the step before all of the attempt is back.
    this.readerActed = true;

    const ofLesson = this.ends[step];
    const atStart = { ...run, ...positionOf(start), actions: run.actions.slice(0, start.actionsDone) };
    const hasOwnStart = !isSamePosition(ofLesson.run, start);
    const hasStart = !hasOwnStart || (await resetTo(atStart));
    const { seq, nowMicros } = hasOwnStart ? this.#cluster.state.status! : ofLesson;
    const isRestored = hasStart && (await resetTo(run));
    if (!isRestored) await resetTo(ofLesson.run);
    if (!isRestored || !isCurrent()) return false;
    if (hasOwnStart)
      this.#latest = this.ends[step] = { ...ofLesson, run: atStart, seq, nowMicros, otherRun: otherAtStart, before: ofLesson };
    this.otherRun = other;
    return true;
  }

  #standsAt({ seq, nowMicros }: Instant): boolean {
    const { status } = this.#cluster.state;
    return status?.seq === seq && status.nowMicros === nowMicros && !status.playing;
  }

  async #seek({ seq, nowMicros }: Instant, future: Future): Promise<void> {
    await this.#player.send({ case: "seek", value: { seq, nowMicros, future } });
  }
}

/** The same actions at the same times, up to the run's position. begin: the same run at the position at which the new one is shown. */
function repeatRun({ version, actions, actionsDone }: Run, config: Config, without: readonly string[], begin: Run): Run {
  // An action lists all settings. Comparing it with the start also leaves out those that would bring a left-out setting back.
  const start = { ...noCluster, config: begin.config ?? null };
  const repeated = (count: number) => actions.slice(0, count).filter((a) => !findExcluded(without, a, start));
  const position = { actionsDone: repeated(begin.actionsDone).length, nowMicros: begin.nowMicros, byTime: true };
  return create(RunSchema, { version, config, actions: repeated(actionsDone).map((a) => ({ ...a, byTime: true })), ...position });
}
