/** What the small picture of a scene shows. The build makes one for each scene (tools/lessons/recordOpenings.ts). */
import { linkState } from "../model/state/linkState";
import { displayRole, type DisplayRole } from "../model/state/members";
import { findPeer } from "../model/state/regions";
import type { Cluster } from "../model/state/state";
import type { CatalogItem } from "./catalog";

export interface SceneSketch {
  readonly stores: readonly { readonly role: DisplayRole; readonly entries: readonly SketchedEntry[] }[];
  /** The pairs of stores, by their positions, that can reach each other. */
  readonly links: readonly (readonly [number, number])[];
}

interface SketchedEntry {
  readonly column: number;
  readonly term: number;
  readonly isCommitted: boolean;
}

/** Of longer logs, only the end is shown. */
export const sketchColumns = 8;

export const sketchKey = ({ name, step }: CatalogItem): string => `${name}#${step}`;

/** A scene is known by its key moment, unless it opens with logs that disagree: by then, these may have been repaired. */
export function sketchScene(opening: Cluster, keyMoment: Cluster): SceneSketch {
  const sketch = sketchOf(opening);
  const entries = sketch.stores.flatMap((store) => store.entries);
  const disagree = entries.some((a) => entries.some((b) => a.column === b.column && a.term !== b.term));
  return disagree ? sketch : sketchOf(keyMoment);
}

function sketchOf({ stores, config }: Cluster): SceneSketch {
  const peers = stores.map((store) => findPeer(store, 1));
  const firstIndex = Math.max(sketchColumns, ...peers.map((peer) => peer?.lastIndex ?? 0)) - sketchColumns + 1;
  const isOpen = (a: number, b: number): boolean => stores[a].up && !linkState(config, stores[a].id, stores[b].id).cut;
  return {
    stores: peers.map((peer, at) => ({
      role: displayRole(stores[at], peer),
      entries: (peer?.entries ?? [])
        .filter(({ index }) => index >= firstIndex)
        .map(({ index, term }) => ({ column: index - firstIndex, term, isCommitted: index <= peer!.commit })),
    })),
    links: stores.flatMap((_, a) => stores.flatMap((_, b) => (a < b && isOpen(a, b) && isOpen(b, a) ? [[a, b] as const] : []))),
  };
}
