<!--
  The text around the stores: below a small circle its role and term, then its values, and above a circle anything unusual. It is
  in front of links and messages, which would make it unreadable. Screen readers get it from StoreLayer.
-->
<script lang="ts">
  import { runningTimer, shownVote } from "../../../model/decisions/election";
  import { findPeer, findSnapshotTo } from "../../../model/state/regions";
  import type { Selection } from "../../../model/navigation/selection";
  import type { Cluster, KeyRecord } from "../../../model/state/state";
  import { canvasTheme } from "../../widgets/canvasTheme.svelte";
  import { centerInside, fitText, squeeze } from "../../widgets/fitText";
  import StoreTimer from "./StoreTimer.svelte";
  import StoreValues from "./StoreValues.svelte";
  import type { Slide } from "../../widgets/animateAlone";
  import type { Layout } from "../layout/stageLayout";
  import type { StageFocus } from "../layout/stageFocus";
  import { linesAbove, smallCaption, storeAppearance, type StoreAppearance } from "./storeAppearance";

  interface Props {
    focus: StageFocus;
    cluster: Cluster;
    regionId: number;
    layout: Layout;
    width: number;
    slideTo: Slide;
    keys: readonly KeyRecord[];
    hovered: Selection;
    onpoint: (what: Selection, inside: boolean) => void;
    nowMicros: number;
    notes?: ReadonlyMap<number, string>;
    owners?: ReadonlyMap<number, string>;
    countsTicks: boolean;
  }
  let { focus, cluster, regionId, layout, width, slideTo, keys, hovered, onpoint, nowMicros, notes, owners, countsTicks }: Props = $props();

  const captions = $derived(
    cluster.stores.flatMap((store, i) => {
      const placement = layout.placements[i];
      if (!placement) return [];
      const peer = findPeer(store, regionId);
      const appearance = storeAppearance(store, peer, regionId, findSnapshotTo(cluster, regionId, store.id), shownVote(cluster, peer));
      return [{ store, peer, placement, appearance }];
    }),
  );

  /** Between close figures there is room for one short line. The last one is about what goes on at present. */
  function shorten(lines: readonly string[], { snapshotFraction, roleTextShort, votesShort }: StoreAppearance): string {
    return snapshotFraction === null ? fitText(votesShort || (lines.at(-1) ?? ""), 20) : roleTextShort;
  }
</script>

<g aria-hidden="true">
  {#each captions as { store, peer, placement, appearance } (store.id)}
    {@const dimmed = focus.dimsStore(store.id)}
    {@const [caption, detail] = layout.mode === "small" ? smallCaption(store, appearance) : [appearance.roleTextShort]}
    {@const timer = countsTicks ? runningTimer(store, regionId) : null}
    <g {@attach slideTo(placement.x, placement.y)}>
      {#if timer}<StoreTimer {timer} x={placement.x} y={placement.y + layout.radius - (layout.mode === "small" ? 4 : 1)} />{/if}
      {#if placement.caption}
        <text class:dimmed class:vote={layout.mode === "small" && appearance.votedFor > 0} class="role-{appearance.role}" x={placement.x} y={placement.y + layout.edge + 12} {...squeeze(canvasTheme.measure(caption, 12) + (detail ? canvasTheme.measure(` ${detail}`, 12, "mono") : 0), placement.block.width + 4)}
          >{caption}{#if detail}&nbsp;<tspan class="term">{detail}</tspan>{/if}</text
        >
      {/if}
      {#if placement.above}
        {@const lines = linesAbove(store, appearance, nowMicros, owners?.get(store.id))}
        {@const above = layout.isTight ? shorten(lines, appearance) : lines.join(" · ")}
        {@const aboveWidth = canvasTheme.measure(above, 13)}
        {@const room = layout.isTight ? placement.block.width : Infinity}
        <text class:dimmed class="above" class:vote={appearance.votedFor > 0 || appearance.isCandidate} {...squeeze(aboveWidth, room)} {...centerInside(placement.x, Math.min(aboveWidth, room), width)} y={placement.y - layout.edge - 4}>{above}</text>
      {/if}
      {#if notes?.get(store.id)}
        {@const note = notes.get(store.id)!}
        {@const [length, aside] = [canvasTheme.measure(note, 16, "bold"), layout.edge * 0.75]}
        <text class="note" x={placement.x + (placement.x + aside + length < width ? aside : -aside - length)} y={placement.y + aside + 4}>{note}</text>
      {/if}
      {#if peer && !peer.uninitialized}<StoreValues {peer} isUp={store.up} {keys} box={placement.values} {layout} {hovered} {onpoint} />{/if}
    </g>
  {/each}
</g>

<style>
  text {
    fill: var(--role);
    font-size: 12px;
    font-weight: 520;
    text-anchor: middle;
    paint-order: stroke;
    stroke: var(--bg);
    stroke-width: 4px;
    stroke-linejoin: round;
  }
  .above {
    fill: var(--text);
    font-size: 13px;
    font-weight: 400;
  }
  .vote {
    fill: var(--vote);
  }
  .note {
    fill: var(--focus);
    font-size: 16px;
    font-weight: 650;
    text-anchor: start;
  }
  .term {
    fill: var(--muted);
    font-family: var(--mono);
    font-weight: 400;
  }
</style>
