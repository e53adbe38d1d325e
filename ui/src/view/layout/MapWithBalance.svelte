<!-- The map of regions and the balance, where there is anything to show. -->
<script lang="ts">
  import { onScreen } from "../session/onScreen.svelte";
  import LazyComponent from "../widgets/LazyComponent.svelte";

  const hasRegions = $derived(onScreen.regions.length > 1);
</script>

<LazyComponent wanted={hasRegions} load={() => import("../stageArea/MapPanel.svelte")} />
<LazyComponent wanted={hasRegions || !!onScreen.balance} load={() => import("../cluster/BalanceBar.svelte")} />
