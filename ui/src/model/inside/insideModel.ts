/** The inside of a store at one instant, as a value: what each part holds, in rows of text, and the path that is active. */
import { fromCore, msg, t, tc, tn } from "../../i18n";
import { LossReason } from "../../pb/sessionpb/v1/event_pb";
import type { RaftCommandRequest, RaftCommandResponse } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { describeResponse, displayRoleLabel, formatRequest, messageTypeLabel, storeName, storeNames } from "../describe";
import {
  cutText,
  formatBytes,
  formatCount,
  formatSeconds,
  formatSize,
  joinClauses,
  joinFacts,
  joinSentences,
  toSentence,
  withDetail,
} from "../format";
import { displayRole, type DisplayRole } from "../members";
import { describeKeyRange, findEntry, findPeer } from "../regions";
import type { Cluster, Store } from "../state";
import { envelope, type Callback, type Envelope, type Input, type Loop, type Outgoing, type Ready, type Some } from "./loop";
import { countMessages } from "./messageCounts";
import { partDescriptions, partNames, type PartName } from "./parts";
import type { Round } from "./round";
import { plainRow, rowText, sentence, spans, type Row, type Span } from "./rows";

/** Why the core's answer is missing. unavailable: the source is no simulation. foreign: its stores are another program's. */
export type Missing = "asking" | "failed" | "unavailable" | "foreign";

export interface InsideInstant {
  readonly cluster: Cluster;
  readonly store: Store;
  /** The region that the page shows. */
  readonly regionId: number;
  readonly round: Round;
  readonly loop: Loop;
  /** null: the loop is complete. */
  readonly missing: Missing | null;
}

export interface InsideModel {
  readonly storeId: number;
  readonly seq: number;
  readonly timeMicros: number;
  readonly role: DisplayRole;
  readonly missing: Missing | null;
  readonly rows: Readonly<Record<PartName, readonly Row[]>>;
  /** The parts that have worked in the latest round, in the order of partNames. */
  readonly active: readonly PartName[];
  /** The round began with a command, whose callback the peer has taken. */
  readonly isProposing: boolean;
}

const shownMax = { queued: 3, peers: 3, regions: 2, messageKinds: 3, applied: 2, keys: 3, callbacks: 4 };
/** Of inputs, peers and callbacks, if there is little room. */
const tightMax = 2;
const commandLengthMax = 48;
const valueLengthMax = 20;
const reasonLengthMax = 110;

export function insideModel(instant: InsideInstant): InsideModel {
  const { cluster, store, regionId, round, loop, missing } = instant;
  const active = new Set(store.paused ? [] : round.parts);
  const roundMicros = Number(round.events[0]?.timeMicros ?? -1);
  // A command that is sent to the same store again has no event.
  const isProposing = !store.paused && loop.input?.kind === "command" && (active.has("inputs") || loop.input.micros >= roundMicros);
  if (isProposing) active.add("inputs").add("peers");
  if (isProposing ? !missing : active.has("apply") && loop.waiting.items.some((c) => c.awaits === "advance")) active.add("callbacks");
  if (loop.isBuilding) active.add("ready");
  const rows = {
    inputs: inputRows(instant, active.has("inputs")),
    peers: peerRows(instant, active.has("inputs")),
    ready: readyRows(instant),
    network: networkRows(instant),
    disk: diskRows(instant),
    apply: applyRows(instant),
    callbacks: callbackRows(instant),
  };
  const role = displayRole(store, findPeer(store, regionId));
  return {
    storeId: store.id,
    seq: cluster.seq,
    timeMicros: cluster.timeMicros,
    role,
    missing,
    rows,
    active: partNames.filter((p) => active.has(p)),
    isProposing,
  };
}

/** For people who cannot see the picture. */
export function describePart({ rows }: InsideModel, part: PartName): string {
  const shown = rows[part].filter((row) => row.only !== "tight");
  const content = shown.reduceRight(
    (rest, row) => (row.isHeading ? joinSentences : joinClauses)([joinFacts(rowText(row).split("\n")), rest]),
    "",
  );
  return toSentence(withDetail(partDescriptions[part].title, content));
}

