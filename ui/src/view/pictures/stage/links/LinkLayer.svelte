<!--
  The links between stores. Each is one faint line, or one per direction when something is wrong. A cut direction has a gap with a cross,
  a clogged one a bar before its receiver, and one with its own settings a wave. Tab reaches one link; ↑ and ↓ move to the others.
-->
<script lang="ts">
  import { t } from "../../../../i18n";
  import type { LinkState } from "../../../../model/state/linkState";
  import type { Selection } from "../../../../model/navigation/selection";
  import type { Config } from "../../../../pb/sessionpb/v1/run_pb";
  import { figureEvents, figureKey, type FigureHandlers } from "../layout/figureEvents";
  import { curvePath, pointOnCurve, type Curve } from "../layout/geometry";
  import { findElement, neighbour } from "../layout/stageElements";
  import type { Layout } from "../layout/stageLayout";
  import { findMarkPosition, linkAppearance, subcurve, type StageLink } from "./linkAppearance";
  import type { LinkCurves } from "./linkCurves";

  interface Props {
    links: readonly StageLink[];
    config: Config | null;
    layout: Layout;
    scale: number;
    isUp: ReadonlySet<number>;
    isMember: ReadonlySet<number>;
    /** Reports whether a boundary runs between two stores. It shows what is cut there, so their link only appears when it is selected or has the focus. */
    isAcross: (a: number, b: number) => boolean;
    /** The links are no controls. */
    passive: boolean;
    curves: LinkCurves;
    selection: Selection;
    /** The path of the message under the pointer. */
    highlighted: Curve | null;
    onpoint: (of: Selection, inside: boolean) => void;
    /** It also selects the link. */
    onmenu: (of: Selection, title: string, x: number, y: number) => void;
  }
  let { links, config, layout, scale, isUp, isMember, isAcross, passive, curves, selection, highlighted, onpoint, onmenu }: Props = $props();

  /** Where marks must not be placed. */
  const avoid = $derived(layout.placements.flatMap((p) => [p.circle, p.values, ...(p.caption ? [p.caption] : [])]));
  let group: SVGGElement | undefined = $state();
  let current = $state(0);
  const tabbable = $derived(links.some((l) => l.key === current) ? current : (links[0]?.key ?? 0));
  function handlersOf(link: StageLink): FigureHandlers {
    const of = { kind: "link", a: link.a, b: link.b } as const;
    return {
      onpoint: (inside) => onpoint(of, inside),
      onfocuschange(inside) {
        if (inside) current = link.key;
        onpoint(of, inside);
      },
      onmenu: (x, y) => onmenu(of, linkAppearance(config, link.a, link.b).label, x, y),
      onstep(by) {
        const { key, a, b } = neighbour(links, link, by);
        current = key;
        findElement(group, { kind: "link", a, b })?.focus();
      },
    };
  }

  function transformAt(curve: Curve, t: number): string {
    const { x, y, degrees } = pointOnCurve(curve, t);
    return `translate(${x.toFixed(1)} ${y.toFixed(1)}) rotate(${degrees.toFixed(1)}) scale(${scale.toFixed(2)})`;
  }
</script>

