<!--
  The key space divided into regions, with each region's keys, leader and members. It also selects the region that the
  page shows.
-->
<script lang="ts">
  import { msg, t, tc } from "../../i18n";
  import { regionActions, type MenuAction } from "../../model/actions/membershipActions";
  import { describeRegion, storeName, storeNames } from "../../model/describe";
  import { formatBytes, formatSize } from "../../model/format";
  import { isJoint, learners, voters } from "../../model/members";
  import { describeKeyRange, peerSizeBytes } from "../../model/regions";
  import { Capability } from "../../pb/sessionpb/v1/session_pb";
  import { reference, toggleReference } from "../session/reference.svelte";
  import { onScreen } from "../session/onScreen.svelte";
  import { showRegion } from "../session/showRegion";
  import GlossaryTerm from "../widgets/GlossaryTerm.svelte";
  import MenuButton from "../widgets/MenuButton.svelte";
  import Rich from "../widgets/Rich.svelte";
  import { termName } from "../widgets/termName";

  interface Props {
    onchoose: (action: MenuAction) => void;
  }

  const { onchoose }: Props = $props();

  const all = $derived(onScreen.regions);
  const severalRegions = $derived(all.length > 1);
  const shown = $derived(onScreen.region);
  const size = $derived(shown?.leader ? peerSizeBytes(shown.leader) : null);
  const joint = $derived(shown !== undefined && isJoint(shown.region));

  const actions = $derived(onScreen.can(Capability.CHANGE_REGIONS) ? regionActions(onScreen.cluster, onScreen.regionId) : []);
  const leave = $derived(actions.find((a) => a.leavesJoint && !a.refusal));
</script>

<section class="regions" aria-label={t("Regions")}>
  {#if shown}
    {#if severalRegions}
      <!-- svelte-ignore a11y_no_redundant_roles -->
      <ol role="list" aria-label={t("Regions")}>
        {#each all as view (view.id)}
          <li>
            <button
              type="button"
              aria-pressed={view.id === onScreen.regionId}
              aria-label={describeRegion(view)}
              title={describeRegion(view)}
              onclick={() => showRegion(view.id)}
            >
              <span class="band" class:leaderless={!view.leader} style:background-color={view.leader ? `var(--store-${((view.leader.storeId - 1) % 9) + 1})` : null}></span>
              <span class="mono muted ellipsis">{view.region.start.length > 0 ? formatBytes(view.region.start, 12) : t("first key")}</span>
              <span class="name ellipsis"><b>{t("region {region}", { region: view.id })}</b> · {view.leader ? storeName(view.leader.storeId) : t("no leader")}</span>
            </button>
          </li>
        {/each}
      </ol>
    {/if}
    <div class="property-list">
      <p>
        {#if severalRegions || !onScreen.cluster.stores[0]?.name}
          {@const values = { region: shown.id, range: describeKeyRange(shown.region) }}
          <span><Rich message={severalRegions ? msg("<term>Region {region}</term> {range}", values) : msg("<term>Region {region}</term> holds all keys", values)}>{#snippet term(words)}<GlossaryTerm of="region" label={words} />{/snippet}</Rich></span>
        {/if}
        {#if severalRegions}<span class="on-stage"><span class="muted">{termName("leader")}</span> {shown.leader ? storeName(shown.leader.storeId) : tc("no leader", "none")}</span>{/if}
        {#if joint}
          <span class="wait"><GlossaryTerm of="joint" /></span>
          {#if leave}
            <button class="as-link" type="button" onclick={() => onchoose(leave)}>{leave.name}</button>
          {/if}
        {:else if severalRegions || voters(shown.region).length < onScreen.cluster.stores.length}
          <span class="on-stage"><GlossaryTerm of="members" label={t("voters")} /> {storeNames(voters(shown.region))}</span>
          {#if learners(shown.region).length > 0}
            <span class="learner"><GlossaryTerm of="learner" label={t("learners")} /> {storeNames(learners(shown.region))}</span>
          {/if}
        {/if}
        {#if severalRegions || shown.region.confVer > 1}
          <span class="extra"><GlossaryTerm of="epoch" /> {shown.region.confVer}.{shown.region.version}</span>
        {/if}
        {#if severalRegions && size !== null}
          <span class="extra muted">{formatSize(size)}</span>
        {/if}
      </p>
      <button class="legend" type="button" aria-expanded={reference.shown === "legend"} onclick={() => toggleReference("legend")}>{t("Legend")}</button>
      {#if actions.length > 0}
        <MenuButton label={t("Actions for region {region}", { region: shown.id })} items={actions} {onchoose} />
      {/if}
    </div>
  {:else}
    <div class="property-list"><p class="muted">{t("The regions will appear when the cluster starts.")}</p></div>
  {/if}
</section>

<style>
  .regions {
    flex: none;
    container: regions / inline-size;
    border-bottom: 1px solid var(--line);
    background: var(--panel);
  }

  ol {
    display: flex;
    gap: 3px;
    padding: 0.45rem 0.8rem 0.1rem;
    overflow-x: auto;
    scrollbar-width: thin;
  }

  li {
    flex: 1 1 0;
    min-width: 6.6rem;
  }

  ol button {
    position: relative;
    display: flex;
    flex-direction: column;
    width: 100%;
    padding: 0.45rem 0.5rem 0.25rem;
    border-radius: 0.3rem;
    background: var(--raised);
    text-align: left;
    line-height: 1.3;
    white-space: nowrap;
  }

  ol button:hover {
    background: var(--hover);
  }

  ol button[aria-pressed="true"] {
    box-shadow: inset 0 0 0 1.5px var(--focus);
  }

  ol button:focus-visible {
    outline-offset: -2px;
  }

  .band {
    position: absolute;
    inset: 0 0 auto;
    height: 4px;
    border-radius: 0.3rem 0.3rem 0 0;
  }

  .band.leaderless {
    background: repeating-linear-gradient(90deg, var(--down) 0 5px, transparent 5px 9px);
  }

  .name b {
    font-weight: 600;
  }

  .property-list {
    display: flex;
    align-items: center;
    justify-content: space-between;
    gap: 0.5rem;
    min-height: 2.1rem;
    padding: 0.1rem 0.5rem 0.1rem 0.9rem;
  }

  p {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 1.1rem;
    min-width: 0;
    font-size: 0.925rem;
  }

  /* The inspector shows these, too. */
  @container regions (max-width: 640px) {
    .extra {
      display: none;
    }

    p {
      column-gap: 0.8rem;
    }
  }

  /* The stage shows these, too. */
  @container regions (max-width: 460px) {
    .on-stage {
      display: none;
    }
  }

  .legend {
    margin-left: auto;
    padding: 0.15rem 0.5rem;
    border-radius: 0.4rem;
    color: var(--link);
    font-size: 0.925rem;
  }

  .legend:hover {
    background: var(--hover);
  }

  .learner {
    color: var(--learner);
  }
</style>
