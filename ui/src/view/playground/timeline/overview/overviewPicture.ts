/**
 * The overview as SVG: faults at the top, then the leaders with their terms, then the requests. All shapes of one colour are one path, so
 * a long run needs no more elements than a short one.
 */
import { t } from "../../../../i18n";
import { shortStoreName, storeName } from "../../../../model/words/describe/names";
import { timeToX, type ChartFrame } from "../chart/timeAxis";
import { slotPixels, type OverviewScene } from "./overviewScene";

const bandTop = 7;
const bandHeight = 15;
const requestsHeight = 8;

export const overviewHeight = bandTop + bandHeight + 2 + requestsHeight;

export interface OverviewPicture {
  /** From back to front. colour: the name of a CSS variable. */
  readonly paths: readonly { readonly d: string; readonly colour: string; readonly opacity: number }[];
  readonly labels: readonly { readonly text: string; readonly x: number; readonly y: number }[];
}

const pixels = (value: number): number => Math.round(value * 100) / 100;

/** All shapes run clockwise, so that they do not cancel each other out where they overlap. */
function rect(x: number, y: number, width: number, height: number): string {
  return `M${pixels(x)} ${pixels(y)}h${pixels(width)}v${pixels(height)}h${-pixels(width)}z`;
}

export function drawOverview(
  scene: Omit<OverviewScene, "endMicros">,
  frame: ChartFrame,
  zoom: number,
  widthOf: (text: string) => number,
): OverviewPicture {
  const [top, height] = [bandTop * zoom, bandHeight * zoom];
  const x = (micros: number): number => timeToX(frame, scene.window, micros);
  const labels: OverviewPicture["labels"][number][] = [];
  const leaders = new Map<string, { pale: string; solid: string }>();
  /** When a newer term has begun. A leader that does not know of it yet gets only the lower part of the band. */
  let newer = Infinity;
  for (const { storeId, term, fromMicros, toMicros } of scene.leaderships.toReversed()) {
    const colour = `store-${((storeId - 1) % 9) + 1}`;
    const own = leaders.get(colour) ?? { pale: "", solid: "" };
    leaders.set(colour, own);
    const left = x(fromMicros);
    const width = Math.max(x(Math.min(toMicros, newer)) - left, 1);
    own.pale += rect(left, top, width, height);
    own.solid += rect(left, top, Math.min(2, width), height);
    if (toMicros > newer) own.solid += rect(left + width, top + height * 0.75, Math.max(0, x(toMicros) - left - width), height * 0.25);
    const text = [t("{store}, term {term}", { store: storeName(storeId), term }), storeName(storeId), shortStoreName(storeId)].find(
      (t) => widthOf(t) + 10 < width,
    );
    if (text) labels.push({ text, x: pixels(left + 6), y: top + height / 2 + 0.5 });
    newer = Math.min(newer, fromMicros);
  }

  let [all, bad] = ["", ""];
  for (const [at, { requests, failed, faults, violations }] of scene.slots) {
    const left = at * slotPixels;
    const bar = (count: number): string => {
      const length = Math.max(1.5, (count / scene.requestsMax) * requestsHeight * zoom);
      return rect(left, frame.height - length, slotPixels - 0.5, length);
    };
    if (requests > 0) all += bar(requests);
    if (failed > 0) bad += bar(failed);
    if (faults.length > 0) bad += rect(left, 0, 2, (bandTop - 2) * zoom);
    if (violations.length > 0)
      bad += `${rect(left + 0.5, 0, 2, frame.height)}M${left - 4 * zoom} 0H${left + 7 * zoom}L${left + 1.5} ${8 * zoom}z`;
  }

  const paths = [
    { d: rect(0, top, frame.width, height), colour: "raised", opacity: 1 },
    ...[...leaders].map(([colour, { pale }]) => ({ d: pale, colour, opacity: 0.25 })),
    ...[...leaders].map(([colour, { solid }]) => ({ d: solid, colour, opacity: 1 })),
    { d: all, colour: "faint", opacity: 0.6 },
    { d: bad, colour: "bad", opacity: 1 },
  ];
  return { paths, labels };
}
