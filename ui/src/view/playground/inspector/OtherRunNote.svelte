<!-- Under Try both, the details are always those of this run, while their buttons reach the chosen one. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { chosenRun } from "../../session/chosenRun.svelte";
</script>

{#if chosenRun.isOther}<p class="muted">{t("The buttons act in the other run. The details are those of this run.")}</p>{/if}
