<!-- The stores of a run as they were when it was last shown, in a ring as on the stage. -->
<script lang="ts">
  import type { StoreLook } from "../../../source/work/runRecord";

  const { stores }: { stores: readonly StoreLook[] } = $props();

  const ringRadius = $derived(stores.length > 1 ? 15 : 0);
  const storeRadius = $derived(stores.length > 6 ? 4 : 5.5);
</script>

<svg viewBox="-23 -23 46 46" aria-hidden="true">
  {#each stores as look, at (at)}
    {const angle = $derived((2 * Math.PI * at) / stores.length)}
    <circle
      class={{ leader: look === "leader", down: look === "down" }}
      cx={ringRadius * Math.sin(angle)}
      cy={-ringRadius * Math.cos(angle)}
      r={storeRadius}
    />
  {/each}
</svg>

<style>
  svg {
    flex: none;
    width: 3rem;
    height: 3rem;
    border-radius: 0.5rem;
    background: var(--bg);
  }

  circle {
    fill: none;
    stroke: var(--follower);
    stroke-width: 1.5;
  }

  .leader {
    fill: var(--leader);
    stroke: var(--leader);
  }

  .down {
    stroke: var(--down);
    stroke-dasharray: 1.5 2;
  }
</style>
