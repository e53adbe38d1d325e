<!-- The keys, leader and members of the region on the stage. -->
<script lang="ts">
  import { msg, t, tc } from "../../../i18n";
  import { leaveAction, type MenuAction } from "../../../model/actions/membershipActions";
  import { storeName, storeNames } from "../../../model/words/describe";
  import { describeKeyRange, formatEpoch } from "../../../model/words/describe/names";
  import { formatSize } from "../../../model/words/format";
  import { isForeign, isJoint, learners, voters } from "../../../model/state/members";
  import { peerSizeBytes } from "../../../model/state/regions";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import { chosenRun } from "../../session/chosenRun.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import GlossaryTerm from "../../widgets/GlossaryTerm.svelte";
  import MenuButton from "../../widgets/MenuButton.svelte";
  import Rich from "../../widgets/Rich.svelte";
  import { termName } from "../../widgets/termName";

  interface Props {
    onchoose: (action: MenuAction) => void;
  }

  const { onchoose }: Props = $props();

  const severalRegions = $derived(onScreen.regions.length > 1);
  const shown = $derived(onScreen.region);
  const size = $derived(shown?.leader && onScreen.isSimulated ? peerSizeBytes(shown.leader) : null);
  const joint = $derived(shown !== undefined && isJoint(shown.region));

  const canChange = $derived(onScreen.can(Capability.CHANGE_REGIONS));
  const leave = $derived(canChange ? leaveAction(chosenRun.cluster, onScreen.regionId) : null);
</script>

<section aria-label={t("Regions")}>
  {#if shown}
    <div class="property-list">
      <p>
        {#if severalRegions || !isForeign(onScreen.cluster)}
          {const values = $derived({ region: shown.id, range: describeKeyRange(shown.region) })}
          <span><Rich message={severalRegions ? msg("<term>Region {region}</term> {range}", values) : msg("<term>Region {region}</term> holds all keys", values)}>{#snippet term(words)}<GlossaryTerm of="region" label={words} />{/snippet}</Rich></span>
        {/if}
        {#if severalRegions}<span><span class="muted">{termName("leader")}</span> {shown.leader ? storeName(shown.leader.storeId) : tc("no leader", "none")}</span>{/if}
        {#if onScreen.cluster.lacksDetails}
          <span class="wait">{t("only its roles are known at this instant")}</span>
        {:else if joint}
          <span class="wait"><GlossaryTerm of="joint" /></span>
          {#if leave?.action}
            <button class="as-link" type="button" onclick={() => onchoose(leave)}>{leave.name}</button>
          {/if}
        {:else if severalRegions || voters(shown.region).length < onScreen.cluster.stores.length}
          <span><GlossaryTerm of="members" label={t("voters")} /> {storeNames(voters(shown.region))}</span>
          {#if learners(shown.region).length > 0}
            <span class="learner"><GlossaryTerm of="learner" label={t("learners")} /> {storeNames(learners(shown.region))}</span>
          {/if}
        {/if}
        {#if severalRegions || shown.region.confVer > 1}
          <span><GlossaryTerm of="epoch" /> {formatEpoch(shown.region)}</span>
        {/if}
        {#if severalRegions && size !== null}
          <span class="muted">{formatSize(size)}</span>
        {/if}
      </p>
      {#if canChange}
        <MenuButton label={t("Actions for region {region}", { region: shown.id })} items={({ regionActions }) => regionActions(chosenRun.cluster, onScreen.regionId)} {onchoose} />
      {/if}
    </div>
  {:else}
    <div class="property-list"><p class="muted">{t("The regions will appear when the cluster starts.")}</p></div>
  {/if}
</section>

<style>
  .property-list {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 0.5rem;
    /* Two lines, so that the map stays where it is for each region. */
    min-height: 2.8rem;
  }

  p {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 1.1rem;
    min-width: 0;
    font-size: 0.925rem;
  }

  .learner {
    color: var(--learner);
  }
</style>
