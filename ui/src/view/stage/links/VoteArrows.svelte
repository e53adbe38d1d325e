<!-- An arrow from each voter to the store that it has chosen. It is dotted until that store has counted the vote. -->
<script lang="ts">
  import { shownVote } from "../../../model/decisions/election";
  import { findPeerOn, listPeers } from "../../../model/state/regions";
  import type { Cluster } from "../../../model/state/state";
  import { curvePath, pointOnCurve } from "../layout/geometry";
  import { subcurve } from "./linkAppearance";
  import type { LinkCurves } from "./linkCurves";

  interface Props {
    cluster: Cluster;
    regionId: number;
    curves: LinkCurves;
    isUp: ReadonlySet<number>;
  }
  const { cluster, regionId, curves, isUp }: Props = $props();
</script>

{#each listPeers(cluster, regionId).filter((peer) => isUp.has(shownVote(cluster, peer) || -1)) as { storeId, vote } (storeId)}
  {@const curve = curves.between(storeId, vote)}
  {@const { x, y, degrees } = pointOnCurve(curve, 1)}
  <path
    class="line"
    class:uncounted={!findPeerOn(cluster, vote, regionId)?.votes.includes(storeId)}
    d={curvePath(subcurve(curve, 0, 1 - 8 / Math.max(16, curve.length)))}
  />
  <path d="M-11 -5.5L0 0L-11 5.5Z" transform="translate({x} {y}) rotate({degrees})" />
{/each}

<style>
  path {
    fill: var(--vote);
    pointer-events: none;
  }

  .line {
    fill: none;
    stroke: var(--vote);
    stroke-width: 2;
  }

  .uncounted {
    stroke-dasharray: 2 5;
  }
</style>
