<!-- The first minute has no other parts than a sentence and the stage. -->
<script lang="ts">
  import CoreProgress from "../stageArea/CoreProgress.svelte";
  import ActivityCard from "./ActivityCard.svelte";
  import { arrangement } from "./arrangement.svelte";
  import RunPanels from "./RunPanels.svelte";
</script>

<ActivityCard isPlain />
{#if arrangement.awaitsLesson}
  <main><CoreProgress /></main>
{:else}
  <RunPanels />
{/if}

<style>
  :global(.app.opening) {
    grid-template: auto auto 1fr / minmax(0, 1fr);
    grid-template-areas:
      "bar"
      "card"
      "stage";
  }

  main {
    grid-area: stage;
    position: relative;
    flex: 1;
  }
</style>
