/**
 * Repeats a run with only what a lesson can say, and notes what happens. The texts of a lesson come
 * from this repetition, so they are true even if something of the run is left out.
 */
import { t, tn } from "../../i18n";
import { eventAt, firstSeq, type EventLog, type LoggedEvent } from "../../model/eventLog/eventLog";
import { formatDuration } from "../../model/words/format";
import { eventsOfEventLog, MomentReader, type Moment } from "../../model/words/moments/moments";
import type { Action, Run } from "../../pb/sessionpb/v1/run_pb";
import { splitAction, writeCommand, type Command } from "./actionLines";
import { nameAction } from "./actionNames";
import { secondMicros } from "./durations";
import type { Playhead } from "./playhead";
import { firstRegionId, guessConditions, type Stop } from "./stops";

/** Each command takes a few frames of the page, and nobody would read more. */
export const commandsMax = 200;

/** A command, and what happens until the next one. */
interface Episode {
  /** The first episode has none. */
  readonly command?: Command;
  readonly beginMicros: number;
  readonly moments: readonly Moment[];
  /** Where the next command is given, or the run ends. */
  readonly end: Stop;
}

export interface Transcript {
  /** The commands that stand for settings. */
  readonly setup: readonly Command[];
  readonly episodes: readonly Episode[];
  /** The event at which a store last committed an entry, which is before it applies it. */
  findCommit(storeId: number, index: bigint): LoggedEvent | undefined;
  readonly leftOut: readonly string[];
}

/** What the playhead has already done. */
export interface Beginning {
  /** Actions that stand for settings, and are still to be carried out. */
  readonly setup: readonly Action[];
  readonly actionsDone: number;
  /** The cluster is the same as the run's, so their steps have the same numbers. */
  readonly isExact: boolean;
}

/** See sessionpb.Action. */
type Position = Pick<Action, "afterStep" | "atMicros" | "byTime">;

/** Plays from where the playhead is to the run's position. */
export function transcribe(run: Run, playhead: Playhead, from: Beginning): Promise<Transcript> {
  return new Transcriber(playhead, from.isExact).transcribe(run, from);
}

class Transcriber {
  readonly #playhead: Playhead;
  readonly #reader: MomentReader;
  readonly #commits = new Map<string, LoggedEvent>();
  readonly #leftOut = new Set<string>();
  readonly #episodes: Episode[] = [];
  #isExact: boolean;
  /** The episode in progress, and the last event of its command. */
  #current: { readonly command?: Command; readonly beginMicros: number; readonly seq: number };

  constructor(playhead: Playhead, isExact: boolean) {
    const { eventLog, seq, micros } = playhead;
    const viewpoint = { regionId: firstRegionId, opened: 0 };
    this.#playhead = playhead;
    this.#isExact = isExact;
    this.#current = { beginMicros: micros, seq };
    this.#reader = new MomentReader(eventsOfEventLog(eventLog), seq, viewpoint);
  }

  async transcribe(run: Run, from: Beginning): Promise<Transcript> {
    const playhead = this.#playhead;
    playhead.onEvents = () => this.#read();
    for (const action of from.setup) await this.#give([action], true);
    const setup = [...this.#episodes.splice(0), this.#current];
    this.#read();
    this.#reader.moments.splice(0);
    this.#current = { beginMicros: playhead.micros, seq: playhead.seq };

    const end = await this.#giveAll(run, from.actionsDone);
    await this.#moveTo(end);
    playhead.onEvents = () => {};
    this.#endEpisode(await this.#stopAtEnd());
    return {
      setup: setup.flatMap(({ command }) => command ?? []),
      episodes: this.#episodes,
      findCommit: (storeId, index) => this.#commits.get(`${storeId} ${index}`),
      leftOut: [...this.#leftOut],
    };
  }

  #read(): void {
    const { eventLog, seq } = this.#playhead;
    for (const event of eventsFrom(eventLog, this.#reader.seq + 1)) {
      const { body } = event.event;
      if (body.case !== "committed" || event.regionId !== firstRegionId) continue;
      this.#commits.set(`${event.storeId} ${body.value.index}`, event);
    }
    this.#reader.skimThrough(eventLog, seq);
  }

  /** Gives the run's actions from one on. Returns where the lesson ends. */
  async #giveAll(run: Run, first: number): Promise<Position> {
    const { actions, steps, nowMicros, byTime } = run;
    const isDue = ({ atMicros }: Action): boolean => atMicros <= nowMicros;
    const done = byTime ? actions.filter(isDue).length : run.actionsDone;
    if (done < actions.length) this.#leftOut.add(describeAhead(actions.length - done));

    for (let at = first; at < done;) {
      const action = actions[at];
      if (at - first >= commandsMax) {
        const values = { count: commandsMax, time: formatDuration(Number(action.atMicros)) };
        this.#leftOut.add(t("The lesson ends at {time}, after {count} actions.", values));
        return action;
      }
      await this.#moveTo(action);
      const pair = actions.slice(at, Math.min(at + 2, done));
      const given = this.#isOneCommand(pair) ? pair : [action];
      await this.#give(given, false);
      at += given.length;
    }
    return { afterStep: steps, atMicros: nowMicros, byTime };
  }

  /** "disk S1 ok" can be two actions, of which the first has no command of its own. */
  #isOneCommand(pair: readonly Action[]): boolean {
    const [first, second] = [pair[0], pair.at(1)];
    const isTogether = first.atMicros === second?.atMicros && first.afterStep === second.afterStep;
    const { limits } = this.#playhead;
    const hasCommand = (actions: readonly Action[]) => writeCommand(actions, limits, false) !== null;
    return isTogether && !hasCommand([first]) && hasCommand(pair);
  }

