/** What a reader has done in a task, as data. It can be saved, and handed in. */
import { create, equals, fromBinary, toBinary } from "@bufbuild/protobuf";
import { ActionSchema, ConfigSchema, RunSchema, type Run } from "../pb/sessionpb/v1/run_pb";
import { base64url, fromBase64url } from "../source/runs/shareLink";
import type { Lesson, Step } from "./lesson";

/** The tasks of the course need fewer than ten. */
export const handInCommandsMax = 200;

export type RunPosition = Pick<Run, "steps" | "nowMicros" | "actionsDone">;

export interface Attempt {
  /** The lesson's run with the reader's actions, at the position that the reader has reached. */
  readonly run: Run;
  /** Where the task began. A task that follows another one begins where the reader has left that. */
  readonly start: RunPosition;
}

/** An attempt in JSON: two runs in base64url, of which the start has only a position. */
export interface WrittenAttempt {
  readonly run: string;
  readonly start: string;
}

export const writeRun = (run: Run): string => base64url(toBinary(RunSchema, run));

/** Returns undefined for anything that writeRun has not written. */
export function readRun(text: unknown): Run | undefined {
  if (typeof text !== "string") return undefined;
  try {
    // A run at its beginning has no bytes.
    return text === "" ? create(RunSchema) : fromBinary(RunSchema, fromBase64url(text));
  } catch {
    return undefined;
  }
}

export function writeAttempt({ run, start }: Attempt): WrittenAttempt {
  return { run: writeRun(run), start: writeRun(create(RunSchema, positionOf(start))) };
}

/** Returns null for anything that writeAttempt has not written. */
export function readAttempt(written: Partial<WrittenAttempt>): Attempt | null {
  const [run, start] = [readRun(written.run), readRun(written.start)];
  return run?.config && start ? { run, start } : null;
}

/** The earlier steps in which what the reader does stays for a step. A scene undoes it, and so do the next step's script and going back. */
export function stepsThatLeadTo(lesson: Lesson, stepIndex: number): Step[] {
  const { scene, script } = lesson.steps[stepIndex];
  const back = script.findLast((line) => line.kind === "back");
  if (back && back.step >= 1 && back.step <= stepIndex) return stepsThatLeadTo(lesson, back.step - 1);
  if (scene || stepIndex === 0) return [];
  const before = lesson.steps[stepIndex - 1];
  const earlier = stepsThatLeadTo(lesson, stepIndex - 1);
  return (before.task || before.typed) && script.length === 0 ? [...earlier, before] : earlier;
}

export function positionOf({ steps, nowMicros, actionsDone }: RunPosition): RunPosition {
  return { steps, nowMicros, actionsDone };
}

export function isSamePosition(a: RunPosition, b: RunPosition): boolean {
  return isInOrder(a, b) && isInOrder(b, a);
}

function isInOrder(before: RunPosition, after: RunPosition): boolean {
  return before.steps <= after.steps && before.nowMicros <= after.nowMicros && before.actionsDone <= after.actionsDone;
}

/** The position just before an action of a run. */
function positionBefore({ actions }: Run, index: number): RunPosition {
  return { steps: actions[index].afterStep, nowMicros: actions[index].atMicros, actionsDone: index };
}

/**
 * The indexes of the actions that the reader has added to the lesson's run. A scene that repeats
 * another one has actions that are still to come, and these are the lesson's.
 */
export function readersActions(ofLesson: Run, run: Run): number[] {
  const done = run.actions.slice(0, run.actionsDone);
  // A stored action may have only the number of its message.
  const isLessons = (at: number): boolean =>
    at < ofLesson.actions.length && equals(ActionSchema, { ...done[at], message: ofLesson.actions[at].message }, ofLesson.actions[at]);
  const first = done.findIndex((_, at) => !isLessons(at));
  return first < 0 ? [] : [...done.keys()].slice(first);
}

/** Reports whether an attempt goes on from where the lesson's run stands, and changes nothing before. */
export function continuesLesson(ofLesson: Run, { run, start }: Attempt): boolean {
  if (!equals(ConfigSchema, run.config!, ofLesson.config!)) return false;
  if (run.byTime || run.actionsDone > run.actions.length) return false;
  const added = readersActions(ofLesson, run);
  // The position of an action that goes by time alone is not known here.
  if (added.some((index) => run.actions[index].byTime)) return false;
  const before = added.filter((index) => index < start.actionsDone).map((index) => positionBefore(run, index));
  const after = added.filter((index) => index >= start.actionsDone).map((index) => positionBefore(run, index));
  const positions = [ofLesson, ...before, start, ...after, run];
  return positions.slice(1).every((position, at) => isInOrder(positions[at], position));
}
