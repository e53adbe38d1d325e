/**
 * One attempt at a task. Time stands still between the reader's commands, so it never matters how fast they come. When the reader lets
 * time pass, it stops again wherever a command may be due. The stops are watches in the core, so they hold for every way to play.
 */
import { equals, type MessageInitShape } from "@bufbuild/protobuf";
import { commandsCovering } from "../model/command/definitions";
import type { SessionState } from "../model/eventLog/sessionState";
import { noCluster } from "../model/state/state";
import { ActionSchema, type Action } from "../pb/sessionpb/v1/run_pb";
import { Pace, type Reply, type WatchMet, type WatchSchema } from "../pb/sessionpb/v1/session_pb";
import type { CommandInit } from "../source/source";
import type { ScriptLine, Task } from "./lesson";

type Watch = MessageInitShape<typeof WatchSchema> & { readonly id: number };

/** The longest election timeout, unless a scene has another. */
export const waitMicrosMax = 3_000_000;
/** Enough for the answer of a healthy cluster, and much less than an election timeout. */
const answerMicrosMax = 100_000;
/** How long the last command that a task allows has to take effect, unless the solution needs longer. */
const outcomeMicrosMin = 60_000_000;

/** In every task, time stops when one of these becomes true. */
const stops = {
  elected: "a leader has been elected",
  answered: "the client is answered",
  crashed: "a store has crashed",
  waited: `${waitMicrosMax / 1000} ms pass`,
};
export type Stop = keyof typeof stops;
const stopNames = Object.keys(stops) as Stop[];

/** The player's own watch is 1. The last three are the first of several. */
const watchIds = { check: 2, afterCommand: 3, outcome: 4, stop: 10, failure: 100, turn: 1000 };

/** Commands that the solution gives at one instant, and what it then waits for. */
interface Turn {
  readonly commands: string[];
  condition: string;
  microsMax: number;
}

function turnsOf(solution: readonly ScriptLine[]): Turn[] {
  const turns: Turn[] = [];
  for (const line of solution) {
    if (turns.length === 0 || (line.kind === "command" && turns.at(-1)!.condition))
      turns.push({ commands: [], condition: "", microsMax: 0 });
    const turn = turns.at(-1)!;
    if (line.kind === "command") turn.commands.push(line.text);
    if (line.kind !== "until" && line.kind !== "wait") continue;
    turn.condition += (turn.condition && " then ") + (line.kind === "until" ? line.condition : `${line.micros / 1000} ms pass`);
    turn.microsMax += line.kind === "until" ? line.microsMax : line.micros;
  }
  return turns;
}

/** How long the solution waits after its last command, at most. */
export const solutionMicrosAtEnd = ({ solution, outcomeMicros }: Task): number => outcomeMicros ?? turnsOf(solution).at(-1)?.microsMax ?? 0;

/** How long time can run after the last command that a task allows: first visibly, then at once. */
export function outcomeMicrosMax(task: Task): number {
  const solutionMicros = solutionMicrosAtEnd(task);
  return Math.max(waitMicrosMax, solutionMicros) + Math.max(outcomeMicrosMin, solutionMicros);
}

/** "partition" for a ring as well. */
function generalCommand(action: Action): string | undefined {
  const definition = commandsCovering(action, noCluster).at(0);
  return definition?.kindOf ?? definition?.name;
}

export interface PlayedCluster {
  readonly state: SessionState;
  /** Resolves with null if the simulation was gone before. */
  send(command: CommandInit): Promise<Reply | null>;
  /** Lets time pass at a speed at which a person can follow. */
  play(): Promise<unknown>;
}

interface Surroundings {
  readonly cluster: PlayedCluster;
  /** The last event before the task. */
  readonly afterSeq: bigint;
  /** The step has typed a command for the reader. */
  readonly isTyped: boolean;
  readonly isHomework: boolean;
  /** What a command would do now. */
  actionsOf(command: string): readonly Action[];
}

