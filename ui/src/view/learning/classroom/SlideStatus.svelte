<!-- What a slide says about the teacher's class: how the vote stands, and its code, which opens the invitation for those who come late. -->
<script lang="ts">
  import { t, tc, tn } from "../../../i18n";
  import { classroom } from "./classroom.svelte";
  import { sharedFile, showsOwnCluster } from "./shownSource.svelte";
  import { teaching } from "./teach.svelte";
  import Timer from "./Timer.svelte";

  const { question, counts } = $derived(classroom);
  const isCrowded = $derived(question !== null || classroom.timerEnds > 0);
  const needsConsent = $derived(sharedFile.needsConsent && !classroom.clusters);
  /** A slide has no room for the notices that say why. */
  const isUnseen = $derived(teaching.unseen !== "" || needsConsent);
</script>

{#if !classroom.connected}
  <span role="status">{t("Connecting…")}</span>
{:else if question}
  <span role="status">{tn(counts.voted, "{count} has answered", "{count} have answered")}</span>
  {#if classroom.canVoteAgain}
    <button class="btn" type="button" onclick={() => classroom.send({ again: true })}>{t("Vote again")}</button>
  {/if}
{/if}
{#if classroom.connected && isUnseen}
  <span role="status">{t("Your class does not see all of this")}</span>
  {#if needsConsent && !showsOwnCluster()}<button class="btn" type="button" onclick={() => sharedFile.consent()}>
      {t("Show it to the class")}
    </button>{/if}
{/if}
{#if classroom.connected}
  <button class="btn" type="button" aria-haspopup="dialog" onclick={() => (classroom.dialogOpen = true)}>
    {isCrowded ? tc("of a class", "Code") : t("Code {code}", { code: classroom.code })}
  </button>
{/if}
<Timer />
