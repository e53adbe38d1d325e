/** Judges an attempt on a simulation of its own, so that nothing on the page can disturb it. */
import { t, WordedError } from "../../i18n";
import { checkMillisMax } from "../checkLesson";
import { withTimeLimit } from "../timeLimit";
import { withUnseenSimulation } from "../unseenSimulation";
import { judgeHandIn, type Judgement, type TaskWithAttempt } from "./judgeHandIn";

/** Rejects if the simulation fails or takes too long, or if the signal comes first. */
export function judgeInBackground(handIn: TaskWithAttempt, signal: AbortSignal): Promise<Judgement> {
  return withUnseenSimulation((cluster) => inTime(judgeHandIn(handIn, cluster), checkMillisMax), signal);
}

/** After a rejection, the simulation must end. */
export function inTime(judging: Promise<Judgement>, millisMax: number): Promise<Judgement> {
  return withTimeLimit((late) => Promise.race([judging, giveUpAt(late)]), millisMax);
}

function giveUpAt(late: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    late.addEventListener("abort", () => reject(new WordedError(() => t("Its run takes too long to play."))));
  });
}