{#snippet way(curve: Curve, link: LinkState, hasHead: boolean)}
  {const mark = $derived(findMarkPosition(curve, avoid, 9 * scale))}
  {#if link.cut}
    {const halfGap = $derived(Math.min(0.2, (11 * scale) / Math.max(40, curve.length)))}
    <path class="line cut" d={curvePath(subcurve(curve, 0, mark - halfGap))} />
    <path class="line cut" d={curvePath(subcurve(curve, mark + halfGap, 1))} />
    <g transform={transformAt(curve, mark)}>
      <path class="end" d="M-9 -5V5M9 -5V5" />
      <path class="cross" d="M-4 -4L4 4M-4 4L4 -4" />
    </g>
  {:else}
    <path class="line open" d={curvePath(curve)} />
  {/if}
  {#if hasHead}
    <path class={["head", { cut: link.cut }]} d="M-9 -4L0 0L-9 4" transform={transformAt(curve, 1)} />
  {/if}
  {#if link.clogged}
    <g transform={transformAt(curve, 0.985)}>
      <path class="bar back" d="M0 -9V9" />
      <path class="bar" d="M0 -9V9" />
    </g>
  {/if}
  {#if link.network}
    <g transform={transformAt(curve, link.cut ? Math.max(0.12, mark - 0.2) : mark)}>
      <path class="wave back" d="M-9 0q4.5 -8 9 0t9 0" />
      <path class="wave" d="M-9 0q4.5 -8 9 0t9 0" />
    </g>
  {/if}
{/snippet}

<g class={["links", { many: layout.placements.length > 6 }]} style:pointer-events={passive ? "none" : null} role="group" aria-label={t("Links")} bind:this={group}>
  {#each links as link (link.key)}
    {const { a, b, centre } = $derived(link)}
    {const appearance = $derived(linkAppearance(config, a, b))}
    {const selected = $derived(selection.kind === "link" && selection.a === a && selection.b === b)}
    {const handlers = $derived(handlersOf(link))}
    <g
      class={["link", { idle: !isUp.has(a) || !isUp.has(b), outside: !isMember.has(a) || !isMember.has(b), across: isAcross(a, b), selected }]}
      {...passive ? { role: "img" } : { role: "button", tabindex: link.key === tabbable ? 0 : -1, "aria-pressed": selected, "aria-haspopup": "menu" }}
      aria-label={appearance.label}
      data-link="{a}-{b}"
      onclick={(event) => handlers.onmenu(event.clientX, event.clientY)}
      onkeydown={(event) => figureKey(event, handlers)}
      {@attach figureEvents(handlers)}
    >
      {#if !passive}<path class="hit" d={curvePath(subcurve(centre, 0.04, 0.96))} />{/if}
      <path class="pointed" d={curvePath(centre)} />
      {#if appearance.healthy}
        <path class="line" d={curvePath(centre)} />
      {:else if appearance.cutBothWays}
        {@render way(centre, appearance.forward, false)}
        {#if appearance.backward.clogged}
          <path class="bar" d="M0 -9V9" transform={transformAt(centre, 0.02)} />
        {/if}
      {:else}
        {@render way(curves.between(a, b), appearance.forward, true)}
        {@render way(curves.between(b, a), appearance.backward, true)}
      {/if}
    </g>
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
    stroke: var(--text);
    stroke-width: 1.5;
    opacity: 0.55;
  }

  .link {
    cursor: pointer;
    outline: none;
    touch-action: manipulation;
    -webkit-touch-callout: none;
  }
  .across:not(.selected, :focus-visible) {
    opacity: 0;
  }
  .across .hit {
    pointer-events: none;
  }
  path {
    fill: none;
    pointer-events: none;
  }
  .hit {
    stroke: transparent;
    stroke-width: 15;
    pointer-events: stroke;
  }
  .line {
    stroke: var(--line);
    stroke-width: 0.8;
  }
  .open {
    stroke-width: 1.5;
    stroke: var(--line-strong);
  }
  .idle .line {
    stroke-dasharray: 2 7;
    stroke-linecap: round;
  }
  .outside .line {
    opacity: 0.3;
    stroke-dasharray: 1 6;
  }
  .line.cut {
    stroke: var(--bad);
    stroke-width: 1.5;
    stroke-dasharray: 1.5 6;
    stroke-linecap: round;
    opacity: 0.9;
  }
  .end,
  .cross,
  .head.cut {
    stroke: var(--bad);
    stroke-width: 2;
    stroke-linecap: round;
  }
  .end {
    opacity: 0.9;
  }
  .head {
    stroke: var(--edge);
    stroke-width: 1.6;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .bar {
    stroke: var(--leader);
    stroke-width: 4;
    stroke-linecap: round;
  }
  .wave {
    stroke: var(--text);
    stroke-width: 1.8;
    stroke-linecap: round;
  }
  .back {
    stroke: var(--bg);
    stroke-width: 8;
  }
  .wave.back {
    stroke-width: 7;
  }
  .pointed {
    stroke: var(--text);
    stroke-width: 5;
    stroke-linecap: round;
    opacity: 0;
    transition: opacity 120ms;
  }
  .link:hover .pointed {
    opacity: 0.14;
  }
  .selected .pointed {
    opacity: 0.2;
  }
  .link:focus-visible .pointed {
    stroke: var(--focus);
    opacity: 0.55;
  }
</style>
