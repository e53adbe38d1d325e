/**
 * Writes the waits of a script while it plays them. A condition is only written if the simulation
 * has first met it at the intended place.
 */
import { stateAt } from "../../model/eventLog/eventLog";
import { parseScriptLine } from "../script";
import { playsAsWritten, type Command } from "./actionLines";
import { roundDuration, secondMicros, unitsMicros, writeDuration } from "./durations";
import { beginMicros, keyHappening, type Happening, type Passage } from "./outline";
import { passes, type Playhead } from "./playhead";
import type { Stop } from "./stops";

/** A longer time in which nothing is told is skipped, except for about its last second. */
const idleMicrosMax = 5 * secondMicros;
/** The core takes 64 watches, and each condition is also tried after up to four times. */
const conditionsMax = 12;
const leadUnitsMicros = unitsMicros.slice(0, 4);

export type Line =
  | { readonly kind: "command"; readonly text: string }
  | { readonly kind: "time"; readonly micros: number; readonly isSkipped?: boolean }
  /** micros: how long it takes. */
  | { readonly kind: "until"; readonly condition: string; readonly micros: number };

/** A condition, perhaps after a time in which it would be met too early. */
interface Candidate {
  readonly leadMicros: number;
  readonly condition: string;
}

export class ScriptWriter {
  readonly #playhead: Playhead;
  #lines: Line[] = [];
  /** Where the script may be instead of the playhead, until its first line; 0: nowhere else. */
  #earliestSeq: number;

  /** earliestSeq: a script that begins within a step has seen the events up to this one. */
  constructor(playhead: Playhead, earliestSeq = 0) {
    this.#playhead = playhead;
    this.#earliestSeq = earliestSeq;
  }

  /** The lines since the last call. */
  takeLines(): Line[] {
    const lines = this.#lines;
    this.#lines = [];
    return lines;
  }

  async give(command: Command): Promise<void> {
    await this.#playhead.give(command);
    this.#add({ kind: "command", text: command.line });
  }

  /**
   * Writes some passages. told: the happenings that the reader has to see. next: the command that
   * follows the last passage, if any.
   */
  async write(passages: readonly Passage[], told: readonly Happening[] | "all", next?: Command): Promise<void> {
    let unwritten: Happening[] = [];
    for (const [at, { command, until, happenings }] of passages.entries()) {
      const following = passages.at(at + 1);
      if (command) await this.give(command);
      unwritten.push(...happenings);
      // Within a step, only commands need a stop.
      if (following && !until) continue;
      const key = until ? keyHappening(unwritten)?.stop : happenings.at(-1)!.stop;
      unwritten = [];
      if (key && key.micros < (until?.micros ?? Infinity)) {
        if (told !== "all") await this.#skipIdle(told, key.micros);
        await this.#waitFor(key);
      }
      if (!until) continue;
      if (told !== "all") await this.#skipIdle(told, until.micros);
      await this.#waitFor(until, following ? following.command : next);
    }
  }

  /** Skips to shortly before the next moment that is told, or to the time `micros`. */
  async #skipIdle(told: readonly Happening[], micros: number): Promise<void> {
    const playhead = this.#playhead;
    const next = told.find(({ stop }) => stop.seq > playhead.seq);
    const idleMicros = Math.min(next ? beginMicros(next.moment) : Infinity, micros) - playhead.micros;
    if (idleMicros <= idleMicrosMax) return;
    const skipped = (Math.floor(idleMicros / secondMicros) - 1) * secondMicros;
    await playhead.passTo(playhead.micros + skipped);
    this.#add({ kind: "time", micros: skipped, isSkipped: true });
  }

  /** command: what is given at the stop. */
  async #waitFor(stop: Stop, command?: Command): Promise<void> {
    const playhead = this.#playhead;
    const fromMicros = playhead.micros;
    const isAtEvent = stop.seqMin <= stop.seq;
    const hasSeen = playhead.seq >= Math.min(stop.seq, stop.seqMin);
    if (fromMicros > stop.micros || (fromMicros === stop.micros && hasSeen)) {
      const isReady = !command || playsAsWritten(command, playhead.limits);
      return isReady ? undefined : this.#waitForEvent(stop.seq, fromMicros);
    }
    if (isAtEvent && (await this.#waitForCondition(stop, command))) return;
    if (!stop.times) return this.#waitForEvent(stop.seq, fromMicros);

    const min = Math.max(stop.times.min - fromMicros, 1);
    const wanted = Math.max(stop.micros - fromMicros, min);
    const micros = roundDuration(wanted, min, stop.times.max - fromMicros);
    await playhead.passTo(fromMicros + micros);
    this.#add({ kind: "time", micros });
  }

  async #waitForEvent(seq: number, fromMicros: number): Promise<void> {
    const condition = `event ${seq} happens`;
    if (this.#playhead.seq < seq) await this.#playhead.playUntil({ condition });
    this.#add({ kind: "until", condition, micros: this.#playhead.micros - fromMicros });
  }

  /** Plays to the stop's event, and reports whether a condition leads there. */
  async #waitForCondition(stop: Stop, command?: Command): Promise<boolean> {
    const playhead = this.#playhead;
    const micros = stop.micros - playhead.micros;
    // If a time will do, it is simpler than a time and a condition.
    const leads = stop.times ? [] : leadUnitsMicros.map((unit) => Math.floor(micros / unit) * unit);
    const candidates = [...new Set([0, ...leads])].flatMap((leadMicros) =>
      stop.conditions.slice(0, conditionsMax).map((condition): Candidate => ({ leadMicros, condition })),
    );
    const watches = candidates.map(({ leadMicros, condition }) => ({
      condition: leadMicros > 0 ? `${passes(leadMicros)} then ${condition}` : condition,
      afterSeq: BigInt(this.#earliestSeq),
    }));
    const [, ...metSeqs] = await playhead.playUntil({ condition: `event ${stop.seq} happens` }, watches);

    const fits = (seq: number | undefined): boolean => {
      if (seq === undefined || seq < stop.seqMin) return false;
      // A command is read before the rest of the step is shown, so it may not know a message yet.
      return !command || playsAsWritten(command, playhead.limitsAt(stateAt(playhead.eventLog, seq)!));
    };
    const at = metSeqs.findIndex(fits);
    if (at < 0) return false;
    const { leadMicros, condition } = candidates[at];
    if (leadMicros > 0) this.#add({ kind: "time", micros: leadMicros });
    this.#add({ kind: "until", condition, micros: micros - leadMicros });
    return true;
  }

  #add(line: Line): void {
    this.#earliestSeq = 0;
    const last = this.#lines.at(-1);
    if (line.kind === "time" && last?.kind === "time" && line.isSkipped === last.isSkipped) {
      this.#lines[this.#lines.length - 1] = { ...last, micros: last.micros + line.micros };
    } else {
      this.#lines.push(line);
    }
  }
}

export function printLine(line: Line): string {
  if (line.kind === "command") return line.text;
  if (line.kind === "time") return `${line.isSkipped ? "skip " : ""}${writeDuration(line.micros)}`;
  const text = `until ${line.condition}`;
  const parsed = parseScriptLine({ line: 0, text });
  if (parsed.kind === "until" && line.micros < parsed.microsMax) return text;
  // Twice as long leaves room for a change to an earlier step.
  return `${text} within ${Math.ceil((2 * line.micros) / secondMicros)} s`;
}
