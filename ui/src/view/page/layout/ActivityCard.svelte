<!-- The card that an activity brings: a lesson's text, the list of lessons, a test's report or a student's device. -->
<script lang="ts">
  import { contributions } from "../../session/contributions.svelte";
  import { arrangement } from "../../session/shell/arrangement.svelte";

  interface Props {
    /** main: there is nothing else on the page. */
    element?: "section" | "main";
  }
  const { element = "section" }: Props = $props();

  const card = $derived(contributions.activity.card);
</script>

{#if card}
  <svelte:element this={element} class="card" aria-label={card.label} bind:offsetHeight={arrangement.cardHeight}>
    <card.component />
  </svelte:element>
{/if}

<style>
  .card {
    background: var(--panel);
  }

  /* It scrolls by itself, and never makes the page longer. */
  :global(.columns) > .card {
    border-right: 1px solid var(--line);
    contain: size;
  }
</style>
