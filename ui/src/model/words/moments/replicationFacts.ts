/** What an audience is told about a command's way: into the leader's log, onto other disks, to its commit, and back to the client. */
import { t, tn } from "../../../i18n";
import { Outcome } from "../../../pb/errorpb/v1/errorpb_pb";
import { EntryType, Role, SnapshotStage } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import {
  areCommitsFinal,
  CommittedLog,
  decideCommit,
  isHiddenBySnapshot,
  mayCommitWithoutMajority,
  storesWithDurableEntry,
  wasEverCommitted,
  type CommitDecision,
} from "../../decisions/commit";
import { countConfirmations } from "../../decisions/confirmations";
import { formatBytes, shorten } from "../../state/bytes";
import { linkState } from "../../state/linkState";
import { hasQuorum, majorities, votersAll } from "../../state/members";
import { hasGaps, hasSeed } from "../../state/origin";
import { formatRequest } from "../../state/requests";
import { describeResponse, storeName } from "../describe";
import { describeEntry, namePut } from "../describe/entries";
import { spell } from "../describe/failedElection";
import { runningPeers } from "../../decisions/election";
import { formatList, joinSentences, withFullStop } from "../format";
import { findEntry, findPeerOn } from "../../state/regions";
import { isChanged } from "../../decisions/ruleId";
import { findMissedWrite } from "../../state/staleRead";
import type { Cluster, Entry, Message, Operation, Peer } from "../../state/state";
import type { Change, Fact, FactFinder } from "./fact";
import { emptyEntryNote, withPaperNote } from "./paperNotes";
import type { Recollection } from "./recollection";

const quotedLengthMax = 32;

/** "entry 3 (Oslo)", "entry 2 (a=1)". */
function nameEntry(entry: Entry): string {
  const { index, type, puts } = entry;
  if (type === EntryType.EMPTY || type === EntryType.UNSPECIFIED) return t("entry {index}", { index });
  return t("entry {index} ({content})", {
    index,
    content: shorten(puts?.length === 1 ? namePut(puts[0]) : describeEntry(entry), quotedLengthMax),
  });
}

const nameEntries = (entries: readonly Entry[]): string =>
  entries.length > 2
    ? t("entries {first} to {last}", { first: entries[0].index, last: entries.at(-1)!.index })
    : formatList(entries.map(nameEntry));

/** The entries with which a run has started have no commands to name, and many of them move at once. */
const isGiven = ({ type }: Entry, { config }: Cluster): boolean => type === EntryType.UNSPECIFIED && (config?.givenLogs.length ?? 0) > 0;

/** With a changed rule, two leaders of one term can give the same index to different commands. */
const topicOf = ({ term, index, description }: Entry): string => `${term} ${index} ${description}`;

/** What a leader decides about an entry once it has heard from all the disks that have it. */
function decideByDisks(cluster: Cluster, leader: Peer, entry: Entry): CommitDecision {
  return decideCommit(leader, entry.term, storesWithDurableEntry(cluster, leader.regionId, entry), cluster.config?.bugs);
}

