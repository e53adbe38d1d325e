<!-- The map of the cluster on the page. -->
<script lang="ts">
  import ShownMap from "./ShownMap.svelte";
</script>

<div class="map-panel">
  <ShownMap />
</div>

<style>
  .map-panel {
    flex: none;
    min-width: 0;
    padding: 0.4rem 0.8rem;
    border-bottom: 1px solid var(--line);
    background: var(--panel);
    isolation: isolate;
  }
</style>
