<!-- Says in the top bar why stores crash, and leads to the switch. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { panels } from "../../session/panels.svelte";
</script>

<button class="chip wait" type="button" title={t("Show the switch")} onclick={() => panels.show("faults")}>
  <span class="ellipsis">{t("Random faults")}</span>
</button>
