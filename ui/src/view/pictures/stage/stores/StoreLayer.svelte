<!--
  The stores: each is a circle in its role's colour, with its disk, and the diagram's mark if a violation names it. StoreCaptions draws the
  text around them.
-->
<script lang="ts">
  import { t } from "../../../../i18n";
  import { skewMicros } from "../../../../model/state/clock";
  import { describeClock, describeStore, shortStoreName, storeName } from "../../../../model/words/describe";
  import { joinFacts } from "../../../../model/words/format";
  import { findPeer } from "../../../../model/state/regions";
  import { noSelection, type Selection } from "../../../../model/navigation/selection";
  import { putOnlyInLog, valueAt } from "../../../../model/state/shownKeys";
  import type { Cluster, KeyRecord, Message, Peer, Store } from "../../../../model/state/state";
  import { CrashMoment, DiskFault } from "../../../../pb/sessionpb/v1/fault_pb";
  import type { Slide } from "../../../widgets/animateAlone";
  import { figureEvents, figureKey, type FigureHandlers } from "../layout/figureEvents";
  import { findElement, neighbour } from "../layout/stageElements";
  import type { StageFocus } from "../layout/stageFocus";
  import type { Layout } from "../layout/stageLayout";
  import { describeStoreFaults } from "../tooltip/tooltipText";
  import DiskBadge from "./DiskBadge.svelte";
  import { describeConditions, storeAppearance, type StoreAppearance } from "./storeAppearance";
  import StoreBadges from "./StoreBadges.svelte";
  import StoreLabel from "./StoreLabel.svelte";
  import StoreRing from "./StoreRing.svelte";

  interface Props {
    focus: StageFocus;
    cluster: Cluster;
    regionId: number;
    layout: Layout;
    slideTo: Slide;
    /** The keys whose values the stage shows. */
    keys: readonly KeyRecord[];
    nowMicros: number;
    selection: Selection;
    hovered: Selection;
    hoveredMessage: Message | null;
    violatingStores: readonly number[];
    /** What the labels around each store say about its entries. */
    facts: ReadonlyMap<number, string>;
    /** The store that the last step has changed; 0 for none. */
    changed: number;
    owners?: ReadonlyMap<number, string>;
    /** A prefix for the ids of shared gradients and patterns. */
    id: string;
    stage: Element | undefined;
    onclick: (of: Selection, title: string) => void;
    onpoint: (what: Selection, inside: boolean) => void;
    onhover: (what: Selection) => void;
    /** None if stores cannot be opened here. */
    onopen?: (storeId: number) => void;
    onmenu: (of: Selection, title: string, x: number, y: number) => void;
  }
  let {
    focus,
    cluster,
    regionId,
    layout,
    slideTo,
    keys,
    nowMicros,
    selection,
    hovered,
    hoveredMessage,
    violatingStores,
    facts,
    changed,
    owners,
    id,
    stage,
    onclick,
    onpoint,
    onhover,
    onopen,
    onmenu,
  }: Props = $props();

  const stores = $derived(cluster.stores);
  const r = $derived(layout.radius);
  const badgeScale = $derived(Math.min(1.3, Math.max(0.65, r / 50)));

  function isHighlighted(store: number): boolean {
    if (hovered.kind === "store" && hovered.id === store) return true;
    return hoveredMessage !== null && (hoveredMessage.from === store || hoveredMessage.to === store);
  }

  function isSlow(store: Store): boolean {
    return cluster.config?.disks.some((d) => Number(d.storeId) === store.id) ?? false;
  }

  function hasDiskBadge(store: Store): boolean {
    if (store.up && store.writes.length > 0) return true;
    return store.diskFault !== DiskFault.UNSPECIFIED || store.crashMoment !== CrashMoment.UNSPECIFIED || isSlow(store);
  }

  function labelOf(store: Store, peer: Peer | undefined, appearance: StoreAppearance): string {
    return joinFacts([
      t("{store} on the stage", { store: storeName(store.id) }),
      appearance.roleText,
      ...(appearance.term !== null ? [t("term {term}", { term: appearance.term })] : []),
      ...describeConditions(store, nowMicros, owners?.get(store.id)),
      ...appearance.facts,
      facts.get(store.id),
      ...describeStoreFaults(store),
      ...keys.map((key) => peer && describeValue(store, peer, key)),
    ]);
  }

  function describeValue(store: Store, peer: Peer, key: KeyRecord): string {
    const logged = !store.up && putOnlyInLog(peer, key);
    if (logged) return t("{value} in its log", { value: `${key.key} = ${logged.value}` });
    const value = valueAt(peer, key);
    return value ? `${key.key} = ${value}` : "";
  }

  /** It takes the id, so that the listeners stay while the store changes. */
  function handlersOf(storeId: number): FigureHandlers {
    const of = { kind: "store", id: storeId } as const;
    const store = () => stores.find((s) => s.id === storeId)!;
    return {
      onpoint: (inside) => onpoint(of, inside),
      onfocuschange: (inside) => onhover(inside ? of : noSelection),
      onmenu: (x, y) => onmenu(of, describeStore(store(), regionId), x, y),
      onstep: (by) => findElement(stage, { kind: "store", id: neighbour(stores, store(), by).id })?.focus(),
    };
  }
