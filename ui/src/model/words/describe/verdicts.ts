/** Describes the results of the linearizability check. */
import { fromCore, t, tn } from "../../../i18n";
import { VerdictKind, type KeyVerdict, type Verdict } from "../../../pb/sessionpb/v1/session_pb";
import { formatCount, formatList, joinFacts, joinSentences, toSentence } from "../format";
import { quoteBytes } from "../../state/requests";

export type VerdictTone = "good" | "bad" | "unsure";

/** A title stands alone, and a label among other facts. */
function wordsOf(kind: VerdictKind): { tone: VerdictTone; title: string; label: string } {
  if (kind === VerdictKind.LINEARIZABLE) return { tone: "good", title: t("Linearizable"), label: t("linearizable") };
  if (kind === VerdictKind.VIOLATED) return { tone: "bad", title: t("Not linearizable"), label: t("not linearizable") };
  return { tone: "unsure", title: t("Undecided"), label: t("undecided") };
}

export const verdictTone = (kind: VerdictKind): VerdictTone => wordsOf(kind).tone;
export const verdictTitle = (kind: VerdictKind): string => wordsOf(kind).title;

/** "linearizable, 12 checked". */
export function describeKeyVerdict({ kind, checked }: KeyVerdict): string {
  return joinFacts([wordsOf(kind).label, t("{operations} checked", { operations: formatCount(checked) })]);
}

/** States how many operations were checked and how many were left out. */
export function describeScope({ checked, leftOut }: Verdict): string {
  return joinSentences([
    tn(checked, "{count} operation was checked.", "{count} operations were checked."),
    leftOut > 0 &&
      tn(
        leftOut,
        "{count} was left out, because linearizability does not cover stale reads, scans, seeks, status requests and region changes.",
        "{count} were left out, because linearizability does not cover stale reads, scans, seeks, status requests and region changes.",
      ),
  ]);
}

/** "key city"; "keys a, b and c". */
export function formatKeys(finding: KeyVerdict, shownMax = 6): string {
  const keys = finding.keys.map(quoteBytes);
  const shown = keys.length > shownMax ? [...keys.slice(0, shownMax), t("{number} more", { number: keys.length - shownMax })] : keys;
  return tn(keys.length, "key {keys}", "keys {keys}", { keys: formatList(shown) });
}

/** Violations first, then undecided keys, then the rest. */
export function sortBySeverity(findings: readonly KeyVerdict[]): readonly KeyVerdict[] {
  const weight = (f: KeyVerdict) => (f.kind === VerdictKind.VIOLATED ? 0 : f.kind === VerdictKind.UNDECIDED ? 1 : 2);
  return [...findings].sort((a, b) => weight(a) - weight(b));
}

export interface TextPart {
  readonly text: string;
  /** The operation that the text names; 0 for none. */
  readonly operationId: number;
}

/**
 * Turns a verdict's message from the core into a sentence in which each operation that it mentions is a part of its own: "… to
 * operation 7, although …". Only the core's own text says which those are. In the translation, a part is an operation's name, or else
 * its number, if no other number is the same.
 */
export function splitAtOperations(message: string): readonly TextPart[] {
  let parts: readonly TextPart[] = [{ text: toSentence(fromCore(message)), operationId: 0 }];
  for (const id of new Set(Array.from(message.matchAll(/\b[Oo]peration (\d{1,15})\b/g), ([, digits]) => Number(digits)))) {
    const splitAt = (words: string): TextPart[] => {
      const pattern = new RegExp(`(?<!\\w)(${words.replace(/[^\p{L}\p{N} ]/gu, "\\$&")})(?!\\w)`, "i");
      return parts.flatMap((part) => (part.operationId > 0 ? part : part.text.split(pattern).map((text, at) => ({ text, operationId: at % 2 === 1 ? id : 0 }))));
    };
    const [atName, atNumber] = [splitAt(t("operation {id}", { id })), splitAt(String(id))];
    if (atName.length > parts.length) parts = atName;
    else if (atNumber.length === parts.length + 2) parts = atNumber;
  }
  return parts.filter((part) => part.text !== "");
}
