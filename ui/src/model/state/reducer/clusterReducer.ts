/** The reducer: (cluster, event) → cluster. A pure function; every view shows its result. */
import type { Committed, Event, Keyframe, PeerTimer, RoleChanged, StoreState } from "../../../pb/sessionpb/v1/event_pb";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { Config } from "../../../pb/sessionpb/v1/run_pb";
import { clockAfterSet, clockFromProto } from "../clock";
import { forRegion } from "../commandRouting";
import { withHold, withDueTime } from "../messagePosition";
import { findPeerOn, termAt } from "../regions";
import { markCopy, markReversal } from "../reversal";
import type { Cluster, LostMessage, Message, Operation, Peer, Store, Timer } from "../state";
import { mergeProgress, messageFromProto, operationFromProto, storeFromProto, timerFromProto, violationFromProto } from "./fromProto";
import { replaceAt, withPeer, withStore } from "./immutableUpdates";
import { applyKeyChanges, withCompactedLog, withCorruptedValue, withInferredLog, withSynced, withWriteStarted, withWritten } from "./logEvents";
import { mapPeerStores, withChangedRegion, withCreatedPeer, withPeerState, withSnapshotProgress } from "./regionEvents";
import { raiseCommitPoint, withLostVote } from "./remembered";

const lostMessagesMax = 32;
export const operationsMax = 200;
const violationsMax = 100;

/** The state in a keyframe. */
export function clusterFromKeyframe(keyframe: Keyframe): Cluster {
  const hasCommitted = keyframe.timeMicros > 0n && keyframe.stores.some(({ peers }) => peers.some(({ commit }) => commit > 0n));
  return withStores(
    {
      seq: Number(keyframe.seq),
      timeMicros: Number(keyframe.timeMicros),
      config: keyframe.config ?? null,
      stores: [],
      messages: keyframe.messages.map(messageFromProto),
      lost: [],
      operations: keyframe.operations.map(operationFromProto),
      violations: [],
      peerStores: new Map(),
      balance: keyframe.balance,
      commitPoints: keyframe.commitPoints.map(({ regionId, index, term }) => ({ regionId: Number(regionId), index: Number(index), term: Number(term) })),
      ...(hasCommitted && keyframe.commitPoints.length === 0 ? { lacksEarlierCommits: true } : {}),
    },
    keyframe.stores,
  );
}

/** The state just after an event. */
export function applyEvent(cluster: Cluster, event: Event): Cluster {
  const changed = applyEventBody(cluster, event);
  // Nobody else has seen a changed state yet.
  const next: { -readonly [K in keyof Cluster]: Cluster[K] } = changed === cluster ? { ...cluster } : changed;
  next.seq = Number(event.seq);
  next.timeMicros = Number(event.timeMicros);
  return next;
}

