/** What an audience is told about the stores themselves: their faults, the network between them, their members, and the loop inside one. */
import { fromCore, t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { matters } from "../../eventLog/eventFilter";
import { movesLoop } from "../../eventLog/movesLoop";
import { shorten } from "../../state/bytes";
import { eventSentence } from "../describe/events";
import { listStores } from "../describe/names";
import { changesSettings } from "../describe/settingsChanges";
import { withFullStop } from "../format";
import { isInteresting } from "../../eventLog/interestingEvents";
import { changedLinks, findSides } from "../../state/linkState";
import { findPeer, findPeerOn } from "../../state/regions";
import type { Cluster, Peer } from "../../state/state";
import type { Change, Fact, FactFinder, Phase } from "./fact";
import { restartNote, withPaperNote } from "./paperNotes";

const describedLengthMax = 200;

/** In the words of the list of events. */
export function described(phase: Phase, { event }: Change): Fact {
  return {
    phase,
    topic: `event ${event.seq}`,
    say: () => withFullStop(shorten(eventSentence(event).replace(/[.。]$/, ""), describedLengthMax)),
  };
}

const fault = (topic: string, say: Fact["say"]): Fact => ({ phase: "fault", topic, say });

export function faultFact(change: Change): Fact | undefined {
  const { event, before, after, regionId } = change;
  const { body } = event.event;
  switch (body.case) {
    case "storeCrashed":
    case "storeStarted":
    case "storeStateReported":
      return body.case === "storeStarted" && body.value.wiped ? described("fault", change) : upOrDown(change);
    case "settingsChanged": {
      // Healing sets the network again, even if only stores were down.
      const storeIds = after.stores.map(({ id }) => id);
      const isMinor = !changesSettings(body.value, before.config, storeIds);
      return network(before, after) ?? { ...described("fault", change), isMinor };
    }
    case "faultScheduled":
      return { ...described("fault", change), isMinor: true };
    case "violation":
      if (before.violations.some(({ check }) => check === body.value.check)) return undefined;
      return {
        phase: "commit",
        topic: `violation ${body.value.check}`,
        say: () => t("A guarantee of Raft is broken: {check}.", { check: fromCore(body.value.check) }),
      };
    case "regionChanged":
      return findPeerOn(before, event.storeId, regionId)?.role === Role.LEADER ? described("commit", change) : undefined;
    case "balanceProgress":
      return { ...described("balance", change), topic: "balance" };
    case "transferStarted":
      return described("request", change);
    case "timedOut":
    case "roleChanged":
    case "operationEnded":
    case "snapshotRestored":
      return undefined;
    default:
      return isInteresting(event.event) ? described("fault", change) : undefined;
  }
}

function upOrDown(change: Change): Fact | undefined {
  const { event, before, after, regionId } = change;
  const [was, is] = [before, after].map(({ stores }) => stores.find(({ id }) => id === event.storeId));
  if (!was || !is || was.up === is.up) return undefined;
  // Of a real store, the page only knows whether it can be reached.
  if (event.kind === "storeStateReported") {
    return is.up
      ? fault("back", ({ count, stores }) => tn(count, "{stores} is back.", "{stores} are back.", { stores }))
      : fault("down", ({ count, stores }) =>
          tn(count, "{stores} is down, or out of reach.", "{stores} are down, or out of reach.", { stores }),
        );
  }
  // A journal knows whether it is the first start.
  if (is.up && event.event.description) return described("fault", change);
  if (is.up) {
    const restart = fault("restart", ({ count, stores }) =>
      tn(count, "{stores} restarts with what its disk has kept.", "{stores} restart with what their disks have kept.", { stores }),
    );
    return withPaperNote(restart, restartNote, after);
  }
  const [peer, kept] = [findPeer(was, regionId), findPeer(is, regionId)];
  const index = peer?.lastIndex ?? 0;
  if (peer && kept && kept.lastIndex < index && peer.syncedIndex < index && peer.entries.length > 0) {
    return fault(`loss ${is.id}`, ({ stores }) =>
      t("{store} crashes before its disk has synced entry {index}, so it loses that entry.", { store: stores, index }),
    );
  }
  const note = peer && kept && losesAppliedValue(peer, kept) ? unsyncedValueNote : undefined;
  return peer?.role === Role.LEADER
    ? { ...fault(`crash ${is.id}`, ({ stores }) => t("The leader {store} crashes.", { store: stores })), note }
    : { ...fault("crash", ({ count, stores }) => tn(count, "{stores} crashes.", "{stores} crash.", { stores })), note };
}

/** A store syncs its log, but not what it applies, because it can always apply the log again. */
function losesAppliedValue(peer: Peer, kept: Peer): boolean {
  const isInLog = kept.applied < peer.applied && peer.applied <= kept.lastIndex;
  return isInLog && (peer.keys.length !== kept.keys.length || peer.keys.some(({ value }, at) => value !== kept.keys[at].value));
}

const unsyncedValueNote = (): string => t("A value that was applied but not yet synced is now only in the log, and will be applied again.");

function network(before: Cluster, after: Cluster): Fact | undefined {
  const [were, are] = [before, after].map(({ config }) => changedLinks(config?.links ?? []));
  if (were.length > 0 && are.length === 0) return fault("network", () => t("The network is repaired."));
  const [was, is] = [were, are].map((links) =>
    findSides(
      links,
      after.stores.map(({ id }) => id),
    ),
  );
  if (is?.sides.length !== 2 || is.oneWay || JSON.stringify(was) === JSON.stringify(is)) return undefined;
  const [few, many] = is.sides.toSorted((a, b) => a.length - b.length);
  return fault("network", () =>
    t("The network splits: {few} can no longer reach {many}.", { few: listStores(few), many: listStores(many) }),
  );
}

export function loopFacts(storeId: number): FactFinder {
  return (change) => (movesLoop(change.event, storeId) ? described("loop", change) : undefined);
}

/** Another program's reasons are not known. Each message but a heartbeat is a moment of its own, as is each event that matters. */
export function observedFact(change: Change): Fact | undefined {
  const { event } = change;
  const endsMessage = event.kind === "messageDelivered" || event.kind === "messageLost";
  const isNews = endsMessage ? event.group !== "heartbeats" : matters(event);
  return isNews ? described("loop", change) : undefined;
}