// Inputs and peers.

function inputRows({ store, round, loop }: InsideInstant, isActive: boolean): Row[] {
  const { input, queued } = loop;
  if (store.paused) {
    const cards = queued.items.slice(0, shownMax.queued).map((i): Row => ({ spans: inputSpans(i), card: "plain" }));
    return [plainRow(t("paused: inputs queue up"), "waiting"), ...withMore(cards, total(queued))];
  }
  const end = store.up ? undefined : round.events.at(-1)?.body;
  const current = isActive && store.up ? input : null;
  const card = (name: string, ...kinds: Input["kind"][]): Row =>
    current && kinds.includes(current.kind)
      ? { spans: inputSpans(current), card: "active" }
      : { ...plainRow(name, "muted"), card: "plain", only: current ? "roomy" : undefined };
  const stopName = tc("input of a store", "stop");
  const stop: Row = end?.case === "storeStopped" ? { ...plainRow(stopName), card: "active" } : card(stopName);
  const rows = [card(t("base tick"), "tick", "campaign"), card(t("raft message"), "message"), card(t("command"), "command"), stop];
  const begin = round.events[0]?.body;
  if (end?.case === "storeCrashed") rows.push(plainRow(t("crashed, with no time for a stop"), "bad"));
  else if (!store.up)
    rows.push(plainRow(shortReason(store.stoppedReason) || (store.outOfReach ? t("out of reach") : tc("store", "down")), "bad"));
  else if (current && begin?.case === "messageLost" && begin.value.reason === LossReason.REFUSED)
    rows.push(plainRow(t("refused: {reason}", { reason: shortReason(begin.value.detail) }), "bad"));
  else if (current && input?.isLate) rows.push(plainRow(t("its work waits for the next Ready"), "waiting"));
  return rows;
}

function inputSpans(input: Input): Span[] {
  switch (input.kind) {
    case "tick":
      return spans`${t("base tick")}`;
    case "campaign":
      return spans`${t("forced election timeout")}`;
    case "message": {
      const { type, from } = input.message;
      return spans`${symbol({ type })} ${t("{messageType} from {sender}", { messageType: messageTypeLabel(type), sender: storeName(from) })}`;
    }
    case "command":
      return sentence(msg("{command} with its callback"), { command: command(input.request) });
  }
}

function peerRows({ store, regionId, loop }: InsideInstant, isActive: boolean): Row[] {
  if (!store.up) return [plainRow(t("none while the store is down"), "muted")];
  const input = isActive ? loop.input : null;
  const target = input && input.kind !== "tick" ? input.regionId : 0;
  const rank = (id: number): number => (id === target ? 0 : id === regionId ? 1 : 2);
  const ranked = store.peers.toSorted((a, b) => rank(a.regionId) - rank(b.regionId)).slice(0, shownMax.peers);
  const { items: asleep, more: asleepUnnamed } = loop.hibernating;
  const cards = ranked.map((peer): Row => {
    const role = displayRole(store, peer);
    const hibernates = asleep.includes(peer.regionId);
    const isAwake = !hibernates && (asleepUnnamed === 0 || peer.regionId < asleep.at(-1)!);
    const name = `${t("region {region}", { region: peer.regionId })} · ${displayRoleLabel(role, peer.regionId)}`;
    const { elapsedTicks: elapsed, timeoutTicks } = peer.timer;
    const timer = hibernates
      ? t("hibernates")
      : tn(timeoutTicks, "timer {elapsed} of {count} tick", "timer {elapsed} of {count} ticks", { elapsed });
    const details = [
      t("term {term}, epoch {epoch}", { term: peer.term, epoch: `${peer.region.confVer}.${peer.region.version}` }),
      describeKeyRange(peer.region),
      ...(hibernates || (role !== "leader" && role !== "learner" && peer.timer.timeoutTicks > 0) ? [timer] : []),
    ];
    return {
      ...plainRow([name, ...(peer.uninitialized ? [] : details)].join("\n")),
      role,
      card: peer.regionId === target || (input?.kind === "tick" && isAwake) ? "active" : "plain",
    };
  });
  // Which peers are shown depends on the input, but not their order.
  const order = (row: Row): number => ranked[limited.indexOf(row)]?.regionId ?? Number.MAX_SAFE_INTEGER;
  const limited = withMore(cards, store.peers.length);
  const rows = limited.toSorted((a, b) => order(a) - order(b));
  if (target > 0 && !findPeer(store, target)) rows.push(plainRow(displayRoleLabel("none", target), "bad"));
  return rows.length > 0 ? rows : [plainRow(t("none yet"), "muted")];
}

