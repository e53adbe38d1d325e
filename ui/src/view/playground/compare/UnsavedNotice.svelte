<!-- Warns of a compared run that is not a branch of this one. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { contributions } from "../../session/contributions.svelte";
  import { comparison } from "./comparison.svelte";
</script>

{#if comparison.isUnsaved && !contributions.activity.guided}
  <p class="notice wait" role="status">
    {t("The other run is not saved. Continue with it before you reload, leave or start a new run.")}
  </p>
{/if}