export class TaskAttempt {
  solved = false;
  /** Which of the task's failures has happened; -1: none. The next command clears one that is not final. */
  failure = -1;
  /** The task allows no more commands, and those given have not solved it. */
  isSpent = false;
  /** Why time has stopped; null if it was for a command, or for the solution's sake. */
  stop: Stop | null = null;

  readonly #task: Task;
  readonly #around: Surroundings;
  readonly #turns: readonly Turn[];
  /** The commands of each turn that the reader has yet to give. */
  readonly #missing: string[][];
  /** Where the solution would act next, had it given the reader's latest command. */
  #turnEnds: Watch[];
  /** Time runs by itself until this. */
  #afterCommand: Watch | null = null;
  #failuresAfterSeq: bigint;
  #hasCommandsLeft = true;
  /** A watch has ended since the watches were last sent. */
  #isStale = false;
  #hasEnded = false;
  /** Commands and new watches reach the cluster one after the other. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(task: Task, around: Surroundings) {
    this.#task = task;
    this.#around = around;
    this.#failuresAfterSeq = around.afterSeq;
    this.#turns = turnsOf(task.solution);
    this.#missing = this.#turns.map(({ commands }) => [...commands]).filter((commands) => commands.length > 0);
    this.#turnEnds = this.#endsOfTurns(({ commands }) => commands.length === 0, around.afterSeq);
  }

  get isLost(): boolean {
    return !this.solved && (this.isSpent || (this.failure >= 0 && this.#task.failures[this.failure].isFinal));
  }

  get isOver(): boolean {
    return this.solved || this.isLost;
  }

  /** The watches that say whether the task is solved, or what has gone wrong. */
  get verdicts(): Watch[] {
    if (this.isOver) return [];
    const { afterSeq } = this.#around;
    const failures = this.#task.failures.flatMap(({ condition, isFinal }, at) => {
      const since = isFinal ? afterSeq : this.#failuresAfterSeq;
      return isFinal || this.failure < 0 ? { id: watchIds.failure + at, condition, afterSeq: since, again: since > afterSeq } : [];
    });
    return [{ id: watchIds.check, condition: this.#task.check.text, afterSeq }, ...failures];
  }

  /** Resolves with the cluster's reply to the watches. */
  begin(): Promise<Reply | null> {
    return this.#enqueue(() => this.#watch());
  }

  /** Takes the place of begin if the cluster already has the reader's commands. isSpent: the task allows no more. */
  async resume(isSpent: boolean): Promise<void> {
    const { seq } = this.#around.cluster.state.status!;
    // The reader has been told of earlier misses, and the solution's earlier turns are over.
    this.#failuresAfterSeq = seq;
    this.#turnEnds = [];
    this.#hasCommandsLeft = !isSpent;
    await this.begin();
  }

  /** From now on, it sends nothing. */
  end(): void {
    this.#hasEnded = true;
  }

  /** Carries out an action of the reader. isLast: the task allows no more. */
  act(action: Action, send: () => Promise<Reply | null>, isLast: boolean): Promise<Reply | null> {
    return this.#enqueue(async () => {
      const { cluster } = this.#around;
      if (cluster.state.status?.playing) await cluster.send({ case: "pause", value: {} });
      if (this.#hasEnded) return null;
      const actionOf = (command: string): Action | undefined => this.#around.actionsOf(command).at(-1);
      const solution = new Map(this.#turns.flatMap(({ commands }) => commands.map((command) => [command, actionOf(command)])));
      if (this.failure >= 0 && !this.isOver) [this.failure, this.#failuresAfterSeq] = [-1, cluster.state.status!.seq];
      const reply = await send();
      if (reply && !reply.failure) {
        this.#hasCommandsLeft = !isLast;
        this.#plan(action, solution);
      }
      await this.#watch();
      if (!this.#hasEnded && !this.isOver && (this.#afterCommand || !this.#hasCommandsLeft)) await cluster.play();
      return reply;
    });
  }

  watchMet({ id }: WatchMet): void {
    if (this.isOver) return;
    const isFailure = id >= watchIds.failure && id < watchIds.turn;
    if (id === watchIds.check) this.solved = true;
    else if (id === watchIds.outcome) this.isSpent = true;
    else if (isFailure && (this.failure < 0 || this.#task.failures[id - watchIds.failure].isFinal)) this.failure = id - watchIds.failure;
    this.#turnEnds = this.#turnEnds.filter((watch) => watch.id !== id);
    this.stop = stopNames[id - watchIds.stop] ?? (this.#isStale ? this.stop : null);
    this.#afterCommand = null;
    this.#isStale = true;
    void this.#enqueue(async () => {
      if (this.#isStale) await (this.#hasCommandsLeft || this.isOver ? this.#watch() : this.#skipToOutcome());
    });
  }

  /** Decides how far time runs after an action. solution: what each of the solution's commands would have done in its place. */
  #plan(action: Action, solution: ReadonlyMap<string, Action | undefined>): void {
    const matches = (test: (other: Action) => boolean) => (command?: string) => {
      const other = solution.get(command ?? "");
      return other !== undefined && test(other);
    };
    const isAlike = matches((other) => generalCommand(other) === generalCommand(action));
    const given = this.#missing[0]?.findIndex(matches((other) => equals(ActionSchema, other, action))) ?? -1;
    if (given >= 0) this.#missing[0].splice(given, 1);
    if (this.#missing[0]?.length === 0) this.#missing.shift();
    const isComplete = (given >= 0 && this.#missing.length === 0) || (this.#around.isTyped && solution.size === 1);
    // Without a solution, it may be that the next command has to follow at once.
    const isFollowedAtOnce = this.#around.isHomework || this.#turns.some(({ commands }) => commands.slice(0, -1).some(isAlike));
    const runUntil = (condition: string, micros: number): Watch => ({ id: watchIds.afterCommand, condition, microsMax: BigInt(micros) });
    const last = this.#turns.at(-1);

    this.stop = this.#afterCommand = null;
    this.#turnEnds = this.#endsOfTurns(({ commands }) => !isComplete && commands.some(isAlike), this.#around.cluster.state.status!.seq);
    if (isComplete && last?.condition) this.#afterCommand = runUntil(last.condition, last.microsMax);
    else if (!this.#hasCommandsLeft) this.#afterCommand = runUntil(stops.waited, 0);
    else if (action.action.case === "propose" && !isFollowedAtOnce)
      this.#afterCommand = runUntil("the client is answered", answerMicrosMax);
  }

  #endsOfTurns(isWanted: (turn: Turn) => boolean, afterSeq: bigint): Watch[] {
    return this.#turns
      .slice(0, -1)
      .flatMap((turn, at) => (isWanted(turn) ? { id: watchIds.turn + at, condition: turn.condition, afterSeq } : []));
  }

  async #watch(): Promise<Reply | null> {
    const usual = stopNames.map((name, at) => ({ id: watchIds.stop + at, condition: stops[name], again: true }));
    const reply = await this.#setWatches(this.isOver ? [] : [...this.#turnEnds, ...(this.#afterCommand ? [this.#afterCommand] : usual)]);
    // A watch that ends at once would keep the core from playing.
    return this.#isStale ? this.#watch() : reply;
  }

  /** The reader can do nothing more, so nobody has to watch the rest. */
  async #skipToOutcome(): Promise<void> {
    const micros = Math.max(outcomeMicrosMin, solutionMicrosAtEnd(this.#task));
    const reply = await this.#setWatches([{ id: watchIds.outcome, condition: `${micros / 1000} ms pass` }]);
    if (reply && !this.#hasEnded) await this.#around.cluster.send({ case: "play", value: { pace: Pace.INSTANT } });
  }

  async #setWatches(others: readonly Watch[]): Promise<Reply | null> {
    this.#isStale = false;
    const watches = [...this.verdicts, ...others].map((watch) => ({ ...watch, pause: true }));
    return this.#hasEnded ? null : this.#around.cluster.send({ case: "setWatches", value: { watches } });
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => {});
    return done;
  }
}
