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
  const needs = ({ needed, countedBy }: VoterSet): string =>
    countedBy.length > 0 ? `${needed} needed by ${storeNames(countedBy)}` : `${needed} needed`;
  const verdict = (set: VoterSet): string =>
    set.together.length < set.needed ? `${needs(set)}, only ${set.together.length} together` : needs(set);

  const nameWidth = 78;
  const step = $derived(Math.min(29, (width - 150) / all.length));
  /** The longest wording that fits. */
  const wording = $derived([verdict, needs].find((say) => widthOf(say) <= width) ?? (({ needed }: VoterSet): string => `${needed} needed`));
  const left = $derived(Math.max(6, (width - widthOf(wording)) / 2));

  function widthOf(say: (set: VoterSet) => string): number {
    return nameWidth + all.length * step + 12 + 6.6 * Math.max(...sets.map((set) => say(set).length));
  }
</script>

{#each sets as set, row (set.half)}
  {@const y = 5 + voterRowHeight * (row + 0.5)}
  {@const name = set.half === "old" ? "old voters" : "new voters"}
  {@const lacks = set.together.length < set.needed}
  <g class={set.half} role="img" aria-label="{name}: {storeNames(set.voters)}; {verdict(set)}">
    <text class="name" x={left} y={y + 4}>{name}</text>
    {#each set.voters as id (id)}
      {@const place = positions.get(id)}
      <g class:together={set.together.includes(id)} transform="translate({left + nameWidth + (all.indexOf(id) + 0.5) * step} {y})">
        <rect x={1 - step / 2} y="-9.5" width={step - 2} height="19" rx="9" />
        <text y="4.2">{shortStoreName(id)}</text>
      </g>
      {#if place}
        <g class="together" transform="translate({place.x + (row === 0 ? -1 : 1) * (edge * 0.8 + 9)} {place.y + edge * 0.5})">
          <rect x="-16" y="-9" width="32" height="18" rx="9" />
          <text y="4">{set.half}</text>
        </g>
      {/if}
    {/each}
    <text class="verdict" class:lacks x={left + nameWidth + 6 + all.length * step} y={y + 4}> {wording(set)}</text>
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
