<script lang="ts">
  import { messageActions } from "../../model/actions/faultActions";
  import type { MenuAction } from "../../model/actions/membershipActions";
  import { describeMissingEntry, messageDetail, messageStatus, messageTitle, messageTypeName, storeName } from "../../model/describe";
  import { formatDuration, formatSeconds, formatSize, formatCount } from "../../model/format";
  import { eventAt } from "../../model/history/history";
  import { mergeOperations } from "../../model/history/knownOperations";
  import { findEntry, findLeader, findPeer, storesWithEntry } from "../../model/regions";
  import type { Message } from "../../model/state";
  import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
  import { MessageType } from "../../pb/sessionpb/v1/fault_pb";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { historyCheck } from "../checks/historyCheck.svelte";
  import { openedRecording } from "../live/openedRecording.svelte";
  import { session } from "../session/session.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";
  import PropertyList from "../widgets/PropertyList.svelte";
  import type { GlossaryKey } from "../widgets/glossary";
  import CommitBlockerList from "./CommitBlockerList.svelte";
  import StoreDetails from "./StoreDetails.svelte";
  import WhyLink from "./WhyLink.svelte";
  import { reference } from "../session/reference.svelte";

  interface Props {
    onchoose: (action: MenuAction) => void;
  }

  const { onchoose }: Props = $props();

  type Row = readonly [name: string, value: string | number, term?: GlossaryKey];

  // A selection takes the place of the legend or the list of commands.
  $effect(() => {
    if (sharedSelection.selected.kind !== "none") reference.shown = "none";
  });

  const cluster = $derived(session.cluster);
  const selected = $derived(sharedSelection.selected);
  const regionId = $derived(session.regionId);
  /** Without a selection, the inspector shows the leader. */
  const store = $derived.by(() => {
    const id = selected.kind === "store" ? selected.id : (findLeader(cluster, regionId)?.storeId ?? cluster.stores[0]?.id);
    return cluster.stores.find((s) => s.id === id);
  });
  const messageInFlight = $derived.by(() => {
    if (selected.kind !== "message") return undefined;
    return cluster.messages.find((m) => m.id === selected.id);
  });
  const message = $derived.by(() => {
    if (selected.kind !== "message") return undefined;
    return messageInFlight ?? session.history.flights.find((f) => f.id === selected.id)?.message;
  });
  const flight = $derived.by(() => {
    if (selected.kind !== "message") return undefined;
    return session.history.flights.find((f) => f.id === selected.id);
  });
  const operations = $derived(selected.kind === "operation" ? mergeOperations(session.history.operations, historyCheck.operations) : []);
  const operation = $derived(selected.kind === "operation" ? operations.find((o) => o.id === selected.id) : undefined);
  const event = $derived(selected.kind === "event" ? eventAt(session.history, selected.seq) : undefined);

  function messageRows(m: Message): Row[] {
    const rows: Row[] = [
      ["content", messageDetail(m)],
      // TiKV's raft library has other names.
      ...(openedRecording.isOfTiKV ? [] : [["etcd/raft type", messageTypeName(m.type)] as const]),
      ...(m.term > 0 ? [["term", m.term] as const] : []),
      ...(session.regions.length > 1 && m.regionId > 0 ? [["region", m.regionId] as const] : []),
    ];
    if (m.type === MessageType.APPEND) {
      rows.push(["after entry", `${m.index} of term ${m.logTerm}`]);
      rows.push(["entries", m.entryTerms.length === 0 ? "none" : `${m.index + 1} … ${m.index + m.entryTerms.length}`]);
      rows.push(["commit", m.commit]);
    } else if (m.type === MessageType.SNAPSHOT) {
      rows.push(["snapshot at", `entry ${m.snapshotIndex}`]);
      if (m.chunk > 0) {
        rows.push(["chunk", m.lastChunk ? `${m.chunk}, the last` : m.chunk]);
        rows.push(["sent with it", `${formatSize(m.snapshotBytes)} of ${formatSize(m.snapshotBytesTotal)}`]);
      }
    } else {
      if (m.index > 0) rows.push(["index", m.index]);
      if (m.logTerm > 0) rows.push(["log term", m.logTerm]);
      if (m.commit > 0) rows.push(["commit", m.commit]);
    }
    if (m.reject) rows.push(["rejected", m.rejectHint > 0 ? `yes, the log can match up to entry ${m.rejectHint}` : "yes"]);
    if (m.readContext) rows.push(["purpose", "confirms a read"]);
    if (m.copyOf > 0) rows.push(["copy of", `message ${m.copyOf}`]);
    rows.push(["size", formatSize(m.sizeBytes)], ["message", m.id], ["sent at", formatSeconds(m.sentMicros)]);
    if (flight && flight.outcome !== "flying" && flight.endSeq <= session.seq) {
      rows.push([flight.outcome, `${formatSeconds(flight.endMicros)}, after ${formatDuration(flight.endMicros - m.sentMicros)}`]);
    } else {
      const now = messageInFlight ?? m;
      const status = messageStatus(cluster, now, session.nowMicros);
      rows.push(now.holdReason === HoldReason.UNSPECIFIED ? ["status", status] : ["status", status, "held"]);
    }
    return rows;
  }

  const entryRows = $derived.by((): Row[] => {
    if (selected.kind !== "entry") return [];
    const peer = findPeer(
      cluster.stores.find((s) => s.id === selected.storeId),
      selected.regionId,
    );
    const entry = findEntry(peer, selected.index);
    if (!peer || !entry) return [];
    return [
      ["command", entry.description],
      ["term", entry.term],
      ["size", formatSize(entry.sizeBytes)],
      ["synced here", entry.index <= peer.syncedIndex ? "yes" : "not yet"],
      ["committed", entry.index <= peer.commit ? "yes" : `not known to ${storeName(selected.storeId)}`],
      ["applied", entry.index <= peer.applied ? "yes" : "not yet"],
      ["held by", storesWithEntry(cluster, selected.regionId, entry).map((s) => storeName(s.id)).join(", ")],
    ];
  });

  const missingDescription = $derived.by(() => {
    if (selected.kind !== "entry") return "";
    const peer = findPeer(
      cluster.stores.find((s) => s.id === selected.storeId),
      selected.regionId,
    );
    return describeMissingEntry(selected.storeId, peer, selected.index);
  });
