<script lang="ts">
  import { t, tc } from "../../../i18n";
  import { messageActions } from "../../../model/command/menus";
  import type { MenuAction } from "../../../model/actions/membershipActions";
  import { findCommitStatus } from "../../../model/decisions/commit";
  import { describeMissingEntry, isSnapshotProbe, messageDetail, messageStatus, messageTitle, messageTypeName, storeName } from "../../../model/words/describe";
  import { describeEntry } from "../../../model/words/describe/entries";
  import { eventSentence } from "../../../model/words/describe/events";
  import { messageFields } from "../../../model/words/describe/paperFields";
  import { formatCount, formatDuration, formatSeconds, formatSeries, formatSize } from "../../../model/words/format";
  import { eventAt } from "../../../model/eventLog/eventLog";
  import { mergeOperations } from "../../../model/eventLog/knownOperations";
  import { findEntry, findLeader, findPeer, findPeerOn, storesWithEntry } from "../../../model/state/regions";
  import type { Message } from "../../../model/state/state";
  import { HoldReason } from "../../../pb/sessionpb/v1/event_pb";
  import { MessageType } from "../../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { historyCheck } from "../checks/historyCheck.svelte";
  import { openedRecording } from "../../session/openedRecording.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { playback } from "../../session/playback";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import LazyComponent from "../../widgets/LazyComponent.svelte";
  import MenuButton from "../../widgets/MenuButton.svelte";
  import PropertyList, { termRow, type Row } from "../../widgets/PropertyList.svelte";
  import CodeLink from "./CodeLink.svelte";
  import CommitBlockerList from "./CommitBlockerList.svelte";
  import PaperFieldTable from "./PaperFieldTable.svelte";
  import StoreDetails from "./StoreDetails.svelte";
  import WhyLink from "./WhyLink.svelte";

  interface Props {
    onchoose: (action: MenuAction) => void;
  }

  const { onchoose }: Props = $props();

  const cluster = $derived(onScreen.cluster);
  const selected = $derived(sharedSelection.selected);
  const regionId = $derived(onScreen.regionId);
  /** Without a selection, the inspector shows the leader. */
  const store = $derived.by(() => {
    const id = selected.kind === "store" ? selected.id : (findLeader(cluster, regionId)?.storeId ?? cluster.stores[0]?.id);
    return cluster.stores.find((s) => s.id === id);
  });
  const messageInFlight = $derived(selected.kind === "message" ? cluster.messages.find((m) => m.id === selected.id) : undefined);
  const flight = $derived(selected.kind === "message" ? onScreen.eventLog.flights.find((f) => f.id === selected.id) : undefined);
  const message = $derived(messageInFlight ?? flight?.message);
  /** The peer that the selected entry belongs to. */
  const peer = $derived(selected.kind === "entry" ? findPeer(cluster.stores.find((s) => s.id === selected.storeId), selected.regionId) : undefined);
  const operations = $derived(selected.kind === "operation" ? mergeOperations(onScreen.eventLog.operations, historyCheck.operations) : []);
  const operation = $derived(selected.kind === "operation" ? operations.find((o) => o.id === selected.id) : undefined);
  const event = $derived(selected.kind === "event" ? eventAt(onScreen.eventLog, selected.seq) : undefined);

  /** Of a store whose log is not known, the fields of messages are not known either. */
  const paperFields = $derived(message && !message.summary && findPeerOn(cluster, message.from, message.regionId)?.firstIndex !== 0 ? messageFields(message) : null);

  function messageRows(m: Message): Row[] {
    const rows: Row[] = [
      [t("content"), messageDetail(m)],
      // TiKV's raft library has other names.
      ...(openedRecording.isOfTiKV ? [] : [[t("type in etcd/raft"), messageTypeName(m.type)] as const]),
      ...(m.term > 0 && !paperFields ? [termRow("term", m.term)] : []),
      ...(onScreen.regions.length > 1 && m.regionId > 0 ? [termRow("region", m.regionId)] : []),
    ];
    if (paperFields && m.type !== MessageType.SNAPSHOT) {
      // They are in a table of their own.
    } else if (m.type === MessageType.APPEND) {
      rows.push([t("after entry"), t("{index} of term {term}", { index: m.index, term: m.logTerm })]);
      rows.push([t("entries"), m.entryTerms.length === 0 ? tc("no entries", "none") : `${m.index + 1} … ${m.index + m.entryTerms.length}`]);
      rows.push(termRow("commit", m.commit));
    } else if (m.type === MessageType.SNAPSHOT) {
      rows.push([t("snapshot at"), t("entry {index}", { index: m.snapshotIndex })]);
      if (m.chunk > 0 && !isSnapshotProbe(m)) {
        rows.push([t("chunk"), m.lastChunk ? t("{chunk}, the last", { chunk: m.chunk }) : m.chunk]);
        rows.push([t("sent with it"), t("{size} of {total}", { size: formatSize(m.snapshotBytes), total: formatSize(m.snapshotBytesTotal) })]);
      }
    } else {
      if (m.index > 0) rows.push([t("index"), m.index]);
      if (m.logTerm > 0) rows.push([t("log term"), m.logTerm]);
      if (m.commit > 0) rows.push(termRow("commit", m.commit));
    }
    if (m.reject && !paperFields) rows.push([tc("property of a message", "rejected"), m.rejectHint > 0 ? t("yes, the log can match up to entry {index}", { index: m.rejectHint }) : t("yes")]);
    if (m.readContext) rows.push([t("purpose"), t("confirms a read")]);
    if (m.copyOf > 0) rows.push([t("copy of"), t("message {number}", { number: m.copyOf })]);
    if (m.reversalOf) rows.push([t("reversal of"), t("message {number}", { number: m.reversalOf })]);
    rows.push([t("size"), formatSize(m.sizeBytes)], [tc("its number", "message"), m.id], [t("sent at"), formatSeconds(m.sentMicros)]);
    if (flight && flight.outcome !== "flying" && flight.endSeq <= onScreen.seq) {
      const ended = t("{time}, after {duration}", { time: formatSeconds(flight.endMicros), duration: formatDuration(flight.endMicros - m.sentMicros) });
      if (flight.isReplaced) rows.push([tc("at a time", "reversed"), ended]);
      else rows.push(flight.outcome === "lost" ? termRow("lost", ended) : [tc("at a time", "delivered"), ended]);
    } else if (!messageInFlight && flight && flight.sentSeq > onScreen.seq) {
      rows.push([t("status"), t("not sent yet")]);
    } else {
      const now = messageInFlight ?? m;
      const status = messageStatus(cluster, now, onScreen.nowMicros);
      rows.push(now.holdReason === HoldReason.UNSPECIFIED ? [t("status"), status] : [t("status"), status, "held"]);
    }
    return rows;
  }

  const entryRows = $derived.by((): Row[] => {
    if (selected.kind !== "entry") return [];
    const entry = findEntry(peer, selected.index);
    if (!peer || !entry) return [];
    const store = storeName(selected.storeId);
    const answers = { known: t("yes"), unaware: t("yes, but {store} does not know", { store }), uncommitted: t("no"), unknown: t("not known to {store}", { store }) };
    return [
      [t("command"), describeEntry(entry)],
      termRow("term", entry.term),
      [t("size"), formatSize(entry.sizeBytes)],
      [t("synced here"), entry.index <= peer.syncedIndex ? t("yes") : t("not yet")],
      termRow("committed", answers[findCommitStatus(cluster, peer, entry.index)]),
      termRow("applied", entry.index <= peer.applied ? t("yes") : t("not yet")),
      [t("held by"), formatSeries(storesWithEntry(cluster, selected.regionId, entry).map((s) => storeName(s.id)))],
    ];
  });
