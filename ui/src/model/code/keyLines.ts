/**
 * The lines that decide. A step passes through a hundred functions, and these tables say which of them to show first. They only choose among
 * what was measured, and name functions instead of lines. ui/tools/code/keyLines.test.ts proves for each kind of event that they run.
 */
import { t } from "../../i18n";
import { Role } from "../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import type { RuleId } from "../decisions/ruleId";
import type { EventKind, LoggedEvent } from "../eventLog/loggedEvent";
import type { Call, Spot } from "./trace";

/** By default, it is the line that `calls` a function, or else the last line that ran `in` one. */
export interface KeyLine {
  readonly in?: string;
  readonly calls?: string;
  /** A call from this function does not count. */
  readonly except?: string;
  readonly at?: "start" | "end";
  readonly label?: () => string;
}

/** The reader is offered all of these that ran. */
const offered = {
  // Timers and elections.
  electionTimer: { calls: "raft.pastElectionTimeout", label: () => t("Has the election timer run out?") },
  heartbeatTimer: { in: "raft.tickHeartbeat", label: () => t("Is a heartbeat due?") },
  checkQuorum: { calls: "ProgressTracker.QuorumActive", label: () => t("Does a majority still answer?") },
  preCandidate: { calls: "raft.becomePreCandidate", label: () => t("Becomes a pre-candidate") },
  candidate: { calls: "raft.becomeCandidate", label: () => t("Becomes a candidate") },
  changedLogComparison: { in: "ChangedRules.acceptsLog", label: () => t("The changed rule compares the logs") },
  logComparison: { calls: "raftLog.isUpToDate", label: () => t("Compares the logs") },
  reply: { in: "raft.Step", calls: "raft.send", label: () => t("Replies") },
  voteCount: { in: "stepCandidate", calls: "raft.poll", label: () => t("Counts the votes") },
  leader: { calls: "raft.becomeLeader", label: () => t("Becomes the leader") },
  follower: { calls: "raft.becomeFollower", except: "newRaft", label: () => t("Becomes a follower") },
  transfer: { in: "peer.transferLeader", label: () => t("Transfers the leadership") },
  // Replication.
  proposal: { calls: "RawNode.Propose", label: () => t("Proposes the command") },
  notLeader: { calls: "peer.notLeader", label: () => t("Refuses, because it does not lead") },
  append: { in: "raft.maybeSendAppend", calls: "raft.send", label: () => t("Makes an append") },
  previousEntry: { in: "raftLog.maybeAppend", calls: "raftLog.matchTerm", label: () => t("Checks the previous entry") },
  conflict: { in: "raftLog.maybeAppend", calls: "raftLog.append", label: () => t("Appends or replaces entries") },
  appendReply: { in: "raft.handleAppendEntries", calls: "raft.send", label: () => t("Accepts or refuses the append") },
  heartbeat: { in: "raft.handleHeartbeat", calls: "raftLog.commitTo", label: () => t("Takes the heartbeat") },
  acknowledgement: { in: "stepLeader", calls: "Progress.MaybeUpdate", label: () => t("Takes an acknowledgement") },
  backOff: { calls: "Progress.MaybeDecrTo", label: () => t("Goes back in the follower's log") },
  // A joint configuration asks both of its halves, of which one is usually empty.
  quorum: {
    in: "MajorityConfig.CommittedIndex",
    calls: "matchAckIndexer.AckedIndex",
    at: "end",
    label: () => t("What does a majority have?"),
  },
  ownTerm: { in: "raftLog.maybeCommit", label: () => t("Commits only in its own term") },
  // The loop.
  write: { in: "machine.writeDone", label: () => t("The write ends") },
  sync: { in: "machine.syncDone", label: () => t("The sync ends") },
  apply: { in: "peer.apply", calls: "peer.applyCommand", label: () => t("Applies a command") },
  put: { in: "stateMachine.put", label: () => t("Writes the key") },
  read: { in: "peer.startRead", label: () => t("Begins a read") },
  readResult: { in: "peer.serveRead", label: () => t("Serves a read") },
  answer: { in: "peer.completeProposals", calls: "Store.queueResponse", label: () => t("Finds the waiting command") },
  // Regions, members and snapshots.
  splitRequest: { in: "peer.proposeSplit", label: () => t("Checks a split") },
  split: { in: "peer.applySplit", calls: "splitRegion", label: () => t("Splits the region") },
  changeRequest: { in: "confChanges.request", label: () => t("Checks a membership change") },
  change: { in: "peer.apply", calls: "confChanges.apply", label: () => t("Applies a membership change") },
  newPeer: { calls: "Store.addPeer", label: () => t("Creates the region's peer") },
  destroy: { in: "lifeCycle.destroyKeeping", label: () => t("Destroys the peer") },
  compaction: { in: "logCompaction.truncateTo", label: () => t("Compacts the log") },
  snapshot: { calls: "raft.maybeSendSnapshot", label: () => t("Needs a snapshot") },
  chunk: { in: "snapshotSender.queueChunk", label: () => t("Sends a chunk") },
  chunkArrival: { in: "snapshotReceiver.stepChunk", label: () => t("Takes a chunk") },
  chunkAck: { in: "snapshotSenders.stepAck", label: () => t("Takes the answer to a chunk") },
  install: { in: "snapshotReceiver.install", calls: "raftLog.restore", label: () => t("Installs the snapshot") },
} as const satisfies Record<string, KeyLine>;

