/** The sizes, labels and looks of the map, for the page and for pictures. Sizes are in pixels, for text of 12 px. */
import { t, tc } from "../../../i18n";
import { formatBytes } from "../../../model/state/bytes";
import { shortStoreName } from "../../../model/words/describe/names";
import { describeTroubles, stateNames } from "../../../model/regionMap/mapWords";
import { buildMap, type MapCell, type MapColumn, type RegionMap } from "../../../model/regionMap/regionMap";
import { replicaStates, type Cluster, type Health, type ReplicaState } from "../../../model/state/state";
import { columnWidth as letterWidth, countColumns, fitText } from "../../widgets/fitText";

/** States differ in shape too, and not only in colour. */
export interface Look {
  /** A custom property of the theme. */
  readonly colour: string;
  /** The opacity of the box. On a solid one, the symbol has the colour of the background. */
  readonly fill: number;
  /** A path in a square of 12, which is stroked. */
  readonly symbol?: string;
}

const cross = "M3 3l6 6M9 3l-6 6";
const questionMark = "M3.8 4a2.2 2 0 1 1 3 1.8Q6 6.2 6 7.2M6 10v.1";

const stateLooks: Readonly<Record<ReplicaState, Look>> = {
  leader: { colour: "--leader", fill: 1, symbol: "M2.5 9L2 4l2.2 2.5L6 3l1.8 3.5L10 4l-.5 5zM3 7.6h6M6 4v4" },
  follower: { colour: "--follower", fill: 0.28 },
  learner: { colour: "--learner", fill: 0.2, symbol: "M3 6a3 3 0 1 0 6 0a3 3 0 1 0-6 0" },
  lagging: { colour: "--candidate", fill: 0.2, symbol: "M5.5 3l-3 3l3 3M9.5 3l-3 3l3 3" },
  snapshot: { colour: "--text", fill: 0.1, symbol: "M6 2v7.5M3 6.5l3 3l3-3" },
  cutOff: { colour: "--bad", fill: 0.14, symbol: "M1 6h2M9 6h2M7.5 2.5l-3 7" },
  paused: { colour: "--down", fill: 0.14, symbol: "M4 3v6M8 3v6" },
  down: { colour: "--down", fill: 0.14, symbol: cross },
  unknown: { colour: "--muted", fill: 0, symbol: questionMark },
  none: { colour: "--down", fill: 0 },
};

export const healthLooks: Readonly<Record<Health, Look>> = {
  noLeader: { colour: "--bad", fill: 1, symbol: cross },
  noQuorum: { colour: "--bad", fill: 1, symbol: "M2.5 6h7" },
  fragile: { colour: "--bad", fill: 0.14, symbol: "M6 2v4.8M6 9.9v.1" },
  unknown: stateLooks.unknown,
  healthy: stateLooks.none,
};

export const isStopped = ({ health }: MapColumn): boolean => health === "noLeader" || health === "noQuorum";

/** Of leaders, replicas and size. */
export const totalWidths = [38, 55, 70];
const columnWidthMin = 8;
const columnWidthMax = 96;
/** More cells take too long to lay out and paint within a frame. */
const cellsMax = 900;
const letter = 12 * letterWidth;

export interface MapLayout extends RegionMap {
  readonly isShared: boolean;
  readonly nameWidth: number;
  readonly columnWidth: number;
  /** The first keys of some columns. Each takes the room of `span` columns. */
  readonly keys: readonly { readonly text: string; readonly span: number }[];
  /** The height of each column's bar of commands, from 0 to 1. */
  readonly bars: readonly number[];
  /** The troubles, and then the states that occur. */
  readonly legend: readonly { readonly look?: Look; readonly text: string; readonly isTrouble?: boolean }[];
}

export const commandsName = (): string => tc("on the map", "commands");

export function layoutMap(cluster: Cluster, isReported: boolean, width: number): MapLayout {
  const nameWidth = 8 + 8.5 * Math.max(2, ...cluster.stores.map(({ id }) => countColumns(shortStoreName(id))));
  const room = totalWidths.reduce((left, of) => left - of, width - nameWidth);
  const map = buildMap(cluster, isReported, Math.floor(Math.min(room / columnWidthMin, cellsMax / cluster.stores.length)));
  const { columns, rows } = map;
  const columnWidth = Math.max(columnWidthMin, Math.min(columnWidthMax, room / columns.length));
  const shared = Math.max(...columns.map(({ regions }) => regions.length));
  const busiest = Math.max(...columns.map(({ commands }) => commands));
  const usual = ["leader", "follower"] as const;
  const occurring = replicaStates.filter(
    (state) => state !== "none" && rows.some(({ cells }) => cells.some((cell) => cell.state === state)),
  );
  return {
    ...map,
    isShared: shared > 1,
    nameWidth,
    columnWidth,
    keys: labelKeys(columns, columnWidth),
    bars: columns.map(({ commands }) => commands && Math.ceil((12 * commands) / busiest) / 12),
    legend: [
      ...describeTroubles(map).map(({ health, text }) => ({ look: healthLooks[health], text, isTrouble: true })),
      ...[...new Set([...usual, ...occurring])].map((state) => ({ look: stateLooks[state], text: stateNames[state]() })),
      ...(shared > 1 ? [{ text: t("up to {regions} regions in a column", { regions: shared }) }] : []),
    ],
  };
}

/** led: how much of the box has the leader's colour, from 0 to 1. text: takes the place of the symbol. */
export function lookOfCell({ state, leaders, replicas, percent }: MapCell, layout: MapLayout): { look: Look; led: number; text: string } {
  const isMixed = state === "leader" && leaders < replicas;
  return {
    look: stateLooks[isMixed ? "follower" : state],
    led: isMixed ? Math.min(0.85, Math.max(0.15, leaders / replicas)) : 0,
    text: percent !== null && layout.columnWidth >= 40 ? `${percent} %` : "",
  };
}

const lettersMax = 10;

function labelKeys(columns: readonly MapColumn[], width: number): MapLayout["keys"] {
  const keys = columns.slice(1).map(({ start }) => [...formatBytes(start)]);
  // Long keys often differ only at their end.
  const common = keys.length > 1 ? keys[0].findIndex((character, i) => keys.some((key) => key[i] !== character)) : 0;
  const omitted = common > 3 && keys.some((key) => key.length > lettersMax) ? common : 0;
  const texts = ["…", ...keys.map((key) => fitText((omitted ? "…" : "") + key.slice(omitted).join(""), lettersMax))];
  const needed = Math.max(...texts.map(countColumns));
  const every = width >= 6 * letter ? 1 : Math.ceil(((needed + 0.6) * letter) / width);
  return texts.flatMap((text, i) => {
    const span = Math.min(every, texts.length - i);
    return i % every === 0 ? [{ text: fitText(text, (span * width - 3) / letter), span }] : [];
  });
}
