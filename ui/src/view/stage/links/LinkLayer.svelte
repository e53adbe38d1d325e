<!-- The links between stores. One can be reached with Tab; ↑ and ↓ move to the others. -->
<script lang="ts">
  import { t } from "../../../i18n";
  import type { Selection } from "../../../model/selection";
  import type { Config } from "../../../pb/sessionpb/v1/run_pb";
  import LinkFigure from "./LinkFigure.svelte";
  import { curvePath, type Point, type Curve } from "../layout/geometry";
  import type { Layout } from "../layout/stageLayout";
  import { linkAppearance, linkCentreCurve, type StageLink, type LinkAppearance } from "./linkAppearance";
  import { findElement, arrowKeyStep } from "../layout/stageElements";

  interface Props {
    links: readonly StageLink[];
    config: Config | null;
    positions: ReadonlyMap<number, Point>;
    layout: Layout;
    scale: number;
    isUp: ReadonlySet<number>;
    isMember: ReadonlySet<number>;
    /** Reports whether a boundary runs between two stores. It shows what is cut there. */
    isAcross: (a: number, b: number) => boolean;
    curveBetween: (from: number, to: number) => Curve;
    selection: Selection;
    /** The path of the message under the pointer. */
    highlighted: Curve | null;
    onselect: (of: Selection) => void;
    onpoint: (of: Selection, inside: boolean) => void;
    onmenu: (of: Selection, title: string, x: number, y: number) => void;
  }
  let { links, config, positions, layout, scale, isUp, isMember, isAcross, curveBetween, selection, highlighted, onselect, onpoint, onmenu }: Props = $props();

  const avoid = $derived(layout.placements.flatMap((p) => [p.circle, p.values, ...(p.caption ? [p.caption] : [])]));
  let group: SVGGElement | undefined = $state();
  let current = $state(0);
  const tabbable = $derived(links.some((l) => l.key === current) ? current : (links[0]?.key ?? 0));
  const middle = (link: StageLink) => linkCentreCurve(positions.get(link.a)!, positions.get(link.b)!, layout.edge + 3, link.around);

  function onKey(event: KeyboardEvent, link: StageLink, appearance: LinkAppearance): void {
    const step = arrowKeyStep(event);
    if (step !== 0) {
      const next = links[(links.indexOf(link) + step + links.length) % links.length];
      current = next.key;
      findElement(group, { kind: "link", a: next.a, b: next.b })?.focus();
    } else if (event.key === "Enter") {
      onmenu({ kind: "link", a: link.a, b: link.b }, appearance.label, -1, -1);
    } else {
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }
</script>

<g class="links" class:many={positions.size > 6} role="group" aria-label={t("Links")} bind:this={group}>
  {#each links as link (link.key)}
    {@const of = { kind: "link", a: link.a, b: link.b } as const}
    {@const appearance = linkAppearance(config, link.a, link.b)}
    <LinkFigure
      {appearance}
      middle={middle(link)}
      forward={curveBetween(link.a, link.b)}
      backward={curveBetween(link.b, link.a)}
      {scale}
      {avoid}
      idle={!isUp.has(link.a) || !isUp.has(link.b)}
      outside={!isMember.has(link.a) || !isMember.has(link.b)}
      across={isAcross(link.a, link.b)}
      selected={selection.kind === "link" && selection.a === link.a && selection.b === link.b}
      tabbable={link.key === tabbable}
      onselect={() => onselect(of)}
      onpoint={(inside) => onpoint(of, inside)}
      onfocuschange={(inside) => {
        if (inside) current = link.key;
        onpoint(of, inside);
      }}
      onmenu={(x, y) => onmenu(of, appearance.label, x, y)}
      onkey={(event) => onKey(event, link, appearance)}
    />
  {/each}
  {#if highlighted}
    <path class="highlighted-path" d={curvePath(highlighted)} />
  {/if}
</g>

<style>
  .many {
    opacity: 0.8;
  }
  .highlighted-path {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.5;
    opacity: 0.55;
    pointer-events: none;
  }
</style>
