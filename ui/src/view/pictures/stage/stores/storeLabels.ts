/** What is written around the stores, besides their captions and values. */
import { t, tc, tn } from "../../../../i18n";
import { runningTimer } from "../../../../model/decisions/election";
import type { VoterSet } from "../../../../model/decisions/voterSets";
import { findEffect } from "../../../../model/eventLog/reaction";
import type { Recent } from "../../../../model/eventLog/recent";
import { findAwaitedSnapshot, findEntry, findPeer } from "../../../../model/state/regions";
import type { Cluster, Peer, Store, Timer } from "../../../../model/state/state";
import { shortStoreName } from "../../../../model/words/describe";
import { labelLeaderCounts, labelVotes } from "../../../../model/words/labels/countLabels";
import { labelEffects } from "../../../../model/words/labels/effectLabels";
import { bareChip, entryChip, labelText, plain, type Wordings } from "../../../../model/words/labels/label";
import { fitText } from "../../../widgets/fitText";
import type { Look } from "../labels/typeset";
import { describeTransfer } from "../tooltip/tooltipText";
import { describeConditions, storeAppearance } from "./storeAppearance";

/** In the order in which they get their room. The messages in flight come after those that are needed. */
const kinds = {
  note: { look: "effect", colour: "focus", isNeeded: true },
  count: { look: "count", colour: "response", isNeeded: true },
  votes: { look: "count", colour: "vote", isNeeded: true },
  effect: { look: "effect", colour: "focus", isNeeded: true },
  condition: { look: "plain", colour: "text", isNeeded: true },
  vote: { look: "plain", colour: "vote", isNeeded: true },
  half: { look: "plain", colour: "text", isNeeded: true },
  "same effect": { look: "plain", colour: "focus", isNeeded: false },
  entries: { look: "plain", colour: "muted", isNeeded: false },
  timer: { look: "plain", colour: "muted", isNeeded: false },
} as const;
const order = Object.keys(kinds);

export interface StoreLabel {
  readonly storeId: number;
  readonly kind: keyof typeof kinds;
  readonly wordings: Wordings;
  /** A count or a list of entries in full, for screen readers, even if the stage has only shorter wordings. */
  readonly fact?: string;
  readonly look: Look;
  /** The name of a colour of the palette. */
  readonly colour: string;
  readonly isNeeded: boolean;
}

export interface StoreContext {
  readonly cluster: Cluster;
  readonly regionId: number;
  readonly nowMicros: number;
  readonly recent: Recent;
  readonly voterSets: readonly VoterSet[];
  readonly notes?: ReadonlyMap<number, string>;
  readonly owners?: ReadonlyMap<number, string>;
  readonly countsTicks: boolean;
  /** Some messages have labels. A timer that heartbeats keep resetting would only distract from these. */
  readonly hasMessages: boolean;
  readonly showsReplication: boolean;
  /** The captions of small figures have the votes and a snapshot's progress. */
  readonly isSmall: boolean;
  /** A phone or a slide, which stays calm only with fewer words. */
  readonly isTight: boolean;
}

/** The shortest form of a line that a user or a clock has made long. */
const conditionColumnsMin = 14;

export function listStoreLabels(context: StoreContext): StoreLabel[] {
  const labels = context.cluster.stores.flatMap((store) => labelsOf(store, context));
  return labels.sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind));
}

function labelsOf(store: Store, context: StoreContext): StoreLabel[] {
  const { cluster, regionId, recent, isSmall, isTight } = context;
  const labels: StoreLabel[] = [];
  const add = (kind: StoreLabel["kind"], wordings: Wordings, fact?: string): void => {
    if (wordings.length > 0) labels.push({ storeId: store.id, kind, wordings, fact, ...kinds[kind] });
  };
  const peer = findPeer(store, regionId);
  const snapshot = findAwaitedSnapshot(cluster, regionId, store.id);
  const { role, isCandidate, votedFor, roleTextShort, votesShort } = storeAppearance(cluster, store, regionId);
  const step = recent.steps.find(({ storeId }) => storeId === store.id);
  const note = context.notes?.get(store.id);

  if (note) add("note", plain(note));
  const isLast = step !== undefined && step === recent.steps[0];
  if (isLast) add("effect", labelEffects(step));
  else if (step && !isTight) add("same effect", labelEffects(step).slice(-1));
  for (const line of describeConditions(store, context.nowMicros, context.owners?.get(store.id))) {
    if (!isSmall || line !== roleTextShort) add("condition", plain(line, fitText(line, conditionColumnsMin)));
  }
  const isReceiving = snapshot && snapshot.bytesTotal > 0;
  if (isReceiving && !isSmall) add("condition", [[[describeTransfer(snapshot)], [tc("bytes", "received")]], [[roleTextShort]]]);
  add("half", labelHalves(context.voterSets.filter(({ voters }) => voters.includes(store.id))));
  if (!peer || !store.up) return labels;

  const hasJustWon = step !== undefined && findEffect(step, "wins") !== undefined && peer.votes.length > 1;
  if (hasJustWon || (isCandidate && !(isSmall && votesShort))) add("votes", labelVotes(peer, cluster.config?.bugs));
  const isVoteSaid = isSmall || (step !== undefined && (isLast || !isTight) && findEffect(step, "votes") !== undefined);
  if (votedFor > 0 && !isVoteSaid) add("vote", plain(t("voted {store}", { store: shortStoreName(votedFor) })));
  if (peer.transferTo > 0) add("condition", plain(t("transfers to {store}", { store: shortStoreName(peer.transferTo) })));
  if (context.showsReplication && !hasJustWon) {
    const entries = labelUncommitted(peer);
    if (role === "leader") for (const count of labelLeaderCounts(cluster, peer, recent)) add("count", count, labelText(count[0]));
    else if (entries.length > 0) add("entries", entries.slice(isTight ? 1 : 0), labelText(entries[0]));
  }
  const timer = context.countsTicks ? runningTimer(store, regionId) : null;
  const hearsLeader = peer.leader > 0 && peer.timer.elapsedTicks <= (cluster.config?.raft?.heartbeatTicks ?? 1);
  if (timer && !(hearsLeader && context.hasMessages)) add("timer", labelTimer(timer));
  return labels;
}

function labelHalves(sets: readonly VoterSet[]): Wordings {
  if (sets.length === 0) return [];
  if (sets.length > 1) return plain(t("old and new voter"), `${tc("voter", "old")}+${tc("voter", "new")}`);
  return sets[0].half === "old" ? plain(t("old voter"), tc("voter", "old")) : plain(t("new voter"), tc("voter", "new"));
}

/** The entries that a store has, but does not know to be committed. */
function labelUncommitted(peer: Peer): Wordings {
  const last = peer.lastIndex > peer.commit ? findEntry(peer, peer.lastIndex) : undefined;
  if (!last) return [];
  const bare = bareChip(last, peer.commit + 1);
  const chip = bare.first === bare.last ? entryChip(last) : bare;
  return [[[t("in its log:"), chip]], [[chip]], [[bare]]];
}

function labelTimer({ elapsedTicks: elapsed, timeoutTicks }: Timer): Wordings {
  // Translators: The ticks of an election timer that have passed, and after how many it fires.
  const ticks = tn(timeoutTicks, "{elapsed} of {count} tick", "{elapsed} of {count} ticks", { elapsed });
  return plain(t("timer: {ticks}", { ticks }), ticks);
}
