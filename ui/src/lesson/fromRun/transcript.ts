/**
 * Repeats a run with only what a lesson can say, and notes what happens. The texts of a lesson come
 * from this repetition, so they are true even if something of the run is left out.
 */
import { t, tn } from "../../i18n";
import { eventAt, firstSeq, type HistoryEvent } from "../../model/history/history";
import { predatesRevisions } from "../../model/runs/revision";
import type { Cluster } from "../../model/state/state";
import { formatDuration } from "../../model/words/format";
import { eventsOfHistory, MomentReader, type Moment } from "../../model/words/moments/moments";
import type { Action, Run } from "../../pb/sessionpb/v1/run_pb";
import { splitAction, writeCommand, type Command } from "./actionLines";
import { nameAction } from "./actionNames";
import { secondMicros } from "./durations";
import type { Playhead } from "./playhead";
import type { Stop } from "./stop";
import { firstRegionId, guessConditions } from "./stopConditions";

/** Each takes a few frames of the page, and nobody would read more. */
export const commandsMax = 200;

export interface GivenCommand extends Command {
  /** Where it is given, and the cluster there. */
  readonly stop: Stop;
  readonly before: Cluster;
}

export interface Transcript {
  /** The commands that stand for settings. */
  readonly setup: readonly Command[];
  /** The cluster after them. */
  readonly start: Cluster;
  readonly commands: readonly GivenCommand[];
  readonly moments: readonly Moment[];
  /** The event at which a store has committed an entry, which is a little before it applies it. */
  findCommit(storeId: number, index: bigint): HistoryEvent | undefined;
  readonly end: Stop;
  readonly leftOut: readonly string[];
}

/** A position of a run; see sessionpb.Run. */
interface Position {
  readonly steps: number;
  readonly micros: number;
  readonly byTime: boolean;
}

export interface Beginning {
  /** Actions that stand for settings. */
  readonly setup: readonly Action[];
  /** How many of the run's actions have already happened. */
  readonly actionsDone: number;
  /** The cluster is the run's own, so their steps have the same numbers. */
  readonly isExact: boolean;
}

/** Plays from where the playhead is to the run's position. */
export function transcribe(run: Run, playhead: Playhead, beginning: Beginning): Promise<Transcript> {
  return new Transcriber(playhead, beginning.isExact && !predatesRevisions(run.version)).transcribe(run, beginning);
}

class Transcriber {
  readonly #playhead: Playhead;
  readonly #reader: MomentReader;
  readonly #commits = new Map<string, HistoryEvent>();
  readonly #leftOut: string[] = [];
  #isExact: boolean;
  /** The last event of the latest command, or of the beginning. */
  #commandSeq: number;

  constructor(playhead: Playhead, isExact: boolean) {
    this.#playhead = playhead;
    this.#isExact = isExact;
    this.#commandSeq = playhead.seq;
    this.#reader = new MomentReader(eventsOfHistory(playhead.history), playhead.seq, { regionId: firstRegionId, opened: 0 });
  }

