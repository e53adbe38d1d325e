<!-- Advice or a note about logs, with its commands as code. -->
<script lang="ts">
  import { textParts } from "../../../model/words/adviceText";
  import WholeFlags from "../../widgets/WholeFlags.svelte";

  const { text, hasLinks = false }: { text: string; hasLinks?: boolean } = $props();
</script>

{#each textParts(text, hasLinks) as part, at (at)}
  {#if part.kind === "code"}<code><WholeFlags text={part.text} /></code>
  {:else if part.kind === "link"}<a class="as-link" translate="no" href={part.text} target="_blank" rel="noreferrer">{part.text}</a>
  {:else}<WholeFlags text={part.text} />{/if}
{/each}

<style>
  code {
    padding: 0.05rem 0.25rem;
    border-radius: 0.3rem;
    background: var(--raised);
    color: var(--text);
    font: 0.925rem/1.4 var(--mono);
  }
</style>
