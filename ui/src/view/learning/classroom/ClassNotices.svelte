<!-- What a class needs of its teacher or of a student now. -->
<script lang="ts">
  import { t, tn } from "../../../i18n";
  import { learn } from "../lessons/learn.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { presenting } from "../../session/navigation/presenting.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";
  import { byHand } from "./byHand.svelte";
  import { classroom } from "./classroom.svelte";
  import ClusterControls from "./ClusterControls.svelte";
  import OwnQuestion from "./OwnQuestion.svelte";
  import { sharedFile, showsOwnCluster } from "./shownSource.svelte";
  import StudentName from "./StudentName.svelte";
  import { teaching } from "./teach.svelte";
  import { versionNotice } from "./versions";
  import { whyNotFollowing } from "./whyNotFollowing";

  const { teaches, question, counts } = $derived(classroom);
  const withheld = $derived.by(() => {
    if (showsOwnCluster()) {
      return t(
        "Your class does not see this cluster. If you show it, your students see its keys and values without a token, in the logs and events. They cannot send commands.",
      );
    }
    if (contributions.activity.isFromFile) return t("Your class does not see this run");
    return learn.file ? t("Your class does not see this lesson") : t("Your class does not see this recording");
  });
</script>

{#snippet notice(sentence: string, isBad = false)}
  {#if sentence}<p class={["notice", { bad: isBad }]} role="status">{sentence}</p>{/if}
{/snippet}

{#if classroom.role}
  {#if teaches}<ClusterControls />{/if}
  {#if !classroom.connected}
    {@render notice(classroom.dialogOpen ? "" : classroom.connectionProblem)}
  {:else if teaches}
    {#if question && (question.own || !classroom.clusters)}
      <div class="notice">
        <span role="status">{tn(counts.voted, "{count} has answered", "{count} have answered")}</span>
        {#if question.open}
          <button class="btn primary" type="button" onclick={() => classroom.send({ reveal: true })}>{t("Show the answers")}</button>
        {:else if classroom.canVoteAgain}
          <button class="btn" type="button" onclick={() => classroom.send({ again: true })}>{t("Vote again")}</button>
        {/if}
        {#if !question.open && classroom.hiddenRight.length > 0}
          <button class="btn primary" type="button" onclick={() => classroom.revealRight()}>{t("Show what is right")}</button>
        {/if}
        {#if question.own && !question.open && !byHand.ready}
          <button class="quiet" type="button" onclick={() => classroom.endQuestion()}>{t("End the question")}</button>
        {/if}
        {#if byHand.ready}<button class="btn primary" type="button" onclick={() => void byHand.answer()}>
            {t("Answer as most have")}
          </button>{/if}
      </div>
    {/if}
    {#if sharedFile.needsConsent && !classroom.clusters}
      <div class="notice">
        <span role="status">{withheld}</span>
        <button class="btn" type="button" onclick={() => sharedFile.consent()}>{t("Show it to the class")}</button>
      </div>
    {:else}
      {@render notice(teaching.unseen, true)}
    {/if}
  {:else if classroom.clusters}
    <div class="notice"><StudentName /></div>
  {:else if !classroom.away}
    {@render notice(whyNotFollowing())}
  {/if}
  {#if question?.own && !presenting.isOn && !arrangement.hasRoomBelowStage}<OwnQuestion />{/if}
  {#if classroom.teacherHasOtherVersion}{@render notice(versionNotice())}{/if}
{/if}
