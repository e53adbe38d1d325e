<!-- Marks a store that a violation names, with the same symbol as in the diagram. -->
<script lang="ts">
  import type { Layout, StorePlacement } from "../layout/stageLayout";

  interface Props {
    placement: StorePlacement;
    layout: Layout;
  }

  const { placement, layout }: Props = $props();
</script>

<path aria-hidden="true" transform="translate({placement.x - layout.edge - 3} {placement.y})" d="M-9 -8L3 0L-9 8Z" />

<style>
  path {
    fill: var(--bad);
    stroke: var(--bg);
    stroke-width: 2;
    paint-order: stroke;
    pointer-events: none;
  }
</style>
