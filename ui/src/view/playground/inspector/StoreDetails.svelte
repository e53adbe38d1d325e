<script lang="ts">
  import { msg, t, tc, tn } from "../../../i18n";
  import { menuActions } from "../../../model/command/menus";
  import { describeEmptyLog, describeEntryState, describeMissingState, describeMoreKeys, describeStopped, describeSynced, displayRoleLabel, hasKnownTerm, storeName, storeNames, storeRoleLabel } from "../../../model/words/describe";
  import { firstUncommitted } from "../../../model/words/describe/commitBlockers";
  import { describeEntry } from "../../../model/words/describe/entries";
  import { describeKeyRange, formatEpoch } from "../../../model/words/describe/names";
  import { storeFields } from "../../../model/words/describe/paperFields";
  import { peerCountdown } from "../../../model/decisions/election";
  import { formatSize, joinFacts } from "../../../model/words/format";
  import { majorities, displayRole, isForeign, memberOn } from "../../../model/state/members";
  import { findPeer } from "../../../model/state/regions";
  import type { Store } from "../../../model/state/state";
  import { Role } from "../../../pb/sessionpb/v1/event_pb";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { contributions } from "../../session/contributions.svelte";
  import { dialogs } from "../../session/dialogs.svelte";
  import { menuForChosenRuns } from "../../session/menuForChosenRuns";
  import { onScreen } from "../../session/onScreen.svelte";
  import { showRegion } from "../../session/showRegion";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { termColour } from "../../widgets/termColour";
  import { describeVotes } from "../../pictures/stage/tooltip/tooltipText";
  import GlossaryTerm from "../../widgets/GlossaryTerm.svelte";
  import { termName } from "../../widgets/termName";
  import { insideItem, type MenuItem } from "../../widgets/menuItem";
  import MenuButton from "../../widgets/MenuButton.svelte";
  import CommitBlockerList from "./CommitBlockerList.svelte";
  import MembersTable from "./MembersTable.svelte";
  import OtherRunNote from "./OtherRunNote.svelte";
  import PaperFieldTable from "./PaperFieldTable.svelte";
  import WhyLink from "./WhyLink.svelte";
  import { todayMicros } from "../../widgets/timeOfDay";
  import { tickItems } from "./tickItems";

  interface Props {
    store: Store;
    onchoose: (item: MenuItem) => void;
  }

  const { store, onchoose }: Props = $props();
  const logShownMax = 60;
  const keysShownMax = 60;
  const regionsShownMax = 30;

  const regionId = $derived(onScreen.regionId);
  const countdown = $derived(peerCountdown(store, regionId, onScreen.config));
  const peer = $derived(findPeer(store, regionId));
  const role = $derived(displayRole(store, peer));
  const transfers = $derived(
    onScreen.cluster.stores.flatMap((s) => s.snapshots.filter((t) => t.regionId === regionId && (t.from === store.id || t.to === store.id))),
  );
  const log = $derived(peer ? peer.entries.slice(-logShownMax).reverse() : []);
  const uncommitted = $derived(peer ? firstUncommitted(onScreen.cluster, peer.regionId, store.id) : null);
  const title = $derived(isForeign(onScreen.cluster) ? storeName(store.id) : joinFacts([store.name, t("Store {id}", { id: store.id }), contributions.of("owners")?.get(store.id)]));
  /** Members of an etcd cluster have one region, and their logs and keys are not known. */
  const namesRegion = $derived(store.up && !isForeign(onScreen.cluster));
  const isLogKnown = $derived(peer !== undefined && !peer.uninitialized && peer.firstIndex > 0);
  const isWithoutRole = $derived(store.retired === true || (store.journalMissing === true && peer?.role === Role.UNSPECIFIED));
  const heading = $derived.by(() => {
    if (isWithoutRole) return `${title} — ${storeRoleLabel(store, regionId)}`;
    if (role === "none") return title;
    if (role === "waiting") return `${title} — ${namesRegion ? t("waits for a snapshot of region {region}", { region: regionId }) : t("waits for a snapshot")}`;
    return `${title} — ${namesRegion ? t("{role} of region {region}", { role: termName(role), region: regionId }) : termName(role)}`;
  });

  /** A lesson shows the leader's details to be read. */
  const offersActions = $derived(sharedSelection.selected.kind === "store" || !contributions.activity.guided);
  const actions = $derived.by(() => {
    if (!offersActions) return [];
    const awaitDevices = contributions.of("awaitDevices");
    const { id } = store;
    const { regionId, can, nowMicros } = onScreen;
    return menuForChosenRuns((run) =>
      menuActions({ kind: "store", id }, run, regionId, can, nowMicros, awaitDevices),
    );
  });

  const ticks = $derived(contributions.activity.card ? [] : tickItems(store));
  const inside = $derived(sharedSelection.opened === store.id ? [] : [insideItem(() => (sharedSelection.opened = store.id))]);

  /** The role that the heading names; null if it names none. */
  const explainedRole = $derived(role === "waiting" || role === "none" || isWithoutRole ? null : role);
