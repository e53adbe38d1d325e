<!-- The two majorities of a change of members: a row for each above the stores. -->
<script lang="ts" module>
  export const voterRowHeight = 23;
</script>

<script lang="ts">
  import { t, tn } from "../../../../i18n";
  import { shortStoreName, storeNames } from "../../../../model/words/describe";
  import { joinClauses, joinFacts, withDetail } from "../../../../model/words/format";
  import type { VoterSet } from "../../../../model/decisions/voterSets";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";

  interface Props {
    sets: readonly VoterSet[];
    width: number;
    /** The room above the first row. */
    top?: number;
  }
  const { sets, width, top = 0 }: Props = $props();

  const all = $derived([...new Set(sets.flatMap((set) => set.voters))].sort((a, b) => a - b));
  const count = ({ needed }: VoterSet): string => tn(needed, "{count} needed", "{count} needed");
  const needs = (set: VoterSet): string =>
    set.countedBy.length > 0
      ? tn(set.needed, "{count} needed by {stores}", "{count} needed by {stores}", { stores: storeNames(set.countedBy) })
      : count(set);
  const verdict = (set: VoterSet): string =>
    joinFacts([needs(set), set.together.length < set.needed && tn(set.together.length, "only {count} together", "only {count} together")]);
  const nameOf = (set: VoterSet): string => (set.half === "old" ? t("old voters") : t("new voters"));
  const nameWidth = $derived(Math.max(78, ...sets.map((set) => canvasTheme.measure(nameOf(set), 12, "bold") + 8)));
  const step = $derived(Math.min(29, (width - nameWidth - 12 - widest(count)) / all.length));
  /** The longest wording that fits. */
  const wording = $derived([verdict, needs].find((word) => widthOf(word) <= width) ?? count);
  const left = $derived(Math.max(6, (width - widthOf(wording)) / 2));

  function widest(word: (set: VoterSet) => string): number {
    return Math.max(...sets.map((set) => canvasTheme.measure(word(set), 12)));
  }

  function widthOf(word: (set: VoterSet) => string): number {
    return nameWidth + all.length * step + 12 + widest(word);
  }
</script>

{#each sets as set, row (set.half)}
  {const y = $derived(top + 5 + voterRowHeight * (row + 0.5))}
  {const name = $derived(nameOf(set))}
  {const lacks = $derived(set.together.length < set.needed)}
  <g class={set.half} role="img" aria-label={joinClauses([withDetail(name, storeNames(set.voters)), verdict(set)])}>
    <text class="name" x={left} y={y + 4}>{name}</text>
    {#each set.voters as id (id)}
      <g class={{ together: set.together.includes(id) }} transform="translate({left + nameWidth + (all.indexOf(id) + 0.5) * step} {y})">
        <rect x={1 - step / 2} y="-9.5" width={step - 2} height="19" rx="9" />
        <text y="4.2">{shortStoreName(id)}</text>
      </g>
    {/each}
    <text class={["verdict", { lacks }]} x={left + nameWidth + 6 + all.length * step} y={y + 4}> {wording(set)}</text>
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
