/** The captions about single messages: confirmations, refusals, the round of a read, and losses. */
import { isJoint, quorum, voters } from "../../src/model/state/members";
import { findEntry } from "../../src/model/state/regions";
import type { Message, Peer } from "../../src/model/state/state";
import { Role } from "../../src/pb/sessionpb/v1/event_pb";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { count, each, forms, hasNamed, id, needsAll, type CaptionContext, type Test } from "./captionContext";
import { parseStores } from "./forms";

/** Reports whether a store's confirmation of the named entry has been delivered to its leader, or was counted when the viewer joined. */
function hasConfirmed(store: number, leader: Peer, c: CaptionContext): boolean {
  const { index } = c.named;
  const joined = c.peer(leader.storeId, c.start);
  if (joined?.term === leader.term && joined.progress.some(({ storeId, match }) => storeId === store && match >= index)) return true;
  return c.has(({ event: { kind, message: m } }) => {
    const isConfirmation = kind === "messageDelivered" && m?.type === MessageType.APPEND_RESPONSE && !m.reject;
    return isConfirmation && m.from === store && m.to === leader.storeId && m.term === leader.term && m.index >= index;
  }, Infinity);
}

/** The store has refused an append of the leader in the second placeholder. The test gets that append, and the log that it met. */
const refusesAppend =
  (test: (append: Message, receiver: Peer, numbers: readonly number[]) => boolean): Test =>
  ({ event: { message: reply } }, [leader, ...args], c) => {
    if (reply?.type !== MessageType.APPEND_RESPONSE || !reply.reject || reply.to !== id(leader)) return false;
    return c.has(({ event: { kind, message: m }, was }) => {
      const isAppend = kind === "messageDelivered" && m?.type === MessageType.APPEND && m.from === reply.to && m.to === reply.from;
      return isAppend && m.index === reply.index && was && test(m, was, args.map(Number));
    }, Infinity);
  };

export const replyForms = [
  forms("{stores} confirm[s|] entry {n}.", ([stores, index], c) =>
    c.has(({ event, is }) => {
      const isLeader = event.kind === "progressChanged" && is?.role === Role.LEADER;
      return isLeader && hasNamed(is, index, c) && parseStores(stores).every((store) => hasConfirmed(store, is, c));
    }),
  ),
  forms("{store} needs {…} more confirmation[|s] to commit it.", ([store, lacking], c) =>
    c.has(({ event, is, after }) => {
      if (event.kind !== "progressChanged" || is?.storeId !== id(store) || isJoint(is.region) || needsAll(c)) return false;
      const then = c.through(after);
      const ids = voters(is.region);
      const got = ids.filter((voter) => (voter === is.storeId ? is.syncedIndex >= c.named.index : hasConfirmed(voter, is, then)));
      return is.term === c.named.term && is.commit < c.named.index && got.length + count(lacking) === quorum(ids.length);
    }),
  ),
  each(
    "{stores} refuse[s|] {store}'s append.",
    "messageSent",
    refusesAppend(() => true),
  ),
  each(
    "{stores} refuse[s|] {store}'s append: [it lacks|they lack] entry {n}, which must come first.",
    "messageSent",
    refusesAppend((append, receiver, [index]) => append.index === index && receiver.lastIndex < index),
  ),
  each(
    "{stores} refuse[s|] {store}'s append: [its|their] entry {n} is from term {n}, and the leader's from term {n}.",
    "messageSent",
    refusesAppend((append, receiver, [index, ownTerm, term]) => {
      const actual = findEntry(receiver, index)?.term ?? receiver.snapshotTerm;
      return append.index === index && append.logTerm === term && actual === ownTerm && ownTerm !== term;
    }),
  ),
  each("Before {store} answers the read, it asks the others whether it still leads.", "messageSent", ({ event: { message: m }, after }) => {
    const isAsked = after.operations.some(({ toStore, response }) => toStore === m?.from && !response);
    return isAsked && m?.type === MessageType.HEARTBEAT && m.readContext;
  }),
  each(
    "{stores} repl[ies|y] that [it|they] still follow[s|] {store}.",
    "messageSent",
    ({ event: { message: m } }, [leader]) => m?.type === MessageType.HEARTBEAT_RESPONSE && m.readContext && m.to === id(leader),
  ),
];

/** For each store, a message that passes the test has been lost. */
const areLost = (stores: string, c: CaptionContext, test: (message: Message, store: number) => boolean): boolean =>
  parseStores(stores).every((store) =>
    c.has(({ event: { kind, message } }) => kind === "messageLost" && message && !message.reject && test(message, store)),
  );

export const lossForms = [
  forms("{store}'s request is lost on its way to {stores}.", ([candidate, stores], c) =>
    areLost(
      stores,
      c,
      (m, store) => [MessageType.VOTE, MessageType.PRE_VOTE].includes(m.type) && m.from === id(candidate) && m.to === store,
    ),
  ),
  forms("The vote[|s] of {stores} for {store} [is|are] lost.", ([stores, candidate], c) =>
    areLost(stores, c, (m, store) => m.type === MessageType.VOTE_RESPONSE && m.from === store && m.to === id(candidate)),
  ),
  forms("Entry {n} is lost on its way to {stores}.", ([index, stores], c) =>
    areLost(stores, c, (m, store) => m.type === MessageType.APPEND && m.to === store && m.entryTerms[Number(index) - m.index - 1] > 0),
  ),
  forms("The confirmation[|s] of entry {n} from {stores} [is|are] lost.", ([index, stores], c) =>
    areLost(stores, c, (m, store) => m.type === MessageType.APPEND_RESPONSE && m.from === store && m.index === Number(index)),
  ),
];
