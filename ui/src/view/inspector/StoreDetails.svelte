<script lang="ts">
  import { describeEmptyLog, describeEntryState, describeMissingState, describeStopped, describeSynced, displayRoleLabel, storeName, storeNames } from "../../model/describe";
  import { firstUncommitted } from "../../model/describe/commitBlockers";
  import { formatSize } from "../../model/format";
  import { majorities, displayRole, memberOn } from "../../model/members";
  import { findPeer, describeKeyRange } from "../../model/regions";
  import type { Store } from "../../model/state";
  import { Role } from "../../pb/sessionpb/v1/event_pb";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { lessonFocus } from "../session/lessonFocus.svelte";
  import { session } from "../session/session.svelte";
  import { sharedSelection } from "../session/sharedSelection.svelte";
  import { termColour } from "../widgets/termColour";
  import { describeVotes } from "../stage/tooltipText";
  import GlossaryTerm from "../widgets/GlossaryTerm.svelte";
  import CommitBlockerList from "./CommitBlockerList.svelte";
  import MembersTable from "./MembersTable.svelte";
  import SnapshotProgress from "./SnapshotProgress.svelte";
  import WhyLink from "./WhyLink.svelte";

  interface Props {
    store: Store;
  }

  const { store }: Props = $props();
  const logShownMax = 60;
  const keysShownMax = 60;
  const regionsShownMax = 30;

  const regionId = $derived(session.regionId);
  const peer = $derived(findPeer(store, regionId));
  const role = $derived(displayRole(store, peer));
  const transfers = $derived(
    session.cluster.stores.flatMap((s) => s.snapshots.filter((t) => t.regionId === regionId && (t.from === store.id || t.to === store.id))),
  );
  const log = $derived(peer ? peer.entries.slice(-logShownMax).reverse() : []);
  const uncommitted = $derived(peer ? firstUncommitted(session.cluster, peer.regionId, store.id) : null);
  const title = $derived(store.name || [`Store ${store.id}`, lessonFocus.owners.get(store.id)].filter(Boolean).join(", "));
  /** Members of an etcd cluster have one region, and their logs and keys are not known. */
  const ofRegion = $derived(store.name ? "" : ` of region ${regionId}`);
  const isLogKnown = $derived(peer !== undefined && !peer.uninitialized && peer.firstIndex > 0);
  const heading = $derived.by(() => {
    if (!peer) return store.up ? title : `${title} — down`;
    if (role === "waiting") return `${title} — waits for a snapshot${ofRegion}`;
    return `${title} — ${store.up ? `${role}${ofRegion}` : "down"}`;
  });

  /** The role that the heading names; null if it names none. */
  const explainedRole = $derived(role === "waiting" || role === "none" ? null : role);
</script>

