/** What the key table says about a page: where its keys come from, and what it lacks. */
import { fromCore, t } from "../../../i18n";
import { formatBytes } from "../../../model/state/bytes";
import { storeName } from "../../../model/words/describe";
import { formatMoment, formatSeconds, joinSentences, toSentence } from "../../../model/words/format";
import type { KeyPage, KeyReplica } from "../../../pb/sessionpb/v1/session_pb";
import { pageKeys } from "./keyPager.svelte";

/** A page may cover many regions. */
const replicasNamedMax = 3;

export function describeLiveOrigin(readMicros: number): string {
  return t("Read at {time}, from the leader of each region.", { time: formatMoment(readMicros, readMicros) });
}

export function describeSimulatedOrigin({ replicas, seq, nowMicros }: KeyPage): string {
  const instant = { time: formatSeconds(Number(nowMicros)), seq };
  const others = replicas.filter(({ storeId, leaderStore }) => storeId !== leaderStore);
  if (others.length === 0) return t("What the leaders have applied at {time}, after event {seq}.", instant);
  return joinSentences([
    t("What has been applied at {time}, after event {seq}.", instant),
    ...others.slice(0, replicasNamedMax).map(describeReplica),
    others.length > replicasNamedMax && t("Further regions are not read from a leader either."),
    t("Writes that no store has applied yet are missing."),
  ]);
}

function describeReplica({ regionId, storeId, leaderStore, isDown }: KeyReplica): string {
  const names = { region: regionId, store: storeName(Number(storeId)) };
  if (isDown) return t("Region {region} is read from the disk of {store}, which is down. No running store has applied as much.", names);
  if (leaderStore === 0n) return t("Region {region} has no leader, and is read from {store}. No store has applied more.", names);
  return t("Region {region} is read from {store}, which has applied more than its leader.", names);
}

/** Why keys are missing at the end of a page; "" if none are. */
export function describeProblem({ problem, nextKey }: KeyPage): string {
  if (!problem) return "";
  return joinSentences([
    t("Keys may be missing here."),
    toSentence(fromCore(problem)),
    nextKey.length > 0 && t("The next page continues after that region."),
  ]);
}

/** Why a page that could be read is empty or short; "" if that needs no explanation. */
export function describeShortPage({ rows, nextKey, problem }: KeyPage, prefix: Uint8Array, pageNumber: number): string {
  if (problem || rows.length === pageKeys) return "";
  if (nextKey.length > 0) return t("This page ends early, because it covers large values or many regions. The next page continues.");
  if (rows.length > 0) return "";
  if (pageNumber > 1) return t("There are no more keys.");
  if (prefix.length > 0) return t("No key begins with {prefix}.", { prefix: formatBytes(prefix) });
  return t("There are no keys yet. They appear here once a write has been applied.");
}
