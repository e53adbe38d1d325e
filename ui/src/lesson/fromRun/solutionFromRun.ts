/** Turns what a teacher has done in a task into the lines of its solution. */
import { t } from "../../i18n";
import { plainCondition } from "../../model/command/plainCondition";
import { eventAt } from "../../model/eventLog/eventLog";
import type { Run } from "../../pb/sessionpb/v1/run_pb";
import type { UnseenCluster } from "../checkLesson";
import { roundDuration, secondMicros } from "./durations";
import { findPassages } from "./outline";
import { Playhead } from "./playhead";
import { transcribe } from "./transcript";
import { printLine, ScriptWriter, type Line } from "./waits";

export interface WrittenSolution {
  readonly lines: readonly string[];
  /** What of the attempt the solution does not have or plays differently, a sentence each. */
  readonly leftOut: readonly string[];
}

/**
 * start: the exported run at the instant the task begins. end: the same run, exported when the
 * teacher's attempt has made the condition true. Rejects if the simulation fails or does not
 * understand the condition, or if the signal comes first.
 */
export async function solutionFromRun(
  start: Run,
  end: Run,
  condition: string,
  cluster: UnseenCluster,
  signal: AbortSignal,
): Promise<WrittenSolution> {
  const playhead = new Playhead(cluster, signal);
  await playhead.open(start);
  const from = { setup: [], actionsDone: start.actionsDone, isExact: true };
  const transcript = await transcribe(end, playhead, from);

  await playhead.open(start);
  const startSeq = playhead.seq;
  const writer = new ScriptWriter(playhead, firstSeqOfInstant(playhead));
  const passages = findPassages(transcript);
  const lastAt = passages.findLastIndex(({ command }) => command);
  const last = transcript.episodes.at(-1)!.command;
  await writer.write(passages.slice(0, Math.max(0, lastAt)), "all", last);
  if (last) await writer.give(last);

  const attemptMicros = Number(end.nowMicros - start.nowMicros);
  const result = await waitForResult(playhead, plainCondition(condition), startSeq, attemptMicros);
  const unsolved = result ? [] : [t("These commands do not make the task's condition true.")];
  const lines = [...writer.takeLines(), ...(result ?? [])].map(printLine);
  return { lines, leftOut: [...transcript.leftOut, ...unsolved] };
}

/**
 * The earliest event at which the task may have begun, because a run's position does not say how
 * much of its last step was shown. 0 if time has passed since that step.
 */
function firstSeqOfInstant({ eventLog, seq, micros }: Playhead): number {
  const last = eventAt(eventLog, seq);
  if (last?.timeMicros !== micros) return 0;
  return eventLog.events.find(({ step, timeMicros }) => step === last.step && timeMicros === micros)!.seq;
}

/**
 * The wait from the last command until the task is solved; null if that takes much longer than the
 * attempt did.
 */
async function waitForResult(playhead: Playhead, condition: string, startSeq: number, attemptMicros: number): Promise<Line[] | null> {
  const { seq: fromSeq, micros: fromMicros } = playhead;
  // The task counts from its beginning, but an until only from its own line.
  // Of "a then b", only b may be left.
  const parts = condition.split(/\s+then\s+/i);
  const canSplit = !/["()]/.test(condition);
  const candidates = canSplit ? parts.map((_, at) => parts.slice(at).join(" then ")) : [condition];
  const microsMax = BigInt(attemptMicros + secondMicros);
  const [solvedSeq, ...metSeqs] = await playhead.playUntil(
    { condition, afterSeq: BigInt(startSeq), microsMax },
    candidates.map((candidate) => ({ condition: candidate })),
  );
  if (solvedSeq === undefined) return null;
  const micros = playhead.micros - fromMicros;
  if (micros === 0 && solvedSeq <= fromSeq) return [];
  const fitting = candidates[metSeqs.indexOf(solvedSeq)];
  if (fitting) return [{ kind: "until", condition: fitting, micros }];
  // The task stays solved, so a little longer does no harm.
  return [{ kind: "time", micros: roundDuration(micros + 1, micros + 1, 2 * micros + secondMicros / 10) }];
}
