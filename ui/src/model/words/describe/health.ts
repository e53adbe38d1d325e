/** The sentences of a live cluster's health. */
import { fromCore } from "../../../i18n";
import { toSentence, withDetail } from "../format";

/** A store or some regions, and then a cause. Both may contain "and", at which fromCore would divide the whole. */
const subjectAndCause = /^(S\d+|(?:regions?|\d+ of) [^:;]*): (.*)$/s;

/** Returns a text of server/internal/live/health as a sentence in the user's language. */
export function describeProblem(text: string): string {
  const parts = subjectAndCause.exec(text);
  return toSentence(parts ? withDetail(fromCore(parts[1]), fromCore(parts[2])) : fromCore(text));
}