function applyEventBody(cluster: Cluster, event: Event): Cluster {
  const body = event.body;
  const storeId = Number(event.storeId);
  const timeMicros = Number(event.timeMicros);
  switch (body.case) {
    case "runStarted":
      return withStores(
        { ...cluster, config: body.value.config ?? null, messages: [], lost: [], operations: [], violations: [], commitPoints: [] },
        body.value.stores,
      );
    case "ticked":
      return withStore(cluster, storeId, (store) => withTimers(store, body.value.timers));
    case "messageSent": {
      if (!body.value.message) return cluster;
      const sent = markCopy(messageFromProto(body.value.message), cluster.messages);
      const message = markReversal(sent, Number(event.seq), cluster.lost.at(-1));
      const next = { ...cluster, messages: [...cluster.messages, message] };
      // A vote that was reversed is not lost.
      return message.reversalOf ? { ...next, lost: cluster.lost.slice(0, -1) } : next;
    }
    case "messageDelivered":
      return withDelivery(cluster, Number(body.value.id));
    case "messageLost": {
      const id = Number(body.value.id);
      const message = cluster.messages.find((m) => m.id === id);
      if (!message) return cluster;
      const lost: LostMessage = {
        message,
        reason: body.value.reason,
        detail: body.value.detail,
        timeMicros,
        seq: Number(event.seq),
      };
      return {
        ...cluster,
        messages: cluster.messages.filter((m) => m !== message),
        lost: [...cluster.lost.slice(1 - lostMessagesMax), lost],
      };
    }
    case "roleChanged":
      return withPeer(cluster, storeId, body.value.regionId, (peer) => withLostVote(cluster, withRoleChange(cluster, peer, body.value)));
    case "writeStarted":
      return withStore(cluster, storeId, (store) => withWriteStarted(store, body.value, timeMicros));
    case "logInferred":
      return withPeer(cluster, storeId, body.value.regionId, (peer) => withInferredLog(peer, body.value));
    case "written":
      return withStore(cluster, storeId, (store) => withWritten(store, Number(body.value.writeId)));
    case "synced":
      return withStore(cluster, storeId, (store) => withSynced(store, Number(body.value.writeId)));
    case "committed":
      return withCommit(cluster, storeId, body.value);
    case "applied":
      return withPeer(cluster, storeId, body.value.regionId, (peer) => {
        const { index, changes } = body.value;
        return { ...peer, applied: Number(index), ...(changes.length > 0 ? applyKeyChanges(peer, changes) : {}) };
      });
    case "progressChanged":
      return withPeer(cluster, storeId, body.value.regionId, (peer) => ({
        ...peer,
        progress: mergeProgress(peer.progress, body.value.progress, cluster.peerStores),
      }));
    case "operationStarted":
      return body.value.operation
        ? {
            ...cluster,
            operations: addOperation(cluster.operations, operationFromProto(body.value.operation)),
          }
        : cluster;
    case "operationSent":
      return withOperation(cluster, Number(body.value.id), (o) => ({
        ...o,
        request: body.value.regionId ? forRegion(o.request, Number(body.value.regionId)) : o.request,
        toStore: Number(body.value.toStore),
        // A command that follows its key, or a read that goes on in the next region, has not failed anywhere.
        triedStore: body.value.regionId || spansRegions(o, cluster) ? undefined : o.toStore || o.triedStore,
      }));
    case "operationEnded":
      return withOperation(cluster, Number(body.value.id), (o) => ({ ...o, response: body.value.response ?? null, endedMicros: timeMicros }));
    case "storeStopped":
    case "storeCrashed": {
      // The event has the state that the disk preserves.
      const state = body.value.store;
      return state ? withStoreState(cluster, state) : withStore(cluster, storeId, (store) => ({ ...store, up: false, paused: false, writes: [] }));
    }
    case "storeStarted":
      return body.value.store ? withStoreState(cluster, body.value.store) : cluster;
    case "storeStateReported": {
      const { store, eventsLeftOut } = body.value;
      if (!store) return cluster;
      // Messages to the store ended in the events that were left out.
      const next = eventsLeftOut > 0n ? { ...cluster, gapMicros: timeMicros, messages: cluster.messages.filter((m) => m.to !== storeId || m.isWatched) } : cluster;
      const before = next.stores.find((s) => s.id === Number(store.id));
      if (!before) return withAddedStore(next, store, timeMicros);
      const reported = withStoreState(next, store);
      if (store.silentSinceMicros === undefined) return reported;
      return withStore(reported, before.id, (now) => ({ ...now, downMicros: before.up ? timeMicros : before.downMicros }));
    }
    case "electionTimeoutSet": {
      const timer = body.value.timer;
      return timer ? withStore(cluster, storeId, (store) => withTimers(store, [timer])) : cluster;
    }
    case "messageHeld":
      return withMessage(cluster, Number(body.value.id), (m) => withHold(m, body.value.reason, timeMicros));
    case "messageRescheduled":
      return withMessage(cluster, Number(body.value.id), (m) => withDueTime(m, Number(body.value.dueMicros), timeMicros));
    case "storePaused":
      return withStore(cluster, storeId, (store) => ({ ...store, paused: true }));
    case "storeResumed":
      return withStore(cluster, storeId, (store) => ({ ...store, paused: false }));
    case "faultScheduled": {
      const { diskFault, crashMoment, crashDurability } = body.value;
      return withStore(cluster, storeId, (store) => ({ ...store, diskFault, crashMoment, crashDurability }));
    }
    case "clockSet":
      return withStore(cluster, storeId, (store) => ({ ...store, clock: clockAfterSet(body.value, timeMicros) }));
    case "settingsChanged": {
      if (!cluster.config) return cluster;
      const { network, disk, links, filters, disks, workloads } = body.value;
      const config: Config = {
        ...cluster.config,
        network: network ?? cluster.config.network,
        disk: disk ?? cluster.config.disk,
        links,
        filters,
        disks,
        workloads,
      };
      return { ...cluster, config };
    }
    case "balanceProgress":
      return { ...cluster, balance: body.value };
    case "storeAdded":
      return body.value.store ? withAddedStore(cluster, body.value.store, timeMicros) : cluster;
    case "peerCreated":
      return withCreatedPeer(cluster, storeId, body.value);
    case "peerDestroyed": {
      const regionId = Number(body.value.regionId);
      return withStore(cluster, storeId, (store) => ({
        ...store,
        peers: store.peers.filter((p) => p.regionId !== regionId),
        snapshots: store.snapshots.filter((s) => s.regionId !== regionId),
      }));
    }
    case "regionChanged":
      return withChangedRegion(cluster, storeId, body.value);
    case "logCompacted":
      return withPeer(cluster, storeId, body.value.regionId, (peer) => withCompactedLog(peer, body.value));
    case "snapshotProgress":
      return withStore(cluster, storeId, (store) => withSnapshotProgress(store, body.value));
    case "snapshotRestored":
      return body.value.peer ? withPeerState(cluster, storeId, body.value.peer) : cluster;
    case "transferStarted":
      // The timer restarts: the transfer must finish within one election timeout. Raft ignores a repeated request.
      return withPeer(cluster, storeId, body.value.regionId, (peer) => ({
        ...peer,
        transferTo: Number(body.value.toStore),
        timer: peer.transferTo === Number(body.value.toStore) ? peer.timer : { ...peer.timer, elapsedTicks: 0 },
      }));
    case "diskCorrupted":
      return withPeer(cluster, storeId, body.value.regionId, (peer) => withCorruptedValue(peer, body.value));
    case "violation":
      return {
        ...cluster,
        violations: [...cluster.violations.slice(1 - violationsMax), violationFromProto(event, body.value)],
      };
    default:
      return cluster;
  }
}

