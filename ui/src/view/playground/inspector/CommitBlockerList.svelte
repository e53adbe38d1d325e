<script lang="ts">
  import { t } from "../../../i18n";
  import { findCommitBlockers } from "../../../model/words/describe/commitBlockers";
  import { onScreen } from "../../session/onScreen.svelte";
  import { sharedSelection } from "../../session/sharedSelection.svelte";

  interface Props {
    regionId: number;
    storeId: number;
    index: number;
  }

  const { regionId, storeId, index }: Props = $props();
  const blockers = $derived(findCommitBlockers(onScreen.cluster, onScreen.nowMicros, regionId, storeId, index));
</script>

{#if blockers}
  <section class="explanation" aria-label={blockers.title}>
    <h2>{blockers.title}</h2>
    {#each blockers.sentences as sentence, at (at)}
      <p>{sentence}</p>
    {/each}
    <p class="more">
      {#if blockers.messageIds.length > 0}
        <button class="as-link" type="button" onclick={() => sharedSelection.select({ kind: "message", id: blockers.messageIds[0] })}>{t("Show message")}</button> ·
      {/if}
      <a class="as-link" href="https://raft.github.io/raft.pdf" target="_blank" rel="noreferrer">{t("Raft paper {section}", { section: blockers.section })}</a>
    </p>
  </section>
{/if}

<style>
  .explanation {
    padding: 0.7rem 0.85rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.6rem;
    background: var(--raised);
  }

  p {
    margin: 0 0 0.35rem;
  }

  .more {
    margin: 0;
    color: var(--muted);
  }
</style>
