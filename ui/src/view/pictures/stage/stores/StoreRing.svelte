<!-- A store's ring, filled in proportion to its election timer. A leader's is full, a candidate's dashed. -->
<script lang="ts">
  import type { StoreAppearance } from "./storeAppearance";

  interface Props {
    appearance: StoreAppearance;
    paused: boolean;
    radius: number;
  }
  let { appearance, paused, radius }: Props = $props();

  const width = $derived(Math.max(4, radius * 0.095));
</script>

<g class={[appearance.role, { paused }]}>
  <circle class="track" r={radius} stroke-width={width} />
  <circle
    class={["ring", { empty: appearance.timerFraction === 0 }]}
    r={radius}
    stroke-width={width}
    pathLength="100"
    stroke-dasharray="100 200"
    stroke-dashoffset={100 - 100 * appearance.timerFraction}
    transform="rotate(-90)"
  />
  {#if appearance.snapshotFraction !== null}
    <circle class="arrives" r={radius + width / 2 + 2.5} />
    <circle
      class="arrived"
      r={radius + width / 2 + 2.5}
      pathLength="100"
      stroke-dasharray="100 200"
      stroke-dashoffset={100 - 100 * appearance.snapshotFraction}
      transform="rotate(-90)"
    />
  {/if}
  {#if appearance.isCandidate}
    <circle class="dashes {appearance.role}" r={radius} stroke-width={width + 1.5} pathLength="96" />
  {/if}
  {#if appearance.role === "leader"}
    <circle class="double" r={radius - width / 2 - 3} />
  {/if}
</g>

<style>
  circle {
    fill: none;
  }

  .track {
    stroke: var(--line);
  }
  .candidate .track,
  .pre-candidate .track {
    stroke: color-mix(in srgb, var(--role) 38%, var(--bg));
  }
  .ring {
    stroke: var(--role);
    stroke-linecap: round;
    transition:
      stroke-dashoffset 140ms linear,
      stroke 250ms;
  }
  /* Otherwise, the rings would be painted in every frame. */
  :global(.playing) .ring {
    transition: stroke 250ms;
  }
  .ring.empty {
    opacity: 0;
  }
  .dashes {
    stroke: var(--bg);
    stroke-dasharray: 1.4 4.6;
  }
  .dashes.pre-candidate {
    stroke-dasharray: 1.4 1.6;
  }
  .double {
    stroke: var(--role);
    stroke-width: 1.25;
    opacity: 0.7;
  }
  .down .track {
    stroke: var(--line-strong);
    stroke-dasharray: 2 5;
    stroke-width: 2;
  }
  /* A learner's timer never starts an election, so its ring is dashed and never filled. */
  .learner .track {
    stroke: var(--role);
    stroke-width: 3;
    stroke-dasharray: 9 6;
  }
  .waiting .track {
    stroke: var(--role);
    stroke-width: 2;
    stroke-dasharray: 2 5;
  }
  .none .track {
    stroke: var(--line-strong);
    stroke-width: 1.5;
    stroke-dasharray: 3 6;
  }
  .arrives {
    stroke: var(--line);
    stroke-width: 3;
  }
  .arrived {
    stroke: var(--snapshot);
    stroke-width: 3;
    transition: stroke-dashoffset 200ms linear;
  }
  /* The process is not running. */
  .paused .ring,
  .paused .double {
    opacity: 0.45;
  }
</style>
