/** The inside of a store at one instant, as a value: what each part holds, in rows of text, and where the store is. */
import { msg, t, tc, tn } from "../../i18n";
import { LossReason } from "../../pb/sessionpb/v1/event_pb";
import type { RaftCommandRequest, RaftCommandResponse } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { formatBytes, shorten } from "../state/bytes";
import { formatRequest } from "../state/requests";
import { describeMoreKeys, describeResponse, displayRoleLabel, messageKindLabel, storeName, storeNames } from "../words/describe";
import { describeEntry } from "../words/describe/entries";
import { describeKeyRange, formatEpoch, fromCoreWithNames } from "../words/describe/names";
import { formatCount, formatSeconds, formatSize, joinClauses, joinFacts, joinSentences, toSentence, withDetail } from "../words/format";
import { displayRole, type DisplayRole } from "../state/members";
import { findEntry, findPeer } from "../state/regions";
import type { Cluster } from "../state/state";
import { envelope, isInput, sendingPart, type Callback, type DiskBatch, type Envelope, type Input, type Ready, type Some } from "./loop";
import { countMessages } from "./messageCounts";
import { partDescriptions, type PartName } from "./parts";
import type { InsideInstant, Missing } from "./round";
import { entry, plainRow, rowText, sentence, spans, type Row, type Span } from "./rows";
import { waitingStatus, workingStatus, type Status } from "./status";

export interface InsideModel {
  readonly storeId: number;
  readonly seq: number;
  readonly timeMicros: number;
  readonly role: DisplayRole;
  readonly missing: Missing | null;
  readonly rows: Readonly<Record<PartName, readonly Row[]>>;
  /** isWriting: the disk has not finished it. */
  readonly batch: (DiskBatch & { readonly isWriting: boolean }) | null;
  /** What the store does at `timeMicros`, and what it waits for afterwards. */
  readonly now: Status;
  readonly waiting: Status;
}

const shownMax = { queued: 3, peers: 3, regions: 2, messageKinds: 3, applied: 2, keys: 3, callbacks: 4 };
const commandLengthMax = 48;
const valueLengthMax = 20;
const reasonLengthMax = 110;

export function insideModel(instant: InsideInstant): InsideModel {
  const { cluster, store, regionId, round, loop, missing } = instant;
  const roundMicros = Number(round.events[0]?.timeMicros ?? -1);
  // A command that is sent to the same store again has no event.
  const hasInput = !store.paused && (round.events.some(isInput) || (loop.input?.kind === "command" && loop.input.micros >= roundMicros));
  const waiting = waitingStatus(instant);
  const rows = {
    inputs: inputRows(instant, hasInput),
    peers: peerRows(instant, hasInput),
    ready: readyRows(instant),
    network: messageRows(instant, "network"),
    held: messageRows(instant, "held"),
    advance: [],
    disk: diskRows(instant),
    apply: applyRows(instant),
    callbacks: callbackRows(instant),
  };
  const role = displayRole(store, findPeer(store, regionId));
  const { disk } = loop;
  return {
    storeId: store.id,
    seq: cluster.seq,
    timeMicros: cluster.timeMicros,
    role,
    missing,
    rows,
    batch: disk && { ...disk, isWriting: store.writes.some((w) => w.id === Number(disk.writeId)) },
    now: workingStatus(instant) ?? waiting,
    waiting,
  };
}

/** For people who cannot see the picture. */
export function describePart({ rows }: InsideModel, part: PartName): string {
  const content = rows[part].reduceRight(
    (rest, row) => (row.isHeading ? joinSentences : joinClauses)([joinFacts(rowText(row).split("\n")), rest]),
    "",
  );
  return toSentence(content ? withDetail(partDescriptions[part].title, content) : partDescriptions[part].title);
}

// Inputs and peers.