  async transcribe(run: Run, beginning: Beginning): Promise<Transcript> {
    const playhead = this.#playhead;
    playhead.onEvents = () => this.#read();
    const setup: Command[] = [];
    for (const action of beginning.setup) setup.push(...(await this.#give(action, true)));
    const start = playhead.cluster;

    const isDone = (action: Action, at: number): boolean => (run.byTime ? action.atMicros <= run.nowMicros : at < run.actionsDone);
    const done = run.actions.filter(isDone);
    const commands: GivenCommand[] = [];
    let end = { steps: Number(run.steps), micros: Number(run.nowMicros), byTime: run.byTime };
    for (const action of done.slice(beginning.actionsDone)) {
      const position = { steps: Number(action.afterStep), micros: Number(action.atMicros), byTime: action.byTime };
      if (commands.length >= commandsMax) {
        const values = { count: commandsMax, time: formatDuration(position.micros) };
        this.#leftOut.push(t("The lesson ends at {time}, after the first {count} commands.", values));
        end = position;
        break;
      }
      await this.#moveTo(position);
      commands.push(...(await this.#give(action, false)));
    }
    const ahead = run.actions.length - done.length;
    if (ahead > 0) {
      this.#leftOut.push(
        tn(
          ahead,
          "{count} action comes after the moment on the stage, and is left out.",
          "{count} actions come after the moment on the stage, and are left out.",
        ),
      );
    }
    await this.#moveTo(end);
    playhead.onEvents = () => {};
    return {
      setup,
      start,
      commands,
      moments: this.#reader.moments.filter(({ end }) => end.seq > start.seq),
      findCommit: (storeId, index) => this.#commits.get(`${storeId} ${index}`),
      end: await this.#stopAtEnd(),
      leftOut: this.#leftOut,
    };
  }

  #read(): void {
    const { history, seq } = this.#playhead;
    for (const event of history.events.slice(this.#reader.seq + 1 - firstSeq(history))) {
      const { body } = event.event;
      if (body.case === "committed" && event.regionId === firstRegionId) this.#commits.set(`${event.storeId} ${body.value.index}`, event);
    }
    this.#reader.skimThrough(history, seq);
  }

  async #moveTo({ steps, micros, byTime }: Position): Promise<void> {
    const playhead = this.#playhead;
    await playhead.passTo(micros);
    if (playhead.micros > micros || (!byTime && playhead.steps === steps)) return;
    if (byTime || !this.#isExact) return playhead.finishInstant();
    while (playhead.steps < steps && playhead.micros === micros) await playhead.step(1);
  }

  /** Gives the commands for an action, and returns those that the cluster has accepted. */
  async #give(action: Action, isSetup: boolean): Promise<GivenCommand[]> {
    const playhead = this.#playhead;
    const limits = playhead.limitsAt(playhead.cluster);
    const parts = writeCommand(action, limits, isSetup) ? [] : splitAction(action, limits);
    const given: GivenCommand[] = [];
    for (const part of parts.length > 0 ? parts : [action]) {
      const before = playhead.cluster;
      const stop = this.#stopHere();
      const command = writeCommand(part, playhead.limitsAt(before), isSetup);
      const values = { action: nameAction(part), time: formatDuration(playhead.micros) };
      if (!command) {
        this.#leaveOut(t("No command can do what was done at {time}: {action}.", values));
        this.#isExact = false;
      } else if (await playhead.act(command.action)) {
        given.push({ ...command, stop, before });
        this.#commandSeq = playhead.seq;
      } else {
        this.#leaveOut(t("The cluster refuses “{command}” at {time}, so it is left out.", { command: command.line, time: values.time }));
      }
    }
    return given;
  }

  #leaveOut(sentence: string): void {
    if (!this.#leftOut.includes(sentence)) this.#leftOut.push(sentence);
  }

  /** The stop for a command. It has no leeway, or the run would go another way. */
  #stopHere(): Stop {
    const { seq, micros, history, cluster } = this.#playhead;
    const last = eventAt(history, seq);
    if (!last || last.timeMicros < micros) return { seq, micros, conditions: [], seqMin: seq + 1, times: { min: micros, max: micros } };
    let seqMin = seq;
    while (seqMin - 1 > this.#commandSeq && eventAt(history, seqMin - 1)?.step === last.step) seqMin--;
    const events = history.events.slice(seqMin - firstSeq(history), seq + 1 - firstSeq(history));
    // Messages are only the consequences of what a step is about.
    const byInterest = events.toSorted((a, b) => Number(a.message !== null) - Number(b.message !== null));
    const conditions = new Set(byInterest.flatMap((event) => guessConditions(event, cluster)));
    return { seq, micros, conditions: [...conditions], seqMin };
  }

  /** Nothing follows the end, so any time between its last event and the next one will do. */
  async #stopAtEnd(): Promise<Stop> {
    const playhead = this.#playhead;
    const stop = this.#stopHere();
    const min = playhead.cluster.timeMicros + 1;
    await playhead.step(secondMicros);
    const max = playhead.micros;
    // Without a command after it, the rest of a step would stay unseen.
    return { ...stop, seqMin: Math.max(stop.seq, stop.seqMin), times: min <= max ? { min, max } : undefined };
  }
}