export function replicationFacts(recollection: Recollection): FactFinder {
  /** What each store has begun, and is told of when the picture shows all of it: after the sync, or once the entries are applied. */
  const written = new Map<number, Fact | undefined>();
  const committed = new Map<number, Fact | undefined>();
  const take = (begun: typeof written, storeId: number): Fact | undefined => {
    const fact = begun.get(storeId);
    begun.delete(storeId);
    return fact;
  };
  /** The latest that has been delivered from each follower. */
  const confirmations = new Map<number, Message>();
  return ({ event: { event, storeId, group, kind, message }, before, after, regionId }) => {
    const isConfirmation = kind === "messageDelivered" && message?.type === MessageType.APPEND_RESPONSE && !message.reject;
    if (isConfirmation) confirmations.set(message.from, message);
    if (kind === "storeCrashed" || kind === "storeStopped") for (const begun of [written, committed]) begun.delete(storeId);
    if (group !== "disk" && group !== "log" && group !== "snapshots") return undefined;
    const [was, is] = [before, after].map((cluster) => findPeerOn(cluster, storeId, regionId));
    if (!was || !is) return undefined;
    const { body } = event;
    const isBusy = recollection.isBusy(after);
    switch (body.case) {
      case "writeStarted": {
        const first = Number(body.value.peers.find((part) => Number(part.regionId) === regionId)?.entries[0]?.index ?? 0);
        const entries = first > 0 ? is.entries.filter(({ index }) => index >= first) : [];
        if (entries.length === 0) return undefined;
        if (is.role === Role.LEADER) return isBusy ? undefined : append(is, entries, after);
        const dropped = was.entries.find(({ index, term }) => index >= first && findEntry(is, index)?.term !== term);
        const copied = dropped || isBusy ? undefined : copy(is, entries, after);
        const isCatchingUp = copied && is.applied >= first;
        written.set(storeId, dropped ? replace(is, dropped, before) : isCatchingUp ? withApplied(copied, is.applied) : copied);
        return undefined;
      }
      case "synced":
        return is.syncedIndex >= is.lastIndex ? take(written, storeId) : undefined;
      case "progressChanged":
        return isBusy ? undefined : confirm(was, is, confirmations, after);
      case "committed":
        committed.set(storeId, isBusy ? undefined : commit(was, is, after));
        return undefined;
      case "applied":
        return is.applied >= is.commit ? take(committed, storeId) : undefined;
      case "logCompacted": {
        const index = is.firstIndex - 1;
        const say: Fact["say"] = ({ count, stores }) =>
          tn(
            count,
            "{stores} drops the entries up to {index}, and keeps only their result.",
            "{stores} drop the entries up to {index}, and keep only their result.",
            { stores, index },
          );
        return isBusy ? undefined : { phase: is.role === Role.LEADER ? "commit" : "learn", topic: `compact ${index}`, say };
      }
      case "snapshotProgress": {
        const to = Number(body.value.toStore);
        const say: Fact["say"] = ({ stores }) =>
          t("{receiver} cannot catch up from {store}'s log, so {store} sends it a snapshot.", { store: stores, receiver: storeName(to) });
        return body.value.stage === SnapshotStage.STARTED ? { phase: "snapshot", topic: `snapshot ${storeId} ${to}`, say } : undefined;
      }
      case "snapshotRestored":
        return {
          phase: "copy",
          topic: `restore ${storeId}`,
          say: ({ stores }) =>
            t("{store} takes the snapshot, and now has the result of all entries up to {index}.", { store: stores, index: is.applied }),
        };
      default:
        return undefined;
    }
  };
}

function append(leader: Peer, entries: readonly Entry[], cluster: Cluster): Fact | undefined {
  const entry = entries.at(-1)!;
  const topic = `append ${leader.storeId} ${topicOf(entry)}`;
  if (entry.type === EntryType.EMPTY) {
    const hasRival = runningPeers(cluster, leader.regionId).filter(({ role }) => role === Role.LEADER).length > 1;
    const fact: Fact = {
      phase: "outcome",
      topic,
      entry,
      isMinor: hasRival,
      say: ({ stores }) => t("{store} begins its term with an empty entry.", { store: stores }),
    };
    return withPaperNote(fact, emptyEntryNote, cluster);
  }
  return {
    phase: "request",
    topic,
    entry,
    say: ({ stores }) =>
      joinSentences([
        isRetryAtLeader(leader, entry, cluster) &&
          t("The client has no result from {triedStore}, so it sends “{command}” again, to {store}.", {
            triedStore: stores,
            command: shorten(entry.description, quotedLengthMax),
            store: stores,
          }),
        t("{store} leads, so it adds {entries} to its log.", { store: stores, entries: nameEntries(entries) }),
      ]),
  };
}

