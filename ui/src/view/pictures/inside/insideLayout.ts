/**
 * Where the loop, its parts and their text are, in units in which the smallest text is 12 high. The loop depends only on the size, so
 * nothing jumps while a run plays. It lies flat with the status in its middle, or stands upright below the status.
 */
import type { InsideModel } from "../../../model/inside/insideModel";
import { partDescriptions, partNames, type PartName } from "../../../model/inside/parts";
import type { Glyph, Status } from "../../../model/inside/status";
import type { Box, Point } from "../stage/layout/geometry";
import { fitRows, flow, heightOf, lineHeight, type Measure, type PlacedRow, type PlacedSpan } from "./rowLayout";
import { lengthOf, placeOf, type Track } from "./track";

interface PlacedPart {
  readonly name: PartName;
  /** On the track, around the icon; in a flat loop also around the title. */
  readonly label: Box;
  readonly title: Point;
  /** Around the rows. */
  readonly contents: Box;
  readonly rows: readonly PlacedRow[];
  /** The place on the track just before the label. */
  readonly entrance: number;
}

interface Scaled extends Point {
  readonly scale: number;
}

export interface InsideLayout {
  readonly width: number;
  readonly height: number;
  readonly isFlat: boolean;
  readonly track: Track;
  readonly parts: readonly PlacedPart[];
  readonly status: Status;
  readonly picture: readonly (Scaled & { readonly glyph: Glyph })[];
  readonly sentence: Scaled & { readonly lines: readonly PlacedSpan[] };
}

interface Arrangement extends Pick<InsideLayout, "track" | "parts"> {
  readonly statusRoom: Box;
}

export const labelHeight = 24;
const flatMin = { width: 600, height: 220 };
const uprightMin = { width: 340, height: 300 };
const comfortable = { width: 720, height: 400 };
const glyphHeight = 44;
/** Bold text is up to this much wider. */
const bold = 1.15;

/** In percent of the width: the middle of the label, and the two ends of the room for rows. The first four parts are on the top edge. */
const flatColumns: Readonly<Record<PartName, readonly [number, number, number]>> = {
  inputs: [13, 0, 21],
  peers: [34, 21, 47],
  ready: [61, 47, 75],
  apply: [86, 75, 100],
  network: [86.5, 78, 100],
  disk: [67.5, 57, 78],
  held: [48.5, 36, 57],
  advance: [27.7, 27.7, 27.7],
  callbacks: [9.3, 0, 36],
};

/** In percent of the height: the two ends of the room for title and rows. The first four parts are on the right edge. */
const uprightRows: Readonly<Record<PartName, readonly [number, number]>> = {
  inputs: [0, 20],
  peers: [20, 47],
  ready: [47, 74],
  apply: [74, 100],
  network: [83, 100],
  disk: [63, 83],
  held: [42, 63],
  advance: [30, 42],
  callbacks: [0, 30],
};

/** At least the wanted zoom if a loop fits with it, and more if there is much room. */
export function zoomFor(width: number, height: number, wanted: number): number {
  const fitting = (size: typeof flatMin): number => Math.min(width / size.width, height / size.height);
  return Math.max(1, Math.min(wanted, 0.999 * Math.max(fitting(flatMin), fitting(uprightMin))), Math.min(1.6, fitting(comfortable)));
}

/** The layout is higher than the room only if no loop fits into it. */
export function layoutInside(model: InsideModel, status: Status, width: number, room: number, measure: Measure): InsideLayout {
  const isFlat = width >= flatMin.width;
  const height = Math.max(room, (isFlat ? flatMin : uprightMin).height);
  const { track, parts, statusRoom } = (isFlat ? flatLoop : uprightLoop)(model, width, height, measure);
  return { width, height, isFlat, track, parts, status, ...placeStatus(status, statusRoom, measure) };
}

const widthOf = (rows: readonly PlacedRow[]): number => Math.max(0, ...rows.map((row) => row.width));
const titleWidth = (name: PartName, measure: Measure): number => measure(partDescriptions[name].title, false);

