/** What a balance is doing, and what it leaves alone. */
import { fromCore, t, tn } from "../../../i18n";
import {
  BalanceMoveKind,
  BalanceReason,
  BalanceStage,
  type BalanceMove,
  type BalanceNote,
  type BalanceProgress,
} from "../../../pb/sessionpb/v1/event_pb";
import { formatList, formatSize, joinClauses } from "../format";
import { storeName } from "./names";

const regionsNamedMax = 4;

export function isBalancing({ stage }: BalanceProgress): boolean {
  return stage === BalanceStage.MOVING || stage === BalanceStage.WAITING || stage === BalanceStage.WATCHING;
}

/** "Balancing: 2 of 6 moves done, 3 MiB copied, 5 MiB left". */
function describeBalance(progress: BalanceProgress): string {
  const { stage, movesDone: done, movesTotal: total, even } = progress;
  const values = { done, copied: formatSize(Number(progress.bytesDone)), left: formatSize(Number(progress.bytesLeft)) };
  if (stage === BalanceStage.PLANNED && total > 0) {
    return tn(total, "Dry run: {count} move would copy {left}", "Dry run: {count} moves would copy {left}", values);
  }
  switch (stage) {
    case BalanceStage.MOVING:
      return tn(
        total,
        "Balancing: {done} of {count} move done, {copied} copied, {left} left",
        "Balancing: {done} of {count} moves done, {copied} copied, {left} left",
        values,
      );
    case BalanceStage.WAITING:
      return t("Balancing has to wait");
    case BalanceStage.PLANNED:
    case BalanceStage.WATCHING:
    case BalanceStage.DONE:
      if (done === 0) return even ? t("Balancing found nothing to move") : t("Balancing could move nothing, and left the stores uneven");
      return even
        ? tn(done, "Balanced in {count} move, {copied} copied", "Balanced in {count} moves, {copied} copied", values)
        : tn(done, "Still uneven after {count} move, {copied} copied", "Still uneven after {count} moves, {copied} copied", values);
    case BalanceStage.STOPPED:
      return tn(done, "Balancing was stopped after {count} move", "Balancing was stopped after {count} moves");
    case BalanceStage.FAILED:
      return tn(done, "Balancing failed after {count} move", "Balancing failed after {count} moves");
    default:
      return t("The result of balancing is dismissed");
  }
}

/** Clauses for the problem, the moves and the notes, the most important first. */
export function listBalanceDetails({ stage, problem, moves, notes }: BalanceProgress): string[] {
  // Notes date from the plan, and may be outdated while it is carried out. The result has new ones.
  const regionsFirst = stage === BalanceStage.MOVING ? [] : notes.toSorted((a, b) => b.regionIds.length - a.regionIds.length);
  return [fromCore(problem), ...moves.map(describeMove), ...regionsFirst.map(describeNote)].filter(Boolean);
}

/** What a balance cannot give regions with one voter, or "". */
export function warnOfSingleReplicas({ singleReplicas }: BalanceProgress): string {
  if (singleReplicas === 0) return "";
  return tn(
    singleReplicas,
    "{count} region has only one voter, so the failure of its store makes its keys unavailable. To add voters, type balance voters 3.",
    "{count} regions have only one voter, so the failure of any of their stores makes some keys unavailable. To add voters, type balance voters 3.",
  );
}

/** One line, with the first detail. A plan's first move would read as if it were happening. */
export function summarizeBalance(progress: BalanceProgress): string {
  const [first] = listBalanceDetails(progress.stage === BalanceStage.PLANNED ? { ...progress, moves: [] } : progress);
  return joinClauses([describeBalance(progress), first]);
}

function describeMove({ kind, regionId, fromStore, toStore }: BalanceMove): string {
  const values = { region: regionId, from: storeName(Number(fromStore)), to: storeName(Number(toStore)) };
  switch (kind) {
    case BalanceMoveKind.LEADER:
      return t("the leadership of region {region} moves from {from} to {to}", values);
    case BalanceMoveKind.UNDO:
      return t("the unfinished move of region {region} to {to} is undone", values);
    case BalanceMoveKind.ADD:
      return t("region {region} gets a voter on {to}", values);
    case BalanceMoveKind.REMOVE:
      return t("region {region} gives up its voter on {from}", values);
    default:
      return t("a replica of region {region} moves from {from} to {to}", values);
  }
}

function nameRegions(ids: readonly bigint[]): string {
  const named = ids.slice(0, regionsNamedMax).map(String);
  if (ids.length > named.length) named.push(tn(ids.length - named.length, "{count} other", "{count} others"));
  return tn(ids.length, "region {ids}", "regions {ids}", { ids: formatList(named) });
}

function describeNote({ reason, storeId, regionIds, cause }: BalanceNote): string {
  const values = { store: storeName(Number(storeId)), regions: nameRegions(regionIds), cause: fromCore(cause) };
  switch (reason) {
    case BalanceReason.STORE_DOWN:
      return t("{store} is left out, because it is down or cut off", values);
    case BalanceReason.STORE_RESTARTED:
      return t("{store} is left out for now, because it has only just come back", values);
    case BalanceReason.STORE_DRAINED:
      return t("{store} gets no replicas until you type balance with {store}", values);
    case BalanceReason.NO_LEADER:
      return t("{regions} cannot move without a leader", values);
    case BalanceReason.VOTER_DOWN:
      return t("{regions} cannot move while {store} is down, cut off or only just back", values);
    case BalanceReason.VOTER_BEHIND:
      return t("{regions} cannot move until {store} has caught up", values);
    case BalanceReason.CHANGING:
      return t("{regions} cannot move during another change of members", values);
    case BalanceReason.STUCK:
      return t("{regions} did not move in several attempts", values);
    case BalanceReason.LEARNER:
      return t("{store} stays a learner of {regions}, because no balance has added it", values);
    case BalanceReason.NO_REPLICAS:
      return t("{store} gets no more replicas: {cause}", values);
    case BalanceReason.NO_LEADERS:
      return t("{store} gets no leaders: {cause}", values);
    default:
      return "";
  }
}
