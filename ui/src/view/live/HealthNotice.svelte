<!-- What `raftplay ctl status` would say: the worst problem, which unfolds to all. -->
<script lang="ts">
  import { t } from "../../i18n";
  import { describeProblem } from "../../model/words/describe/health";
  import { HealthState, type Health } from "../../pb/sessionpb/v1/session_pb";
  import WholeFlags from "../widgets/WholeFlags.svelte";

  const { health }: { health: Health } = $props();

  const others = $derived(health.details.filter((text) => text !== health.summary));
  const isHealthy = $derived(health.state === HealthState.HEALTHY);
</script>

<!-- Commands stand between backticks. -->
{#snippet sentence(text: string)}
  {#each describeProblem(text).split("`") as piece, at (at)}
    {#if at % 2 === 1}<code translate="no"><WholeFlags text={piece} /></code>{:else}{piece}{/if}
  {/each}
{/snippet}

<div class="health" class:bad={!isHealthy} class:muted={isHealthy} role="group" aria-label={t("Health")}>
  {#if others.length > 0}
    <details>
      <summary>{@render sentence(health.summary)}</summary>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <ul tabindex="0" aria-label={t("Details of health")}>
        {#each others as text (text)}<li>{@render sentence(text)}</li>{/each}
      </ul>
    </details>
  {:else}
    {@render sentence(health.summary)}
  {/if}
</div>

<style>
  .health {
    min-width: 0;
    overflow-wrap: anywhere;
  }

  summary {
    cursor: pointer;
  }

  ul {
    max-height: 7em;
    margin: 0.3em 0 0;
    padding-left: 1em;
    overflow-y: auto;
    list-style: none;
  }
</style>
