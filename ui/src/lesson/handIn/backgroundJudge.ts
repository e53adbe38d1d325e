/** Judges a hand-in on a simulation of its own, so that nothing on the page can disturb it. */
import { t, WordedError } from "../../i18n";
import { withTimeLimit } from "../timeLimit";
import { withUnseenSimulation } from "../unseenSimulation";
import type { HandIn } from "./handInLink";
import { judgeHandIn, type Judgement } from "./judgeHandIn";

/** Rejects if the simulation fails or takes too long, or if the signal comes first. */
export function judgeInBackground(handIn: HandIn, signal: AbortSignal): Promise<Judgement> {
  return withUnseenSimulation((cluster) => withTimeLimit((late) => Promise.race([judgeHandIn(handIn, cluster), giveUpAt(late)])), signal);
}

function giveUpAt(late: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    late.addEventListener("abort", () => reject(new WordedError(() => t("Its run takes too long to play."))));
  });
}