/** Reports whether a follower's leader is cut off from so many voters that it cannot commit. */
function followsCutOffLeader({ leader, region }: Peer, { config }: Cluster): boolean {
  const reached = votersAll(region).filter((id) => !linkState(config, leader, id).cut);
  return !hasQuorum(majorities(region, reached));
}

function copy(is: Peer, entries: readonly Entry[], cluster: Cluster): Fact | undefined {
  // The commit of an empty entry tells that it has been copied. Without one, it decides later elections unseen.
  const tellsEmpty = followsCutOffLeader(is, cluster);
  const hasMissedCommit = is.applied >= entries[0].index;
  const entry = entries.findLast(({ type }) => type !== EntryType.EMPTY) ?? ((tellsEmpty || hasMissedCommit) && entries[0]);
  if (!entry) return undefined;
  if (isGiven(entry, cluster)) {
    const say: Fact["say"] = ({ count, stores }) =>
      tn(count, "{stores} copies what it lacks from the leader.", "{stores} copy what they lack from the leader.", { stores });
    return { phase: "copy", topic: "copy given", say };
  }
  const last = tellsEmpty ? entries.at(-1)! : entry;
  const say: Fact["say"] = ({ count, stores }, end) =>
    joinSentences([
      tn(count, "{stores} copies {entry} from the leader.", "{stores} copy {entry} from the leader.", { stores, entry: nameEntry(entry) }),
      describeSpread(end, is, entry),
      last !== entry && t("The empty entry {index}, from term {term}, comes with it.", { index: last.index, term: last.term }),
    ]);
  return { phase: "copy", topic: `copy ${topicOf(entry)} ${last.index}`, entry, say };
}

/** A store that catches up gets entries together with their commit, and applies them as it writes them. */
function withApplied(fact: Fact, index: number): Fact {
  const say: Fact["say"] = (who, end) =>
    joinSentences([
      fact.say(who, end),
      tn(
        who.count,
        "{stores} also hears that the entries up to {index} are committed, and applies them.",
        "{stores} also hear that the entries up to {index} are committed, and apply them.",
        { stores: who.stores, index },
      ),
    ]);
  return { ...fact, topic: `${fact.topic} applied ${index}`, say };
}

/** How far an entry is from its commit; "" if it is committed. */
function describeSpread(cluster: Cluster, follower: Peer, entry: Entry): string {
  const leader = findPeerOn(cluster, follower.leader, follower.regionId) ?? follower;
  const { reason, commits, tallies } = decideByDisks(cluster, leader, entry);
  const [{ half, got, needed, stores }] = tallies;
  if (half !== "only" || got.length === 0 || new CommittedLog(cluster, follower.regionId).index >= entry.index) return "";
  const values = { disks: spell(got.length), total: spell(stores.length), needed: spell(needed) };
  if (reason === "no majority") {
    return isChanged("commit", cluster.config?.bugs) ? "" : t("It is on {disks} of {total} disks, and needs {needed}.", values);
  }
  if (leader.role !== Role.LEADER) return "";
  if (commits) return t("It is on {disks} of {total} disks, and the leader waits to hear so.", values);
  return reason === "not all"
    ? t("It is on {disks} of {total} disks, a majority, but the changed rule needs all.", values)
    : t("It is on {disks} of {total} disks, but from an older term, so that does not commit it.", values);
}

