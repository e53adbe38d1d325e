<!-- The stores, each with its disk, and a mark if a violation names it. -->
<script lang="ts">
  import { describeStore } from "../../../model/describe";
  import { findPeer, findSnapshotTo } from "../../../model/regions";
  import { noSelection, type Selection } from "../../../model/selection";
  import type { Cluster, KeyRecord, Message, Store } from "../../../model/state";
  import { CrashMoment, DiskFault } from "../../../pb/sessionpb/v1/fault_pb";
  import DiskBadge from "./DiskBadge.svelte";
  import StoreFigure from "./StoreFigure.svelte";
  import ViolationMark from "./ViolationMark.svelte";
  import type { Slide } from "../../widgets/animateAlone";
  import type { Layout } from "../layout/stageLayout";
  import { findElement, arrowKeyStep } from "../layout/stageElements";
  import type { StageFocus } from "../layout/stageFocus";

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
    owners?: ReadonlyMap<number, string>;
    /** A prefix for the ids of shared gradients and patterns. */
    id: string;
    stage: Element | undefined;
    onselect: (selection: Selection) => void;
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
    owners,
    id,
    stage,
    onselect,
    onpoint,
    onhover,
    onopen,
    onmenu,
  }: Props = $props();

  const stores = $derived(cluster.stores);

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

  /** ← and → are for time; ↑ and ↓ move between stores. */
  function onkey(event: KeyboardEvent, store: Store): void {
    const step = arrowKeyStep(event);
    if (step !== 0) {
      const next = stores[(stores.indexOf(store) + step + stores.length) % stores.length];
      findElement(stage, { kind: "store", id: next.id })?.focus();
    } else if (event.key === "Enter") {
      onmenu({ kind: "store", id: store.id }, describeStore(store, regionId), -1, -1);
    } else {
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }
</script>

{#each stores as store, i (store.id)}
  {@const placement = layout.placements[i]}
  {@const peer = findPeer(store, regionId)}
  {#if placement}
    {@const of = { kind: "store", id: store.id } as const}
    <g class:dimmed={focus.dimsStore(store.id)} {@attach slideTo(placement.x, placement.y)}>
      <StoreFigure
        {store}
        {peer}
        {regionId}
        snapshot={findSnapshotTo(cluster, regionId, store.id)}
        {keys}
        owner={owners?.get(store.id)}
        {placement}
        {layout}
        selected={selection.kind === "store" && selection.id === store.id}
        highlighted={isHighlighted(store.id)}
        {nowMicros}
        glow="{id}-glow"
        hatch="{id}-cross"
        onselect={() => onselect(of)}
        onopen={() => onopen?.(store.id)}
        onpoint={(inside) => onpoint(of, inside)}
        onfocuschange={(inside) => onhover(inside ? of : noSelection)}
        onmenu={(x, y) => onmenu(of, describeStore(store, regionId), x, y)}
        onkey={(event) => onkey(event, store)}
      />
    </g>
    {#if violatingStores.includes(store.id)}<ViolationMark {placement} {layout} />{/if}
    {#if hasDiskBadge(store)}
      <DiskBadge
        writes={store.up ? store.writes : []}
        fault={store.diskFault}
        crash={store.crashMoment}
        slow={isSlow(store)}
        {nowMicros}
        x={placement.x + layout.radius * 0.72}
        y={placement.y - layout.radius * 0.72}
        scale={Math.min(1.3, Math.max(0.65, layout.radius / 50))}
      />
    {/if}
  {/if}
{/each}
