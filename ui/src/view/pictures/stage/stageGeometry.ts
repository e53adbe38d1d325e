/**
 * Where everything is on the stage, computed in one step from plain data. Svelte follows each path from a changed signal to the elements,
 * even if no value on the way changes, so values that are derived from each other would make each update slower.
 */
import type { Sides } from "../../../model/state/linkState";
import { clientCurve } from "./client/clientCurve";
import type { Curve } from "./layout/geometry";
import { layoutLinks, type StageLink } from "./links/linkAppearance";
import { LinkCurves } from "./links/linkCurves";
import { layoutStage, linkGaps, type Layout, type StorePlacement } from "./layout/stageLayout";

/** What the stage needs room for. It can be compared as JSON. */
export interface StageNeeds {
  readonly storeIds: readonly number[];
  readonly partition: Sides | null;
  /** The height of what is above the stores. */
  readonly topHeight: number;
  readonly valueLines: number;
  readonly hasClient: boolean;
  readonly isTight?: boolean;
}

export interface StageRoom {
  readonly sizeAt: (zoom: number) => readonly [number, number];
  readonly zoomMax: number;
  readonly small: boolean;
  /** The height of what is below the stores, in the page's pixels. */
  readonly bottomHeight: number;
}

export interface StageGeometry extends StageNeeds {
  readonly zoom: number;
  readonly width: number;
  readonly height: number;
  readonly layout: Layout;
  /** The size of messages and marks. */
  readonly scale: number;
  readonly placements: ReadonlyMap<number, StorePlacement>;
  readonly links: readonly StageLink[];
  readonly curves: LinkCurves;
  /** null if there is no client, or no such store. */
  readonly clientCurve: (storeId: number) => Curve | null;
}

export function stageGeometry(needs: StageNeeds, { sizeAt, zoomMax, small, bottomHeight }: StageRoom): StageGeometry {
  const { storeIds, partition, topHeight, valueLines, hasClient, isTight } = needs;
  const sides = partition?.sides.map((side) => side.map((store) => storeIds.indexOf(store)));
  const top = (small ? 8 : 14) + topHeight;
  // A smaller drawing is better than stores on top of each other.
  for (let zoom = zoomMax; ; zoom = zoom > 1 && !isTight ? 1 : zoom - 0.1) {
    const [width, height] = sizeAt(zoom);
    const bottom = bottomHeight / zoom + (small ? 5 : 12);
    const layout = layoutStage(storeIds.length, width, height, { bottom, top, valueLines, hasClient, sides, isTight });
    if (!layout.fits && zoom >= 0.75) continue;
    const scale = Math.min(1.5, Math.max(0.9, layout.radius / 56));
    const placements = new Map(storeIds.map((store, i) => [store, layout.placements[i]]));
    const middle = { x: width / 2, y: height / 2 };
    const links = layoutLinks(placements, layout.edge + linkGaps.own, layout.edge + linkGaps.other, middle);
    const curves = new LinkCurves(placements, links, layout.edge + linkGaps.own, scale, middle);
    return { ...needs, zoom, width, height, layout, scale, placements, links, curves, clientCurve: clientCurves(layout, placements) };
  }
}

/** Each is computed on first use. */
function clientCurves(layout: Layout, placements: StageGeometry["placements"]): StageGeometry["clientCurve"] {
  const known = new Map<number, Curve | null>();
  return (storeId) => {
    const store = placements.get(storeId);
    if (store && !known.has(storeId)) known.set(storeId, clientCurve(layout, store));
    return known.get(storeId) ?? null;
  };
}