function inputRows({ store, round, loop }: InsideInstant, isActive: boolean): Row[] {
  const { input, queued } = loop;
  if (store.paused) {
    const cards = queued.items.slice(0, shownMax.queued).map((i): Row => ({ spans: inputSpans(i) }));
    return [plainRow(t("paused: inputs queue up"), "waiting"), ...withMore(cards, total(queued))];
  }
  const end = store.up ? undefined : round.events.at(-1)?.body;
  const current = isActive && store.up ? input : null;
  const stop = tc("input of a store", "stop");
  const last = current ? inputSpans(current) : end?.case === "storeStopped" ? spans`${stop}` : null;
  const names = [t("base tick"), t("raft message"), t("command"), stop];
  const kinds = { ...plainRow(names.join("\n"), "muted"), brief: spans`${joinFacts(names)}` };
  const rows: Row[] = last ? [optional(heading(tc("input", "the last one:"), "muted")), { spans: last }] : store.up ? [kinds] : [];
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
      return spans`${symbol({ type })} ${t("{messageType} from {sender}", { messageType: messageKindLabel(input.message), sender: storeName(from) })}`;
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
  const cards = ranked.map((peer): Row => {
    const role = displayRole(store, peer);
    const hibernates = loop.hibernating.items.includes(peer.regionId);
    const name = `${t("region {region}", { region: peer.regionId })} · ${displayRoleLabel(role, peer.regionId)}`;
    const { elapsedTicks: elapsed, timeoutTicks } = peer.timer;
    const timer = hibernates
      ? t("hibernates")
      : tn(timeoutTicks, "timer {elapsed} of {count} tick", "timer {elapsed} of {count} ticks", { elapsed });
    const details = [
      t("term {term}, epoch {epoch}", { term: peer.term, epoch: formatEpoch(peer.region) }),
      describeKeyRange(peer.region),
      ...(hibernates || (role !== "leader" && role !== "learner" && peer.timer.timeoutTicks > 0) ? [timer] : []),
    ];
    return {
      ...plainRow([name, ...(peer.uninitialized ? [] : details)].join("\n")),
      role,
      brief: spans`${store.peers.length > 2 || peer.uninitialized ? name : `${name}\n${details.at(store.peers.length > 1 ? 1 : -1)!}`}`,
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
      : optional(heading(tc("a Ready", "in flight:"), "waiting")),
    ...batchRows(instant, ready),
  ];
  if (total(atOnce) > 0) rows.push(optional(plainRow(t("send {messages} at once", { messages: countMessages(atOnce) }))));
  if (total(afterSync) > 0) {
    // A planted bug sends them at once.
    const areSent = store.writes.length > 0 && afterSync.items.some((m) => m.isSent);
    rows.push(optional(plainRow(describeHeld(countMessages(afterSync), batch, areSent))));
  }
  if (missing) rows.push(optional(missingRow(missing, t("Events do not show messages that wait."))));
  return ready.isAdvanced ? rows.map((row) => ({ ...row, tone: "muted" })) : rows;
}

function describeHeld(messages: string, batch: Ready["batch"], areSent: boolean): string {
  if (!batch) return t("send {messages}, with no write to wait for", { messages });
  if (areSent)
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
      ofRegion.push({
        ...plainRow(t("write hard state: term {term}, {vote}, commit {commit}", { term: write.term, vote, commit: write.commit })),
        brief: spans`${t("write hard state")}`,
      });
    }
    if (applied) ofRegion.push(plainRow(t("write applied state, up to index {index}", { index: applied.index })));
    return ofRegion;
  });
  if (regionIds.length > shownMax.regions) rows.push(plainRow(t("and more for other regions"), "muted"));
  return rows.length > 0 ? rows : [plainRow(t("write {size}", { size: formatSize(batch.sizeBytes) }))];
}

