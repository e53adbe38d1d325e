/** The legend of the message diagram, which has only what is drawn. */
import { t, tc } from "../../../../i18n";
import { displayRoleLabel } from "../../../../model/words/describe";
import type { LaneTone, Stroke } from "../messages/diagramScene";
import type { Arrow } from "./exchange";

/** An arrow, a piece of a lane, or nothing but words. */
type Sample = (Pick<Stroke, "colour" | "dashed" | "end"> & { readonly isAhead?: boolean }) | LaneTone | null;

interface LegendItem {
  readonly sample: Sample;
  readonly text: string;
  readonly x: number;
  /** Of its middle, from the top of the legend. */
  readonly y: number;
}

export interface Legend {
  readonly items: readonly LegendItem[];
  readonly height: number;
}

export const sampleWidth = 16;
export const sampleGap = 7;
const itemGap = 8;
const lineHeight = 18;

/** Most lanes are those of followers. They are thin, so that the arrows stand out. */
export const laneLook = (tone: LaneTone): { tone: LaneTone; thin: boolean } => ({ tone, thin: tone === "follower" });

function nameStyle({ colour, dashed }: Stroke): string {
  switch (colour) {
    case "client":
      return tc("lane of a diagram", "client");
    case "vote":
      return dashed ? tc("a response", "pre-vote") : tc("a response", "vote");
    case "append":
      return tc("message", "append");
    case "response":
      return tc("kind of message", "response");
    default:
      return t("heartbeat");
  }
}

function nameTone(tone: LaneTone): string {
  return tone === "paused" ? tc("store", "paused") : displayRoleLabel(tone, 0);
}

function nameCross(arrows: readonly Arrow[]): string {
  if (arrows.every(({ end }) => end === "lost")) return tc("a message", "lost");
  return arrows.every(({ end }) => end === "replaced") ? tc("a message", "replaced") : tc("a message", "lost or replaced");
}

export function layoutLegend(
  lines: readonly (Stroke & { readonly isAhead: boolean; readonly arrow: Arrow })[],
  tones: ReadonlySet<LaneTone>,
  hasGaps: boolean,
  width: number,
  room: { readonly zoom: number; readonly widthOf: (text: string) => number },
): Legend {
  const samples = new Map<string, Sample>();
  for (const line of lines) samples.set(nameStyle(line), { colour: line.colour, dashed: line.dashed, end: "arrived" });
  const plain = { colour: "other", dashed: false } as const;
  const crossed = lines.filter(({ end }) => end === "lost").map(({ arrow }) => arrow);
  if (crossed.length > 0) samples.set(nameCross(crossed), { ...plain, end: "lost" });
  if (lines.some(({ end }) => end === "flying"))
    samples.set(hasGaps ? t("arrival not reported") : t("no arrival yet"), { ...plain, end: "flying" });
  if (lines.some(({ isAhead }) => isAhead)) samples.set(t("still to come"), { ...plain, end: "arrived", isAhead: true });
  for (const tone of tones) samples.set(nameTone(tone), tone);
  samples.set(t("In order, not to scale"), null);

  const items: LegendItem[] = [];
  const height = lineHeight * room.zoom;
  let x = 0;
  let y = height / 2;
  for (const [text, sample] of samples) {
    const itemWidth = (sample ? sampleWidth + sampleGap : 0) + room.widthOf(text);
    if (x > 0 && x + itemWidth > width) {
      x = 0;
      y += height;
    }
    items.push({ sample, text, x, y });
    x += itemWidth + itemGap;
  }
  return { items, height: y + height / 2 + sampleGap };
}