// The Ready, and where its work goes.

function readyRows(instant: InsideInstant): Row[] {
  const { store, loop, missing } = instant;
  const { ready } = loop;
  if (!store.up) return [plainRow(t("none while the store is down"), "muted")];
  if (loop.isBuilding) return [plainRow(t("being collected from the peers"), "waiting")];
  if (!ready)
    return [
      missing
        ? missingRow(missing, t("No write was reported lately. Events do not show messages that wait."))
        : plainRow(t("none yet"), "muted"),
    ];
  const { atOnce, afterSync, batch } = ready;
  const rows = [
    ready.isAdvanced
      ? heading(missing ? t("the last batch, done:") : t("the last one, done:"), "muted")
      : heading(tc("a Ready", "in flight:"), "waiting"),
    ...batchRows(instant, ready),
  ];
  if (total(atOnce) > 0) rows.push(plainRow(t("send {messages} at once", { messages: countMessages(atOnce) })));
  if (total(afterSync) > 0) {
    // A planted bug sends them at once.
    const haveLeft = store.writes.length > 0 && afterSync.items.some((m) => m.isSent);
    rows.push(plainRow(describeHeld(countMessages(afterSync), batch, haveLeft)));
  }
  if (missing) rows.push(missingRow(missing, t("Events do not show messages that wait.")));
  return rows;
}

function describeHeld(messages: string, batch: Ready["batch"], haveLeft: boolean): string {
  if (!batch) return t("send {messages}, with no write to wait for", { messages });
  if (haveLeft)
    return batch.mustSync
      ? t("should hold {messages} for the sync", { messages })
      : t("should hold {messages} for the write", { messages });
  return batch.mustSync ? t("hold {messages} for the sync", { messages }) : t("hold {messages} for the write", { messages });
}

function batchRows({ cluster, store, regionId: shownRegionId }: InsideInstant, { batch, writes, applyStates }: Ready): Row[] {
  if (!batch) return [plainRow(t("nothing to write"))];
  const regionIds = [...new Set([...writes.items.map((w) => Number(w.regionId)), ...applyStates.items.map((a) => a.regionId)])];
  const rows = regionIds.slice(0, shownMax.regions).flatMap((regionId) => {
    const write = writes.items.findLast((w) => Number(w.regionId) === regionId);
    const applied = applyStates.items.find((a) => a.regionId === regionId);
    const ofRegion =
      regionIds.length > 1 || regionId !== shownRegionId ? [heading(t("for region {region}:", { region: regionId }), "muted")] : [];
    if (write && write.firstIndex > 0n) {
      const [firstEntry, lastEntry] = [write.firstIndex, write.lastIndex].map((index) =>
        entry(store, regionId, Number(index), batch.writeId > 0n ? undefined : 0),
      );
      const isOne = write.firstIndex === write.lastIndex;
      ofRegion.push({
        spans: isOne
          ? sentence(msg("write {entry}"), { entry: firstEntry })
          : sentence(msg("write {firstEntry} to {lastEntry}"), { firstEntry, lastEntry }),
      });
    }
    if (write) {
      const voter = cluster.peerStores.get(Number(write.vote));
      const vote =
        write.vote === 0n
          ? t("no vote")
          : voter
            ? t("vote {candidate}", { candidate: storeName(voter) })
            : t("vote for peer {peer}", { peer: write.vote });
      ofRegion.push(
        plainRow(t("write hard state: term {term}, {vote}, commit {commit}", { term: write.term, vote, commit: write.commit })),
      );
    }
    if (applied) ofRegion.push(plainRow(t("write applied state, up to index {index}", { index: applied.index })));
    return ofRegion;
  });
  if (regionIds.length > shownMax.regions) rows.push(plainRow(t("and more for other regions"), "muted"));
  return rows.length > 0 ? rows : [plainRow(t("write {size}", { size: formatSize(batch.sizeBytes) }))];
}

