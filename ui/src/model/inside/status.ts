/** Where a store is in its loop, and what it does or waits for there: as a sentence, and as a picture that needs no words. */
import { t } from "../../i18n";
import { Role, type Event } from "../../pb/sessionpb/v1/event_pb";
import type { MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { countedVoters, decideCommit } from "../decisions/commit";
import { storeName } from "../words/describe";
import { votersAll } from "../state/members";
import type { Peer, Store } from "../state/state";
import { isInput, sendingPart, type Input, type Loop } from "./loop";
import type { PartName } from "./parts";
import type { InsideInstant } from "./round";
import { entry, type EntrySpan } from "./rows";

export type IconName = PartName | "hourglass" | "closed" | "arrow" | "tick" | "client" | "answer" | "done" | "failed" | "paused";

export type Glyph =
  | EntrySpan
  | { readonly kind: "icon"; readonly name: IconName }
  | { readonly kind: "message"; readonly type: MessageType }
  | { readonly kind: "voter"; readonly storeId: number; readonly agrees: boolean };

export interface Status {
  /** null: the loop does not run, or does not report where it is. */
  readonly at: PartName | null;
  readonly sentence: string;
  readonly picture: readonly Glyph[];
  /** What the store carries round its loop. */
  readonly carried?: Glyph;
}

const messagesMax = 4;
const votersMax = 9;
const icon = (name: IconName): Glyph => ({ kind: "icon", name });
const message = ({ type }: { readonly type: MessageType }): Glyph => ({ kind: "message", type });
const heldMessages = ({ ready }: Loop): Glyph[] =>
  (ready?.afterSync.items ?? [])
    .filter((m) => !m.isSent)
    .slice(0, messagesMax)
    .map(message);

/** The store once it has done all that it can at this instant. */
export function waitingStatus(instant: InsideInstant): Status {
  const { store, loop, missing } = instant;
  const names = { store: storeName(store.id) };
  if (store.outOfReach || (store.up && missing === "foreign"))
    return { at: null, sentence: t("{store} does not report what it waits for.", names), picture: [] };
  if (!store.up) return { at: null, sentence: t("{store} is down. Only its disk remains.", names), picture: [icon("failed")] };
  const write = store.writes.at(-1);
  if (store.paused) {
    const picture = [...loop.queued.items.slice(0, messagesMax).map(inputGlyph), icon("paused")];
    return { at: write ? "disk" : "inputs", sentence: t("{store} is paused, and takes no input.", names), picture };
  }
  if (!write)
    return (
      awaitedAnswers(instant) ?? {
        at: "inputs",
        sentence: t("{store} waits for an input.", names),
        picture: [icon("hourglass"), icon("inputs")],
      }
    );
  const log = write.logs.find((l) => l.firstIndex > 0);
  const applied = loop.ready?.applyStates.items.at(0);
  const carried = log ? entry(store, log.regionId, log.lastIndex) : applied && entry(store, applied.regionId, applied.index);
  const held = heldMessages(loop);
  return {
    at: "disk",
    sentence:
      held.length > 0
        ? t("{store} waits for its disk, and so do its messages.", names)
        : applied && !write.mustSync
          ? t("{store} waits for its disk to write what it has applied.", names)
          : t("{store} waits for its disk.", names),
    picture: [icon("hourglass"), icon("disk"), ...(held.length > 0 ? [icon("closed"), ...held] : [])],
    carried,
  };
}

/** The loop takes any input meanwhile, but only answers bring the peer further. */
function awaitedAnswers({ store, regionId, loop }: InsideInstant): Status | undefined {
  const names = { store: storeName(store.id) };
  for (const peer of store.peers.toSorted((a, b) => Number(b.regionId === regionId) - Number(a.regionId === regionId))) {
    const { role, lastIndex: index } = peer;
    if (votersAll(peer.region).every((id) => id === store.id)) continue;
    if (role === Role.CANDIDATE || role === Role.PRE_CANDIDATE) {
      const sentence = role === Role.CANDIDATE ? t("{store} waits for votes.", names) : t("{store} waits for pre-votes.", names);
      return { at: "inputs", sentence, picture: tally(peer, peer.votes) };
    }
    if (role !== Role.LEADER || index <= peer.commit) continue;
    const agreed = countedVoters(peer, index);
    if (decideCommit(peer, peer.term, agreed).commits) continue;
    return {
      at: "inputs",
      sentence: t("{store} waits for other stores to confirm entry {index}.", { ...names, index }),
      picture: tally(peer, agreed),
      carried: entry(store, peer.regionId, index),
    };
  }
  if (!loop.waiting.items.some((c) => c.awaits === "quorum")) return undefined;
  const sentence = t("{store} waits for other stores to confirm a read.", names);
  return { at: "inputs", sentence, picture: [icon("hourglass"), icon("answer"), icon("answer")] };
}

function tally({ region }: Peer, agreed: readonly number[]): Glyph[] {
  const voters = votersAll(region).slice(0, votersMax);
  return [icon("hourglass"), ...voters.map((storeId): Glyph => ({ kind: "voter", storeId, agrees: agreed.includes(storeId) }))];
}

/** The store in the very instant of an event of its own; undefined if it only waits. */
export function workingStatus(instant: InsideInstant): Status | undefined {
  const { cluster, store, round, loop, missing } = instant;
  const event = round.events.at(-1);
  if (!store.up || store.paused || store.writes.length > 0 || missing === "foreign" || !event || !round.isCurrent) return undefined;
  if (Number(event.timeMicros) < cluster.timeMicros) return undefined;
  const names = { store: storeName(store.id) };
  if (loop.isBuilding && event.body.case !== "applied") return passing("ready", t("{store} collects the work of its peers.", names));
  if (isInput(event)) return loop.input ? inputStatus(store, loop.input) : undefined;
  return eventStatus(instant, event);
}

function eventStatus(instant: InsideInstant, { body }: Event): Status | undefined {
  const { store, loop } = instant;
  const names = { store: storeName(store.id) };
  switch (body.case) {
    case "roleChanged":
      return passing("peers", t("The peer of {store} changes its state.", names));
    case "committed": {
      const cell = entry(store, Number(body.value.regionId), Number(body.value.index));
      return passing("peers", t("{store} now knows that entry {index} is committed.", { ...names, index: cell.index }), cell);
    }
    case "applied": {
      const cell = entry(store, Number(body.value.regionId), Number(body.value.index));
      return passing("apply", t("{store} applies entry {index} while it builds the Ready.", { ...names, index: cell.index }), cell);
    }
    case "messageSent": {
      const sent = body.value.message!;
      const sentence = t("{store} sends a message to {receiver}.", { ...names, receiver: storeName(Number(sent.toStore)) });
      return passing(sendingPart(sent.type, loop.ready), sentence, message(sent));
    }
    case "written":
    case "synced": {
      const held = heldMessages(loop).at(0);
      if (held) return passing("held", t("The disk is done, so {store} may send the rest.", names), held);
      const awaited = awaitedAnswers(instant);
      if (awaited) return { ...awaited, at: "advance", sentence: t("{store} calls Advance, and then waits for other stores.", names) };
      return passing("advance", t("The disk is done, so {store} calls Advance.", names), icon("done"));
    }
    case "operationEnded": {
      const carried = icon(body.value.response?.header?.error ? "failed" : "done");
      const sentence = t("{store} calls the callback, which answers the client.", names);
      return { at: "callbacks", sentence, picture: [carried, icon("arrow"), icon("client")], carried };
    }
    default:
      return undefined;
  }
}

function inputStatus({ id }: Store, input: Input): Status {
  const names = { store: storeName(id) };
  const sentence =
    input.kind === "message"
      ? t("{store} takes a message from {sender}.", { ...names, sender: storeName(input.message.from) })
      : input.kind === "command"
        ? t("{store} takes a command with its callback.", names)
        : input.kind === "tick"
          ? t("{store} takes a base tick.", names)
          : t("The election timer of {store} is made to fire.", names);
  return passing("inputs", sentence, inputGlyph(input));
}

function inputGlyph(input: Input): Glyph {
  return input.kind === "message" ? message(input.message) : icon(input.kind === "command" ? "client" : "tick");
}

function passing(at: PartName, sentence: string, carried?: Glyph): Status {
  return { at, sentence, picture: carried ? [carried, icon("arrow"), icon(at)] : [icon(at)], carried };
}
