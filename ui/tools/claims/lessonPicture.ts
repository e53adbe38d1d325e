/** What a step of a lesson names or points at, and the page does not show. The page's own functions decide what is shown. */
import type { Named, Part, PanelName } from "../../src/lesson/lesson";
import { lookOf, nameOf } from "../../src/lesson/named";
import { describeClient } from "../../src/model/words/describe/client";
import type { InsideModel } from "../../src/model/inside/insideModel";
import { partNames } from "../../src/model/inside/parts";
import { readLogs } from "../../src/model/logTable/storeLogs";
import { findPeerOn, listPeers, listRegions, messagesOfRegion } from "../../src/model/state/regions";
import { chooseKeys, isValue, valueAt } from "../../src/model/state/shownKeys";
import type { Cluster, Peer } from "../../src/model/state/state";
import { labelCell, layoutTable, needsOfLesson } from "../../src/view/pictures/logTable/tableLayout";
import { stageFocus } from "../../src/view/pictures/stage/layout/stageFocus";

/** One run at the end of a step. */
export interface Picture {
  readonly cluster: Cluster;
  readonly nowMicros: number;
  readonly hasViolation: boolean;
  /** The opened store, which takes the place of the stage. */
  readonly inside?: InsideModel;
}

export interface Focus {
  readonly panels: ReadonlySet<PanelName | "commands">;
  readonly pointsAt: readonly Part[];
  readonly named: readonly Named[];
}

export interface Screen {
  readonly name: string;
  /** In pixels: what the lesson's card leaves, and what the inspector takes of that. */
  readonly width: number;
  readonly inspectorWidth: number;
  /** Compared runs are side by side. Otherwise their stages fill the screen, and their tables are out of sight. */
  readonly isWide: boolean;
  readonly tablePadding: number;
}

/** Windows of 1440 × 900 and 390 × 844 pixels. */
export const screens: readonly Screen[] = [
  { name: "a laptop", width: 1051, inspectorWidth: 260, isWide: true, tablePadding: 21 },
  { name: "a phone", width: 390, inspectorWidth: 0, isWide: false, tablePadding: 10 },
];

export function shownRegion(cluster: Cluster): number {
  return listRegions(cluster).at(0)?.id ?? 1;
}

/** The stores, entries and values that can be read, and are not dimmed. runs: how many the page shows. */
export function findShown(picture: Picture, focus: Focus, screen: Screen, runs: number): Named[] {
  const { panels } = focus;
  const room = screen.width - (panels.has("details") || panels.has("events") ? screen.inspectorWidth : 0);
  const tableWidth = room / runs - screen.tablePadding;
  return [
    ...(picture.inside ? shownInside(picture.cluster, picture.inside) : shownOnStage(picture, focus)),
    ...(panels.has("logs") && (screen.isWide || runs === 1) ? shownInTable(picture.cluster, focus, tableWidth) : []),
  ];
}

const store = (storeId: number): Named => ({ kind: "store", storeId, part: null });
const value = (text: string | null | undefined): Named[] => (text ? [{ kind: "value", text }] : []);

function shownOnStage({ cluster, nowMicros }: Picture, { panels, pointsAt, named }: Focus): Named[] {
  const focus = stageFocus(pointsAt, named, null);
  const peers = listPeers(cluster, shownRegion(cluster));
  const own = cluster.operations.filter((o) => o.workloadClient === 0);
  const values = named.flatMap((thing) => (thing.kind === "value" ? thing.text : []));
  // A high stage has room for a second key, but a lesson cannot count on that.
  const keys = chooseKeys(peers, own, values, panels.has("keys") ? 2 : 1);
  const { written, read } = describeClient(cluster, undefined, nowMicros);
  return [
    ...cluster.stores.flatMap(({ id }) => (focus.dimsStore(id) ? [] : store(id))),
    ...[...peers.flatMap((peer) => keys.map((key) => valueAt(peer, key))), written, read].flatMap(value),
  ];
}