function networkRows({ store, round, loop, missing }: InsideInstant): Row[] {
  const { ready } = loop;
  const rows: Row[] = [];
  const add = (messages: readonly Envelope[], state: string, tone?: Row["tone"]): void => {
    for (const type of new Set(messages.map((m) => m.type))) {
      const to = [...new Set(messages.filter((m) => m.type === type).map((m) => m.to))].sort((a, b) => a - b);
      const text = t("{messageType} to {receivers}: {state}", { messageType: messageTypeLabel(type), receivers: storeNames(to), state });
      rows.push({ spans: spans`${symbol({ type })} ${text}`, tone });
    }
  };
  if (missing) {
    const sent = round.events.flatMap(({ body }) =>
      body.case === "messageSent" && body.value.message ? [envelope(body.value.message)] : [],
    );
    add(sent, tc("messages", "sent"));
  } else if (ready) {
    const { atOnce, afterSync, batch } = ready;
    const isWriting = batch !== null && (batch.writeId === 0n || store.writes.some((w) => w.id === Number(batch.writeId)));
    const sent = (list: Some<Outgoing>, isSent: boolean): Outgoing[] => list.items.filter((m) => m.isSent === isSent);
    if (isWriting) {
      add(sent(afterSync, false), batch.mustSync ? t("waits for the sync") : t("waits for the write"), "waiting");
      add(sent(afterSync, true), t("left too early"), "bad");
    } else {
      add(sent(afterSync, true), !batch ? tc("messages", "left") : batch.mustSync ? t("left after the sync") : t("left after the write"));
    }
    add(sent(atOnce, true), t("left at once"));
    add([...sent(atOnce, false), ...(isWriting ? [] : sent(afterSync, false))], t("about to leave"), "muted");
    if (atOnce.more + afterSync.more > 0) return [...rows.slice(0, shownMax.messageKinds), plainRow(t("and more"), "muted")];
  }
  if (rows.length > shownMax.messageKinds) return [...rows.slice(0, shownMax.messageKinds), plainRow(t("and more"), "muted")];
  return rows.length > 0 ? rows : [plainRow(missing ? t("nothing was sent just now") : t("nothing to send"), "muted")];
}

function diskRows({ cluster, store, regionId, round, missing }: InsideInstant): Row[] {
  const rows: Row[] = [];
  const write = store.writes.at(-1);
  const begin = round.events[0]?.body.case;
  if (write) {
    const size = formatSize(write.sizeBytes);
    rows.push(
      plainRow(
        write.written
          ? t("{size} written, not synced", { size })
          : write.mustSync
            ? t("writing {size}, then a sync", { size })
            : t("writing {size}, without a sync", { size }),
        "waiting",
      ),
    );
    const due = write.mustSync ? write.syncedDueMicros : write.writtenDueMicros;
    if (due > cluster.timeMicros && !store.paused)
      rows.push({ ...plainRow(t("due at {time}", { time: formatSeconds(due) }), "muted"), only: "roomy" });
  } else if (store.up && (begin === "synced" || begin === "written")) {
    rows.push(plainRow(begin === "synced" ? t("written and synced") : t("written, no sync needed"), "good"));
  } else {
    rows.push(plainRow(missing === "foreign" ? t("no write is reported") : t("idle"), "muted"));
  }
  const peer = findPeer(store, regionId);
  if (peer && peer.firstIndex > 0 && peer.syncedIndex > 0) {
    const message =
      store.peers.length > 1 ? msg("region {region}: synced up to {entry}", { region: regionId }) : msg("synced up to {entry}");
    const said = sentence(message, { entry: entry(store, regionId, peer.syncedIndex) });
    rows.push({ spans: said, tone: "muted", only: write ? "roomy" : undefined });
  }
  return rows;
}

