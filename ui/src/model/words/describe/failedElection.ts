/** Describes an election without a winner. */
import { t, tc, tn } from "../../../i18n";
import type { FailedElection } from "../../decisions/election";
import { joinSentences } from "../format";
import { majorities } from "../../state/members";
import type { Peer } from "../../state/state";
import { listStores } from "./names";

/** Small numbers are words, so that they stand apart from terms, entries and stores. */
export function spell(count: number): string {
  // Translators: The numbers from 1 to 9, as they count votes and disks.
  return tc("counts", "one two three four five six seven eight nine").split(" ")[count - 1] ?? String(count);
}

/** "S2 and S4 have two votes each, and need three. Nobody leads term 2." */
export function describeFailedElection({ term, candidates }: FailedElection): string {
  if (candidates.length === 0) return t("No candidate is left in term {term}, and nobody leads it.", { term });
  return joinSentences([describeTally(candidates), t("Nobody leads term {term}.", { term })]);
}

function describeTally(candidates: readonly Peer[]): string {
  const stores = listStores(candidates.map(({ storeId }) => storeId));
  const tallies = candidates.flatMap(({ region, votes }) => majorities(region, votes));
  const [{ got, needed }] = tallies;
  if (tallies.some((of) => of.half !== "only" || of.needed !== needed || of.got.length !== got.length)) {
    return tn(candidates.length, "{stores} has too few votes.", "{stores} each have too few votes.", { stores });
  }
  const values = { stores, count: spell(got.length), needed: spell(needed) };
  return candidates.length > 1
    ? tn(got.length, "{stores} have {count} vote each, and need {needed}.", "{stores} have {count} votes each, and need {needed}.", values)
    : tn(got.length, "{stores} has {count} vote, and needs {needed}.", "{stores} has {count} votes, and needs {needed}.", values);
}
