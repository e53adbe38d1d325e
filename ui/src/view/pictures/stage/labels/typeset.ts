/** The size of a label, and the place of each piece in it. */
import { isChip, type Label, type Piece } from "../../../../model/words/labels/label";
import { canvasTheme, type Face } from "../../../widgets/canvasTheme.svelte";
import type { Size } from "../layout/space";

/**
 * message: one in flight. step: that of the last step. effect: what that has changed. count: what a store waits for. plain: anything
 * else about a store.
 */
export type Look = "message" | "step" | "effect" | "count" | "plain";

interface TypesetLine extends Size {
  readonly y: number;
  readonly pieces: readonly { readonly piece: Piece; readonly x: number; readonly width: number }[];
}

export interface TypesetLabel extends Size {
  readonly label: Label;
  readonly look: Look;
  readonly fontSize: number;
  /** Where the lines are between the left and the right edge. */
  readonly inner: { readonly x: number; readonly width: number };
  readonly lines: readonly TypesetLine[];
}

/** A message has room on the left for the arrowhead that shows its direction. */
const looks: Readonly<Record<Look, { face: Face; left: number; right: number; top: number }>> = {
  message: { face: "plain", left: 18, right: 7, top: 2 },
  step: { face: "bold", left: 19, right: 8, top: 3 },
  effect: { face: "bold", left: 6, right: 6, top: 2 },
  count: { face: "plain", left: 1, right: 1, top: 0 },
  plain: { face: "plain", left: 1, right: 1, top: 0 },
};

export const chipFontSize = 12;
export const chipHeight = 18;
export const dotSpacing = 12;
const chipPadding = 4;
const pieceGap = 4;
const leading = 3;

export function typeset(label: Label, look: Look, fontSize: number): TypesetLabel {
  const { face, left, right, top } = looks[look];
  const widthOf = (piece: Piece): number => {
    if (typeof piece === "string") return canvasTheme.measure(piece, fontSize, face);
    return isChip(piece) ? canvasTheme.measure(piece.text, chipFontSize, "mono") + 2 * chipPadding : piece.stores.length * dotSpacing;
  };
  const lines: TypesetLine[] = [];
  let y = top;
  for (const line of label) {
    const pieces = [];
    let x = 0;
    for (const piece of line) {
      const width = Math.ceil(widthOf(piece));
      pieces.push({ piece, x, width });
      x += width + pieceGap;
    }
    const height = line.some(isChip) ? chipHeight + 2 : fontSize + leading;
    lines.push({ y, width: x - pieceGap, height, pieces });
    y += height;
  }
  const inner = { x: left, width: Math.max(...lines.map(({ width }) => width)) };
  return { label, look, fontSize, inner, lines, width: left + inner.width + right, height: y + top };
}