</script>

<section aria-label={heading}>
  <h2>
    <span>
      {#if explainedRole}
        {#snippet explained()}<GlossaryTerm of={explainedRole} />{/snippet}
        {title} — {#if namesRegion}<Rich message={msg("{role} of region {region}", { region: regionId })} role={explained} />{:else}{@render explained()}{/if}
      {:else}
        {heading}
      {/if}
    </span>
    <WhyLink about={{ kind: "store", id: store.id }} />
    <MenuButton label={t("More actions on {store}", { store: storeName(store.id) })} items={() => [...actions, ...inside, ...ticks]} {onchoose} />
  </h2>
  <OtherRunNote />
  {#if !store.up || store.outOfReach}
    <p class="muted">{describeStopped(store, todayMicros())}</p>
  {/if}
  {#if !peer || peer.uninitialized}
    <p class="muted">
      {describeMissingState(store, peer, regionId)}
      {#if onScreen.capabilities.has(Capability.CHANGE_REGIONS) && onScreen.region && !memberOn(onScreen.region.region, store.id)}
        <Rich message={msg("To make it a member, type <code>add learner {store}</code> or <code>add {store}</code>.", { store: storeName(store.id) })} />
      {/if}
    </p>
  {/if}
  {#if peer && !peer.uninitialized}
    <dl class="property-list short">
      <dt><GlossaryTerm of="term" /></dt>
      <dd>{hasKnownTerm(store, peer) ? peer.term : t("unknown")}</dd>
      <dt><GlossaryTerm of="voted for" /></dt>
      <dd>{peer.vote > 0 ? storeName(peer.vote) : onScreen.hello?.live?.hidden ? t("unknown") : tc("no vote", "none")}</dd>
      {#if peer.role !== Role.LEADER}
        <dt><GlossaryTerm of="leader" /></dt>
        <dd>{peer.leader > 0 ? storeName(peer.leader) : t("unknown")}</dd>
      {/if}
      {#if isLogKnown}
        <dt><GlossaryTerm of="log" /></dt>
        <dd>{peer.lastIndex >= peer.firstIndex ? `${peer.firstIndex} … ${peer.lastIndex}` : tc("a log", "empty")}</dd>
        {#if peer.firstIndex > 1}
          <dt><GlossaryTerm of="compacted" /></dt>
          <dd>{t("up to {index}", { index: peer.firstIndex - 1 })}</dd>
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
      {#if countdown}
        <dt><GlossaryTerm of={countdown.kind} /></dt>
        <dd>
          {tn(countdown.timeoutTicks, "{elapsed} of {count} tick", "{elapsed} of {count} ticks", { elapsed: countdown.elapsedTicks })}
        </dd>
      {/if}
      {#if store.up && (peer.role === Role.CANDIDATE || peer.role === Role.PRE_CANDIDATE)}
        <dt><GlossaryTerm of={peer.role === Role.CANDIDATE ? "votes" : "pre-vote"} label={peer.role === Role.CANDIDATE ? termName("votes") : t("pre-votes")} /></dt>
        <dd>{t("{stores} ({tally})", { stores: storeNames(peer.votes), tally: describeVotes(majorities(peer.region, peer.votes), peer.role === Role.PRE_CANDIDATE, onScreen.config) })}</dd>
      {/if}
      {#if peer.transferTo > 0}
        <dt><GlossaryTerm of="transfer" label={t("transferring")} /></dt>
        <dd>{tc("transferring leadership", "to {store}", { store: storeName(peer.transferTo) })}</dd>
      {/if}
      {#if onScreen.regions.length > 1 || peer.region.confVer > 1}
        <dt><GlossaryTerm of="region" label={t("keys")} /></dt>
        <dd>{describeKeyRange(peer.region)}</dd>
        <dt><GlossaryTerm of="epoch" /></dt>
        <dd>{formatEpoch(peer.region)}</dd>
      {/if}
      {#if store.writes.length > 0}
        <dt>{t("being written")}</dt>
        <dd>
          {joinFacts([tn(store.writes.length, "{count} write", "{count} writes"), formatSize(store.writes.reduce((sum, w) => sum + w.sizeBytes, 0))])}
        </dd>
      {/if}
    </dl>
  {/if}
</section>

{#if contributions.activity.storeDetails}<contributions.activity.storeDetails storeId={store.id} />{/if}

{#if peer && uncommitted}
  <CommitBlockerList regionId={peer.regionId} storeId={uncommitted.storeId} index={uncommitted.index} />
{/if}

{#if transfers.length > 0}
  <section aria-label={t("Snapshots in progress")}>
    <h2><GlossaryTerm of="snapshot" label={t("Snapshots in progress")} /></h2>
    {#each transfers as { id, from, to, index, bytesDone, bytesTotal } (`${from}/${id}`)}
      <div class="transfer">
        <label for="snapshot-{from}-{id}">
          {from === store.id ? t("To {store}: state at entry {index}", { store: storeName(to), index }) : t("From {store}: state at entry {index}", { store: storeName(from), index })}
        </label>
        <progress id="snapshot-{from}-{id}" max={Math.max(1, bytesTotal)} value={bytesDone}></progress>
        <span class="mono muted">{t("{size} of {total} received", { size: formatSize(bytesDone), total: formatSize(bytesTotal) })}</span>
      </div>
    {/each}
  </section>
{/if}

{#if peer && !peer.uninitialized}
  <MembersTable {peer} />
{/if}

{#if peer && isLogKnown && hasKnownTerm(store, peer)}
  <PaperFieldTable {...storeFields(peer)} />
{/if}

{#if store.peers.length > 1 && store.peersTotal === undefined}
  <section aria-label={t("Regions on {store}", { store: storeName(store.id) })}>
    <h2>{t("Regions on {store}", { store: storeName(store.id) })}</h2>
    <table>
      <thead>
        <tr><th>{t("Region")}</th><th>{t("Keys")}</th><th>{t("Role")}</th></tr>
      </thead>
      <tbody>
        {#each store.peers.slice(0, regionsShownMax) as other (other.regionId)}
          <tr>
            <td>
              {#if other.regionId === regionId}
                {other.regionId}
              {:else}
                <button class="as-link" type="button" aria-label={t("Region {region}", { region: other.regionId })} onclick={() => showRegion(other.regionId)}>{other.regionId}</button>
              {/if}
            </td>
            <td>{other.uninitialized ? "–" : describeKeyRange(other.region)}</td>
            <td>{displayRoleLabel(displayRole(store, other), other.regionId)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#if store.peers.length > regionsShownMax}
      <p class="muted">{tn(store.peers.length - regionsShownMax, "and {count} more", "and {count} more")}</p>
    {/if}
  </section>
{/if}

{#if peer && isLogKnown}
  <section aria-label={t("Log of {store}", { store: storeName(store.id) })}>
    <h2>{t("Log")}</h2>
    {#if log.length === 0}
      <p class="muted">{describeEmptyLog(peer)}</p>
    {:else}
      <table>
        <thead>
          <tr><th>{t("Index")}</th><th><GlossaryTerm of="term" /></th><th>{t("Command")}</th><th>{t("State")}</th></tr>
        </thead>
        <tbody>
          {#each log as entry (entry.index)}
            {const s = $derived(describeEntryState(peer, entry.index))}
            <tr>
              <td class="nowrap">
                <button
                  class="as-link"
                  type="button"
                  aria-label={t("Entry {index} of {store}", { index: entry.index, store: storeName(store.id) })}
                  onclick={() =>
                    sharedSelection.select({ kind: "entry", storeId: store.id, regionId: peer.regionId, index: entry.index })}
                  >{entry.index}</button
                >
              </td>
              <td class="nowrap" style:color={termColour(entry.term)}>{entry.term}</td>
              <td>{describeEntry(entry)}</td>
              <td class="{s.tone} nowrap">{s.label}</td>
            </tr>
          {/each}
        </tbody>
      </table>
      {#if peer.lastIndex - peer.firstIndex + 1 > log.length}
        <p class="muted">{tn(peer.lastIndex - peer.firstIndex + 1 - log.length, "and {count} older one", "and {count} older ones")}</p>
      {/if}
    {/if}
  </section>
  {#if peer.keys.length > 0 || !onScreen.hello?.live?.hidden}
    <section aria-label={t("Keys on {store}", { store: storeName(store.id) })}>
      <h2>{t("Keys on {store}", { store: storeName(store.id) })}</h2>
      {#if peer.keys.length === 0}
        <p class="muted">{#if onScreen.lacks(Capability.PROPOSE)}{t("No keys.")}{:else}<Rich message={msg("No keys. To write one, type <code>put city Kyoto</code>.")} />{/if}</p>
      {:else}
        <table>
          <thead>
            <tr><th>{t("Key")}</th><th>{t("Value")}</th><th><GlossaryTerm of="revision" /></th></tr>
          </thead>
          <tbody>
            {#each peer.keys.slice(0, keysShownMax) as record (record.key)}
              <tr>
                <td translate="no"><div class="key ellipsis" title={record.key}>{record.key}</div></td>
                <td translate="no"><div class="value ellipsis" title={record.value}>{record.value}</div></td>
                <td class="nowrap">{record.revision}</td>
              </tr>
            {/each}
          </tbody>
        </table>
        {const more = $derived(describeMoreKeys(peer, Math.min(peer.keys.length, keysShownMax)))}
        {#if more}
          <p class="muted">
            {more}
            {#if onScreen.can(Capability.GET_KEYS)}<button class="as-link" type="button" onclick={() => (dialogs.keyTable = true)}>{t("Find a key")}</button>{/if}
          </p>
        {/if}
      {/if}
    </section>
  {/if}
{/if}

<style>
  p {
    margin: 0.3rem 0 0;
  }

  p :global(code) {
    color: var(--text);
  }

  .key,
  .value {
    max-width: 8rem;
  }

  .transfer {
    display: flex;
    flex-direction: column;
    gap: 0.25rem;
  }

  progress {
    appearance: none;
    height: 8px;
    border: 0;
    border-radius: 4px;
    overflow: hidden;
    background: var(--line);
  }

  progress::-webkit-progress-bar {
    background: var(--line);
  }

  progress::-webkit-progress-value {
    background: var(--snapshot);
  }

  progress::-moz-progress-bar {
    background: var(--snapshot);
  }
</style>
