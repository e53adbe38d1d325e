<!-- What `raftplay ctl status` would say: the worst problem, or all of them. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import { describeProblem } from "../../../model/words/describe/health";
  import { HealthState, type Health } from "../../../pb/sessionpb/v1/session_pb";
  import WholeFlags from "../../widgets/WholeFlags.svelte";

  const { health, isComplete }: { health: Health; isComplete: boolean } = $props();

  const others = $derived(health.details.filter((text) => text !== health.summary));
  const isHealthy = $derived(health.state === HealthState.HEALTHY);
</script>

<!-- Commands stand between backticks. -->
{#snippet sentence(text: string)}
  {#each describeProblem(text).split("`") as piece, at (at)}
    {#if at % 2 === 1}<code translate="no"><WholeFlags text={piece} /></code>{:else}{piece}{/if}
  {/each}
{/snippet}

<div class={["health", { bad: !isHealthy }]} role="group" aria-label={t("Health")}>
  <b>{@render sentence(health.summary)}</b>
  {#if isComplete && others.length > 0}
    <ul aria-label={t("Details of health")}>
      {#each others as text (text)}<li>{@render sentence(text)}</li>{/each}
    </ul>
  {/if}
</div>

<style>
  b {
    font-weight: 600;
  }

  ul {
    margin-block: 0.3em;
    padding-left: 1em;
    list-style: disc;
  }
</style>