// Parts of applyEvent.

function withMessage(cluster: Cluster, id: number, change: (message: Message) => Message): Cluster {
  const at = cluster.messages.findIndex((m) => m.id === id);
  if (at < 0) return cluster;
  return { ...cluster, messages: replaceAt(cluster.messages, at, change(cluster.messages[at])) };
}

function withOperation(cluster: Cluster, id: number, change: (operation: Operation) => Operation): Cluster {
  const at = cluster.operations.findLastIndex((o) => o.id === id);
  if (at < 0) return cluster;
  return { ...cluster, operations: replaceAt(cluster.operations, at, change(cluster.operations[at])) };
}

function spansRegions({ request }: Operation, { stores }: Cluster): boolean {
  const readsRange = request.requests.some(({ request: r }) => r.case === "scan" || r.case === "seek");
  return readsRange && stores.some(({ peers }) => peers.some(({ region }) => region.end.length > 0));
}

/** Workload clients send many operations, so the user's own are limited separately. */
function addOperation(operations: readonly Operation[], started: Operation): readonly Operation[] {
  const person = started.workloadClient === 0;
  const next = [...operations, started];
  let total = 0;
  for (const o of next) if ((o.workloadClient === 0) === person) total++;
  if (total <= operationsMax) return next;
  next.splice(next.findIndex((o) => (o.workloadClient === 0) === person), 1);
  return next;
}

/** A follower restarts its timer when it hears its leader, or grants the same vote again. No event shows either. */
function restartsTimer(peer: Peer, { type, term, from }: Message): boolean {
  if (peer.role !== Role.FOLLOWER || peer.term !== term) return false;
  // Once it has an entry of this term, its log is ahead of the one in the request.
  return type !== MessageType.VOTE || (peer.vote === from && termAt(peer, peer.lastIndex) !== term);
}

/** A granted vote counts for the (pre-)candidate that receives it. */
function withDelivery(cluster: Cluster, id: number): Cluster {
  const message = cluster.messages.find((m) => m.id === id);
  if (!message) return cluster;
  const next = { ...cluster, messages: cluster.messages.filter((m) => m !== message) };
  if (message.type === MessageType.APPEND || message.type === MessageType.HEARTBEAT || message.type === MessageType.VOTE) {
    return withPeer(next, message.to, BigInt(message.regionId), (peer) =>
      restartsTimer(peer, message) && peer.timer.elapsedTicks > 0 ? { ...peer, timer: { ...peer.timer, elapsedTicks: 0 } } : peer,
    );
  }
  const isVote = message.type === MessageType.VOTE_RESPONSE;
  const isPreVote = message.type === MessageType.PRE_VOTE_RESPONSE;
  if ((!isVote && !isPreVote) || message.reject) return next;
  return withPeer(next, message.to, BigInt(message.regionId), (peer) => {
    // A granted pre-vote has the term of the coming election.
    const counts = isVote
      ? peer.role === Role.CANDIDATE && message.term === peer.term
      : peer.role === Role.PRE_CANDIDATE && message.term === peer.term + 1;
    if (!counts || peer.votes.includes(message.from)) return peer;
    return { ...peer, votes: [...peer.votes, message.from].sort((a, b) => a - b) };
  });
}

