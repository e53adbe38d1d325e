/** What a message says, in a word or two. */
import { t, tc } from "../../../i18n";
import { SnapshotSignal } from "../../../pb/sessionpb/v1/event_pb";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { lastIndexOf } from "../../decisions/append";
import type { Refusal } from "../../eventLog/reaction";
import { findEntry, findPeerOn } from "../../state/regions";
import { reversalBehind } from "../../state/reversal";
import type { Cluster, Message } from "../../state/state";
import { isSnapshotProbe, messageKindLabel } from "../describe/messages";
import { shortStoreName } from "../describe/names";
import { asRemark } from "../format";
import { bareChip, entryChip, numberEntries, plain, withMore, type Wordings } from "./label";

/** cluster: a state in which the message is in flight. refusal: why it refuses, if that is known. */
export function labelMessage(cluster: Cluster, message: Message, refusal?: Refusal): Wordings {
  const wordings = labelContent(cluster, message, refusal);
  if (!reversalBehind(message)) return wordings;
  // Without this word, it would contradict the vote beside its sender.
  const reversed = asRemark(tc("a vote", "reversed"));
  return wordings.flatMap(([line]) => [[[...line, reversed]], [line, [reversed]]]);
}

function labelContent(cluster: Cluster, message: Message, refusal: Refusal | undefined): Wordings {
  const term = t("term {term}", { term: message.term });
  switch (message.type) {
    case MessageType.VOTE:
      return [...withMore(t("vote for me?"), term), ...plain(t("vote?"))];
    case MessageType.PRE_VOTE:
      return [...withMore(t("would you vote?"), term), ...plain(t("pre-vote?"))];
    case MessageType.VOTE_RESPONSE:
      return message.reject ? refuse(refusal, t("no vote from me")) : plain(t("yes, my vote"), tc("answer of a store", "yes"));
    case MessageType.PRE_VOTE_RESPONSE:
      return message.reject ? refuse(refusal, t("would not vote")) : plain(t("yes, I would vote"), t("I would"));
    case MessageType.APPEND:
      return labelAppend(cluster, message);
    case MessageType.APPEND_RESPONSE:
      return labelAppendResponse(message, refusal);
    case MessageType.HEARTBEAT:
      if (message.readContext) return withMore(t("do I still lead?"), t("for a read"));
      return bringsCommit(cluster, message) ? labelCommit(message) : withMore(t("heartbeat"), term);
    case MessageType.HEARTBEAT_RESPONSE:
      return message.readContext ? plain(t("yes, you lead"), tc("answer of a store", "yes")) : plain(t("heartbeat ok"));
    case MessageType.SNAPSHOT:
      return labelSnapshot(message);
    case MessageType.SNAPSHOT_ACK:
      return plain(describeAcknowledgement(message));
    case MessageType.TIMEOUT_NOW:
      return plain(t("start an election now"), t("take over"));
    default:
      return plain(messageKindLabel(message));
  }
}

function refuse(refusal: Refusal | undefined, otherwise: string): Wordings {
  const no = tc("answer of a store", "no");
  const reason = refusal && describeReason(refusal);
  return reason ? [[[t("no:"), reason]], [[t("no:")], [reason]], [[no]]] : plain(otherwise, no);
}

/** "log is behind". "" if the rule that decides is not known. */
export function describeReason({ request, reason }: Refusal): string {
  const entry = numberEntries(request.index);
  switch (reason.rule) {
    case "vote-term":
    case "append-term":
      return t("it is term {term}", { term: reason.currentTerm });
    case "one-vote":
      return t("voted for {store}", { store: shortStoreName(reason.votedFor) });
    case "loyalty":
      return t("follows {store}", { store: shortStoreName(reason.leader) });
    case "up-to-date":
      return reason.logs?.paperAccepts ? t("changed rule") : t("log is behind");
    case "previous-entry":
      return reason.ownTerm === undefined ? t("lacks {entry}", { entry }) : t("{entry} differs", { entry });
    case "keep-committed":
      return "";
  }
}

function bringsCommit(cluster: Cluster, { to, regionId, commit }: Message): boolean {
  return commit > (findPeerOn(cluster, to, regionId)?.commit ?? 0);
}

function labelCommit({ commit }: Message): Wordings {
  const entry = numberEntries(commit);
  return plain(t("{entry} is committed", { entry }), t("commit {entry}", { entry }));
}

function labelAppend(cluster: Cluster, message: Message): Wordings {
  const { index, commit, entryTerms, from, regionId } = message;
  const append = tc("message", "append");
  const term = entryTerms.at(-1);
  if (term === undefined) {
    // The logs of an etcd cluster do not show what an append contains.
    if (index === 0) return plain(append);
    const isAboutCommit = commit === index || (commit < index && bringsCommit(cluster, message));
    return isAboutCommit ? labelCommit(message) : plain(t("do you have {entry}?", { entry: numberEntries(index) }));
  }
  const bare = bareChip({ index: lastIndexOf(message), term }, index + 1);
  // A message has only the terms of its entries. The sender may have replaced them since.
  const sender = findPeerOn(cluster, from, regionId);
  const entry = entryTerms.length === 1 ? findEntry(sender, index + 1) : undefined;
  const chip = entry?.term === term ? entryChip(entry) : bare;
  return [[[append, chip]], [[append], [chip]], [[chip]], [[bare]]];
}

function labelAppendResponse({ index, reject, term }: Message, refusal: Refusal | undefined): Wordings {
  const entry = numberEntries(index);
  if (reject) return refuse(refusal, t("no match at {entry}", { entry }));
  if (index > 0) return plain(t("has {entry}", { entry }));
  return refusal ? refuse(refusal, "") : plain(t("it is term {term}", { term }));
}

function labelSnapshot(message: Message): Wordings {
  const { snapshotIndex, chunk, lastChunk } = message;
  if (isSnapshotProbe(message) || snapshotIndex === 0) return plain(messageKindLabel(message));
  const upTo = t("snapshot to {entry}", { entry: numberEntries(snapshotIndex) });
  // The receiver's figure and the map show how much has arrived. A second percentage here would be ahead of theirs.
  if (lastChunk && chunk <= 1) return plain(upTo, t("snapshot"));
  return [[[upTo], [lastChunk ? t("last chunk") : t("chunk {chunk}", { chunk })]], ...plain(upTo, t("snapshot"))];
}

function describeAcknowledgement(message: Message): string {
  const { reject, lastChunk, chunk, snapshotSignal } = message;
  if (reject) return t("refuses the snapshot");
  if (lastChunk) return t("has the snapshot");
  if (snapshotSignal === SnapshotSignal.BUSY) return t("busy, wait");
  return chunk > 1 ? t("send chunk {chunk}", { chunk }) : t("snapshot reply");
}