export const offeredKeyLines: readonly KeyLine[] = Object.values(offered);

/** The others run too often to mean anything by themselves. They are only opened for the events that name them. */
export const keyLines = {
  ...offered,
  callback: { in: "Store.runCallbacks", label: () => t("Calls the callback") },
  tick: { in: "Store.Tick", label: () => t("Ticks the peers") },
  hup: { in: "raft.hup", label: () => t("Tries to start an election") },
  raftStep: { in: "raft.Step", label: () => t("Raft takes the message") },
  followerStep: { in: "stepFollower", label: () => t("Raft takes the message") },
  leaderStep: { in: "stepLeader", label: () => t("Raft takes the message") },
  followerCommit: { calls: "raftLog.commitTo", label: () => t("Learns the commit index") },
  restore: { in: "raft.restore", calls: "raftLog.restore", label: () => t("Takes the snapshot's index") },
  admit: { in: "Store.admit", label: () => t("Admits or refuses the message") },
  storeMessage: { in: "Store.stepStoreMessage", label: () => t("The store takes the message") },
  emptyEntry: { in: "peer.apply", at: "start", label: () => t("Applies an entry") },
  batch: { in: "peer.appendRaftReady", calls: "peer.writeRaftState", at: "end", label: () => t("Fills the batch") },
  ready: { in: "Store.Ready", label: () => t("Fills the batch") },
  refusedWrite: { in: "peer.proposeWrite", label: () => t("Checks the command") },
  command: { in: "Store.propose", label: () => t("Checks the command") },
  follow: { in: "peer.followRaft", label: () => t("Notes the change") },
  sender: { calls: "snapshotSender.report", label: () => t("Reports on the snapshot") },
  open: { in: "Open", label: () => t("Opens the store") },
  stop: { in: "machine.stopProcess", label: () => t("The process ends") },
} as const satisfies Record<string, KeyLine>;

type Name = keyof typeof keyLines;

const vote: readonly Name[] = ["changedLogComparison", "logComparison", "reply", "raftStep"];
const append: readonly Name[] = ["previousEntry", "appendReply", "raftStep"];

/** Each list has the best line first, and then those for the cases in which it does not run. */
const ofArrivals: Partial<Record<MessageType, readonly Name[]>> = {
  [MessageType.VOTE]: vote,
  [MessageType.PRE_VOTE]: vote,
  [MessageType.VOTE_RESPONSE]: ["voteCount", "raftStep"],
  [MessageType.PRE_VOTE_RESPONSE]: ["voteCount", "raftStep"],
  [MessageType.APPEND]: append,
  [MessageType.APPEND_RESPONSE]: ["backOff", "acknowledgement", "raftStep"],
  [MessageType.HEARTBEAT]: ["heartbeat", "raftStep"],
  [MessageType.HEARTBEAT_RESPONSE]: ["leaderStep", "raftStep"],
  [MessageType.TIMEOUT_NOW]: ["hup", "raftStep"],
  [MessageType.SNAPSHOT]: ["chunkArrival"],
  [MessageType.SNAPSHOT_ACK]: ["chunkAck", "storeMessage"],
};

/** A reply is decided by its request. Any other message opens at the line that has made it. */
const ofReplies: Partial<Record<MessageType, readonly Name[]>> = {
  [MessageType.VOTE_RESPONSE]: ["changedLogComparison", "logComparison"],
  [MessageType.PRE_VOTE_RESPONSE]: ["changedLogComparison", "logComparison"],
  [MessageType.APPEND_RESPONSE]: ["previousEntry"],
};