function withCommit(cluster: Cluster, storeId: number, { regionId, index }: Committed): Cluster {
  const peer = findPeerOn(cluster, storeId, Number(regionId));
  if (!peer) return cluster;
  const commit = Number(index);
  const commitPoints = raiseCommitPoint(cluster, peer, commit);
  const next = commitPoints === cluster.commitPoints ? cluster : { ...cluster, commitPoints };
  return withPeer(next, storeId, regionId, () => ({ ...peer, commit }));
}

function withRoleChange(cluster: Cluster, peer: Peer, change: RoleChanged): Peer {
  const store = (id: bigint) => cluster.peerStores.get(Number(id)) ?? 0;
  const role = change.role;
  const isInferred = cluster.stores[0].inferred;
  let votes: readonly number[] = [];
  if (role === Role.LEADER) {
    votes = change.votes.map(store).sort((a, b) => a - b);
    if (votes.length === 0) votes = peer.role === Role.LEADER ? peer.votes : [peer.storeId];
  } else if (role === Role.CANDIDATE || role === Role.PRE_CANDIDATE) {
    votes = role === peer.role && Number(change.term) === peer.term ? peer.votes : [peer.storeId];
  }
  return {
    ...peer,
    role,
    term: Number(change.term),
    vote: store(change.vote),
    leader: store(change.leader),
    votes,
    // Messages show only what a leader commits, and what it hears, in its term.
    commit: isInferred ? 0 : peer.commit,
    progress: role === Role.LEADER && !isInferred ? peer.progress : [],
    transferTo: role === Role.LEADER ? peer.transferTo : 0,
    timer: change.timer ? timerFromProto(change.timer) : peer.timer,
  };
}

function withTimers(store: Store, timers: readonly PeerTimer[]): Store {
  let peers = store.peers;
  for (const timer of timers) {
    const at = peers.findIndex((p) => p.regionId === Number(timer.regionId));
    if (at >= 0) peers = replaceAt(peers, at, withTimer(peers[at], timerFromProto(timer)));
  }
  return { ...store, peers };
}

/** A leader gives up a transfer after one election timeout. */
function withTimer(peer: Peer, timer: Timer): Peer {
  const round = peer.transferTo !== 0 && timer.elapsedTicks < peer.timer.elapsedTicks;
  return { ...peer, timer, transferTo: round ? 0 : peer.transferTo };
}

function withStores(cluster: Cluster, states: readonly StoreState[]): Cluster {
  const peerStores = mapPeerStores(new Map(), states);
  const clocks = cluster.config?.clocks ?? [];
  const stores = states
    .map((s) => storeFromProto(s, peerStores, clockFromProto(s, clocks, cluster.timeMicros)))
    .sort((a, b) => a.id - b.id);
  return { ...cluster, stores, peerStores };
}

/** Replaces a store's state. Its machine's clock continues, even while the process is down. */
function withStoreState(cluster: Cluster, state: StoreState): Cluster {
  // The disk may hold a peer that was since replaced by another.
  const peerStores = mapPeerStores(cluster.peerStores, [state]);
  return withStore({ ...cluster, peerStores }, Number(state.id), ({ clock }) => {
    const store = storeFromProto(state, peerStores, clock);
    return { ...store, peers: store.peers.map((peer) => withLostVote(cluster, peer, true)) };
  });
}

function withAddedStore(cluster: Cluster, state: StoreState, timeMicros: number): Cluster {
  const peerStores = mapPeerStores(cluster.peerStores, [state]);
  const others = cluster.stores.filter((s) => s.id !== Number(state.id));
  const clock = clockFromProto(state, [], timeMicros);
  const stores = [...others, storeFromProto(state, peerStores, clock)].sort((a, b) => a.id - b.id);
  return { ...cluster, stores, peerStores };
}
