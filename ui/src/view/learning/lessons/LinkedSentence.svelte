<!-- A sentence about the picture. Pointing at a store or an entry in either highlights it in both. -->
<script lang="ts">
  import { linkMentions } from "../../../lesson/mentions";
  import { nameOf } from "../../../lesson/named";
  import LinkedWord from "./LinkedWord.svelte";

  const { text }: { text: string } = $props();
</script>

<!-- A word gets a new element when it names something else, so that it never reads a node of another kind. -->
{#each linkMentions([text], []) as node, at (typeof node === "object" && "things" in node ? `${at} ${nameOf(node.things[0])}` : at)}
  {#if typeof node === "string"}
    {node}
  {:else if "things" in node}
    <LinkedWord text={node.text} thing={node.things[0]} neutral plain />
  {/if}
{/each}
