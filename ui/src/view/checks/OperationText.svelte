<!-- A sentence in which "operation 354" links to that operation. -->
<script lang="ts">
  import { splitAtOperations } from "../../model/describe";
  import { sharedSelection } from "../session/sharedSelection.svelte";

  interface Props {
    text: string;
  }

  const { text }: Props = $props();
  const parts = $derived(splitAtOperations(text));
</script>

{#each parts as { text, operationId }, at (at)}{#if operationId > 0}<button class="as-link" type="button" onclick={() => sharedSelection.select({ kind: "operation", id: operationId })}>{text}</button>{:else}{text}{/if}{/each}

<style>
  button {
    display: inline;
  }
</style>
