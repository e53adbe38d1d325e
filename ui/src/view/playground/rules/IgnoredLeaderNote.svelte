<!-- Explains a leader that never learns that its term is over. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { findIgnoredLeader, whyLeadersAreIgnored } from "../../../model/words/describe/oldLeader";
  import { joinSentences } from "../../../model/words/format";
  import { onScreen } from "../../session/onScreen.svelte";
  import { canChangeRules, repeatAsInThePaper } from "./changeRules";

  const sentence = $derived(findIgnoredLeader(onScreen.cluster, onScreen.regionId)?.sentence);
</script>

{#if sentence}
  <p class="notice" role="status">
    {joinSentences([sentence, whyLeadersAreIgnored()])}
    {#if canChangeRules()}
      <button class="as-link" type="button" onclick={() => void repeatAsInThePaper()}>{t("Repeat as in the paper")}</button>
    {/if}
  </p>
{/if}
