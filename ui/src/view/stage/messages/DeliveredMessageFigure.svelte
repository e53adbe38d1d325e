<!-- A ring that briefly marks where a message was delivered. -->
<script lang="ts">
  import { animateAlone } from "../../widgets/animateAlone";
  import { ringMillis, type DeliveredMessage } from "./endedMessages";

  interface Props {
    delivered: DeliveredMessage;
  }
  let { delivered }: Props = $props();

  const { x, y, size, tint } = $derived(delivered);

  function grow(element: Element): () => void {
    const from = { transform: "scale(0.7)", opacity: 0.9, easing: "ease-out" };
    delivered.animation = animateAlone(element, [from, { transform: "scale(2.3)", opacity: 0 }], ringMillis);
    return () => delivered.animation?.cancel();
  }
</script>

<div
  class="ring tint-{tint}"
  style:left="{(x - size - 1).toFixed(1)}px"
  style:top="{(y - size - 1).toFixed(1)}px"
  style:width="{2 * size + 2}px"
  style:height="{2 * size + 2}px"
  aria-hidden="true"
  {@attach grow}
></div>

<style>
  .ring {
    position: absolute;
    border: 2px solid var(--tint);
    border-radius: 50%;
    pointer-events: none;
  }
</style>
