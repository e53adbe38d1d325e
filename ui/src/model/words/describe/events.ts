/** Describes an event in one sentence that starts with its store, if it has one. */
import { catalog, fromCore, fromTest, t, tn, type Catalog } from "../../../i18n";
import { PeerRole } from "../../../pb/metapb/v1/metapb_pb";
import type { PeerProgress } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { LossReason, PeerOrigin, RegionChangeReason, Role, SnapshotStage, type Event, type FoundInLog, type PeerTimer, type PeerWrite, type RoleChanged, type SnapshotProgress, type StoreStarted, type StoreStateReported } from "../../../pb/sessionpb/v1/event_pb";
import type { EventContext, LoggedEvent } from "../../eventLog/loggedEvent";
import { formatBytes } from "../../state/bytes";
import { clockAfterSet } from "../../state/clock";
import { peerCountdown } from "../../decisions/election";
import { entryFromProto } from "../../state/reducer/fromProto";
import { formatAge, formatCount, formatDuration, formatList, formatSize, joinClauses, withDetail, withRemark } from "../format";
import { isJoint, memberOn } from "../../state/members";
import { findPeer, regionFromProto } from "../../state/regions";
import type { Message, Peer, Region, Store } from "../../state/state";
import { summarizeBalance } from "./balance";
import { describeEntry } from "./entries";
import { describeScheduledFault, describeClockChange, describeCorruption, describeCrash, describeHold, describeReschedule, linkLabel } from "./faults";
import { messageDetail, messageKindLabel, messageSubject, messageTitle, oneMessageLabel } from "./messages";
import { clientName, describeKeyRange, describeMembers, fromCoreWithNames, listMembers, progressStateLabel, roleLabel, storeName, storeNames } from "./names";
import { formatRequest } from "../../state/requests";
import { describeResponse } from "./responses";
import { describeSettingsChange } from "./settingsChanges";

const sentences = new WeakMap<LoggedEvent, { readonly language: Catalog; readonly text: string }>();

/** The sentence of describeEvent, created on first use in each language. */
export function eventSentence(event: LoggedEvent): string {
  const language = catalog();
  const known = sentences.get(event);
  if (known?.language === language) return known.text;
  const text = describeEvent(event.event, event.context);
  sentences.set(event, { language, text });
  return text;
}