function shownInTable(cluster: Cluster, { pointsAt, named }: Focus, width: number): Named[] {
  const logs = readLogs(cluster, shownRegion(cluster));
  const { rows, widths, isCompact } = layoutTable(logs, width, needsOfLesson(logs, [...pointsAt, ...named]));
  return rows.flatMap(({ storeId, cells }) =>
    cells.flatMap((cell, at): Named[] =>
      cell.entry
        ? [{ kind: "entry", storeId, index: cell.first }, ...value(labelCell(cell, widths[at], isCompact).value.replace(/ …$/, ""))]
        : [],
    ),
  );
}

/** Every store has a button above the opened one. */
function shownInside(cluster: Cluster, { rows, storeId }: InsideModel): Named[] {
  const things = Object.values(rows)
    .flat()
    .flatMap((row) => row.spans)
    .flatMap((span): Named[] => {
      if (span.kind === "entry") return span.regionId === shownRegion(cluster) ? [{ kind: "entry", storeId, index: span.index }] : [];
      return span.kind === "value" ? value(span.text) : [];
    });
  return [...cluster.stores.map(({ id }) => store(id)), ...things];
}

export function isAmong(thing: Named, shown: readonly Named[]): boolean {
  return shown.some((other) => {
    if (thing.kind === "value") return other.kind === "value" && isValue(other.text, thing.text);
    if (thing.kind === "store") return other.kind === "store" && other.storeId === thing.storeId;
    return other.kind === "entry" && other.index === thing.index && [0, other.storeId].includes(thing.storeId);
  });
}

/** An index stands for an entry of the region that is shown. A value exists in any region. */
export function exists(thing: Named, cluster: Cluster): boolean {
  const regionIds = [shownRegion(cluster), ...(thing.kind === "value" ? listRegions(cluster).map(({ id }) => id) : [])];
  return regionIds.some((id) => lookOf(thing, cluster, id) !== null);
}

/** Reports whether a step has something to point at. isMoving: the reader has seen time pass, and with it messages. */
export function hasPart(part: Part, picture: Picture, { panels }: Focus, shown: readonly Named[], isMoving: boolean): boolean {
  const { cluster, inside } = picture;
  const peerOn = (id: number): Peer | undefined => findPeerOn(cluster, id, shownRegion(cluster));
  const hasKeys = (id: number): boolean => !inside && (peerOn(id)?.keysTotal ?? 0) > 0;
  switch (part.kind) {
    case "entry":
      return isAmong(part, shown);
    case "link":
      return !inside && peerOn(part.from) !== undefined && peerOn(part.to) !== undefined;
    case "messages":
      return !inside && (isMoving || messagesOfRegion(cluster, shownRegion(cluster)).length > 0);
    case "answer":
      return !inside && describeClient(cluster, undefined, picture.nowMicros).operation !== null;
    case "function":
      return panels.has("code");
    case "panel":
      if (part.panel === "keys") return cluster.stores.some(({ id }) => hasKeys(id));
      if (part.panel === "stage" || part.panel === "inside") return (part.panel === "inside") === (inside !== undefined);
      return panels.has(part.panel) && (part.panel !== "checks" || picture.hasViolation);
    case "store":
      if (!isAmong(part, shown)) return false;
      if (inside?.storeId === part.storeId && partNames.some((name) => name === part.part)) return true;
      if (part.part === "log" || part.part === "disk") return panels.has("logs");
      if (part.part === "keys") return hasKeys(part.storeId);
      if (part.part === "crown") return !inside && lookOf(part, cluster, shownRegion(cluster))?.role === "leader";
      return part.part === null || (!inside && !partNames.some((name) => name === part.part));
  }
}

export function nameOfPart(part: Part): string {
  if (part.kind === "store" && part.part) return `S${part.storeId}'s ${part.part}`;
  if (part.kind === "link") return `the link S${part.from} S${part.to}`;
  if (part.kind === "store" || part.kind === "entry") return nameOf(part);
  return `the ${part.kind === "panel" ? part.panel : part.kind}`;
}
