/** The inside of a store at any event that the page knows. */
import { insideModel, type InsideModel } from "../../../model/inside/insideModel";
import { loopFromEvents, loopFromItems } from "../../../model/inside/loop";
import { positionOf } from "../../../model/inside/position";
import { latestRound, type Missing } from "../../../model/inside/round";
import { isForeign } from "../../../model/state/members";
import type { Cluster } from "../../../model/state/state";
import type { InsideItem } from "../../../pb/insidepb/v1/insidepb_pb";
import { Capability } from "../../../pb/sessionpb/v1/session_pb";
import { InsideQuery } from "../../../source/simulation/insideQuery";
import type { InsideAt } from "../../pictures/inside/shownInside.svelte";
import { onScreen } from "../../session/onScreen.svelte";

/** One for each activity, and the run that it was last asked about. */
const queries = new WeakMap<AbortSignal, { readonly query: InsideQuery; readonly runNumber: number }>();

function currentQuery(): InsideQuery {
  const { signal, runNumber } = onScreen;
  const before = queries.get(signal);
  // A new run does not wait until the previous one has been repeated.
  const isBusy = before && before.runNumber !== runNumber && before.query.pending > 0;
  if (isBusy) before.query.stop();
  if (!before) signal.addEventListener("abort", () => queries.get(signal)?.query.stop());
  const query = before && !isBusy ? before.query : new InsideQuery();
  queries.set(signal, { query, runNumber });
  return query;
}

/** cluster: a state of the branch that the page shows. Returns null if it has no such store. */
export function insideAt(cluster: Cluster, storeId: number, regionId: number): InsideAt | null {
  const store = cluster.stores.find((s) => s.id === storeId);
  if (!store) return null;
  const { events } = onScreen.run;
  const past = events ?? { startSeq: cluster.seq, eventsBetween: () => [] };
  const canAsk = onScreen.capabilities.has(Capability.GET_INSIDE);
  const instant = { cluster, store, regionId, round: latestRound(past, cluster.seq, storeId, canAsk) };
  const fromItems = (items: readonly InsideItem[]): InsideModel => insideModel({ ...instant, loop: loopFromItems(items), missing: null });
  const fromEvents = (missing: Missing): InsideModel =>
    insideModel({ ...instant, loop: loopFromEvents(store, instant.round.recent, (e) => events!.clusterAt(Number(e.seq) - 1)), missing });

  const run = onScreen.branches.find((b) => b.id === onScreen.status?.branchId)?.run;
  const position = canAsk && positionOf(past, cluster.seq);
  if (!run || !position) {
    const known = fromEvents(canAsk && !events ? "asking" : isForeign(cluster) || onScreen.hello?.live?.hidden ? "foreign" : "unavailable");
    return { known, partial: () => known, complete: () => Promise.resolve(known) };
  }
  const query = currentQuery();
  const question = { run, storeId, ...position };
  const items = query.known(question);
  return {
    known: items && fromItems(items),
    partial: fromEvents,
    complete: () => query.ask(question).then(fromItems, () => insideModel({ ...instant, loop: loopFromItems([]), missing: "failed" })),
  };
}
