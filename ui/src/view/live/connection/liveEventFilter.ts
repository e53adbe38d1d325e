/** Which events the server of a live cluster sends. The state of every store is always sent. */
import { fromCore, t, tc, tn } from "../../../i18n";
import { isHeartbeat } from "../../../model/state/messageFate";
import { messagesLabel } from "../../../model/words/describe/messages";
import { storeName } from "../../../model/words/describe/names";
import { formatList, formatSeries } from "../../../model/words/format";
import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import type { EventFilterInit } from "../../../source/live/serverConnection";

export interface LiveEventFilter {
  /** null: all, including new ones. In ascending order. */
  readonly regions: readonly number[] | null;
  readonly stores: readonly number[] | null;
  /** In the order of messageTypes. */
  readonly hiddenTypes: readonly MessageType[];
  readonly ticks: boolean;
}

export const showEverything: LiveEventFilter = { regions: null, stores: null, hiddenTypes: [], ticks: true };

/** In the order in which the dialog lists them, grouped by purpose. */
export const messageTypes: readonly MessageType[] = [
  MessageType.APPEND,
  MessageType.APPEND_RESPONSE,
  MessageType.HEARTBEAT,
  MessageType.HEARTBEAT_RESPONSE,
  MessageType.STORE_HEARTBEAT,
  MessageType.PRE_VOTE,
  MessageType.PRE_VOTE_RESPONSE,
  MessageType.VOTE,
  MessageType.VOTE_RESPONSE,
  MessageType.TIMEOUT_NOW,
  MessageType.READ_INDEX,
  MessageType.READ_INDEX_RESPONSE,
  MessageType.SNAPSHOT,
  MessageType.SNAPSHOT_ACK,
  MessageType.CHECK_PEER,
  MessageType.PEER_GONE,
  MessageType.PEER_REMOVED,
  MessageType.HIBERNATE,
  MessageType.OTHER,
];

export const heartbeats = messageTypes.filter(isHeartbeat);
/** Beyond this number, items are counted instead of named. */
const namedMax = 4;

export function isUnfiltered({ regions, stores, hiddenTypes, ticks }: LiveEventFilter): boolean {
  return !regions && !stores && hiddenTypes.length === 0 && ticks;
}

/** Returns the filter with other message types hidden. */
export function withHiddenTypes(filter: LiveEventFilter, types: Iterable<MessageType>): LiveEventFilter {
  const out = new Set(types);
  return { ...filter, hiddenTypes: messageTypes.filter((type) => out.has(type)) };
}

export function filterToProto({ regions, stores, hiddenTypes, ticks }: LiveEventFilter): EventFilterInit {
  const ids = (list: readonly number[] | null) => (list ?? []).map(BigInt);
  return { regionIds: ids(regions), storeIds: ids(stores), excludeTypes: [...hiddenTypes], excludeTicks: !ticks };
}

/** Describes what is wrong with a filter in one sentence; empty if it is valid. */
export function validationError({ regions, stores }: LiveEventFilter): string {
  if (regions?.length === 0) return t("Select at least one region, or choose all regions.");
  if (stores?.length === 0) return t("Select at least one store, or choose all stores.");
  return "";
}

/** Turns the server's refusal of a filter into a sentence. */
export function describeRefusal(refusal: string): string {
  return t("The server refused the change: {reason}. The page shows the same events as before.", { reason: fromCore(refusal).replace(/[.。\s]+$/, "") });
}

/** "region 2 on S1, S3, without heartbeats", "everything except heartbeats and ticks", "everything". */
export function describeLiveFilter(filter: LiveEventFilter): string {
  const { regions, stores } = filter;
  const shown = regions ? formatRegions(regions) : tc("events", "everything");
  const events = stores ? t("{events} on {stores}", { events: shown, stores: formatStores(stores) }) : shown;
  const hidden = formatList(describeHidden(filter));
  if (!hidden) return events;
  return regions || stores ? t("{events}, without {hidden}", { events, hidden }) : t("everything except {hidden}", { hidden });
}

function formatRegions(ids: readonly number[]): string {
  if (ids.length === 1) return t("region {region}", { region: ids[0] });
  return ids.length > namedMax ? tn(ids.length, "{count} region", "{count} regions") : t("regions {regions}", { regions: formatList(ids.map(String)) });
}

function formatStores(ids: readonly number[]): string {
  return ids.length > namedMax ? tn(ids.length, "{count} store", "{count} stores") : formatSeries(ids.map(storeName));
}

function describeHidden({ hiddenTypes, ticks }: LiveEventFilter): string[] {
  const hidden: string[] = [];
  if (hiddenTypes.length === messageTypes.length) {
    hidden.push(t("messages"));
  } else {
    const allHeartbeats = heartbeats.every((type) => hiddenTypes.includes(type));
    const rest = allHeartbeats ? hiddenTypes.filter((type) => !isHeartbeat(type)) : hiddenTypes;
    if (allHeartbeats) hidden.push(t("heartbeats"));
    if (rest.length > namedMax) hidden.push(allHeartbeats ? tn(rest.length, "{count} other message type", "{count} other message types") : tn(rest.length, "{count} message type", "{count} message types"));
    else hidden.push(...rest.map(messageTypePlural));
  }
  if (!ticks) hidden.push(t("ticks"));
  return hidden;
}

/**
 * The plural of a type: "append responses". Leaders' heartbeats get a name that distinguishes them from all heartbeats.
 */
function messageTypePlural(type: MessageType): string {
  switch (type) {
    case MessageType.HEARTBEAT:
      return t("leaders' heartbeats");
    case MessageType.PEER_REMOVED:
      return t("commit notices");
    case MessageType.OTHER:
      return t("other messages");
    default:
      return messagesLabel(type);
  }
}
