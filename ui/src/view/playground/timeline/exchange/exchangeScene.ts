/**
 * An exchange as a list of things to draw. Messages take microseconds in one cluster and seconds in another, so the axis is not time.
 * Arrows with the same label share a column, and each lane has its own events in their true order. Columns that do not fit into the width
 * go on in another row. All positions are as if the rows lay end to end.
 */
import { roleSpanKey } from "../../../../model/eventLog/eventLog";
import type { RoleSpans } from "../../../../model/eventLog/roleSpans";
import type { Cluster } from "../../../../model/state/state";
import { fitText } from "../../../widgets/fitText";
import { laneTone, lineStyle, type Lane, type LaneTone, type Stroke } from "../messages/diagramScene";
import { clientId, type Arrow, type Exchange, type Milestone } from "./exchange";
import { labelArrow, labelMilestone, laneName, type Label } from "./exchangeWords";
import { laneLook, layoutLegend, type Legend } from "./legend";

export interface ArrowLine extends Stroke {
  readonly arrow: Arrow;
  readonly label: Label;
  /** It is sent after the instant that the page shows. */
  readonly isAhead: boolean;
}

interface Column extends Label {
  readonly x0: number;
  readonly x1: number;
  readonly colour: Stroke["colour"];
}

interface Badge {
  readonly x0: number;
  readonly x1: number;
  readonly y: number;
  readonly text: string;
  readonly kind: Milestone["kind"];
  readonly isAhead: boolean;
}

export interface ExchangeScene {
  readonly width: number;
  readonly height: number;
  /** The room for the lanes' names, and the size of a row without it. */
  readonly left: number;
  readonly rowWidth: number;
  readonly rowHeight: number;
  readonly rows: number;
  readonly lanes: readonly (Lane & { readonly name: string })[];
  readonly columns: readonly Column[];
  readonly lines: readonly ArrowLine[];
  readonly badges: readonly Badge[];
  readonly legend: Legend;
}

export interface Room {
  readonly width: number;
  readonly laneHeight: number;
  /** Of text, and of the distances that depend on it. */
  readonly zoom: number;
  /** Of a text in the bold face, which is the widest. */
  readonly widthOf: (text: string) => number;
}

const headingHeight = 33;
export const margin = 12;
/** Between two events of a lane. */
const eventGap = 5;
/** The least that an arrow advances, so that it is visibly slanted. */
const slantMin = 30;
/** A longer label, such as a command with a long value, is cut. */
const labelWidthMax = 170;
const labelPadding = 10;
const columnWidthMax = 260;
/** How far across its column an arrow gets that does not arrive. */
const unfinishedPart = 0.8;
const strokeEnds: Record<Arrow["end"], Stroke["end"]> = { open: "flying", arrived: "arrived", lost: "lost", replaced: "lost" };
/** An arrow's tip stays clear of a thick lane. */
const tipGap = 2.5;

/** An event on a lane. It is near the line at which a column begins, `offset` to the right of it. */
interface Point {
  readonly seq: number;
  readonly column: number;
  readonly kind: "send" | "arrival" | "milestone";
  readonly width: number;
  offset: number;
}

interface Placement {
  readonly labels: (Label & Pick<Stroke, "colour">)[];
  readonly pointsByLane: Map<number, Point[]>;
  readonly sends: Map<Arrow, Point>;
  readonly ends: Map<Arrow | Milestone, Point>;
}

