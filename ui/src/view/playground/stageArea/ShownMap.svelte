<!-- The map of the instant that the page shows, as wide as its place. On a slide, it also fits its height. -->
<script lang="ts">
  import RegionMap from "../../pictures/regionMap/RegionMap.svelte";
  import { contributions } from "../../session/contributions.svelte";
  import { onScreen } from "../../session/onScreen.svelte";
  import { showRegion } from "../../session/showRegion";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";

  const { isOnSlide = false }: { isOnSlide?: boolean } = $props();

  const drawMillis = 250;
  /** Of the headers, and of a legend of three lines. */
  const otherHeight = 94;

  // Like the charts, the map is drawn a few times a second during playback.
  let drawn = onScreen.cluster;
  let drawnMillis = 0;
  const cluster = $derived.by(() => {
    const { cluster, playing, status } = onScreen;
    if (status && playing && performance.now() - drawnMillis < drawMillis) return drawn;
    // Thousands of regions are only laid out again when their overview changes.
    if (playing && cluster.allRegions && cluster.overview === drawn.overview && !cluster.stores.some((s) => s.snapshots.length > 0))
      return drawn;
    drawnMillis = performance.now();
    return (drawn = cluster);
  });

  $effect(() => canvasTheme.watch());
  let [width, height] = $state([0, 0]);
  const rowHeight = $derived.by(() => {
    const rows = cluster.stores.length;
    return Math.floor(
      isOnSlide ? Math.max(4, Math.min(26, (height / canvasTheme.zoom - otherHeight) / rows)) : Math.max(13, Math.min(20, 90 / rows)),
    );
  });
</script>

<div class={{ "slide-map": isOnSlide }} bind:clientWidth={width} bind:clientHeight={height}>
  <RegionMap
    {cluster}
    isReported={!onScreen.isSimulated}
    regionId={onScreen.regionId}
    width={(width || 360) / canvasTheme.zoom}
    {rowHeight}
    {isOnSlide}
    marked={[...contributions.focus.pointsAt, ...contributions.focus.named]}
    onshow={showRegion}
  />
</div>

<style>
  div {
    contain: inline-size;
  }

  .slide-map {
    display: grid;
    align-content: safe center;
    contain: size;
  }
</style>