// Apply and callbacks.

function applyRows({ store, regionId: shownRegionId, round, missing }: InsideInstant): Row[] {
  const applied = round.events.flatMap(({ body }) => (body.case === "applied" ? [body.value] : []));
  const peer = findPeer(store, applied.length > 0 ? Number(applied.at(-1)!.regionId) : shownRegionId) ?? store.peers.at(0);
  if (!peer || peer.uninitialized) return [plainRow(t("nothing to apply"), "muted")];
  if (missing === "foreign" && peer.applied === 0) return [plainRow(t("no applied entry is reported"), "muted")];
  const { regionId, commit } = peer;
  const rows = applied.slice(-shownMax.applied).map(({ regionId, index, term, refused }): Row => {
    const cell = entry(store, Number(regionId), Number(index), Number(term));
    const known = findEntry(findPeer(store, Number(regionId)), Number(index));
    if (refused)
      return {
        spans: sentence(msg("{entry} is refused: {reason}", { reason: shortReason(refused) }), { entry: cell }),
        card: "active",
        tone: "bad",
      };
    return { spans: known?.term === Number(term) ? spans`${cell} ${code(known.description)}` : [cell], card: "active" };
  });
  const progress = t("committed up to {commit}, applied up to {applied}", { commit, applied: peer.applied });
  rows.push(
    plainRow(
      regionId !== shownRegionId || store.peers.length > 1 ? withDetail(t("region {region}", { region: regionId }), progress) : progress,
      commit > peer.applied ? "waiting" : "muted",
    ),
  );
  const newest = peer.keys.toSorted((a, b) => b.revision - a.revision).slice(0, shownMax.keys);
  for (const key of peer.keys.filter((k) => newest.includes(k)))
    rows.push({ spans: spans`${code(key.key, valueLengthMax)} = ${value(key.value)}` });
  return [...rows, ...moreRow(peer.keysTotal - newest.length)];
}

function callbackRows(instant: InsideInstant): Row[] {
  const { cluster, store, loop, missing } = instant;
  if (missing) return [missingRow(missing, t("Events do not show callbacks. Only a simulated store can be asked for them."))];
  if (!store.up) return [plainRow(t("none: those that waited ended with the process, and are never called"), "muted")];
  const remarked = (statement: Span[], remark: string): Span[] => sentence(msg("{statement} ({remark})", { remark }), { statement });
  const cards = loop.waiting.items.slice(0, shownMax.callbacks).map((callback): Row => {
    const what = waitingSpans(instant, callback);
    const remark = callback.operationId === 0 ? t("the store's own") : callback.isAbandoned && t("the client gave up");
    return { spans: remark ? remarked(what, remark) : what, card: "active" };
  });
  const rows = cards.length > 0 ? withMore(cards, total(loop.waiting)) : [plainRow(t("none is waiting"), "muted")];
  const called = loop.called.toReversed().slice(0, Math.max(1, shownMax.callbacks - cards.length));
  for (const [at, { request, response, calledMicros, isAbandoned }] of called.entries()) {
    const { text, hasFailed } = answer(cluster, response!);
    const values = { time: formatSeconds(calledMicros), answer: text };
    const said = sentence(msg("{command} was called back at {time}: {answer}", values), { command: command(request) });
    rows.push({
      spans: isAbandoned ? remarked(said, t("the client gave up")) : said,
      tone: hasFailed ? "bad" : "good",
      only: at + cards.length >= tightMax ? "roomy" : undefined,
    });
  }
  return rows;
}

