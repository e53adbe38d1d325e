<!-- The card that an activity brings: a lesson's text, the list of lessons, a test's report or a student's device. -->
<script lang="ts">
  import { contributions } from "../../session/contributions.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";

  interface Props {
    /** main: there is nothing else on the page. */
    element?: "section" | "main";
    /** It has no panel around it. */
    isPlain?: boolean;
  }
  const { element = "section", isPlain = false }: Props = $props();

  const card = $derived(contributions.activity.card);
</script>

{#if card}
  <svelte:element this={element} class={["card", { panel: !isPlain }]} aria-label={card.label} bind:offsetHeight={arrangement.cardHeight}>
    <card.component />
  </svelte:element>
{/if}

<style>
  .panel {
    background: var(--panel);
  }

  /* It scrolls by itself, and never makes the page longer. */
  :global(.columns) > .panel {
    border-right: 1px solid var(--line);
    contain: size;
  }
</style>
