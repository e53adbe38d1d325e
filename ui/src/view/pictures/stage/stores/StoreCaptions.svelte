<!--
  The text that a store always has: beside a small circle its role and term, and its values. It is in front of links and messages, which
  would make it unreadable. Screen readers get it from StoreLayer.
-->
<script lang="ts">
  import { findPeer } from "../../../../model/state/regions";
  import type { Selection } from "../../../../model/navigation/selection";
  import type { Cluster, KeyRecord } from "../../../../model/state/state";
  import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
  import { squeeze } from "../../../widgets/fitText";
  import StoreValues from "./StoreValues.svelte";
  import type { Slide } from "../../../widgets/animateAlone";
  import { alignedX } from "../layout/space";
  import type { Layout } from "../layout/stageLayout";
  import type { StageFocus } from "../layout/stageFocus";
  import { smallCaption, storeAppearance } from "./storeAppearance";

  interface Props {
    focus: StageFocus;
    cluster: Cluster;
    regionId: number;
    layout: Layout;
    slideTo: Slide;
    keys: readonly KeyRecord[];
    hovered: Selection;
    onpoint: (what: Selection, inside: boolean) => void;
  }
  let { focus, cluster, regionId, layout, slideTo, keys, hovered, onpoint }: Props = $props();

  const captions = $derived(
    cluster.stores.flatMap((store, i) => {
      const placement = layout.placements[i];
      if (!placement) return [];
      const peer = findPeer(store, regionId);
      const appearance = storeAppearance(cluster, store, regionId);
      return [{ store, peer, placement, appearance }];
    }),
  );
</script>

<g aria-hidden="true">
  {#each captions as { store, peer, placement, appearance } (store.id)}
    {const dimmed = $derived(focus.dimsStore(store.id))}
    {const [caption, detail] = $derived(layout.mode === "small" ? smallCaption(store, appearance) : [appearance.roleTextShort])}
    <g data-label-of={store.id} {@attach slideTo(placement.x, placement.y)}>
      {#if placement.caption}
        <text class={[`role-${appearance.role}`, { dimmed, vote: layout.mode === "small" && appearance.votedFor > 0 }]} text-anchor={placement.align} x={alignedX(placement.caption, 0, placement.align)} y={placement.caption.y + 11} {...squeeze(canvasTheme.measure(caption, 12) + (detail ? canvasTheme.measure(` ${detail}`, 12, "mono") : 0), placement.caption.width)}
          >{caption}{#if detail}&nbsp;<tspan class="term">{detail}</tspan>{/if}</text
        >
      {/if}
      {#if peer && !peer.uninitialized}<StoreValues {peer} isUp={store.up} {keys} box={placement.values} align={placement.align} {layout} {hovered} {onpoint} />{/if}
    </g>
  {/each}
</g>

<style>
  text {
    fill: var(--role);
    font-size: 12px;
    font-weight: 520;
    paint-order: stroke;
    stroke: var(--bg);
    stroke-width: 4px;
    stroke-linejoin: round;
  }
  .vote {
    fill: var(--vote);
  }
  .term {
    fill: var(--muted);
    font-family: var(--mono);
    font-weight: 400;
  }
</style>
