/** The loop as a rectangle with round corners. A place on it is a fraction of a clockwise lap from the left end of its top edge. */
import type { Box, Point } from "../stage/layout/geometry";

export interface Track extends Box {
  readonly radius: number;
}

export type Edge = "top" | "right" | "bottom" | "left";

export const lengthOf = ({ width, height, radius }: Track): number => 2 * (width + height) - (8 - 2 * Math.PI) * radius;

/** The place of a point on an edge. */
export function placeOf(track: Track, edge: Edge, point: Point): number {
  const { width, height, radius } = track;
  const [x, y] = [point.x - track.x, point.y - track.y];
  const firstSide = width - (2 - Math.PI / 2) * radius;
  const along = { top: x, right: firstSide + y, bottom: width - x, left: firstSide + height - y }[edge];
  return (along - radius) / lengthOf(track) + (edge === "bottom" || edge === "left" ? 0.5 : 0);
}

/** degrees: the direction of the track there. */
export function pointAt(track: Track, place: number): Point & { readonly degrees: number } {
  const { x, y, width, height, radius } = track;
  let left = (place - Math.floor(place)) * lengthOf(track);
  for (let side = 0; ; side++) {
    const [straight, across] = (side % 2 === 0 ? [width, height] : [height, width]).map((size) => size - 2 * radius);
    const turn = Math.max(0, left - straight) / radius;
    if (turn > Math.PI / 2) {
      left -= straight + (Math.PI / 2) * radius;
      continue;
    }
    // Relative to the centre, as if this side were the top.
    const [u, v] = [Math.min(left, straight) - straight / 2 + radius * Math.sin(turn), -across / 2 - radius * Math.cos(turn)];
    const [cos, sin] = [Math.cos((side * Math.PI) / 2), Math.sin((side * Math.PI) / 2)];
    return { x: x + width / 2 + u * cos - v * sin, y: y + height / 2 + u * sin + v * cos, degrees: side * 90 + (turn * 180) / Math.PI };
  }
}