/** cluster: the state in which the peer still has the entry. */
function replace(peer: Peer, entry: Entry, cluster: Cluster): Fact {
  const { index, term } = entry;
  const fact = { phase: "copy", topic: `replace ${term} ${index}`, entry: findEntry(peer, index), highlightsOnlyNamed: true } as const;
  if (isGiven(entry, cluster)) {
    const say: Fact["say"] = ({ count, stores }) =>
      tn(
        count,
        "{stores} differs from the leader at entry {index}, and replaces its log from there.",
        "{stores} differ from the leader at entry {index}, and replace their logs from there.",
        { stores, index },
      );
    return { ...fact, say };
  }
  const isSafe = areCommitsFinal(cluster);
  const wasCommitted = !isSafe && wasEverCommitted(cluster, peer, entry);
  const repeated = entry.type === EntryType.COMMAND && peer.entries.find((e) => e.index >= index && e.description === entry.description);
  const say: Fact["say"] = ({ count, stores }) =>
    joinSentences([
      tn(
        count,
        "{stores} loses {entry}: where logs differ, the leader's wins.",
        "{stores} lose {entry}: where logs differ, the leader's wins.",
        { stores, entry: nameEntry(entry) },
      ),
      wasCommitted ? t("It was committed, so this must never happen.") : isSafe && t("The lost entry was never committed."),
      repeated && t("The same command was sent again, and the leader has it as entry {index}.", { index: repeated.index }),
    ]);
  return { ...fact, topic: repeated ? `${fact.topic} ${repeated.index}` : fact.topic, say };
}

/** A leader counts a follower's copy, and cannot commit the entry yet. */
function confirm(was: Peer, leader: Peer, confirmations: ReadonlyMap<number, Message>, cluster: Cluster): Fact | undefined {
  const { config } = cluster;
  const risen = leader.progress.find(({ storeId, match }) => {
    const known = was.progress.find((of) => of.storeId === storeId);
    // A fault or a changed rule can raise a match index without a confirmation.
    const confirmation = confirmations.get(storeId);
    const isConfirmed = confirmation?.term === leader.term && confirmation.index === match;
    return known && isConfirmed && match > Math.max(known.match, leader.commit);
  });
  const entry = risen && findEntry(leader, risen.match);
  if (!entry || entry.type === EntryType.EMPTY) return undefined;
  const { index } = entry;
  const { tallies, needs } = countConfirmations(leader, entry, config?.bugs ?? [], undefined);
  if (!tallies.some(({ got }) => got.includes(risen.storeId))) return undefined;
  const [{ half, got, needed }] = tallies;
  const isMajorityEnough = half === "only" && needs === "majority" && areCommitsFinal(cluster);
  const lacking = isMajorityEnough && !hasGaps(cluster) ? needed - got.length : 0;
  const say: Fact["say"] = ({ count, stores }) =>
    joinSentences([
      tn(count, "{stores} confirms entry {index}.", "{stores} confirm entry {index}.", { stores, index }),
      lacking > 0 &&
        tn(lacking, "{leader} needs {number} more confirmation to commit it.", "{leader} needs {number} more confirmations to commit it.", {
          leader: storeName(leader.storeId),
          number: spell(lacking),
        }),
    ]);
  return { phase: "confirm", topic: `confirm ${leader.storeId} ${index}`, storeId: risen.storeId, entry, say };
}

function commit(was: Peer, is: Peer, cluster: Cluster): Fact | undefined {
  const entry = findEntry(is, is.commit);
  if (!entry) return undefined;
  const { index, term } = entry;
  if (is.role !== Role.LEADER) {
    // Its log may still have another entry there, which its next write replaces.
    if (findEntry(findPeerOn(cluster, is.leader, is.regionId), index)?.term !== term) return undefined;
    const say: Fact["say"] = ({ count, stores }) =>
      tn(
        count,
        "{stores} hears from the leader that {entry} is committed, and applies it.",
        "{stores} hear from the leader that {entry} is committed, and apply it.",
        { stores, entry: nameEntry(entry) },
      );
    return { phase: "learn", topic: `learn ${topicOf(entry)}`, entry, say };
  }
  const say: Fact["say"] = ({ stores }) => {
    const values = { store: stores, entry: nameEntry(entry) };
    const { reason, change } = decideByDisks(cluster, is, entry);
    if (reason === "all") return t("The changed rule needs every voter, and they all have {entry} now. So {store} commits it.", values);
    if (reason === "older term" && change)
      return t("{store} commits {entry}, which is from an older term. Only the changed rule allows that.", values);
    if (reason === "no majority" && mayCommitWithoutMajority(cluster.config?.bugs))
      return t("{store} commits {entry}, which no majority has on disk. Only the changed rule allows that.", values);
    if (reason !== "majority" || isHiddenBySnapshot(cluster, is.regionId, entry)) return t("{store} commits {entry}.", values);
    return (findEntry(is, was.commit + 1)?.term ?? term) < term
      ? t("A majority has {entry}, which is from {store}'s own term. So {store} commits it, and all entries before it.", values)
      : t("A majority has {entry}, which is from {store}'s own term. So {store} commits it.", values);
  };
  return { phase: "commit", topic: `commit ${is.storeId}`, entry, isCause: true, say };
}