</script>

<LazyComponent wanted={sharedSelection.details === "why"} load={() => import("./Why.svelte")}>
  {#snippet children(Why)}<Why about={selected} />{/snippet}
</LazyComponent>
<LazyComponent wanted={sharedSelection.details === "quorum"} load={() => import("./Quorum.svelte")} />
{#snippet why()}<WhyLink about={selected} />{/snippet}

<div class="inspector" hidden={sharedSelection.details !== "properties"}>
  {#if selected.kind === "message" && message}
    <PropertyList title={messageTitle(message)} rows={messageRows(message)}>
      {#snippet more()}
        {@render why()}
        {#if flight}<CodeLink seq={flight.outcome === "delivered" && flight.endSeq <= onScreen.seq ? flight.endSeq : flight.sentSeq} class="as-link" />{/if}
        {const items = $derived(messageInFlight ? messageActions(messageInFlight, onScreen.can, onScreen.nowMicros) : [])}
        {#if items.length > 0}<MenuButton label={t("More actions")} items={() => items} {onchoose} />{/if}
      {/snippet}
      {#snippet actions()}
        {#if paperFields}<div class="fields"><PaperFieldTable {...paperFields} /></div>{/if}
      {/snippet}
    </PropertyList>
  {:else if selected.kind === "entry"}
    {#if entryRows.length > 0}
      <PropertyList title={t("Entry {index} on {store}", { index: selected.index, store: storeName(selected.storeId) })} more={why} rows={entryRows} />
      <CommitBlockerList regionId={selected.regionId} storeId={selected.storeId} index={selected.index} />
    {:else}
      <p class="muted">{describeMissingEntry(selected.storeId, peer, selected.index)}</p>
    {/if}
  {:else if selected.kind === "event" && event}
    <PropertyList
      title={t("Event {number}", { number: formatCount(event.seq) })}
      more={why}
      rows={[
        [t("description"), eventSentence(event)],
        [t("time"), formatSeconds(event.timeMicros)],
        termRow("store", event.storeId > 0 ? storeName(event.storeId) : tc("no store", "none")),
        ...(event.regionId > 0 ? [termRow("region", event.regionId)] : []),
        [tc("of the simulation", "step"), formatCount(event.step)],
      ]}
    />
    <div class="button-row">
      {#if onScreen.can(Capability.GO_BACK)}
        <button class="btn" type="button" disabled={event.seq === onScreen.seq} onclick={() => void playback.seek(event.seq)}>{t("Go to event")}</button>
      {/if}
      <CodeLink seq={event.seq} class="btn" />
      {#if event.message}
        {const id = $derived(event.message.id)}
        <button class="btn" type="button" onclick={() => sharedSelection.select({ kind: "message", id })}>{t("Show message")}</button>
      {/if}
    </div>
  {/if}
  <LazyComponent wanted={selected.kind === "link"} load={() => import("./LinkDetails.svelte")}>
    {#snippet children(LinkDetails)}
      {#if selected.kind === "link"}
        <LinkDetails a={selected.a} b={selected.b} {onchoose} />
      {/if}
    {/snippet}
  </LazyComponent>
  <LazyComponent wanted={operation !== undefined} load={() => import("./OperationDetails.svelte")}>
    {#snippet children(OperationDetails)}
      {#if operation}<OperationDetails span={operation} {operations} />{/if}
    {/snippet}
  </LazyComponent>
  {#if selected.kind === "operation" && !operation}
    <p class="muted">{t("Operation {number} is not known at this time.", { number: selected.id })}</p>
  {/if}
  {#if selected.kind !== "none" && selected.kind !== "store"}
    <p><button class="as-link" type="button" onclick={() => sharedSelection.select({ kind: "none" })}>{t("Show the leader")}</button></p>
  {:else if store}
    <StoreDetails {store} {onchoose} />
  {:else}
    <p class="muted">{t("Select a store, a message or a log entry to see its details.")}</p>
  {/if}
</div>

<style>
  .fields {
    margin-block: 0.6rem 0.9rem;
  }

  .inspector:not([hidden]) {
    display: flex;
    flex-direction: column;
    gap: 1.05rem;
  }
</style>
