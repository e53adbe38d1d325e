<!-- Gives the teacher the votes on all questions as a table, if there are any. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { classroom } from "./classroom.svelte";

  const { votes } = $derived(classroom);
</script>

{#if votes?.questions}
  <div><button class="btn" type="button" onclick={() => votes.download()}>{t("Download the votes")}</button></div>
{/if}