/** Describes an event in one sentence that starts with its store, if it has one. */
function describeEvent(event: Event, context: EventContext): string {
  if (event.description) return fromTest(event.description);
  const who = storeName(Number(event.storeId));
  const body = event.body;
  switch (body.case) {
    case "runStarted":
      return tn(body.value.stores.length, "The run starts with {count} store and seed {seed}", "The run starts with {count} stores and seed {seed}", { seed: body.value.config?.seed ?? 0n });
    case "ticked":
      return describeTick(who, body.value.timers, context);
    case "messageSent":
      return context.message ? describeSend(context.message) : t("{store} sends a message", { store: who });
    case "messageDelivered": {
      const m = context.message;
      if (!m) return t("Message {id} arrives", { id: body.value.id });
      const values = { store: storeName(m.to), sender: storeName(m.from), messageType: messageKindLabel(m), content: messageDetail(m) };
      return withRemark(t("{store} receives {sender}'s {messageType}: {content}", values), body.value.byUser ? t("delivered manually") : "");
    }
    case "messageLost":
      return describeLoss(context.message, body.value.id, body.value.reason, fromCoreWithNames(body.value.detail));
    case "roleChanged":
      return describeRoleChange(who, body.value, context);
    case "writeStarted":
      return joinClauses(body.value.peers.map((p) => describeWrite(who, p, context.store))) || t("{store} writes {size}", { store: who, size: formatSize(body.value.sizeBytes) });
    case "written": {
      const write = context.store?.writes.find((w) => w.id === Number(body.value.writeId));
      if (write && write.syncedDueMicros === 0) return t("{store}'s disk has finished a write that needs no sync", { store: who });
      return t("{store}'s disk has finished a write, which a crash before the sync would lose", { store: who });
    }
    case "synced":
      return describeSync(who, Number(body.value.writeId), context.store);
    case "committed": {
      const { index, indexBefore } = body.value;
      const values = { store: who, index };
      return index - indexBefore === 1n ? t("{store} learns that entry {index} is committed", values) : t("{store} learns that entries up to {index} are committed", values);
    }
    case "applied": {
      const { index, refused } = body.value;
      const values = { store: who, index };
      const statement = context.isEntryInSameBatch
        ? t("{store} applies entry {index} in the same batch that appends it", values)
        : t("{store} applies entry {index}", values);
      const applies = withDetail(statement, context.entry ? describeEntry(context.entry) : "");
      return withRemark(applies, refused && t("no change: {reason}", { reason: fromCoreWithNames(refused) }));
    }
    case "progressChanged": {
      const progress = joinClauses(body.value.progress.map((p) => describeProgress(p, Number(event.storeId), context.peerStores)));
      return t("{store} updates replication progress: {progress}", { store: who, progress });
    }
    case "operationStarted": {
      const o = body.value.operation;
      if (!o?.request) return t("Client sends a command");
      const values = { client: clientName(o.workloadClient), store: storeName(Number(o.toStore)), command: formatRequest(o.request) };
      if (o.anyStore && o.toStore === 0n) return t("{client} waits for a leader: {command}", values);
      return o.retryOf > 0n ? t("{client} retries at {store}: {command}", values) : t("{client} sends {store}: {command}", values);
    }
    case "operationSent": {
      const { id, toStore } = body.value;
      const values = { client: clientName(0), store: storeName(Number(toStore)), command: context.operation ? formatRequest(context.operation.request) : t("operation {id}", { id }) };
      return toStore > 0n ? t("{client} sends {store}: {command}", values) : t("{client} waits for a leader: {command}", values);
    }
    case "operationEnded": {
      const operation = context.operation;
      if (!operation || !body.value.response) return t("Client receives the response to operation {id}", { id: body.value.id });
      return t("{client} receives the response to {command}: {response} ({duration})", {
        client: clientName(operation.workloadClient),
        command: formatRequest(operation.request),
        response: describeResponse(body.value.response, context.peerStores).text,
        duration: formatDuration(Number(event.timeMicros) - operation.startedMicros),
      });
    }
    case "storeCrashed":
      return describeCrash(who, body.value);
    case "storeStarted":
      return describeRestart(who, body.value);
    case "timedOut":
      return t("{store}'s election timer is fired manually", { store: who });
    case "electionTimeoutSet":
      return tn(body.value.timer?.timeoutTicks ?? 0, "{store}'s election timeout is set to {count} tick", "{store}'s election timeout is set to {count} ticks", { store: who });
    case "settingsChanged":
      return describeSettingsChange(body.value, context.config, context.storeIds);
    case "messageHeld":
      return describeHold(context.message, body.value);
    case "messageRescheduled":
      return describeReschedule(context.message, body.value.id, Number(body.value.dueMicros), Number(event.timeMicros));
    case "storePaused":
      return t("{store} is paused: it does not tick, receive or send", { store: who });
    case "storeResumed":
      return t("{store} is resumed", { store: who });
    case "faultScheduled":
      return describeScheduledFault(who, body.value, context.store);
    case "clockSet":
      return describeClockChange(who, clockAfterSet(body.value, Number(event.timeMicros)), Number(body.value.jumpMicros), context.store);
    case "diskCorrupted":
      return describeCorruption(who, body.value);
    case "progressCorrupted": {
      const { followerStore, isMatch, index, indexBefore } = body.value;
      const values = { leader: who, store: storeName(Number(followerStore)), index, indexBefore };
      return isMatch ? t("Somebody changes {leader}’s matchIndex for {store} from {indexBefore} to {index}", values) : t("Somebody changes {leader}’s nextIndex for {store} from {indexBefore} to {index}", values);
    }
    case "violation":
      return t("Violation of {check}: {message}", { check: fromCore(body.value.check), message: fromCoreWithNames(body.value.message) });
    case "assumptionViolated":
      return t("From here on, Raft's guarantees no longer apply: {reason}", { reason: fromCoreWithNames(body.value.reason) });
    case "storeStopped":
      return t("{store} stops: {reason}", { store: who, reason: fromCoreWithNames(body.value.reason) });
    case "foundInLog":
      if (body.value.leaderChange.length > 0) return describeLeaderChange(body.value);
      return t("{store} logs: {line}", { store: who, line: body.value.text });
    case "storeStateReported":
      return describeStoreReport(who, body.value, context.silentMicros);
    case "balanceProgress":
      return summarizeBalance(body.value);
    case "storeAdded":
      return body.value.store?.peers.length ? t("{store} joins the cluster", { store: who }) : t("{store} joins the cluster without any peers", { store: who });
    case "peerCreated": {
      const { peer, origin, parentRegionId } = body.value;
      const region = regionFromProto(peer?.region);
      if (origin === PeerOrigin.REPAIR) return t("An operator makes {store} the only voter of region {region} ({range})", { store: who, region: region.id, range: describeKeyRange(region) });
      return origin === PeerOrigin.SPLIT
        ? t("{store} creates a peer of the new region {region} ({range}), which was split from region {parent}", { store: who, region: region.id, range: describeKeyRange(region), parent: parentRegionId })
        : t("{store} creates a peer of region {region}, which waits for a snapshot", { store: who, region: region.id });
    }
    case "peerDestroyed":
      return withDetail(t("{store} deletes its peer of region {region} with its log and keys", { store: who, region: body.value.regionId }), fromCoreWithNames(body.value.reason));
    case "regionChanged": {
      const { region, regionBefore, reason, index } = body.value;
      const now = regionFromProto(region);
      const values = { store: who, region: now.id, index };
      if (reason === RegionChangeReason.SPLIT) {
        return t("{store} splits region {region} at {key} (entry {index}): it keeps the keys {range}", { ...values, key: formatBytes(now.end, 40), range: describeKeyRange(now) });
      }
      return t("{store} changes the members of region {region} (entry {index}): {change}", { ...values, change: describeMemberChange(regionFromProto(regionBefore), now) });
    }
    case "logCompacted": {
      const { firstIndex: next, firstIndexBefore: first } = body.value;
      const last = next - 1n;
      return last > first
        ? t("{store} compacts its log: entries {first} to {last} are dropped, and the log begins at entry {next}", { store: who, first, last, next })
        : t("{store} compacts its log: entry {index} is dropped, and the log begins at entry {next}", { store: who, index: last, next });
    }
    case "snapshotProgress":
      return describeSnapshotProgress(who, body.value);
    case "snapshotRestored": {
      const peer = body.value.peer;
      const values = { store: who, region: peer?.region?.id ?? 0n, index: peer?.applied ?? 0n };
      if (peer?.hasMoreKeys) return t("{store} applies the snapshot of region {region} at entry {index}: more than {count} keys", { ...values, count: formatCount(Number(peer.keysTotal)) });
      return tn(peer?.keysTotal ?? 0n, "{store} applies the snapshot of region {region} at entry {index}: {count} key", "{store} applies the snapshot of region {region} at entry {index}: {count} keys", values);
    }
    case "transferStarted":
      return t("{store} starts to transfer leadership to {successor} and accepts no commands meanwhile", { store: who, successor: storeName(Number(body.value.toStore)) });
    default:
      return t("An event of a type that this page does not know");
  }
}

