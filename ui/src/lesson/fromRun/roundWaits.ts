/**
 * A person gives a command at an arbitrary instant, so the exact script of a run has waits such as `4.815211 s`. A rounder wait can change
 * who wins the next election, so each one is tried by playing the lesson.
 */
import type { Cluster } from "../../model/state/state";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import { parseLesson } from "../parseLesson";
import { writeDuration } from "./durations";
import { compareEndings } from "./ending";

export interface PlayedLesson {
  readonly run: Run;
  readonly ending: Cluster;
  /** A sentence each. */
  readonly mistakes: readonly string[];
}

const unitsMicros = [100_000, 10_000, 1000];
/** All tries together play about this many lines, which takes a browser a few seconds. A longer lesson keeps some exact waits. */
const playedLinesMax = 300;
/** So many events take about as long to play as a line. */
const eventsPerLine = 1000;

interface Wait {
  /** From 1. */
  readonly line: number;
  /** Durations that are rounder than its own, the best first. */
  readonly rounder: readonly number[];
}

/** exact: how the text plays. Returns the run of a lesson with rounder waits and the same outcome, or null if it finds none. */
export async function roundWaits(text: string, exact: PlayedLesson, play: (text: string) => Promise<PlayedLesson>): Promise<Run | null> {
  const script = parseLesson(text).steps.flatMap(({ scene, script }) => [...(scene?.script ?? []), ...script]);
  const waits = script
    .flatMap((line): Wait[] => (line.kind === "wait" && !line.hidden ? [{ line: line.line, rounder: rounderThan(line.micros) }] : []))
    .filter(({ rounder }) => rounder.length > 0);
  let triesLeft = Math.ceil(playedLinesMax / (script.length + exact.ending.seq / eventsPerLine));
  let lines = text.split("\n");
  let run: Run | null = null;

  /** Keeps the changes if the outcome stays the same, and reports whether it has. */
  async function tryWaits(changes: readonly (readonly [Wait, number])[]): Promise<boolean> {
    if (changes.length === 0 || triesLeft-- <= 0) return false;
    const changed = changes.reduce((all, [{ line }, micros]) => all.with(line - 1, writeDuration(micros)), lines);
    const played = await play(changed.join("\n"));
    if (!hasSameOutcome(exact, played)) return false;
    [lines, run] = [changed, played.run];
    return true;
  }

  if (await tryWaits(waits.map((wait) => [wait, wait.rounder[0]]))) return run;
  for (const wait of waits) {
    for (const micros of wait.rounder) if (await tryWaits([[wait, micros]])) break;
  }
  return run;
}

/** The multiples of each unit on both sides of a duration, the nearer one first, down to the unit that it already has. */
function rounderThan(micros: number): number[] {
  const units = unitsMicros.filter((unit) => unit < micros);
  const ownAt = units.findIndex((unit) => micros % unit === 0);
  const multiples = units.slice(0, ownAt < 0 ? undefined : ownAt).flatMap((unit) => {
    const sides = [Math.floor(micros / unit) * unit, Math.ceil(micros / unit) * unit];
    return sides.sort((a, b) => Math.abs(a - micros) - Math.abs(b - micros));
  });
  return [...new Set(multiples)];
}

function hasSameOutcome(a: PlayedLesson, b: PlayedLesson): boolean {
  return b.mistakes.length === 0 && compareEndings(a.ending, b.ending) === "" && detailsOf(a) === detailsOf(b);
}

/** A line such as `drop 17` must still mean the same message, and a run that ends in an election must still do so. */
function detailsOf({ run, ending }: PlayedLesson): string {
  const messages = run.actions.map(({ message }) => message && [message.fromStore, message.toStore, message.type].join());
  const peers = ending.stores.flatMap(({ peers }) => peers.map((p) => [p.role, p.term, p.vote, p.syncedIndex, p.applied].join()));
  return JSON.stringify([messages, peers, ending.violations.map(({ check }) => check)]);
}
