<!-- A text in which no line breaks at the hyphens of a flag, such as --tail=-1. What is copied from it is unchanged. -->
<script lang="ts">
  const { text }: { text: string } = $props();
</script>

{#each text.split(/(?<![\w-])(--?\w[\w=-]{0,30})/) as piece, at (at)}{#if at % 2 === 1}<span class="nowrap" translate="no">
      {piece}
    </span>{:else}{piece}{/if}{/each}