  async #moveTo({ afterStep, atMicros, byTime }: Position): Promise<void> {
    const playhead = this.#playhead;
    const [steps, micros] = [Number(afterStep), Number(atMicros)];
    await playhead.passTo(micros);
    if (playhead.micros > micros || (!byTime && playhead.steps === steps)) return;
    if (byTime || !this.#isExact) return playhead.finishInstant();
    while (playhead.steps < steps && playhead.micros === micros) await playhead.step(1);
  }

  /** Gives the command for some actions, or else those for the parts of the action. */
  async #give(actions: readonly Action[], isSetup: boolean): Promise<void> {
    const { limits } = this.#playhead;
    const hasCommand = writeCommand(actions, limits, isSetup) !== null;
    const parts = hasCommand ? [] : splitAction(actions[0], limits);
    // Each of these commands starts all clients again, with their next random numbers.
    if (actions[0].action.case === "setWorkloads" && parts.length > 1) {
      this.#deviate(t("The workloads start one by one, so their clients send other commands."));
    }
    for (const part of parts.length > 0 ? parts : [actions]) await this.#giveCommand(part, isSetup);
  }

  async #giveCommand(actions: readonly Action[], isSetup: boolean): Promise<void> {
    const playhead = this.#playhead;
    const command = writeCommand(actions, playhead.limits, isSetup);
    const time = formatDuration(playhead.micros);
    if (!command) {
      const action = nameAction(actions[0]);
      this.#deviate(t("No command can do what was done at {time}: {action}.", { time, action }));
      return;
    }
    const stop = this.#stopHere();
    // Without the earlier moments, the reader begins a new one for the command.
    const moments = this.#reader.moments.splice(0);
    if (!(await playhead.give(command))) {
      const values = { command: command.line, time };
      this.#leftOut.add(t("The cluster refuses “{command}” at {time}, so it is left out.", values));
      this.#reader.moments.unshift(...moments);
      return;
    }
    this.#endEpisode(stop, moments);
    this.#current = { command, beginMicros: playhead.micros, seq: playhead.seq };
  }

  #endEpisode(end: Stop, moments = this.#reader.moments): void {
    const { command, beginMicros } = this.#current;
    this.#episodes.push({ command, beginMicros, moments, end });
  }

  #deviate(sentence: string): void {
    this.#leftOut.add(sentence);
    this.#isExact = false;
  }

  /** The stop for a command. It has no leeway, or the run would go another way. */
  #stopHere(): Stop {
    const { seq, micros, eventLog, cluster } = this.#playhead;
    const last = eventAt(eventLog, seq);
    if (last?.timeMicros !== micros) {
      return { seq, seqMin: seq + 1, micros, conditions: [], times: { min: micros, max: micros } };
    }
    // A command shows the rest of its step, so any event of that step will do.
    const isInStep = (other: number): boolean => eventAt(eventLog, other)?.step === last.step;
    let seqMin = seq;
    while (seqMin - 1 > this.#current.seq && isInStep(seqMin - 1)) seqMin--;
    // A change of state says more than the messages that come with it.
    const rank = ({ message }: LoggedEvent): number => (message ? 1 : 0);
    const events = eventsFrom(eventLog, seqMin).sort((a, b) => rank(a) - rank(b));
    const conditions = new Set(events.flatMap((event) => guessConditions(event, cluster)));
    return { seq, seqMin, micros, conditions: [...conditions] };
  }

  /** Nothing follows the end, so any time between its last event and the next one will do. */
  async #stopAtEnd(): Promise<Stop> {
    const playhead = this.#playhead;
    const stop = this.#stopHere();
    const min = playhead.cluster.timeMicros + 1;
    await playhead.step(secondMicros);
    const max = playhead.micros;
    // Without a command after it, the rest of a step would stay unseen.
    const seqMin = Math.max(stop.seq, stop.seqMin);
    return { ...stop, seqMin, times: min <= max ? { min, max } : undefined };
  }
}

function eventsFrom(eventLog: EventLog, seq: number): LoggedEvent[] {
  return eventLog.events.slice(seq - firstSeq(eventLog));
}

function describeAhead(count: number): string {
  return tn(
    count,
    "{count} action comes after the moment on the stage, and is left out.",
    "{count} actions come after the moment on the stage, and are left out.",
  );
}
