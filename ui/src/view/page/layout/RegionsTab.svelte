<!-- The region on the stage, the map of all regions, and the balance. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { Capability } from "../../../pb/sessionpb/v1/session_pb";
  import BalanceBar from "../../playground/cluster/BalanceBar.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { choose } from "../../session/shell/controls.svelte";
  import RegionBar from "../../playground/stageArea/RegionBar.svelte";
  import ShownMap from "../../playground/stageArea/ShownMap.svelte";

  const hasSeveral = $derived(onScreen.regions.length > 1);
  const canSplit = $derived(onScreen.can(Capability.CHANGE_REGIONS) && !contributions.activity.guided);
</script>

<div class="column">
  {#if contributions.shows("details") || !hasSeveral}<RegionBar onchoose={choose} />{/if}
  {#if hasSeveral}
    <div class="map-panel"><ShownMap /></div>
  {:else if canSplit}
    <p class="muted">{t("Split this region in its menu to see a map of all regions here.")}</p>
  {/if}
  {#if hasSeveral || onScreen.balance}<BalanceBar />{/if}
</div>

<style>
  .column {
    gap: 0.2rem;
  }
</style>