function waitingSpans(
  { cluster, store, regionId: shownRegionId }: InsideInstant,
  { awaits, request, regionId, index, term, response }: Callback,
): Span[] {
  const own = { command: command(request) };
  const what = regionId !== shownRegionId ? { command: sentence(msg("{command} in region {region}", { region: regionId }), own) } : own;
  switch (awaits) {
    case "raft":
      return sentence(msg("{command} waits until the leader can propose it"), what);
    case "ready":
      return sentence(msg("{command} gets its index with the next Ready"), what);
    case "entry":
      return sentence(msg("{command} waits for {entry} of term {term}", { term }), { ...what, entry: entry(store, regionId, index, term) });
    case "quorum":
      return sentence(msg("{command} waits for a quorum to confirm its read index"), what);
    case "read index":
      return sentence(msg("{command} waits for its read index, {entry}"), { ...what, entry: entry(store, regionId, index) });
    default:
      return sentence(msg("{command} waits for Advance, with its answer: {answer}", { answer: answer(cluster, response!).text }), what);
  }
}

function answer(cluster: Cluster, response: RaftCommandResponse): { readonly text: string; readonly hasFailed: boolean } {
  const { text, tone } = describeResponse(response, cluster.peerStores);
  if (response.header?.error?.reason.case === "staleEpoch") return { text: t("stale epoch: the region has changed"), hasFailed: true };
  const isLeftOut =
    !response.header?.error && response.responses.length === 0 && !response.compareFailed && !response.admin && !response.status;
  return { text: isLeftOut ? t("an answer of more than 1 KiB") : cut(text, reasonLengthMax), hasFailed: tone !== "good" };
}

// Pieces.

function heading(text: string, tone: Row["tone"]): Row {
  return { ...plainRow(text, tone), isHeading: true };
}

function missingRow(missing: Missing, unavailable: string): Row {
  if (missing === "asking") return plainRow(t("Asking the store…"), "muted");
  if (missing === "failed") return plainRow(t("The store could not be asked. Close it and open it again."), "bad");
  return plainRow(unavailable, "muted");
}

function moreRow(count: number): Row[] {
  return count > 0 ? [plainRow(t("and {number} more", { number: formatCount(count) }), "muted")] : [];
}

function total({ items, more }: Some<unknown>): number {
  return items.length + more;
}

/** The first cards of a list, and how many more there are. */
function withMore(cards: readonly Row[], count: number): Row[] {
  return [
    ...cards.map((card, at): Row => (at < tightMax ? card : { ...card, only: "roomy" })),
    ...moreRow(count - cards.length).map((row): Row => ({ ...row, only: "roomy" })),
    ...moreRow(count - Math.min(cards.length, tightMax)).map((row): Row => ({ ...row, only: "tight" })),
  ];
}

function shortReason(reason: string): string {
  return cut(fromCore(reason), reasonLengthMax);
}

function cut(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${cutText(text, lengthMax - 1)}…` : text;
}

function code(text: string, lengthMax = commandLengthMax): Span {
  return { kind: "code", text: cut(text, lengthMax) };
}

function value(text: string): Span {
  return { kind: "value", text: cut(text, valueLengthMax), value: text };
}

function symbol({ type }: Pick<Envelope, "type">): Span {
  return { kind: "message", text: "", type };
}

function command(request: RaftCommandRequest): Span[] {
  const { requests, compares, admin, status } = request;
  if (requests.length === 0 && !admin && !status) return spans`${t("a command of more than 1 KiB")}`;
  const only = requests.length === 1 && compares.length === 0 ? requests[0].request : undefined;
  if (only?.case !== "put") return [code(formatRequest(request))];
  return spans`${code(`put ${formatBytes(only.value.key, valueLengthMax)}`)} ${value(formatBytes(only.value.value))}`;
}

/** knownTerm: for an entry that may not be in the log yet, where another one may still have its index. */
function entry(store: Store, regionId: number, index: number, knownTerm?: number): Span {
  const peer = findPeer(store, regionId);
  const loggedTerm = findEntry(peer, index)?.term ?? 0;
  const term = knownTerm ?? loggedTerm;
  const isSynced = index <= (peer?.syncedIndex ?? 0) && term === loggedTerm;
  return {
    kind: "entry",
    text: t("entry {index}", { index }),
    regionId,
    index,
    term,
    isCommitted: index <= (peer?.commit ?? 0),
    isApplied: index <= (peer?.applied ?? 0),
    isSynced,
  };
}
