/** The sizes in which a store is drawn, and what the two ways to arrange stores have in common. No text is smaller than 12 px. */
import type { Box, Point } from "./geometry";

export interface Figure {
  /** full: role and term inside the circle. medium: the role in a caption. small: role and term in a caption. */
  readonly mode: "full" | "medium" | "small";
  /** There is little room between the figures. */
  readonly isTight: boolean;
  readonly radius: number;
  /** The radius of the ring's outer edge, where messages start and end. */
  readonly edge: number;
  /** The size of the values' font, and the height of their lines. */
  readonly valueSize: number;
  readonly valueHeight: number;
  /** The size of a block with the circle, one free line above it, and the caption and the values below it. */
  readonly width: number;
  readonly height: number;
  /** The heights of these parts. */
  readonly above: number;
  readonly caption: number;
  readonly valuesHeight: number;
}

export const modes = {
  full: { radii: [96, 88, 80, 72, 66, 60, 56, 53, 50], ring: 7, above: 18, caption: 0, width: 156, valueSize: 14, valueHeight: 24 },
  tight: { radii: [56, 50, 46, 42, 39, 36], ring: 4, above: 16, caption: 0, width: 104, valueSize: 12, valueHeight: 19 },
  medium: { radii: [44, 40, 36], ring: 7, above: 18, caption: 16, width: 128, valueSize: 13, valueHeight: 21 },
  small: { radii: [30, 27, 24, 22, 20, 18, 16], ring: 5, above: 0, caption: 15, width: 102, valueSize: 12, valueHeight: 19 },
} as const;

/** A ring is not worth smaller circles than these, which a finger would miss. */
export const ringRadiusMin = 22;

export function figureOf(name: keyof typeof modes, radius: number, valueLines: number): Figure {
  const { ring, above, caption, width, valueSize, valueHeight } = modes[name];
  const mode = name === "tight" ? "full" : name;
  const isTight = name === "tight" || name === "small";
  const edge = radius + ring;
  const valuesHeight = valueHeight * valueLines;
  const height = above + 2 * edge + caption + (name === "full" ? 5 : 2) + valuesHeight;
  return { mode, isTight, radius, edge, valueSize, valueHeight, above, caption, valuesHeight, width: Math.max(2 * edge, width), height };
}

/** What is to be arranged, and where. */
export interface Room {
  readonly stage: Box;
  /** How many lines with values each store has. */
  readonly valueLines: number;
  readonly hasClient: boolean;
  /** Large figures matter more than long links, as on a slide. */
  readonly isTight: boolean;
  /** The sides of a partition, as indexes of stores. */
  readonly sides: readonly (readonly number[])[];
}

export interface Arrangement {
  readonly figure: Figure;
  readonly centres: readonly Point[];
  /** The part of the stage that each side of a partition has. Empty if there is no partition, or no room to separate its sides. */
  readonly cells: readonly Box[];
  /** The lines between the sides, as boxes without width or without height. */
  readonly boundaries: readonly Box[];
  /** The room for the client: beside the stores, or a row below them. */
  readonly client: (Box & { readonly beside: boolean }) | null;
  /** Whether the drawing has no overlaps; false if the stage is too small for so many stores. */
  readonly fits: boolean;
}

const clientRowHeight = 46;
const clientRowWidthMax = 420;

/** Puts the client below the stores. area: what is left for these. */
export function clientRow(stage: Box): { area: Box; client: Arrangement["client"] } {
  const width = Math.min(stage.width, clientRowWidthMax);
  const x = stage.x + (stage.width - width) / 2;
  const client = { x, y: stage.y + stage.height - clientRowHeight, width, height: clientRowHeight, beside: false };
  return { area: { ...stage, height: stage.height - clientRowHeight - (stage.height > 300 ? 14 : 3) }, client };
}
