<!-- A card takes the place of the panels on the left, and the stage the place of those that no step has introduced. -->
<script lang="ts">
  import ActivityCard from "./ActivityCard.svelte";
  import RunPanels from "./RunPanels.svelte";
</script>

<ActivityCard />
<RunPanels />

<style>
  :global {
    .app.lesson {
      grid-template: auto 1fr auto / var(--left) minmax(0, 1fr);
      grid-template-areas:
        "bar bar"
        "card stage"
        "card timeline";
      --left: clamp(20rem, 27vw, 30rem);
    }

    .app.lesson:has(> .inspector) {
      grid-template-columns: var(--left) minmax(0, 1fr) 20rem;
      grid-template-areas:
        "bar bar bar"
        "card stage inspector"
        "card timeline inspector";
    }
  }
</style>
