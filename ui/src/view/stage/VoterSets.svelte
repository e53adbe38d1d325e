<!-- The two majorities of a change of members: a row for each above the stores, and a tag on each voter. -->
<script lang="ts" module>
  export const voterRowHeight = 23;
</script>

<script lang="ts">
  import { shortStoreName, storeNames } from "../../model/describe";
  import type { VoterSet } from "../../model/voterSets";
  import type { Point } from "./geometry";

  interface Props {
    sets: readonly VoterSet[];
    positions: ReadonlyMap<number, Point>;
    edge: number;
    width: number;
  }
  const { sets, positions, edge, width }: Props = $props();

  const all = $derived([...new Set(sets.flatMap((set) => set.voters))].sort((a, b) => a - b));
  const step = $derived(Math.min(29, (width - 150) / all.length));
  const isWide = $derived(width - all.length * step > 420);
  const left = $derived(Math.max(6, (width - all.length * step - (isWide ? 340 : 150)) / 2));

  const verdict = ({ needed, together }: VoterSet): string =>
    together.length < needed ? `${needed} needed, only ${together.length} together` : `${needed} needed`;
  const counted = ({ countedBy }: VoterSet): string => (countedBy.length > 0 ? ` · counted by ${storeNames(countedBy)}` : "");
</script>

{#each sets as set, row (set.half)}
  {@const y = 5 + voterRowHeight * (row + 0.5)}
  {@const name = set.half === "old" ? "old voters" : "new voters"}
  {@const lacks = set.together.length < set.needed}
  <g class={set.half} role="img" aria-label="{name}: {storeNames(set.voters)}; {verdict(set)}{counted(set)}">
    <text class="name" x={left} y={y + 4}>{name}</text>
    {#each set.voters as id (id)}
      {@const place = positions.get(id)}
      <g class:together={set.together.includes(id)} transform="translate({left + 78 + (all.indexOf(id) + 0.5) * step} {y})">
        <rect x={1 - step / 2} y="-9.5" width={step - 2} height="19" rx="9" />
        <text y="4.2">{shortStoreName(id)}</text>
      </g>
      {#if place}
        <g class="together" transform="translate({place.x + (row === 0 ? -1 : 1) * (edge * 0.85 + 11)} {place.y + edge * 0.5})">
          <rect x="-17" y="-9" width="34" height="18" rx="9" />
          <text y="4">{set.half}</text>
        </g>
      {/if}
    {/each}
    <text class="verdict" class:lacks x={left + 84 + all.length * step} y={y + 4}>
      {isWide ? verdict(set) + counted(set) : `${set.needed} needed`}
    </text>
  </g>
{/each}

<style>
  .old {
    --tint: var(--t4);
  }
  .new {
    --tint: var(--t2);
  }
  rect {
    fill: var(--bg);
    stroke: var(--tint);
    stroke-dasharray: 3 2;
  }
  text {
    fill: var(--tint);
    font-size: 12px;
    font-weight: 600;
    text-anchor: middle;
  }
  .together rect {
    fill: var(--tint);
    stroke: none;
  }
  .together text {
    fill: var(--on-term);
  }
  .name,
  .verdict {
    text-anchor: start;
  }
  .verdict {
    fill: var(--text);
    font-weight: 400;
  }
  .lacks {
    fill: var(--bad);
  }
</style>