</script>

<LazyComponent wanted={sharedSelection.details === "why"} load={() => import("./Why.svelte")}>
  {#snippet children(Why)}{#if sharedSelection.details === "why"}<Why about={selected} />{/if}{/snippet}
</LazyComponent>
<LazyComponent wanted={sharedSelection.details === "quorum"} load={() => import("./Quorum.svelte")}>
  {#snippet children(Quorum)}{#if sharedSelection.details === "quorum"}<Quorum />{/if}{/snippet}
</LazyComponent>
{#snippet why()}<WhyLink about={selected} />{/snippet}
<div class="inspector" hidden={sharedSelection.details !== "properties"}>
  {#if selected.kind === "message" && message}
    <PropertyList title={messageTitle(message)} more={why} rows={messageRows(message)} />
    {#if messageInFlight}
      <div class="button-row">
        {#each messageActions(messageInFlight, (capability) => session.can(capability), session.nowMicros) as action (action.name)}
          <button
            class="btn"
            type="button"
            disabled={action.refusal !== ""}
            title={action.refusal || action.detail}
            onclick={() => onchoose(action)}>{action.name}</button
          >
        {/each}
      </div>
    {/if}
  {:else if selected.kind === "entry"}
    {#if entryRows.length > 0}
      <PropertyList title="Entry {selected.index} on {storeName(selected.storeId)}" more={why} rows={entryRows} />
      <CommitBlockerList regionId={selected.regionId} storeId={selected.storeId} index={selected.index} />
    {:else}
      <p class="muted">{missingDescription}</p>
    {/if}
  {:else if selected.kind === "event" && event}
    <PropertyList
      title="Event {formatCount(event.seq)}"
      more={why}
      rows={[
        ["description", event.description],
        ["time", formatSeconds(event.timeMicros)],
        ["store", event.storeId > 0 ? storeName(event.storeId) : "none"],
        ...(event.regionId > 0 ? [["region", event.regionId] as const] : []),
        ["step", formatCount(event.step)],
      ]}
    />
    <div class="button-row">
      {#if session.can(Capability.GO_BACK)}
        <button class="btn" type="button" disabled={event.seq === session.seq} onclick={() => void session.seek(event.seq)}>Go to event</button>
      {/if}
      {#if event.message}
        {@const id = event.message.id}
        <button class="btn" type="button" onclick={() => sharedSelection.select({ kind: "message", id })}>Show message</button>
      {/if}
    </div>
  {/if}
  <LazyComponent wanted={selected.kind === "link"} load={() => import("./LinkDetails.svelte")}>
    {#snippet children(LinkDetails)}
      {#if selected.kind === "link"}<LinkDetails a={selected.a} b={selected.b} {onchoose} />{/if}
    {/snippet}
  </LazyComponent>
  <LazyComponent wanted={operation !== undefined} load={() => import("./OperationDetails.svelte")}>
    {#snippet children(OperationDetails)}
      {#if operation}<OperationDetails span={operation} {operations} />{/if}
    {/snippet}
  </LazyComponent>
  {#if selected.kind === "operation" && !operation}
    <p class="muted">Operation {selected.id} is not known at this time.</p>
  {/if}
  {#if selected.kind !== "none" && selected.kind !== "store"}
    <p><button class="as-link" type="button" onclick={() => sharedSelection.select({ kind: "none" })}>Show the leader</button></p>
  {:else if store}
    <StoreDetails {store} />
  {:else}
    <p class="muted">Select a store, a message or a log entry to see its details.</p>
  {/if}
</div>

<style>
  .inspector:not([hidden]) {
    display: flex;
    flex-direction: column;
    gap: 1.05rem;
  }

  p {
    margin: 0;
  }
</style>
