/** The clauses about a balance (model/describe/balance.ts). */
import { formatSize } from "../../src/model/words/format";
import { memberOn } from "../../src/model/state/members";
import { listPeers } from "../../src/model/state/regions";
import type { Cluster } from "../../src/model/state/state";
import {
  BalanceMoveKind as Kind,
  BalanceReason as Reason,
  BalanceStage as Stage,
  type BalanceProgress,
} from "../../src/pb/sessionpb/v1/event_pb";
import { parseStores, wrong, type Form } from "./forms";

interface Context {
  readonly progress: BalanceProgress;
  readonly cluster: Cluster;
}

const size = (bytes: bigint): string => formatSize(Number(bytes));
const atRest = [Stage.PLANNED, Stage.WATCHING, Stage.DONE];

/** facts returns what the placeholders must stand for, or false if the clause does not apply. */
function headline(text: string, stages: readonly Stage[], facts: (p: BalanceProgress) => unknown[] | false): Form<Context>[] {
  return [...new Set([text, text.replace("moves", "move")])].map((form) => ({
    form,
    check: (args, { progress }) =>
      wrong(
        stages.includes(progress.stage) && String(facts(progress)) === String(args),
        `it is ${Stage[progress.stage]}: ${facts(progress)}`,
      ),
  }));
}

function move(form: string, kind: Kind): Form<Context> {
  return {
    form,
    check([region, ...stores], { progress }) {
      const [to, from] = parseStores(stores.join()).reverse().map(BigInt);
      const ofRegion = progress.moves.filter((m) => m.kind === kind && m.regionId === BigInt(region));
      return wrong(
        ofRegion.some((m) => m.toStore === to && m.fromStore === (from ?? m.fromStore)),
        "there is no such move",
      );
    },
  };
}

/** The balance must have noted this, and the regions must have a member on the store that is named with them. */
function note(form: string, reason: Reason): Form<Context> {
  return {
    form,
    check(args, { progress, cluster }) {
      const [store] = parseStores(args.join());
      const regions = (args.join(" ").match(/\b\d+\b(?! other)/g) ?? []).map(Number);
      const isNoted = progress.notes.some(
        (n) => n.reason === reason && (!store || Number(n.storeId) === store) && regions.every((id) => n.regionIds.includes(BigInt(id))),
      );
      const isMember = !store || regions.every((id) => listPeers(cluster, id).some((peer) => memberOn(peer.region, store)));
      return wrong(isNoted, "there is no such note") ?? wrong(isMember, "the store is not a member");
    },
  };
}

export const balanceForms: readonly Form<Context>[] = [
  headline("Dry run: {n} moves would copy {size}", [Stage.PLANNED], (p) => [
    p.moves.length,
    size(p.moves.reduce((sum, m) => sum + m.sizeBytes, 0n)),
  ]),
  headline(
    "Balancing: {n} of {n} moves done, {size} copied, {size} left",
    [Stage.MOVING],
    (p) => p.movesDone <= p.movesTotal && [p.movesDone, p.movesTotal, size(p.bytesDone), size(p.bytesLeft)],
  ),
  headline("Balancing has to wait", [Stage.WAITING], (p) => (p.notes.length > 0 || p.problem !== "") && []),
  headline("Balancing found nothing to move", atRest, (p) => p.even && p.movesTotal === 0 && []),
  headline("Balancing could move nothing, and left the stores uneven", atRest, (p) => !p.even && p.movesDone === 0 && []),
  headline("Balanced in {n} moves, {size} copied", atRest, (p) => p.even && [p.movesDone, size(p.bytesDone)]),
  headline("Still uneven after {n} moves, {size} copied", atRest, (p) => !p.even && [p.movesDone, size(p.bytesDone)]),
  headline("Balancing was stopped after {n} moves", [Stage.STOPPED], (p) => [p.movesDone]),
  headline("Balancing failed after {n} moves", [Stage.FAILED], (p) => [p.movesDone]),
  headline("The result of balancing is dismissed", [Stage.UNSPECIFIED], () => []),
  move("a replica of region {n} moves from {store} to {store}", Kind.REPLICA),
  move("the leadership of region {n} moves from {store} to {store}", Kind.LEADER),
  move("the unfinished move of region {n} to {store} is undone", Kind.UNDO),
  note("{store} is left out, because it is down or cut off", Reason.STORE_DOWN),
  note("{store} is left out for now, because it has only just come back", Reason.STORE_RESTARTED),
  note("{store} gets no replicas until you type balance with {store}", Reason.STORE_DRAINED),
  note("{…} cannot move without a leader", Reason.NO_LEADER),
  note("{…} cannot move while {store} is down, cut off or only just back", Reason.VOTER_DOWN),
  note("{…} cannot move until {store} has caught up", Reason.VOTER_BEHIND),
  note("{…} cannot move during another change of members", Reason.CHANGING),
  note("{…} did not move in several attempts", Reason.STUCK),
  note("{store} stays a learner of {…}, because no balance has added it", Reason.LEARNER),
].flat();