</script>

{#each stores as store, i (store.id)}
  {const placement = $derived(layout.placements[i])}
  {const peer = $derived(findPeer(store, regionId))}
  {#if placement}
    {const storeId = $derived(store.id)}
    {const appearance = $derived(storeAppearance(cluster, store, regionId))}
    {const role = $derived(appearance.role)}
    {const selected = $derived(selection.kind === "store" && selection.id === storeId)}
    {const clockDirection = $derived(Math.sign(store.clock.ratePpm - 1_000_000 || skewMicros(store.clock, nowMicros)))}
    {const handlers = $derived(handlersOf(storeId))}
    <g class={{ dimmed: focus.dimsStore(storeId) }} {@attach slideTo(placement.x, placement.y)}>
      <g
        class={["store", role, `role-${role}`, { paused: store.paused, selected, highlighted: isHighlighted(storeId) }]}
        role="button"
        tabindex="0"
        aria-label={labelOf(store, peer, appearance)}
        aria-pressed={selected}
        aria-haspopup="menu"
        data-store-id={storeId}
        transform="translate({placement.x} {placement.y})"
        onclick={() => onclick({ kind: "store", id: storeId }, describeStore(store, regionId))}
        ondblclick={() => onopen?.(storeId)}
        onkeydown={(event) => figureKey(event, handlers)}
        {@attach figureEvents(handlers)}
      >
        {#if role === "leader"}
          <circle class="glow" r={r * 1.7} fill="url(#{id}-glow)" />
        {/if}
        {#key role}
          {#if role !== "follower" && role !== "none"}
            <circle class="ripple" {r} />
          {/if}
        {/key}
        {#if storeId === changed}<circle class="changed" r={layout.edge + 2} />{/if}
        <circle class="pointed" r={r + 9} />
        <circle class="body" {r} />
        {#if role === "down" || store.paused}
          <circle {r} fill="url(#{id}-cross)" />
        {/if}
        <StoreRing {appearance} paused={store.paused} radius={r} />
        <StoreBadges paused={store.paused} clockWrong={describeClock(store.clock, nowMicros) !== ""} {clockDirection} radius={r} scale={badgeScale} />
        <StoreLabel name={shortStoreName(storeId)} {appearance} {layout} />
      </g>
    </g>
    {#if violatingStores.includes(storeId)}
      <path class="violation" aria-hidden="true" transform="translate({placement.x - layout.edge - 3} {placement.y})" d="M-9 -8L3 0L-9 8Z" />
    {/if}
    {#if hasDiskBadge(store)}
      <DiskBadge
        writes={store.up ? store.writes : []}
        fault={store.diskFault}
        crash={store.crashMoment}
        slow={isSlow(store)}
        {nowMicros}
        x={placement.x + r * 0.72}
        y={placement.y - r * 0.72}
        scale={badgeScale}
      />
    {/if}
  {/if}
{/each}

<style>
  .store {
    cursor: pointer;
    outline: none;
    touch-action: manipulation;
    -webkit-touch-callout: none;
    -webkit-user-select: none;
    user-select: none;
  }
  .body {
    fill: var(--panel);
    transition: fill 200ms;
  }
  .store:hover .body,
  .highlighted .body {
    fill: var(--raised);
  }
  .none .body,
  .waiting .body {
    fill: var(--bg);
  }
  /* The process is not running. */
  .paused .glow {
    opacity: 0.45;
  }
  .pointed {
    fill: none;
    stroke: var(--text);
    stroke-width: 1.5;
    opacity: 0;
    transition: opacity 120ms;
  }
  .highlighted .pointed {
    stroke: var(--focus);
    stroke-width: 2;
    opacity: 1;
  }
  .selected .pointed {
    opacity: 0.9;
  }
  .store:focus-visible .pointed {
    stroke: var(--focus);
    stroke-width: 3;
    opacity: 1;
  }
  .changed {
    fill: var(--focus);
    opacity: 0.3;
    pointer-events: none;
  }
  .glow {
    pointer-events: none;
  }
  .ripple {
    fill: none;
    stroke: var(--role);
    stroke-width: 3;
    opacity: 0;
    animation: ripple 1000ms ease-out;
    pointer-events: none;
  }
  @keyframes ripple {
    from {
      transform: scale(1);
      opacity: 0.8;
    }
    to {
      transform: scale(1.6);
      opacity: 0;
    }
  }
  @media (prefers-reduced-motion: reduce) {
    .ripple {
      display: none;
    }
  }

  .violation {
    fill: var(--bad);
    stroke: var(--bg);
    stroke-width: 2;
    paint-order: stroke;
    pointer-events: none;
  }
</style>
