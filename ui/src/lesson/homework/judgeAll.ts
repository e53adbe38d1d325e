/** Judges the attempts of many hand-ins on a few simulations, so that a slow one does not hold up the others. */
import { checkMillisMax, type UnseenCluster } from "../checkLesson";
import { inTime } from "../handIn/backgroundJudge";
import { judgeHandIn, type Judgement } from "../handIn/judgeHandIn";
import { withUnseenSimulation } from "../unseenSimulation";
import type { Cell, GivenAttempt } from "./gradebook";
import { isSolution } from "./grades";

/** An attempt that takes longer waits until all others are judged, and then gets the whole time. */
const turnMillisMax = 3_000;
const simulationsMax = 4;

interface Job {
  readonly attempt: GivenAttempt;
  readonly cell: Cell;
  readonly millisMax: number;
}

/** Adds verdicts until each cell has a solution, or a verdict on each of its attempts. Never rejects. */
export async function judgeAll(cells: readonly Cell[], verdicts: Map<string, Judgement | Error>, signal: AbortSignal): Promise<void> {
  const ranked = cells.flatMap((cell) => cell.attempts.map((attempt, rank) => ({ attempt, cell, rank, millisMax: turnMillisMax })));
  const queue: Job[] = ranked.sort((a, b) => a.rank - b.rank);
  /** The attempts that are being judged, or wait for their second turn. */
  const taken = new Set<string>();
  const isNeeded = ({ attempt, cell, millisMax }: Job): boolean =>
    millisMax > turnMillisMax ||
    !(taken.has(attempt.id) || verdicts.has(attempt.id) || cell.attempts.some(({ id }) => isSolution(verdicts.get(id))));
  const take = (): Job | undefined => {
    while (queue.length > 0 && !isNeeded(queue[0])) queue.shift();
    if (queue.length > 0) taken.add(queue[0].attempt.id);
    return signal.aborted ? undefined : queue.shift();
  };
  const work = async (): Promise<void> => {
    let job = take();
    const judgeMany = async (cluster: UnseenCluster): Promise<void> => {
      for (; job; job = take()) {
        const judgement = await inTime(judgeHandIn(job.attempt, cluster), job.millisMax);
        verdicts.set(job.attempt.id, judgement);
      }
    };
    // After a failure, the next attempt gets a new simulation.
    while (job) {
      await withUnseenSimulation(judgeMany, signal, { isHurried: true }).catch((error: Error) => {
        if (job?.millisMax === turnMillisMax) queue.push({ ...job, millisMax: checkMillisMax });
        else if (job && !signal.aborted) verdicts.set(job.attempt.id, error);
        job = take();
      });
    }
  };
  await Promise.all(Array.from({ length: Math.min(Math.max(navigator.hardwareConcurrency, 2), simulationsMax) }, work));
}
