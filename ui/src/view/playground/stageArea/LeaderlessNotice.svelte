<!-- Leads to a region without a leader, while neither the stage nor the map shows it. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { readRegions } from "../../../model/regionMap/regionStatus";
  import { onScreen } from "../../session/onScreen.svelte";
  import { panels } from "../../session/panels.svelte";
  import { showRegion } from "../../session/showRegion";

  const leaderless = $derived.by(() => {
    if (onScreen.regions.every(({ leader }) => leader)) return [];
    // A leader that the page does not know of is not a missing leader.
    const regions = readRegions(onScreen.cluster, !onScreen.isSimulated);
    return regions.filter(({ health }) => health === "noLeader").map(({ region }) => region.id);
  });

  function show(): void {
    showRegion(leaderless[0]);
    panels.select("regions");
    panels.showStage();
  }
</script>

{#if leaderless.length > 0 && !leaderless.includes(onScreen.regionId)}
  <p class="notice">
    {tn(leaderless.length, "{count} region has no leader", "{count} regions have no leader")}
    <button class="as-link" type="button" onclick={show}>
      {t("Show region {region}", { region: leaderless[0] })}
    </button>
  </p>
{/if}
