<!--
  The evidence so far on the stage, with the card's numbers: an arrow for each message, and a number beside the node for anything else. A
  ring marks the node that has made the mistake.
-->
<script lang="ts">
  import { onScreen } from "../../session/onScreen.svelte";
  import { curvePath, pointOnCurve, type Point } from "../../pictures/stage/layout/geometry";
  import { subcurve } from "../../pictures/stage/links/linkAppearance";
  import type { LinkCurves } from "../../pictures/stage/links/linkCurves";
  import { shownTest } from "./shownTest.svelte";

  const { curves, placements, edge }: { curves: LinkCurves; placements: ReadonlyMap<number, Point>; edge: number } = $props();
  const { evidence, findings, resultSeq, storeId } = $derived(shownTest());
  const culprit = $derived(resultSeq <= onScreen.seq && placements.get(storeId));
  /** A less likely finding is marked only at its own moments. */
  const shown = $derived(findings.find((of) => of.evidence.some(({ seq }) => seq === onScreen.seq))?.evidence ?? evidence);

  /** Evidence with the same way shares a mark. */
  const marks = $derived.by(() => {
    const ways: Record<string, { from: number; to: number; numbers: number[] }> = {};
    for (const { number, origin } of shown.filter(({ seq }) => seq <= onScreen.seq)) {
      const from = Number(origin.storeId);
      const to = origin.body.case === "messageSent" ? Number(origin.body.value.message?.toStore) : from;
      (ways[`${from} ${to}`] ??= { from, to, numbers: [] }).numbers.push(number);
    }
    return Object.values(ways).flatMap(({ from, to, numbers }) => {
      const node = placements.get(from);
      if (!node) return [];
      const text = numbers.join(",");
      const width = 13 + 7 * text.length;
      const curve = from === to ? null : curves.between(from, to, 1);
      return { curve, text, width, at: curve ? pointOnCurve(curve, 0.62) : { x: node.x + edge * 0.7 + width / 2, y: node.y - edge * 0.6 } };
    });
  });
</script>

<g aria-hidden="true">
  {#if culprit}<circle class="line" cx={culprit.x} cy={culprit.y} r={edge} />{/if}
  {#each marks as { curve, text } (text)}
    {#if curve}
      {const { x, y, degrees } = $derived(pointOnCurve(curve, 1))}
      <path class="line" d={curvePath(subcurve(curve, 0, 1 - 8 / Math.max(16, curve.length)))} />
      <path d="M-11 -5.5L0 0L-11 5.5Z" transform="translate({x} {y}) rotate({degrees})" />
    {/if}
  {/each}
  {#each marks as { at, text, width } (text)}
    <rect x={at.x - width / 2} y={at.y - 10} {width} height="20" rx="10" />
    <text data-evidence x={at.x} y={at.y + 4.5}>{text}</text>
  {/each}
</g>

<style>
  g {
    fill: var(--bad);
  }

  .line {
    fill: none;
    stroke: var(--bad);
    stroke-width: 2;
  }

  text {
    fill: var(--panel);
    font-size: 13px;
    font-weight: 600;
    text-anchor: middle;
  }
</style>