/** The user's own commands. */
export function clientFact({ event: { kind, group, context }, before, after, regionId }: Change): Fact | undefined {
  const operation = group === "client" && after.operations.findLast(({ id }) => id === context.operation?.id);
  if (!operation) return undefined;
  const { id, request, response, toStore } = operation;
  // The steps of a move would seem to be about the region on the stage. The balance has its own captions.
  if (request.admin && after.balance?.moves.some((m) => m.regionId === request.header?.regionId && Number(m.regionId) !== regionId))
    return undefined;
  const command = shorten(formatRequest(request), quotedLengthMax);
  if (kind === "operationSent") return retry(operation, before, command);
  if (!response)
    return {
      phase: "request",
      topic: `ask ${id}`,
      isMinor: true,
      say: () => t("The client sends “{command}”, and waits for an answer.", { command }),
    };
  const say = (): string => {
    const error = response.header?.error;
    // A client that knows the outcome may have had refusals as answers.
    if (error?.reason.case === "timeout" && error.outcome === Outcome.MAY_APPLY)
      return t("The client gives up on “{command}”: it never got an answer.", { command });
    const missed = findMissedWrite(operation, after.operations, false)?.value;
    const answer = shorten(describeResponse(response, after.peerStores).text, 3 * quotedLengthMax);
    return joinSentences([
      withFullStop(
        toStore > 0 && !error
          ? t("{store} answers “{command}”: {answer}", { store: storeName(toStore), command, answer })
          : t("“{command}” ends with: {answer}", { command, answer }),
      ),
      missed && t("That is stale: {value} was already confirmed.", { value: formatBytes(missed, quotedLengthMax) }),
    ]);
  };
  // An answer must not take the place of the broken guarantee that it comes with.
  return { phase: after.violations.length > 0 ? "commit" : "answer", topic: `answer ${id}`, say };
}

/** The client sends a command that a store has had before. Without this fact, a lost entry would seem to come back by itself. */
function retry({ id, toStore, triedStore, request }: Operation, before: Cluster, command: string): Fact | undefined {
  const was = before.operations.findLast((operation) => operation.id === id);
  if (!was || toStore === 0) return undefined;
  const region = request.header?.regionId ?? 0n;
  const hasMoved = was.request.header?.regionId !== region && (was.toStore > 0 || was.triedStore !== undefined);
  if (!hasMoved && !triedStore) return undefined;
  const say = (): string => {
    const values = { command, region, store: storeName(toStore), triedStore: storeName(triedStore ?? 0) };
    return hasMoved
      ? t("The key is now in region {region}, so the client sends “{command}” again, to {store}.", values)
      : t("The client has no result from {triedStore}, so it sends “{command}” again, to {store}.", values);
  };
  return { phase: "request", topic: `retry ${id}`, say };
}

/**
 * Reports whether a leader's new entry is the client's second attempt at the same store, which has no event of its own. The log then has
 * the command more often in this term than the client was given it.
 */
function isRetryAtLeader({ storeId, entries }: Peer, { term, description }: Entry, { operations, config }: Cluster): boolean {
  if (!hasSeed(config) || operations.at(-1)?.id !== operations.length) return false;
  const given = operations.filter(({ request }) => formatRequest(request) === description);
  const isOpen = given.some(({ anyStore, response, toStore }) => anyStore && !response && toStore === storeId);
  return isOpen && entries.filter((entry) => entry.term === term && entry.description === description).length > given.length;
}
