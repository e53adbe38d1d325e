<!-- Leads from a chart to the details of what is selected, which would hide the chart. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { contributions } from "../../session/contributions.svelte";
  import { panels } from "../../session/panels.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";
</script>

{#if sharedSelection.selected.kind !== "none" && contributions.shows("details")}
  <button class="quiet" type="button" onclick={() => panels.show("details")}>
    {t("Show details")}
  </button>
{/if}
