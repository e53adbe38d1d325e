<!-- A card alone, such as the list of lessons. -->
<script lang="ts">
  import ActivityCard from "./ActivityCard.svelte";
</script>

<ActivityCard element="main" />

<style>
  :global(.app.listing) {
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    grid-template-areas:
      "bar"
      "card";
  }
</style>