function flatLoop(model: InsideModel, width: number, height: number, measure: Measure): Arrangement {
  const clear = labelHeight / 2 + 4;
  const lines = Math.floor((height - 2 * clear - Math.min(190, Math.max(84, 0.36 * height - 12))) / lineHeight);
  const [above, below] = [Math.ceil(lines / 2), Math.floor(lines / 2)].map((count) => count * lineHeight);
  const track = { x: 8, y: above + clear + 2, width: width - 16, height: height - above - below - 2 * clear - 5, radius: 26 };
  const parts = partNames.map((name, at): PlacedPart => {
    const isTop = at < 4;
    const [middle, from, to] = flatColumns[name].map((percent) => (percent * width) / 100);
    const y = track.y + (isTop ? 0 : track.height);
    const labelWidth = titleWidth(name, measure) + 33;
    const label = { x: middle - labelWidth / 2, y: y - labelHeight / 2, width: labelWidth, height: labelHeight };
    const rows = fitRows(model.rows[name], to - from - 12, isTop ? above : below, measure);
    const x = Math.max(from + 6, Math.min(middle - widthOf(rows) / 2, to - 6 - widthOf(rows)));
    const contents = { x, y: isTop ? y - clear - heightOf(rows) : y + clear, width: widthOf(rows), height: heightOf(rows) };
    const entrance = placeOf(track, isTop ? "top" : "bottom", { x: middle, y }) - labelWidth / 2 / lengthOf(track);
    return { name, label, title: { x: label.x + 26, y }, contents, rows, entrance };
  });
  return { track, parts, statusRoom: { x: 28, y: track.y + clear, width: width - 56, height: track.height - 2 * clear } };
}

function uprightLoop(model: InsideModel, width: number, height: number, measure: Measure): Arrangement {
  const statusRoom = { x: 4, y: 0, width: width - 8, height: height < 380 ? 54 : 84 };
  const track = { x: width / 2 - 18, y: statusRoom.height + 6, width: 36, height: height - statusRoom.height - 12, radius: 18 };
  const top = track.y + 20;
  const room = track.x - labelHeight / 2 - 12;
  const parts = partNames.map((name, at): PlacedPart => {
    const isRight = at < 4;
    const [from, to] = uprightRows[name].map((percent) => top + (percent * (height - top - 3)) / 100);
    const middle = { x: track.x + (isRight ? track.width : 0), y: from + lineHeight / 2 };
    const label = { x: middle.x - labelHeight / 2, y: middle.y - labelHeight / 2, width: labelHeight, height: labelHeight };
    const rows = fitRows(model.rows[name], room, to - from - lineHeight, measure);
    const leftOf = (textWidth: number): number => (isRight ? width - room - 5 : 5 + room - textWidth);
    const contents = { x: leftOf(widthOf(rows)), y: from + lineHeight, width: widthOf(rows), height: heightOf(rows) };
    const entrance = placeOf(track, isRight ? "right" : "left", middle) - labelHeight / 2 / lengthOf(track);
    return { name, label, title: { x: leftOf(titleWidth(name, measure) * bold), y: middle.y }, contents, rows, entrance };
  });
  return { track, parts, statusRoom };
}

export function glyphWidth(glyph: Glyph): number {
  if (glyph.kind === "entry") return 12 + 8 * String(glyph.index).length;
  return glyph.kind === "icon" ? 24 : 16;
}

/** Glyphs are drawn for the track, and are twice as large here. The picture is above the sentence if there is room, or else before it. */
function placeStatus({ picture, sentence }: Status, room: Box, measure: Measure): Pick<InsideLayout, "picture" | "sentence"> {
  const isStacked = room.height >= (room.width < 500 ? 84 : 100);
  const widths = picture.map((glyph) => 2 * glyphWidth(glyph));
  const natural = widths.reduce((sum, w) => sum + w, 0);
  const size = Math.max(
    1,
    Math.min(1.8, (room.height - (isStacked ? 44 : 4)) / glyphHeight, (room.width * (isStacked ? 1 : 0.55)) / natural),
  );
  const [pictureWidth, pictureHeight] = [natural * size, picture.length > 0 ? glyphHeight * size : 0];
  const [width, height] = isStacked ? [room.width, room.height - pictureHeight - 4] : [room.width - pictureWidth - 14, room.height];
  const forms = [1.45, 1.3, 1.15, 1].map((scale) => ({
    scale,
    lines: flow([{ kind: "words", text: sentence }], width / scale, (text) => measure(text, false) * bold),
  }));
  const fitting = forms.find((form) => form.lines.length * lineHeight * form.scale <= height);
  if (picture.length > 0 && (!fitting || pictureWidth > room.width)) return placeStatus({ at: null, sentence, picture: [] }, room, measure);
  const { scale, lines } = fitting ?? forms.at(-1)!;
  const [textWidth, textHeight] = [Math.max(...lines.map((line) => line.width)) * scale, lines.length * lineHeight * scale];
  const middle = { x: room.x + room.width / 2, y: room.y + room.height / 2 };
  let x = middle.x - (pictureWidth + (isStacked ? 0 : textWidth + 14)) / 2;
  const y = isStacked ? middle.y - textHeight / 2 - 2 : middle.y;
  return {
    picture: picture.map((glyph, at) => ({ glyph, x: (x += widths[at] * size) - (widths[at] * size) / 2, y, scale: 2 * size })),
    sentence: {
      lines,
      scale,
      x: isStacked ? middle.x : x + 14 + textWidth / 2,
      y: isStacked ? y + pictureHeight / 2 + 4 : y - textHeight / 2,
    },
  };
}