function describeRestart(store: string, started: StoreStarted): string {
  if (started.wiped) return t("{store} restarts with an empty disk: it has lost every vote and every entry that it acknowledged", { store });
  const peers = started.store?.peers ?? [];
  if (peers.length === 0) return t("{store} restarts", { store });
  if (peers.length > 1) return tn(peers.length, "{store} restarts, with a peer of {count} region", "{store} restarts, with peers of {count} regions", { store });
  const [{ term, firstIndex, lastIndex }] = peers;
  return firstIndex ? t("{store} restarts with term {term} and its log up to entry {lastIndex}", { store, term, lastIndex }) : t("{store} restarts with term {term}", { store, term });
}

/** Describes a store state that was sent because events before it were left out, or because the store seems to be down. */
function describeStoreReport(store: string, { eventsLeftOut, reason, store: state }: StoreStateReported, silentMicros?: number): string {
  const explained = (statement: string): string => withRemark(statement, fromCoreWithNames(reason));
  if (silentMicros === 0) return t("{store} is back", { store });
  if (silentMicros) return t("{store} is back after {duration}", { store, duration: formatAge(silentMicros) });
  if (state?.logMissing) return explained(t("The state of {store} is assumed", { store }));
  if (eventsLeftOut === 0n) return explained(state?.up === false ? t("{store} is shown as down", { store }) : t("The current state of {store} is shown", { store }));
  return joinClauses([explained(tn(eventsLeftOut, "{count} event was not shown", "{count} events were not shown")), t("the current state of {store} is shown instead", { store })]);
}