const ofRoles: Partial<Record<Role, Name>> = {
  [Role.LEADER]: "leader",
  [Role.CANDIDATE]: "candidate",
  [Role.PRE_CANDIDATE]: "preCandidate",
  [Role.FOLLOWER]: "follower",
};

const command: readonly Name[] = ["splitRequest", "changeRequest", "transfer", "proposal", "notLeader", "read", "refusedWrite", "command"];

const ofKinds: Partial<Record<EventKind, readonly Name[]>> = {
  ticked: ["electionTimer", "heartbeatTimer", "tick"],
  timedOut: ["hup"],
  messageLost: ["admit", "storeMessage"],
  operationStarted: command,
  operationSent: command,
  operationEnded: ["callback"],
  progressChanged: ["backOff", "acknowledgement", "leader", "append", "leaderStep"],
  committed: ["quorum", "followerCommit", "restore"],
  applied: ["apply", "change", "emptyEntry"],
  writeStarted: ["batch", "ready"],
  written: ["write"],
  synced: ["sync"],
  regionChanged: ["split", "change"],
  peerCreated: ["newPeer"],
  peerDestroyed: ["destroy"],
  logCompacted: ["compaction"],
  snapshotProgress: ["sender"],
  snapshotRestored: ["install"],
  transferStarted: ["transfer"],
  storeStarted: ["open"],
  storeAdded: ["open"],
  storeCrashed: ["stop"],
  storeStopped: ["stop"],
};

function namesFor({ kind, message, event: { body } }: LoggedEvent): readonly Name[] {
  if (kind === "messageDelivered") return (message && ofArrivals[message.type]) ?? ["storeMessage", "raftStep"];
  if (kind === "messageSent") return (message && ofReplies[message.type]) ?? [];
  if (body.case !== "roleChanged") return ofKinds[kind] ?? [];
  // A store that grants its vote, or learns who leads, keeps its role.
  const { role, roleBefore } = body.value;
  const own = ofRoles[role] ?? "follower";
  if (own !== "follower" || role !== roleBefore) return [own, "follow"];
  return ["changedLogComparison", "logComparison", "follower", "followerStep", "follow"];
}

export const keyLinesFor = (event: LoggedEvent): readonly KeyLine[] => namesFor(event).map((name) => keyLines[name]);

/** These events come before the call of the store that they announce. */
export const announcesInput = ({ kind }: LoggedEvent): boolean =>
  ["ticked", "timedOut", "messageDelivered", "operationStarted", "operationSent"].includes(kind);

/** Where a rule of the paper is carried out. The others are properties, or are about what a store does not do. */
const ofRules: Partial<Record<RuleId, readonly Name[]>> = {
  persist: ["sync"],
  "previous-entry": ["previousEntry"],
  conflict: ["conflict"],
  append: ["conflict"],
  "leader-commit": ["followerCommit"],
  "one-vote": ["logComparison", "reply"],
  "up-to-date": ["changedLogComparison", "logComparison"],
  apply: ["apply", "emptyEntry"],
  "higher-term": ["follower"],
  timeout: ["electionTimer"],
  campaign: ["candidate"],
  win: ["voteCount"],
  yield: ["follower"],
  send: ["append"],
  acknowledged: ["acknowledgement"],
  "back-off": ["backOff"],
  commit: ["quorum"],
  "check-quorum": ["checkQuorum"],
};

export const keyLinesOfRule = (rule: RuleId): readonly KeyLine[] => (ofRules[rule] ?? []).map((name) => keyLines[name]);

/** Each time that a key line ran in some calls, in their order. */
export function spotsOf(key: KeyLine, calls: readonly Call[]): Spot[] {
  return calls.flatMap((call): Spot[] => {
    if (call.isForViewers || call.name === key.except || (key.in ?? call.name) !== call.name) return [];
    // The simulator makes some calls from files that are not shown.
    if (!key.in && call.name === key.calls && !call.site) return [{ call }];
    const site = call.children.find(({ name }) => name === key.calls)?.site;
    if (key.calls && !site) return [];
    if (key.at === "start") return [{ call }];
    return [site && key.at !== "end" ? site : { call, statement: call.statements.at(-1), position: call.end }];
  });
}
