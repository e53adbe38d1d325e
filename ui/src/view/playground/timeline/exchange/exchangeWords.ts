/** What the message diagram says: its title, the labels of its arrows, and what it cannot show. */
import { t, tc } from "../../../../i18n";
import { shorten } from "../../../../model/state/bytes";
import { hasGaps } from "../../../../model/state/origin";
import { formatRequest } from "../../../../model/state/requests";
import { describeResponse, messageKindLabel, storeName } from "../../../../model/words/describe";
import { formatDuration, joinFacts, joinSentences, withDetail, withRemark } from "../../../../model/words/format";
import { findLeader, listPeers, listRegions } from "../../../../model/state/regions";
import type { Cluster, Message } from "../../../../model/state/state";
import { MessageType } from "../../../../pb/sessionpb/v1/fault_pb";
import { clientId, type Arrow, type Exchange, type Milestone } from "./exchange";

/** The two lines above arrows. */
export interface Label {
  readonly name: string;
  readonly detail: string;
}

const commandLengthMax = 48;

export const laneName = (id: number): string => (id === clientId ? t("Client") : storeName(id));

export function labelArrow({ content }: Arrow, cluster: Cluster): Label {
  switch (content.kind) {
    case "request":
      return { name: tc("of a client", "command"), detail: formatRequest(content.operation.request) };
    case "response":
      return { name: tc("to a command", "outcome"), detail: describeResponse(content.response, cluster.peerStores).text };
    case "message":
      return labelMessage(content.message, content.isAboutCommit);
  }
}

function labelMessage(message: Message, isAboutCommit: boolean): Label {
  const { type, term, index, commit, entryTerms } = message;
  const name = messageKindLabel(message);
  switch (type) {
    case MessageType.PRE_VOTE_RESPONSE:
      return { name: tc("a response", "pre-vote"), detail: labelVote(message) };
    case MessageType.VOTE_RESPONSE:
      return { name: tc("a response", "vote"), detail: labelVote(message) };
    case MessageType.APPEND:
      return { name, detail: isAboutCommit ? t("commit {commit}", { commit }) : labelEntries(index + 1, index + entryTerms.length) };
    case MessageType.APPEND_RESPONSE:
      return { name: tc("kind of message", "response"), detail: labelAppendResponse(message) };
    case MessageType.HEARTBEAT:
      return { name, detail: t("confirms a read") };
    case MessageType.HEARTBEAT_RESPONSE:
      return { name: tc("kind of message", "response"), detail: t("term {term}", { term }) };
    default:
      return { name, detail: t("term {term}", { term }) };
  }
}

function labelVote({ reject, reversalOf }: Message): string {
  const answer = reject ? tc("a vote", "refused") : tc("a vote", "granted");
  return reversalOf ? withRemark(answer, tc("a vote", "reversed")) : answer;
}

function labelEntries(first: number, last: number): string {
  return first === last ? t("entry {index}", { index: first }) : t("entries {first}–{last}", { first, last });
}

function labelAppendResponse({ reject, index, term }: Message): string {
  if (reject) return tc("property of a message", "rejected");
  return index > 0 ? t("has entry {index}", { index }) : t("already in term {term}", { term });
}

export function labelMilestone({ kind, number }: Milestone): string {
  return kind === "leads" ? tc("a store", "leads") : t("commits {index}", { index: number });
}

/** "S1 → S2: vote request, term 2 (lost)". */
export function describeArrow(arrow: Arrow, { name, detail }: Label): string {
  const text = withDetail(`${laneName(arrow.from)} → ${laneName(arrow.to)}`, joinFacts([name, detail]));
  if (arrow.end === "replaced") return withRemark(text, tc("a message", "replaced"));
  return arrow.end === "lost" ? withRemark(text, tc("a message", "lost")) : text;
}

/** Says how it stands at the instant of the cluster. */
export function titleOf(exchange: Exchange, cluster: Cluster): string {
  const title = exchange.subject.kind === "election" ? titleOfElection(exchange, cluster) : titleOfCommand(exchange, cluster.seq);
  return listRegions(cluster).length > 1 ? withRemark(title, t("region {region}", { region: exchange.regionId })) : title;
}

function titleOfElection({ milestones, beganMicros }: Exchange, cluster: Cluster): string {
  const win = milestones.findLast((milestone) => milestone.seq <= cluster.seq);
  if (!win) return hasGaps(cluster) ? t("Latest election") : t("Latest election: no winner so far");
  const values = { store: storeName(win.storeId), term: win.number };
  // Its beginning may be among the events that were left out.
  if (hasGaps(cluster)) return t("Latest election: {store} wins term {term}", values);
  const duration = formatDuration(win.micros - beganMicros);
  return t("Latest election: {store} wins term {term} after {duration}", { ...values, duration });
}

function titleOfCommand({ subject, arrows, beganMicros }: Exchange, seq: number): string {
  const command = subject.kind === "command" ? shorten(formatRequest(subject.operation.request), commandLengthMax) : "";
  const response = arrows.find(({ content, sentSeq }) => content.kind === "response" && sentSeq <= seq);
  if (!response) return t("Latest command: {command}", { command });
  return t("Latest command: {command}, ended after {duration}", { command, duration: formatDuration(response.sentMicros - beganMicros) });
}

/** What the diagram lacks, and what to do about that; "" if it is complete. */
export function noteOn(exchange: Exchange, cluster: Cluster): string {
  const { subject, arrows, hasGaps, isCutOff } = exchange;
  return joinSentences([
    subject.kind === "command" && arrows.length === 0 && t("No store has received this command so far."),
    hasGaps && t("The cluster was too busy to report every event, so arrows may be missing. Reduce the load to see all of them."),
    hasMissedElection(exchange, cluster) &&
      t("There was a later election, whose messages were not reported. The next one will be drawn if the cluster is not too busy."),
    isCutOff && t("Only the beginning is drawn. The timeline has the rest."),
  ]);
}

function hasMissedElection({ subject, arrows, regionId }: Exchange, cluster: Cluster): boolean {
  const terms = arrows.map(({ content }) => (content.kind === "message" ? content.message.term : 0));
  return subject.kind === "election" && (findLeader(cluster, regionId)?.term ?? 0) > Math.max(...terms);
}

/** Why there is no diagram, and how to get one. */
export function explainAbsence(cluster: Cluster, regionId: number, hasReplays: boolean): string {
  const leader = findLeader(cluster, regionId);
  if (listPeers(cluster, regionId).length === 1)
    return t("This region has one store, which sends no messages. Send a command to see it here.");
  if (!leader) return t("The messages of the next election or command will be drawn here.");
  const values = { store: storeName(leader.storeId), term: leader.term };
  return joinSentences([
    t("{store} leads term {term}, but this page does not have the messages of that election.", values),
    hasReplays && t("The list of events offers a replay of it."),
    t("The next command or election will be drawn here: write a value, or transfer the leadership."),
  ]);
}