export function buildExchangeScene(exchange: Exchange, cluster: Cluster, roleSpans: RoleSpans, room: Room): ExchangeScene {
  const { zoom, laneHeight, widthOf } = room;
  const ids = listLanes(exchange, cluster, roleSpans);
  const yOf = (id: number): number => headingHeight * zoom + (ids.indexOf(id) + 0.5) * laneHeight;
  const names = ids.map((id) => fitText(laneName(id), room.width / 4, widthOf));
  const left = margin + Math.max(...names.map(widthOf)) + labelPadding / 2;
  const rowWidth = Math.max(1, room.width - left - margin);

  const placement = place(exchange, cluster, room);
  const { labels, pointsByLane, sends, ends } = placement;
  const { starts, stops, rows } = spreadColumns(placement, rowWidth, room);
  const xOf = ({ column, offset }: Point): number => (offset < 0 && column > 0 ? stops[column - 1] : starts[column]) + offset;

  const lines = exchange.arrows.map((arrow, at): ArrowLine => {
    const send = sends.get(arrow)!;
    const end = ends.get(arrow);
    const x0 = xOf(send);
    const y0 = yOf(arrow.from);
    const x1 = end ? xOf(end) : x0 + (stops[send.column] - x0) * unfinishedPart;
    // An arrow that does not arrive ends between the last two lanes, where it cannot be taken for one to another store.
    const shortfall = Math.sign(yOf(arrow.to) - y0) * (end ? tipGap : laneHeight / 2);
    const y1 = yOf(arrow.to) - shortfall;
    return {
      ...styleOf(arrow),
      id: at + 1,
      x0,
      y0,
      x1,
      y1,
      via: [],
      end: strokeEnds[arrow.end],
      arrow,
      label: labelArrow(arrow, cluster),
      isAhead: arrow.sentSeq > cluster.seq,
    };
  });
  const badges = exchange.milestones.map((milestone): Badge => {
    const point = ends.get(milestone)!;
    const { kind, storeId, seq } = milestone;
    const x0 = xOf(point);
    return { x0, x1: x0 + point.width - eventGap, y: yOf(storeId), text: labelMilestone(milestone), kind, isAhead: seq > cluster.seq };
  });
  const lanes = ids.map((storeId, at) => {
    const points = (pointsByLane.get(storeId) ?? []).map((point) => ({ seq: point.seq, x: xOf(point) }));
    const segments = laneSegments(exchange, roleSpans.get(roleSpanKey(storeId, exchange.regionId)) ?? [], points, rows * rowWidth, lines);
    return { storeId, name: names[at], y: yOf(storeId), segments };
  });
  const columns = labels.map((label, at): Column => ({ ...label, x0: starts[at], x1: stops[at] }));
  const rowHeight = headingHeight * zoom + ids.length * laneHeight;
  const tones = new Set<LaneTone>(lanes.flatMap(({ segments }) => segments.map(({ tone }) => tone)));
  const legend = layoutLegend(lines, tones, exchange.hasGaps, room.width - 2 * margin, room);
  return {
    width: room.width,
    height: Math.ceil(rows * rowHeight + legend.height),
    left,
    rowWidth,
    rowHeight,
    rows,
    lanes,
    columns,
    lines,
    badges,
    legend,
  };
}

/** The client, the region's members, and whoever else takes part. */
function listLanes({ subject, arrows, regionId }: Exchange, cluster: Cluster, roleSpans: RoleSpans): number[] {
  const members = cluster.stores.map(({ id }) => id).filter((id) => roleSpans.get(roleSpanKey(id, regionId))?.at(-1)?.toSeq === null);
  const ids = new Set([...(subject.kind === "command" ? [clientId] : []), ...members, ...arrows.flatMap(({ from, to }) => [from, to])]);
  return [...ids].sort((a, b) => a - b);
}

function styleOf({ content }: Arrow): Pick<Stroke, "colour" | "thin" | "dashed"> {
  if (content.kind !== "message") return { colour: "client", thin: false, dashed: false };
  const { colour, dashed } = lineStyle(content.message.type);
  // The only heartbeats here are those that confirm a read, and they must not be faint.
  return { colour: colour === "heartbeat" ? "other" : colour, thin: false, dashed };
}

/** Gives each event a column: the first that is not before its causes, and for a message the first such with its label. */
function place({ arrows, milestones }: Exchange, cluster: Cluster, { widthOf, zoom }: Room): Placement {
  const placement: Placement = { labels: [], pointsByLane: new Map(), sends: new Map(), ends: new Map() };
  const { labels, pointsByLane, sends, ends } = placement;
  const columnOf = (lane: number): number => pointsByLane.get(lane)?.at(-1)?.column ?? 0;
  const add = (lane: number, seq: number, column: number, kind: Point["kind"], width = eventGap): Point => {
    const points = pointsByLane.get(lane) ?? [];
    pointsByLane.set(lane, points);
    const last = points.at(-1);
    // What a store sends to several others at once begins at one point.
    if (kind === "send" && last?.kind === "send" && last.column === column) return last;
    const point = { seq, column, kind, width, offset: 0 };
    points.push(point);
    return point;
  };
  const send = (arrow: Arrow): void => {
    const { name, detail } = labelArrow(arrow, cluster);
    const label = { name, detail: fitText(detail, labelWidthMax * zoom, widthOf), colour: styleOf(arrow).colour };
    const isSame = (other: Label, at: number): boolean =>
      at >= columnOf(arrow.from) && other.name === name && other.detail === label.detail;
    if (!labels.some(isSame)) labels.push(label);
    sends.set(arrow, add(arrow.from, arrow.sentSeq, labels.findIndex(isSame), "send"));
  };
  const arrive = (arrow: Arrow): void => {
    const column = Math.max(sends.get(arrow)!.column + 1, columnOf(arrow.to));
    ends.set(arrow, add(arrow.to, arrow.endSeq, column, "arrival"));
  };
  const reach = (milestone: Milestone): void => {
    const { storeId, seq } = milestone;
    ends.set(milestone, add(storeId, seq, columnOf(storeId), "milestone", widthOf(labelMilestone(milestone)) + labelPadding + eventGap));
  };
  const steps = [
    ...arrows.map((arrow) => ({ seq: arrow.sentSeq, take: () => send(arrow) })),
    ...arrows.filter(({ end }) => end === "arrived").map((arrow) => ({ seq: arrow.endSeq, take: () => arrive(arrow) })),
    ...milestones.map((milestone) => ({ seq: milestone.seq, take: () => reach(milestone) })),
  ];
  for (const { take } of steps.sort((a, b) => a.seq - b.seq)) take();
  for (const points of pointsByLane.values()) setOffsets(points);
  return placement;
}