function describeTick(who: string, timers: readonly PeerTimer[], { store, config }: EventContext): string {
  const timer = timers[0];
  if (!timer) return t("{store} ticks", { store: who });
  if (timers.length > 1) return tn(timers.length, "{store} ticks in {count} region", "{store} ticks in {count} regions", { store: who });
  const countdown = store && peerCountdown(store, Number(timer.regionId), config);
  if (!countdown) return t("{store} ticks", { store: who });
  const values = { store: who, elapsed: timer.elapsedTicks };
  return countdown.kind === "quorum check"
    ? t("{store} ticks: leader, quorum check {elapsed} of {timeout}", { ...values, timeout: countdown.timeoutTicks })
    : t("{store} ticks: election timer {elapsed} of {timeout}", { ...values, timeout: timer.timeoutTicks });
}

function describeSend(m: Message): string {
  const content = messageDetail(m);
  if (m.copyOf > 0) return t("A copy of the {messageTitle} is sent: {content}", { messageTitle: messageTitle(m), content });
  if (m.reversalOf) return t("The {messageTitle} is reversed on its way, and now says: {content}", { messageTitle: messageTitle(m), content });
  return t("{store} sends {receiver} {aMessage}: {content}", { store: storeName(m.from), receiver: storeName(m.to), aMessage: oneMessageLabel(m), content });
}

function describeLoss(m: Message | null, id: bigint, reason: LossReason, detail: string): string {
  const message = messageSubject(m, id);
  switch (reason) {
    case LossReason.STORE_DOWN:
      return m ? t("{message} is lost: {store} is down", { message, store: storeName(m.to) }) : t("{message} is lost: the store is down", { message });
    case LossReason.CUT:
      return m ? t("{message} is lost: the link {link} is cut", { message, link: linkLabel(m.from, m.to) }) : t("{message} is lost: the link is cut", { message });
    case LossReason.FILTER:
      return t("{message} is lost because of a filter", { message });
    case LossReason.USER:
      return t("{message} is dropped manually", { message });
    case LossReason.REFUSED:
      return withDetail(t("{message} is refused", { message }), detail);
    case LossReason.UNSENT:
      return withDetail(t("{message} was not sent", { message }), detail);
    case LossReason.UNCONFIRMED:
      return withRemark(t("{message} is considered lost: its arrival was not confirmed", { message }), detail);
    default:
      return t("{message} is lost by the network", { message });
  }
}

