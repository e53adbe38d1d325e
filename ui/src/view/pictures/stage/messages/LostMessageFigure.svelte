<!-- A lost message: it stops, is crossed out and fades. -->
<script lang="ts">
  import { onMount } from "svelte";
  import type { LostMessage } from "../../../../model/state/state";
  import { pointOnCurve, type Curve } from "../layout/geometry";
  import { messageShape, lossPosition, shapePath } from "./messageShape";

  interface Props {
    lost: LostMessage;
    curve: Curve;
    scale: number;
    onfaded: () => void;
  }
  let { lost, curve, scale, onfaded }: Props = $props();

  const fadeMillis = 1300;
  const shape = $derived(messageShape(lost.message.type));
  const point = $derived(pointOnCurve(curve, lossPosition(lost)));
  const size = $derived(shape.size * scale);
  const arm = 6;

  onMount(() => {
    const timer = setTimeout(onfaded, fadeMillis);
    return () => clearTimeout(timer);
  });
</script>

<g class="lost tint-{shape.colour}" transform="translate({point.x.toFixed(2)} {point.y.toFixed(2)})" aria-hidden="true">
  <g class="fade">
    <path class="shape" d={shapePath(shape.shape, size)} />
    <circle class="fading-ring" r={size + 3} />
    <path class="cross back" d="M{-arm} {-arm}L{arm} {arm}M{-arm} {arm}L{arm} {-arm}" />
    <path class="cross" d="M{-arm} {-arm}L{arm} {arm}M{-arm} {arm}L{arm} {-arm}" />
  </g>
</g>

<style>
  .fade {
    animation: fade 1300ms ease-in forwards;
  }
  .shape {
    fill: var(--tint);
    opacity: 0.35;
  }
  .fading-ring {
    fill: none;
    stroke: var(--bad);
    stroke-width: 1.5;
    animation: puff 700ms ease-out forwards;
  }
  .cross {
    fill: none;
    stroke: var(--bad);
    stroke-width: 2.6;
    stroke-linecap: round;
  }
  .back {
    stroke: var(--bg);
    stroke-width: 5.5;
  }
  @keyframes fade {
    35% {
      opacity: 1;
    }
    to {
      opacity: 0;
    }
  }
  @keyframes puff {
    to {
      transform: scale(2.4);
      opacity: 0;
    }
  }
  :global(.still) .fade {
    animation: none;
  }
  :global(.still) .fading-ring {
    display: none;
  }
</style>
