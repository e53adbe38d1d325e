<!-- A scene at a glance: the stores in a ring with the links that work, and the ends of their logs. -->
<script lang="ts">
  import { sketchColumns, type SceneSketch } from "../../lesson/sceneSketch";
  import { termColour } from "../widgets/termColour";

  const { stores, links }: SceneSketch = $props();

  const cellWidth = 64 / sketchColumns;
  const rowHeight = $derived(Math.min(10, 52 / stores.length));
  const places = $derived(
    stores.map((_, at) => {
      const angle = (2 * Math.PI * at) / stores.length;
      return { x: 31 + 21 * Math.sin(angle), y: 31 - 21 * Math.cos(angle) };
    }),
  );
</script>

<svg viewBox="0 0 132 60" aria-hidden="true">
  {#each links as [a, b] (`${a} ${b}`)}
    <line x1={places[a].x} y1={places[a].y} x2={places[b].x} y2={places[b].y} />
  {/each}
  {#each stores as { role, entries }, at (at)}
    {const y = $derived(31 + (at - stores.length / 2) * rowHeight)}
    <circle class="role-{role}" cx={places[at].x} cy={places[at].y} r="6" />
    {#each entries as { column, term, isCommitted } (column)}
      <rect
        class={{ committed: isCommitted }}
        style:color={termColour(term)}
        x={65 + column * cellWidth}
        {y}
        width={cellWidth - 2.5}
        height={rowHeight - 3}
        rx="1"
      />
    {/each}
  {/each}
</svg>

<style>
  svg {
    width: 100%;
    border-radius: 0.5rem;
    background: var(--bg);
  }

  line {
    stroke: var(--line-strong);
  }

  circle {
    fill: var(--bg);
    stroke: var(--role);
    stroke-width: 1.5;
  }

  .role-leader,
  .role-candidate {
    fill: var(--role);
  }

  .role-down {
    stroke-dasharray: 1.5 2;
  }

  rect {
    fill: none;
    stroke: currentColor;
  }

  .committed {
    fill: currentColor;
  }
</style>