function describeRoleChange(store: string, change: RoleChanged, context: EventContext): string {
  const storeOf = (id: bigint): number => context.peerStores.get(Number(id)) ?? 0;
  const peer = findPeer(context.store, Number(change.regionId));
  const votes = change.votes.map(storeOf).sort((a, b) => a - b);
  const leaderId = storeOf(change.leader);
  const values = { store, term: change.term, voters: storeNames(votes), leader: storeName(leaderId), candidate: storeName(storeOf(change.vote)) };
  if (change.role !== change.roleBefore) {
    switch (change.role) {
      case Role.LEADER:
        return votes.length > 0 ? t("{store} becomes leader of term {term} with votes from {voters}", values) : t("{store} becomes leader of term {term}", values);
      case Role.CANDIDATE:
        if (votes.length > 1) return t("{store} becomes candidate in term {term} after pre-votes from {voters} and votes for itself", values);
        return t("{store} becomes candidate in term {term} and votes for itself", values);
      case Role.PRE_CANDIDATE: {
        // When a region is split, the leader requests votes for the new region at once.
        const isNew = peer && peer.firstIndex > 1 && peer.entries.length === 0;
        const next = { store, term: change.term + 1n };
        return isNew ? t("{store} requests pre-votes for term {term}", next) : t("{store}'s election timer fires: it requests pre-votes for term {term}", next);
      }
      default:
        if (change.roleBefore === Role.LEADER) {
          return leaderId > 0 ? t("{store} steps down to follower in term {term}, with {leader} as leader", values) : t("{store} steps down to follower in term {term}", values);
        }
        return leaderId > 0 ? t("{store} returns to follower in term {term}, with {leader} as leader", values) : t("{store} returns to follower in term {term}", values);
    }
  }
  if (change.term !== change.termBefore) {
    if (change.role === Role.CANDIDATE) return t("{store} starts another election, in term {term}, and votes for itself", values);
    if (change.vote === 0n) return leaderId > 0 ? t("{store} moves to term {term}, with {leader} as leader", values) : t("{store} moves to term {term}", values);
    return leaderId > 0 ? t("{store} moves to term {term} and votes for {candidate}, with {leader} as leader", values) : t("{store} moves to term {term} and votes for {candidate}", values);
  }
  if (peer && peer.vote > 0 && change.vote === 0n) return t("{store} clears its vote in term {term}", values);
  if (peer && leaderId !== peer.leader && (change.leader !== 0n || storeOf(change.vote) === peer.vote)) {
    return change.leader !== 0n ? t("{store} learns that {leader} leads term {term}", values) : t("{store} no longer knows the leader of term {term}", values);
  }
  if (change.vote !== 0n) return t("{store} votes for {candidate} in term {term}", values);
  return t("{store} stays {role} in term {term}", { ...values, role: roleLabel(change.role) });
}

/** Term, vote and commit index are written together, and the event does not say which of them has changed. */
function describeWrite(who: string, part: PeerWrite, store: Store | null): string {
  const region = Number(part.regionId);
  if (part.entries.length > 0) return describeAppend(who, part, findPeer(store, region));
  const values = { store: who, term: part.term, commit: part.commit };
  const saves =
    part.vote === 0n
      ? t("{store} saves term {term} and commit index {commit}", values)
      : t("{store} saves term {term}, its vote and commit index {commit}", values);
  const hasSeveralRegions = (store?.peers.length ?? 0) > 1;
  return withRemark(saves, hasSeveralRegions ? t("region {region}", { region }) : "");
}

function describeAppend(store: string, { entries, firstIndex }: PeerWrite, peer: Peer | undefined): string {
  const replaces = peer && Number(firstIndex) <= peer.lastIndex;
  const [{ index }] = entries;
  const { index: lastIndex, term } = entries[entries.length - 1];
  if (entries.length === 1) {
    const values = { store, index, term, command: describeEntry(entryFromProto(entries[0])) };
    return replaces ? t("{store} appends entry {index} of term {term}: {command}, replacing entries from {index} on", values) : t("{store} appends entry {index} of term {term}: {command}", values);
  }
  const values = { store, index, lastIndex, term };
  if (replaces) return t("{store} appends entries {index} to {lastIndex}, the last of term {term}, replacing entries from {index} on", values);
  return t("{store} appends entries {index} to {lastIndex}, the last of term {term}", values);
}