<section aria-label={heading}>
  <h2>
    <span>
      {#if explainedRole}
        {title} — <GlossaryTerm of={explainedRole} />{store.up ? ofRegion : ""}
      {:else}
        {heading}
      {/if}
    </span>
    <WhyLink about={{ kind: "store", id: store.id }} />
  </h2>
  {#if sharedSelection.opened !== store.id}
    <p class="open"><button class="btn" type="button" title="The loop of this store (I)" onclick={() => (sharedSelection.opened = store.id)}>Look inside</button></p>
  {/if}
  {#if !store.up || store.outOfReach}
    <p class="muted">{describeStopped(store)}</p>
  {/if}
  {#if !peer || peer.uninitialized}
    <p class="muted">
      {describeMissingState(store, peer, regionId)}
      {#if session.capabilities.has(Capability.CHANGE_REGIONS) && session.region && !memberOn(session.region.region, store.id)}
        To make it a member, type <code>add learner {storeName(store.id)}</code> or <code>add {storeName(store.id)}</code>.
      {/if}
    </p>
  {/if}
  {#if peer && !peer.uninitialized}
    <dl class="property-list short">
      <dt><GlossaryTerm of="term" /></dt>
      <dd>{peer.term}</dd>
      <dt><GlossaryTerm of="voted for" /></dt>
      <dd>{peer.vote > 0 ? storeName(peer.vote) : session.hello?.live?.hidden ? "unknown" : "none"}</dd>
      {#if peer.role !== Role.LEADER}
        <dt><GlossaryTerm of="leader" /></dt>
        <dd>{peer.leader > 0 ? storeName(peer.leader) : "unknown"}</dd>
      {/if}
      {#if isLogKnown}
        <dt><GlossaryTerm of="log" /></dt>
        <dd>{peer.lastIndex >= peer.firstIndex ? `${peer.firstIndex} … ${peer.lastIndex}` : "empty"}</dd>
        {#if peer.firstIndex > 1}
          <dt><GlossaryTerm of="compacted" /></dt>
          <dd>up to {peer.firstIndex - 1}</dd>
        {/if}
        <dt><GlossaryTerm of="synced" /></dt>
        <dd>{describeSynced(peer)}</dd>
      {/if}
      {#if isLogKnown || peer.commit > 0}
        <dt><GlossaryTerm of="committed" /></dt>
        <dd>{peer.commit}</dd>
        <dt><GlossaryTerm of="applied" /></dt>
        <dd>{peer.applied}</dd>
      {/if}
      {#if store.up && peer.timer.timeoutTicks > 0}
        <dt><GlossaryTerm of={peer.role === Role.LEADER ? "quorum check" : "election timer"} /></dt>
        <dd>
          {peer.timer.elapsedTicks} of {peer.timer.timeoutTicks} ticks
        </dd>
      {/if}
      {#if peer.role === Role.CANDIDATE || peer.role === Role.PRE_CANDIDATE}
        <dt><GlossaryTerm of={peer.role === Role.CANDIDATE ? "votes" : "pre-vote"} label={peer.role === Role.CANDIDATE ? "votes" : "pre-votes"} /></dt>
        <dd>{storeNames(peer.votes)} ({describeVotes(majorities(peer.region, peer.votes), peer.role === Role.PRE_CANDIDATE)})</dd>
      {/if}
      {#if peer.transferTo > 0}
        <dt><GlossaryTerm of="transfer" label="transferring" /></dt>
        <dd>to {storeName(peer.transferTo)}</dd>
      {/if}
      {#if session.regions.length > 1 || peer.region.confVer > 1}
        <dt><GlossaryTerm of="region" label="keys" /></dt>
        <dd>{describeKeyRange(peer.region)}</dd>
        <dt><GlossaryTerm of="epoch" /></dt>
        <dd>{peer.region.confVer}.{peer.region.version}</dd>
      {/if}
      {#if store.writes.length > 0}
        <dt>being written</dt>
        <dd>
          {store.writes.length}
          {store.writes.length === 1 ? "write" : "writes"}, {formatSize(store.writes.reduce((sum, w) => sum + w.sizeBytes, 0))}
        </dd>
      {/if}
    </dl>
  {/if}
</section>

{#if session.activity.storeDetails}<session.activity.storeDetails storeId={store.id} />{/if}

{#if peer && uncommitted}
  <CommitBlockerList regionId={peer.regionId} storeId={uncommitted.storeId} index={uncommitted.index} />
{/if}

{#if transfers.length > 0}
  <section aria-label="Snapshots in progress">
    <h2><GlossaryTerm of="snapshot" label="Snapshots in progress" /></h2>
    <SnapshotProgress {transfers} storeId={store.id} />
  </section>
{/if}

{#if peer && !peer.uninitialized}
  <MembersTable {peer} />
{/if}

{#if store.peers.length > 1}
  <section aria-label="Regions on {storeName(store.id)}">
    <h2>Regions on {storeName(store.id)}</h2>
    <table>
      <thead>
        <tr><th>Region</th><th>Keys</th><th>Role</th></tr>
      </thead>
      <tbody>
        {#each store.peers.slice(0, regionsShownMax) as other (other.regionId)}
          <tr>
            <td>
              {#if other.regionId === regionId}
                {other.regionId}
              {:else}
                <button class="as-link" type="button" aria-label="Region {other.regionId}" onclick={() => session.showRegion(other.regionId)}>{other.regionId}</button>
              {/if}
            </td>
            <td>{other.uninitialized ? "–" : describeKeyRange(other.region)}</td>
            <td>{displayRoleLabel(displayRole(store, other), other.regionId)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#if store.peers.length > regionsShownMax}
      <p class="muted">and {store.peers.length - regionsShownMax} more</p>
    {/if}
  </section>
{/if}

{#if peer && isLogKnown}
  <section aria-label="Log of {storeName(store.id)}">
    <h2>Log</h2>
    {#if log.length === 0}
      <p class="muted">{describeEmptyLog(peer)}</p>
    {:else}
      <table>
        <thead>
          <tr><th>Index</th><th><GlossaryTerm of="term" /></th><th>Command</th><th>State</th></tr>
        </thead>
        <tbody>
          {#each log as entry (entry.index)}
            {@const s = describeEntryState(peer, entry.index)}
            <tr>
              <td class="nowrap">
                <button
                  class="as-link"
                  type="button"
                  aria-label="Entry {entry.index} of {storeName(store.id)}"
                  onclick={() =>
                    sharedSelection.select({ kind: "entry", storeId: store.id, regionId: peer.regionId, index: entry.index })}
                  >{entry.index}</button
                >
              </td>
              <td class="nowrap" style:color={termColour(entry.term)}>{entry.term}</td>
              <td>{entry.description}</td>
              <td class="{s.tone} nowrap">{s.label}</td>
            </tr>
          {/each}
        </tbody>
      </table>
      {#if peer.lastIndex - peer.firstIndex + 1 > log.length}
        <p class="muted">and {peer.lastIndex - peer.firstIndex + 1 - log.length} older ones</p>
      {/if}
    {/if}
  </section>
  {#if peer.keys.length > 0 || !session.hello?.live?.hidden}
    <section aria-label="Keys on {storeName(store.id)}">
      <h2>Keys on {storeName(store.id)}</h2>
      {#if peer.keys.length === 0}
        <p class="muted">No keys{#if !session.lacks(Capability.PROPOSE)}. To write one, type <span translate="no">put city Kyoto</span>{/if}.</p>
      {:else}
        <table>
          <thead>
            <tr><th>Key</th><th>Value</th><th><GlossaryTerm of="revision" /></th></tr>
          </thead>
          <tbody>
            {#each peer.keys.slice(0, keysShownMax) as record (record.key)}
              <tr>
                <td>{record.key}</td>
                <td>{record.value}</td>
                <td class="nowrap">{record.revision}</td>
              </tr>
            {/each}
          </tbody>
        </table>
        {#if peer.keysTotal > keysShownMax}
          <p class="muted">and {peer.keysTotal - keysShownMax} more</p>
        {/if}
      {/if}
    </section>
  {/if}
{/if}

<style>
  p {
    margin: 0.3rem 0 0;
  }

  .open {
    margin-bottom: 0.5rem;
  }

  code {
    font: 0.925rem/1.4 var(--mono);
    color: var(--text);
  }
</style>
