<!-- A sentence about the picture. Pointing at a store or an entry in either highlights it in both. -->
<script lang="ts">
  import { linkMentions, nameOf } from "../../lesson/mentions";
  import LinkedWord from "./LinkedWord.svelte";

  const { text }: { text: string } = $props();
</script>

{#each linkMentions([text], []) as node, at (at)}
  {#if typeof node === "string"}
    {node}
  {:else if "things" in node}
    {#key nameOf(node.things[0])}<LinkedWord text={node.text} thing={node.things[0]} neutral plain />{/key}
  {/if}
{/each}
