<!-- Gradients and patterns of the stage. Their ids begin with the stage's id. -->
<script lang="ts">
  interface Props {
    id: string;
  }
  let { id }: Props = $props();
</script>

<defs>
  <radialGradient id="{id}-glow">
    <stop offset="0.5" />
    <stop offset="1" class="clear" />
  </radialGradient>
  <pattern id="{id}-cross" width="9" height="9" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
    <path class="cross" d="M0 0V9M0 0H9" />
  </pattern>
</defs>

<style>
  stop {
    stop-color: var(--leader);
    stop-opacity: 0.2;
  }
  stop.clear {
    stop-opacity: 0;
  }
  .cross {
    stroke: var(--line);
    stroke-width: 1.5;
  }
</style>
