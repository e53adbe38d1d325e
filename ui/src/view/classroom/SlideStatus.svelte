<!-- What a slide says about the teacher's class: its code, or how the vote stands. -->
<script lang="ts">
  import { t, tn } from "../../i18n";
  import { classroom } from "./classroom.svelte";
  import Timer from "./Timer.svelte";

  const { question, counts } = $derived(classroom);
</script>

{#if !classroom.connected}
  <span role="status">{t("Connecting…")}</span>
{:else if question}
  <span role="status">{tn(counts.voted, "{count} has answered", "{count} have answered")}</span>
  {#if !question.open && question.results.length < 2}
    <button class="btn" type="button" onclick={() => classroom.send({ again: true })}>{t("Vote again")}</button>
  {/if}
{:else if classroom.timerEnds === 0}
  <span>{t("Code {code}", { code: classroom.code })}</span>
{/if}
<Timer />
