<!-- Which of two runs the commands, dialogs and keys reach. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { comparison } from "./comparison.svelte";
</script>

<select
  class="field"
  aria-label={t("Commands go to")}
  title={t("The run that commands, dialogs and keys act in")}
  bind:value={comparison.choice}
>
  <option value="both">{t("To both runs")}</option>
  <option value="this">{t("To this run")}</option>
  <option value="other">{t("To the other run")}</option>
</select>

<style>
  select {
    flex: none;
    width: auto;
  }
</style>