/** A lane's first message of a column is sent on the column's line. What comes before it is to the left, and the rest to the right. */
function setOffsets(lanePoints: readonly Point[]): void {
  for (const column of new Set(lanePoints.map((point) => point.column))) {
    const points = lanePoints.filter((point) => point.column === column);
    const firstSend = points.findIndex(({ kind }) => kind === "send");
    let offset = -points.slice(0, firstSend < 0 ? points.length : firstSend).reduce((sum, { width }) => sum + width, 0);
    for (const point of points) {
      point.offset = offset;
      offset += point.width;
    }
  }
}

/** Makes each column wide enough for its label and its events, breaks the columns into rows, and shares out what is left of each row. */
function spreadColumns(
  { labels, pointsByLane }: Placement,
  rowWidth: number,
  { widthOf, zoom }: Room,
): { starts: number[]; stops: number[]; rows: number } {
  const points = [...pointsByLane.values()].flat();
  const offsetsAt = (column: number): number[] => [0, ...points.filter((point) => point.column === column).map(({ offset }) => offset)];
  const rows: number[][] = [[]];
  const sum = (widths: readonly number[]): number => widths.reduce((total, width) => total + width, 0);
  labels.forEach(({ name, detail }, at) => {
    const forEvents = Math.max(...offsetsAt(at)) + slantMin - Math.min(...offsetsAt(at + 1));
    const width = Math.min(rowWidth, Math.max(forEvents, widthOf(name) + labelPadding, widthOf(detail) + labelPadding));
    if (sum(rows.at(-1)!) + width > rowWidth) rows.push([]);
    rows.at(-1)!.push(width);
  });
  const starts: number[] = [];
  const stops: number[] = [];
  rows.forEach((widths, row) => {
    const spare = (rowWidth - sum(widths)) / widths.length;
    let x = row * rowWidth;
    for (const width of widths) {
      starts.push(x);
      x += row < rows.length - 1 ? width + spare : Math.max(width, Math.min(width + spare, columnWidthMax * zoom));
      stops.push(x);
    }
  });
  return { starts, stops, rows: rows.length };
}

/** A role begins at the event of its lane that has caused it, or else where the diagram has got to by then. */
function laneSegments(
  { subject, arrows, milestones }: Exchange,
  spans: NonNullable<ReturnType<RoleSpans["get"]>>,
  points: readonly { readonly seq: number; readonly x: number }[],
  endX: number,
  lines: readonly ArrowLine[],
): Lane["segments"] {
  const lastSeq = Math.max(
    subject.firstSeq,
    ...arrows.flatMap(({ sentSeq, endSeq }) => [sentSeq, endSeq]),
    ...milestones.map(({ seq }) => seq),
  );
  const xAt = (seq: number): number => {
    if (seq <= subject.firstSeq) return 0;
    if (seq > lastSeq) return endX;
    const before = points.findLast((point) => point.seq <= seq)?.x ?? 0;
    const next = points.find((point) => point.seq > seq)?.x ?? endX;
    const reached = lines.findLast(({ arrow }) => arrow.sentSeq <= seq)?.x0 ?? 0;
    return Math.min(next, Math.max(before, reached));
  };
  return spans
    .filter(({ fromSeq, toSeq }) => fromSeq <= lastSeq && (toSeq ?? Infinity) > subject.firstSeq)
    .map((span) => ({ x0: xAt(span.fromSeq), x1: xAt(span.toSeq ?? Infinity), term: span.term, ...laneLook(laneTone(span)) }))
    .filter(({ x0, x1 }) => x1 > x0);
}

/** The position of a point of the picture, as if the rows lay end to end. */
export function unwrap({ left, rowWidth, rowHeight }: ExchangeScene, x: number, y: number): { x: number; y: number } {
  const row = Math.floor(y / rowHeight);
  return { x: x - left + row * rowWidth, y: y - row * rowHeight };
}