function describeSync(who: string, writeId: number, store: Store | null): string {
  const last = new Map<number, number>();
  for (const write of store?.writes ?? []) {
    if (write.id > writeId) continue;
    for (const log of write.logs) if (log.firstIndex > 0) last.set(log.regionId, log.lastIndex);
  }
  const severalRegions = (store?.peers.length ?? 0) > 1;
  const parts = [...last].map(([region, index]) => (severalRegions ? t("entries up to {index} of region {region}", { index, region }) : t("entries up to {index}", { index })));
  if (parts.length === 0) return t("{store}'s disk has synced, and what it wrote before is durable", { store: who });
  return t("{store}'s disk has synced: {entries} are durable", { store: who, entries: formatList(parts) });
}

function describeProgress(p: PeerProgress, leader: number, peers: ReadonlyMap<number, number>): string {
  const id = peers.get(Number(p.peerId)) ?? 0;
  if (id === leader) return t("its own log is durable up to {index}", { index: p.match });
  const label = progressStateLabel(p.state);
  // Translators: "snapshot at 12": the state of a follower's progress, and the index of the snapshot that it waits for.
  const state = p.pendingSnapshot > 0n ? t("{state} at {index}", { state: label, index: p.pendingSnapshot }) : label;
  const values = { store: storeName(id), match: p.match, next: p.next, state };
  return p.learner ? t("{store}, a learner, matches up to {match}, next {next}, {state}", values) : t("{store} matches up to {match}, next {next}, {state}", values);
}

/** "S6 joins as a learner"; for a joint configuration, its two halves. */
function describeMemberChange(before: Region, now: Region): string {
  if (isJoint(now) && !isJoint(before)) return t("the configuration is now joint: {members}", { members: listMembers(now) });
  if (isJoint(before) && !isJoint(now)) return t("the configuration is no longer joint: {members}", { members: listMembers(now) });
  const ids = [...new Set([...before.members, ...now.members].map((m) => m.storeId))].sort((a, b) => a - b);
  const parts = ids.flatMap((id) => {
    const was = memberOn(before, id)?.role;
    const is = memberOn(now, id)?.role;
    if (was === is) return [];
    const store = storeName(id);
    if (is === undefined) return t("{store} leaves", { store });
    if (was === undefined) return is === PeerRole.LEARNER ? t("{store} joins as a learner", { store }) : t("{store} joins as a voter", { store });
    return is === PeerRole.LEARNER ? t("{store} becomes a learner", { store }) : t("{store} becomes a voter", { store });
  });
  return formatList(parts) || describeMembers(now);
}

function describeSnapshotProgress(store: string, event: SnapshotProgress): string {
  const values = { store, receiver: storeName(Number(event.toStore)), size: formatSize(Number(event.bytesDone)), total: formatSize(Number(event.bytesTotal)) };
  switch (event.stage) {
    case SnapshotStage.STARTED:
      return t("{store} starts to send {receiver} a snapshot of region {region} at entry {index}, {total}", { ...values, region: event.regionId, index: event.index });
    case SnapshotStage.DONE:
      return t("{store} learns that {receiver} has received the whole snapshot, {total}", values);
    case SnapshotStage.FAILED:
      return withDetail(t("{store}'s snapshot to {receiver} fails after {size}", values), fromCoreWithNames(event.reason));
    default:
      return t("{store} learns that {receiver} has received {size} of {total} of the snapshot", values);
  }
}

let describeLeaderChange = (found: FoundInLog): string => found.text;

/** The parts of the page that show logs bring their schema and their wording, which the first load does without. */
export function describeLeaderChangesWith(describe: (found: FoundInLog) => string): void {
  describeLeaderChange = describe;
}
