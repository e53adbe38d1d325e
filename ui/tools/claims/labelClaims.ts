/** The labels on the stage: what messages say, what the last step has changed, and what leaders count. */
import type { EventLog } from "../../src/model/eventLog/eventLog";
import { readRecent } from "../../src/model/eventLog/recent";
import { findEntry, findPeerOn, listPeers, listRegions } from "../../src/model/state/regions";
import type { Cluster, Message, Peer } from "../../src/model/state/state";
import { labelLeaderCounts } from "../../src/model/words/labels/countLabels";
import { labelEffects } from "../../src/model/words/labels/effectLabels";
import { labelText, lineText, type Line } from "../../src/model/words/labels/label";
import { labelMessage } from "../../src/model/words/labels/messageLabels";
import { PeerRole } from "../../src/pb/metapb/v1/metapb_pb";
import { ReadMode } from "../../src/pb/raftcmdpb/v1/raftcmdpb_pb";
import { Role, SnapshotSignal } from "../../src/pb/sessionpb/v1/event_pb";
import { Bug, MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { claim, effectForms, EffectContext, hasLogged, type Evidence } from "./effectClaims";
import type { Findings } from "./findings";
import { isCandidateBehind, type Ballot } from "./storeFacts";

/** One in so many events is looked at, and all that are rare. */
const eventsPerLook = 97;
const looksMax = 25;

/** from: the first event that was not checked before. */
export function compareLabels(evidence: Evidence & { readonly eventLog: EventLog }, from: number, findings: Findings): void {
  const { eventLog, log, truth } = evidence;
  for (const { id: regionId } of listRegions(eventLog.end)) {
    const recent = readRecent(eventLog, eventLog.end, regionId);
    for (const shown of listPeers(eventLog.end, regionId).filter(({ role }) => role === Role.LEADER)) {
      const leader = truth.peer(shown.storeId, regionId);
      if (!leader || !truth.store(leader.storeId).up) continue;
      for (const [label] of labelLeaderCounts(eventLog.end, shown, recent)) {
        const context = { ...evidence, leader, index: 0 };
        findings.checkSentences("counts", `S${leader.storeId} in region ${regionId}`, label.flatMap(partsOf), countForms, context);
      }
    }
  }

  const looks = log.filter(({ event }) => {
    const isRare = event.message?.reject || event.kind === "roleChanged" || event.kind === "snapshotRestored";
    return event.seq >= from && event.regionId > 0 && (isRare || event.seq % eventsPerLook === 0);
  });
  const stride = Math.ceil(looks.length / looksMax);
  for (const { event } of looks.filter((_, at) => at % stride === 0)) {
    const { seq, regionId } = event;
    const cluster = log.at(seq + 1 - log[0].event.seq)?.before ?? eventLog.end;
    const { steps, refusals } = readRecent(eventLog, cluster, regionId);
    for (const message of cluster.messages.filter((m) => m.regionId === regionId)) {
      const text = labelText(labelMessage(cluster, message, refusals.get(message.id))[0]);
      findings.checkSentences("labels", `message ${message.id} at event ${seq}`, [text], messageForms, { ...evidence, cluster, message });
    }
    for (const step of steps) {
      const context = new EffectContext(evidence, step, cluster, regionId);
      findings.checkSentences(
        "effects",
        `S${step.storeId} at event ${seq}`,
        labelEffects(step).at(0)?.map(lineText) ?? [],
        effectForms,
        context,
      );
    }
  }
}

/** A line with dots has two claims: what is counted, and the count. */
function partsOf(line: Line): string[] {
  return line.length > 2 ? [line.slice(0, 1), line.slice(1)].map(lineText) : [lineText(line)];
}

interface MessageContext extends Evidence {
  readonly cluster: Cluster;
  readonly message: Message;
}

type MessageTest = (message: Message, numbers: readonly number[], context: MessageContext, args: readonly string[]) => unknown;

const { APPEND, APPEND_RESPONSE, HEARTBEAT, HEARTBEAT_RESPONSE, PRE_VOTE, PRE_VOTE_RESPONSE, VOTE, VOTE_RESPONSE, SNAPSHOT, SNAPSHOT_ACK } =
  MessageType;
const voteResponses = [VOTE_RESPONSE, PRE_VOTE_RESPONSE];

function says(form: string, types: readonly MessageType[], test: MessageTest = () => true): ReturnType<typeof claim<MessageContext>> {
  return claim<MessageContext>(form, (numbers, c, args) => types.includes(c.message.type) && test(c.message, numbers, c, args));
}

/** The refusals that the sender's raft has given to the receiver. */
function refusedBallots({ truth, message }: MessageContext): readonly Ballot[] {
  const isPreVote = message.type === PRE_VOTE_RESPONSE;
  const ballots = truth.facts.ballotsOf(message.from, message.regionId);
  return ballots.filter(
    (b) =>
      message.reject && !b.isGranted && b.candidate === message.to && b.isPreVote === isPreVote && (isPreVote || b.term === message.term),
  );
}

const senderHasLogged = (c: MessageContext, pattern: string): boolean => hasLogged(c, c.message.from, c.message.regionId, pattern);

/** Reports whether the sender has been in a state during the term of its message. */
function senderWas({ log, message }: MessageContext, test: (peer: Peer) => boolean): boolean {
  return log.some(({ before }) => {
    const peer = findPeerOn(before, message.from, message.regionId);
    return peer?.term === message.term && test(peer);
  });
}

/** "Lima", "a=1", "empty" or the beginning of a command. */
function hasContent(peer: Peer | undefined, index: number, content: string): boolean {
  const entry = findEntry(peer, index);
  if (!entry) return false;
  if (!entry.description) return /^(empty|term \d+|command of|membership|leave the)/.test(content);
  return content.split(/…=?|=/).every((part) => [entry.description, entry.puts?.[0].value].some((text) => text?.includes(part)));
}

const messageForms = [
  says("vote for me? term {n}", [VOTE], (m, [term]) => m.term === term),
  says("would you vote? term {n}", [PRE_VOTE], (m, [term]) => m.term === term),
  says("yes, my vote", [VOTE_RESPONSE], (m) => !m.reject),
  says("yes, I would vote", [PRE_VOTE_RESPONSE], (m) => !m.reject),
  says("no vote from me", [VOTE_RESPONSE], (m) => m.reject),
  says("would not vote", [PRE_VOTE_RESPONSE], (m) => m.reject),
  says("no: log is behind", voteResponses, (_m, _n, c) => refusedBallots(c).some(isCandidateBehind)),
  says("no: changed rule", voteResponses, (_m, _n, c) => c.truth.hasChangedRule && !refusedBallots(c).every(isCandidateBehind)),
  says("no: voted for {store}", voteResponses, (m, [store], c) => m.reject && store !== m.to && senderWas(c, ({ vote }) => vote === store)),
  says("no: follows {store}", voteResponses, (m, [store], c) => m.reject && senderWas(c, ({ leader }) => leader === store)),
  says("no: it is term {n}", [...voteResponses, APPEND_RESPONSE], (m, [term]) => m.term === term && (m.reject || m.index === 0)),
  says("it is term {n}", [APPEND_RESPONSE], (m, [term]) => m.term === term && m.index === 0),
  says("append", [APPEND], (m) => m.entryTerms.length === 0),
  says("append #{n}", [APPEND], (m, [index]) => m.index + 1 === index && m.entryTerms.length === 1),
  says("append #{n} {…}", [APPEND], (m, [index], c, [, content]) => {
    const holders = listPeers(c.cluster, m.regionId).filter((peer) => findEntry(peer, index)?.term === m.entryTerms[0]);
    return m.index + 1 === index && m.entryTerms.length === 1 && holders.some((peer) => hasContent(peer, index, content));
  }),
  says("append #{n}–{n}", [APPEND], (m, [first, last]) => m.index + 1 === first && m.entryTerms.length === last - first + 1),
  says("do you have #{n}?", [APPEND], (m, [index]) => m.index === index && m.entryTerms.length === 0),
  says("#{n} is committed", [APPEND, HEARTBEAT], (m, [index]) => m.commit === index && m.entryTerms.length === 0),
  says("has #{n}", [APPEND_RESPONSE], (m, [index]) => !m.reject && m.index === index),
  says("no match at #{n}", [APPEND_RESPONSE], (m, [index]) => m.reject && m.index === index),
  says(
    "no: lacks #{n}",
    [APPEND_RESPONSE],
    (m, [index], c) => m.index === index && senderHasLogged(c, `logterm: 0, index: ${index}] rejected MsgApp`),
  ),
  says(
    "no: #{n} differs",
    [APPEND_RESPONSE],
    (m, [index], c) => m.index === index && senderHasLogged(c, `logterm: [1-9]\\d*, index: ${index}] rejected MsgApp`),
  ),
  says("heartbeat term {n}", [HEARTBEAT], (m, [term]) => m.term === term && !m.readContext),
  says("heartbeat ok", [HEARTBEAT_RESPONSE], (m) => !m.readContext),
  says("do I still lead? for a read", [HEARTBEAT], (m) => m.readContext),
  says("yes, you lead", [HEARTBEAT_RESPONSE], (m) => m.readContext),
  says("snapshot to #{n}", [SNAPSHOT], (m, [index]) => m.snapshotIndex === index),
  says("snapshot to #{n} chunk {n}", [SNAPSHOT], (m, [index, chunk]) => m.snapshotIndex === index && m.chunk === chunk && !m.lastChunk),
  says("snapshot to #{n} last chunk", [SNAPSHOT], (m, [index]) => m.snapshotIndex === index && m.lastChunk),
  says("snapshot probe", [SNAPSHOT], (m) => m.snapshotSignal === SnapshotSignal.PROBE),
  says("refuses the snapshot", [SNAPSHOT_ACK], (m) => m.reject),
  says("has the snapshot", [SNAPSHOT_ACK], (m) => m.lastChunk && !m.reject),
  says("busy, wait", [SNAPSHOT_ACK], (m) => m.snapshotSignal === SnapshotSignal.BUSY),
  says("send chunk {n}", [SNAPSHOT_ACK], (m, [chunk]) => m.chunk === chunk && !m.reject),
  says("snapshot reply", [SNAPSHOT_ACK]),
  says("start an election now", [MessageType.TIMEOUT_NOW]),
  says("read index request", [MessageType.READ_INDEX]),
  says("read index response", [MessageType.READ_INDEX_RESPONSE]),
  says("removal notice", [MessageType.PEER_GONE]),
  says("commit notice", [MessageType.PEER_REMOVED]),
  says("membership check", [MessageType.CHECK_PEER]),
  says("hibernation notice", [MessageType.HIBERNATE]),
];

interface CountContext extends Evidence {
  /** As its store has it. */
  readonly leader: Peer;
  /** The entry that the label's first line has named; 0 for a read. */
  index: number;
}

const rolesOfHalves = {
  "": [PeerRole.VOTER],
  "old: ": [PeerRole.VOTER, PeerRole.DEMOTING_VOTER, PeerRole.LEAVING_VOTER],
  "new: ": [PeerRole.VOTER, PeerRole.INCOMING_VOTER],
};

function hasConfirmed({ leader, index, truth, log }: CountContext, storeId: number): boolean {
  const isLeader = storeId === leader.storeId;
  if (index > 0 && isLeader) return truth.holders(leader.regionId, findEntry(leader, index)!).includes(storeId);
  if (index > 0) return leader.progress.some((of) => of.storeId === storeId && of.match >= index);
  const asked = log.findLastIndex(
    ({ event }) => event.kind !== "operationEnded" && event.context.operation !== null && event.storeId === leader.storeId,
  );
  const arrived = log
    .slice(Math.max(0, asked))
    .flatMap(({ event }) => (event.kind === "messageDelivered" && event.message?.readContext ? event.message : []));
  const wasAsked = arrived.findIndex(
    (m) => m.to === storeId && m.regionId === leader.regionId && m.sentMicros >= log[Math.max(0, asked)].event.timeMicros,
  );
  return (
    isLeader ||
    (wasAsked >= 0 &&
      arrived.some((m) => m.from === storeId && m.regionId === leader.regionId && m.sentMicros >= arrived[wasAsked].dueMicros))
  );
}

function hasAnsweredRead(log: Evidence["log"], { storeId }: Peer): boolean {
  const body = log.findLast(({ event }) => event.kind === "operationEnded" && event.storeId === storeId)?.event.event.body;
  return body?.case === "operationEnded" && body.value.response?.header?.readMode === ReadMode.READ_INDEX;
}

const isOlder = ({ leader, index, truth }: CountContext): boolean =>
  index > 0 && findEntry(leader, index)!.term < leader.term && !truth.follows(Bug.COMMIT_OLDER_TERMS);

const countForms = [
  claim<CountContext>("#{n} {…}", ([index], c, [, content]) => {
    c.index = index;
    return hasContent(c.leader, index, content);
  }),
  claim<CountContext>(
    "still leader?",
    (_, { truth, leader, log }) =>
      truth.now.operations.some((o) => o.toStore === leader.storeId && !o.response) || hasAnsweredRead(log, leader),
  ),
  claim<CountContext>("older term: must wait", (_, c) => isOlder(c)),
  ...Object.entries(rolesOfHalves).flatMap(([half, roles]) => {
    const isCount = ([got, total]: readonly number[], c: CountContext): boolean => {
      const voters = c.leader.region.members.filter(({ role }) => roles.includes(role));
      return voters.length === total && voters.filter(({ storeId }) => hasConfirmed(c, storeId)).length === got;
    };
    const needsAll = (c: CountContext): boolean => c.index > 0 && c.truth.follows(Bug.COMMIT_NEEDS_ALL);
    return [
      claim<CountContext>(`${half}{n} of {n} confirmed`, isCount),
      claim<CountContext>(`${half}{n} of {n} confirmed, needs all`, (numbers, c) => isCount(numbers, c) && needsAll(c)),
      claim<CountContext>(`${half}{n} of {n} confirmed, needs {n}`, (numbers, c) => {
        const [, total, needed] = numbers;
        const isSmallestMajority = 2 * needed > total && 2 * (needed - 1) <= total;
        return isCount(numbers, c) && isSmallestMajority && !isOlder(c) && !needsAll(c);
      }),
    ];
  }),
];

export const labelForms = { labels: messageForms, effects: effectForms, counts: countForms };
