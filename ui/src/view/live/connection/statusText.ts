/** Text for the live bar. */
import { fromCore, t, tn } from "../../../i18n";
import { storeName } from "../../../model/words/describe";
import { formatSize, joinClauses } from "../../../model/words/format";
import type { Replacement } from "../../../pb/sessionpb/v1/session_pb";

/** "Replacing S3 with S4: 3 MiB done, 5 MiB left", "S4 has replaced S3 in 5 regions". */
export function describeReplacement({ bytesDone, bytesLeft, ended, problem, regions, regionsMoved, storeId, withStoreId }: Replacement): string {
  const [from, to] = [storeName(Number(storeId)), storeName(Number(withStoreId))];
  if (ended && problem) return t("{old} was not replaced completely: {problem}", { old: from, problem: fromCore(problem) });
  const stores = { old: from, new: to };
  if (ended) return tn(regions, "{new} has replaced {old} in {count} region", "{new} has replaced {old} in {count} regions", stores);
  if (bytesLeft > 0n && !problem) return t("Replacing {old} with {new}: {done} done, {left} left", { ...stores, done: formatSize(Number(bytesDone)), left: formatSize(Number(bytesLeft)) });
  const done = tn(regions, "Replacing {old} with {new}: {moved} of {count} region", "Replacing {old} with {new}: {moved} of {count} regions", { ...stores, moved: regionsMoved });
  return joinClauses([done, fromCore(problem)]);
}
