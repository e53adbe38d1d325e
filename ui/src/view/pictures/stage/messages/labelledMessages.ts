/** Which messages have a label. The others are shapes. */
import { isRoutine } from "../../../../model/decisions/routine";
import type { Recent } from "../../../../model/eventLog/recent";
import type { Cluster, Message } from "../../../../model/state/state";
import { isVoteRequest } from "../../../../model/words/describe";
import type { Wordings } from "../../../../model/words/labels/label";
import { labelMessage } from "../../../../model/words/labels/messageLabels";
import { HoldReason } from "../../../../pb/sessionpb/v1/event_pb";
import { messageShape } from "./messageShape";

export interface MessageLabel {
  readonly message: Message;
  readonly wordings: Wordings;
}

export interface MessageContext {
  readonly cluster: Cluster;
  readonly recent: Recent;
  /** A question is open, which an answer or the news of a commit could give away. */
  readonly isAsking: boolean;
  /** A lesson is about the messages, so heartbeats are the point if there are no others. */
  readonly isAboutMessages: boolean;
}

/** One for each other store of the largest cluster. */
const labelsMax = 8;
const labelsInCrowd = 2;

const isHeld = ({ holdReason }: Message): boolean => holdReason !== HoldReason.UNSPECIFIED;
export const isHeldByUser = ({ holdReason }: Message): boolean => holdReason === HoldReason.USER;
const isRequest = (message: Message): boolean => isVoteRequest(message) || message.entryTerms.length > 0;

/** What the user has interfered with comes first, then refusals, then requests. */
function rankOf(message: Message): number {
  if (isHeldByUser(message) || message.delayed) return 0;
  if (message.reject) return 1;
  return isHeld(message) ? 4 : isRequest(message) ? 2 : 3;
}

/** The message that matters most comes first. */
export function listMessageLabels(
  messages: readonly Message[],
  { cluster, recent, isAsking, isAboutMessages }: MessageContext,
): MessageLabel[] {
  // What another program's messages mean is only partly known, and the marks of the evidence have their place.
  if (cluster.stores.at(0)?.inferred) return [];
  const told = isAsking ? messages.filter(isRequest) : messages;
  const news = told.filter((message) => isHeldByUser(message) || !isRoutine(cluster, message));
  const wanted = news.length === 0 && isAboutMessages ? told : news;
  return wanted
    .toSorted((a, b) => rankOf(a) - rankOf(b) || a.dueMicros - b.dueMicros)
    .slice(0, wanted.length > labelsMax ? labelsInCrowd : labelsMax)
    .map((message) => ({ message, wordings: labelMessage(cluster, message, recent.refusals.get(message.id)) }));
}

/** The name of a colour of the palette. */
export function colourOf({ type, reject }: Message): string {
  const { colour } = messageShape(type);
  return reject ? "bad" : colour === "other" ? "faint" : colour;
}
