<!-- The members of a region and their roles; for a leader also the replication progress of each. -->
<script lang="ts">
  import { msg, t } from "../../../i18n";
  import { describeMemberProblem, memberRoleLabel, progressStateLabel, storeName } from "../../../model/words/describe";
  import { joinFacts } from "../../../model/words/format";
  import { isJoint } from "../../../model/state/members";
  import type { Peer } from "../../../model/state/state";
  import { PeerRole } from "../../../pb/metapb/v1/metapb_pb";
  import { ProgressState } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
  import { Role } from "../../../pb/sessionpb/v1/event_pb";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
  import GlossaryTerm from "../../widgets/GlossaryTerm.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { termName } from "../../widgets/termName";

  interface Props {
    /** The peer whose view of the members is shown. */
    peer: Peer;
  }

  const { peer }: Props = $props();
  const leads = $derived(peer.role === Role.LEADER && peer.progress.length > 0);
  const title = $derived(leads ? t("Members and their progress") : t("Members known to {store}", { store: storeName(peer.storeId) }));

  function showQuorum(): void {
    sharedSelection.select({ kind: "store", id: peer.storeId });
    sharedSelection.details = "quorum";
  }

  function inFlight(to: number): number {
    return onScreen.cluster.messages.filter((m) => m.from === peer.storeId && m.to === to && m.regionId === peer.regionId).length;
  }
</script>

<section aria-label={title}>
  <h2>{title} <button class="as-link" type="button" onclick={showQuorum}>{t("Quorum")}</button></h2>
  {#if isJoint(peer.region)}
    <p><Rich message={msg("<term>Joint configuration</term>: a majority of both the old and the new voters must agree.")}>{#snippet term(words)}<GlossaryTerm of="joint" label={words} />{/snippet}</Rich></p>
  {/if}
  <table>
    <thead>
      <tr>
        <th>{t("Store")}</th>
        {#if leads}
          <th><GlossaryTerm of="match" /></th>
          <th><GlossaryTerm of="next" /></th>
          <th><GlossaryTerm of="state" /></th>
          <th><GlossaryTerm of="in flight" /></th>
        {:else}
          <th>{t("Role")}</th>
          <th><span class="visually-hidden">{t("Status")}</span></th>
        {/if}
      </tr>
    </thead>
    <tbody>
      {#each peer.region.members as member (member.peerId)}
        {const progress = $derived(peer.progress.find((p) => p.peerId === member.peerId))}
        {const what = $derived(memberRoleLabel(member.role))}
        {const missing = $derived(describeMemberProblem(onScreen.cluster, peer.regionId, member.storeId))}
        {const hasMore = $derived(leads && (member.role !== PeerRole.VOTER || missing))}
        <tr class={{ "has-more": hasMore }}>
          <td>
            <button type="button" class="as-link" onclick={() => sharedSelection.select({ kind: "store", id: member.storeId })}>{storeName(member.storeId)}</button>
          </td>
          {#if leads}
            {const state = $derived(progress ? progressStateLabel(progress.state) : "–")}
            {const own = $derived(member.storeId === peer.storeId)}
            <td class="nowrap">{own ? peer.syncedIndex : (progress?.match ?? "–")}</td>
            <td class="nowrap">{own ? "–" : (progress?.next ?? "–")}</td>
            <td class={own || progress?.state === ProgressState.REPLICATE ? "" : "wait"}>
              {own ? termName("leader") : progress && progress.pendingSnapshot > 0 ? t("snapshot at {index}", { index: progress.pendingSnapshot }) : state}
            </td>
            <td class="nowrap">{own ? "–" : inFlight(member.storeId) || "–"}</td>
          {:else}
            <td>{joinFacts([what, member.storeId === peer.leader && termName("leader")])}</td>
            <td class="wait">{missing}</td>
          {/if}
        </tr>
        {#if hasMore}
          <tr class="more">
            <td></td>
            <td colspan="4"><span class={member.role === PeerRole.LEARNER ? "learner" : "wait"}>{joinFacts([member.role !== PeerRole.VOTER && what, missing])}</span></td>
          </tr>
        {/if}
      {/each}
    </tbody>
  </table>
</section>

<style>
  p {
    margin: 0 0 0.3rem;
  }

  .has-more td {
    border-bottom: 0;
    padding-bottom: 0;
  }

  /* With large text, break the headings rather than the cells. */
  th {
    white-space: normal;
  }

  th,
  td {
    overflow-wrap: normal;
  }

  /* A long translation breaks within its word, so that the table still fits. */
  :global(html:not([lang="en"])) th :global(.term) {
    overflow-wrap: anywhere;
  }
  
  .learner {
    color: var(--learner);
  }
</style>