function messageRows({ store, round, loop: { ready }, missing }: InsideInstant, part: "network" | "held"): Row[] {
  const rows: Row[] = [];
  const add = (messages: readonly Envelope[], state: string, tone?: Row["tone"]): void => {
    for (const [label, type] of new Map(messages.map((m) => [messageKindLabel(m), m.type]))) {
      const to = [...new Set(messages.filter((m) => messageKindLabel(m) === label).map((m) => m.to))].sort((a, b) => a - b);
      const text = t("{messageType} to {receivers}: {state}", { messageType: label, receivers: storeNames(to), state });
      const brief = spans`${symbol({ type })} ${withDetail(label, state)}`;
      rows.push({ spans: spans`${symbol({ type })} ${text}`, brief, tone });
    }
  };
  const { items = [], more = 0 } = (part === "held" ? ready?.afterSync : ready?.atOnce) ?? {};
  const [sent, unsent] = [true, false].map((isSent) => items.filter((m) => m.isSent === isSent));
  const batch = part === "held" ? ready?.batch : null;
  if (missing) {
    const reported = round.events.flatMap(({ body }) =>
      body.case === "messageSent" && body.value.message ? [envelope(body.value.message)] : [],
    );
    add(
      reported.filter((m) => sendingPart(m.type, null) === part),
      tc("messages", "sent"),
    );
  } else if (batch && (batch.writeId === 0n || store.writes.some((w) => w.id === Number(batch.writeId)))) {
    add(unsent, batch.mustSync ? t("waits for the sync") : t("waits for the write"), "waiting");
    add(sent, t("sent too early"), "bad");
  } else {
    add(sent, !batch ? tc("messages", "sent") : batch.mustSync ? t("sent after the sync") : t("sent after the write"));
    add(unsent, t("about to be sent"), "muted");
  }
  return more > 0 || rows.length > shownMax.messageKinds
    ? [...rows.slice(0, shownMax.messageKinds), plainRow(t("and more"), "muted")]
    : rows;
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
    if (due > cluster.timeMicros && !store.paused) rows.push(optional(plainRow(t("due at {time}", { time: formatSeconds(due) }), "muted")));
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
    rows.push({ spans: said, tone: "muted", isOptional: write !== undefined });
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
        tone: "bad",
      };
    return { spans: known?.term === Number(term) ? spans`${cell} ${code(describeEntry(known))}` : [cell], brief: [cell] };
  });
  const progress = t("committed up to {commit}, applied up to {applied}", { commit, applied: peer.applied });
  rows.push({
    isOptional: applied.length > 0,
    ...plainRow(
      regionId !== shownRegionId || store.peers.length > 1 ? withDetail(t("region {region}", { region: regionId }), progress) : progress,
      commit > peer.applied ? "waiting" : "muted",
    ),
  });
  const newest = peer.keys.toSorted((a, b) => b.revision - a.revision).slice(0, shownMax.keys);
  for (const key of peer.keys.filter((k) => newest.includes(k)))
    rows.push({ spans: spans`${code(key.key, valueLengthMax)} = ${value(key.value)}` });
  const more = peer.keysTotal - newest.length;
  return [...rows, ...(peer.hasMoreKeys ? [plainRow(describeMoreKeys(peer, newest.length), "muted")] : moreRow(more))];
}

function callbackRows(instant: InsideInstant): Row[] {
  const { cluster, store, loop, missing } = instant;
  if (missing) return [missingRow(missing, t("Events do not show callbacks. Only a simulated store can be asked for them."))];
  if (!store.up) return [plainRow(t("none: those that waited ended with the process, and are never called"), "muted")];
  const remarked = (statement: Span[], remark: string): Span[] => sentence(msg("{statement} ({remark})", { remark }), { statement });
  const cards = loop.waiting.items.slice(0, shownMax.callbacks).map((callback): Row => {
    const what = waitingSpans(instant, callback);
    const remark = callback.operationId === 0 ? t("the store's own") : callback.isAbandoned && t("the client gave up");
    const { awaits, request, regionId, index, term } = callback;
    const brief = awaits === "entry" ? spans`${command(request)} ${entry(store, regionId, index, term)}` : command(request);
    return { spans: remark ? remarked(what, remark) : what, brief };
  });
  const rows = cards.length > 0 ? withMore(cards, total(loop.waiting)) : [optional(plainRow(t("none is waiting"), "muted"))];
  const called = loop.called.toReversed().slice(0, Math.max(1, shownMax.callbacks - cards.length));
  for (const [at, { request, response, calledMicros, isAbandoned }] of called.entries()) {
    const { text, hasFailed } = answer(cluster, response!);
    const values = { time: formatSeconds(calledMicros), answer: text };
    const said = sentence(msg("{command} was called back at {time}: {answer}", values), { command: command(request) });
    rows.push({
      spans: isAbandoned ? remarked(said, t("the client gave up")) : said,
      tone: hasFailed ? "bad" : "good",
      isOptional: at + cards.length > 0,
      brief: spans`${command(request)} → ${text}`,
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
  return { text: isLeftOut ? t("an answer of more than 1 KiB") : shorten(text, reasonLengthMax), hasFailed: tone !== "good" };
}

// Pieces.

function optional(row: Row): Row {
  return { ...row, isOptional: true };
}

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
  return [...cards, ...moreRow(count - cards.length)];
}

function shortReason(reason: string): string {
  return shorten(fromCoreWithNames(reason), reasonLengthMax);
}

function code(text: string, lengthMax = commandLengthMax): Span {
  return { kind: "code", text: shorten(text, lengthMax) };
}

function value(text: string): Span {
  return { kind: "value", text: shorten(text, valueLengthMax), value: text };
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
