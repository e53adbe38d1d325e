/** The page's colours and text size for canvases, updated when the theme changes. */
import { columnWidth, countColumns } from "./fitText";

export type Palette = Readonly<Record<(typeof names)[number], string>>;

export type Face = "plain" | "bold" | "mono";

const names = [
  "panel",
  "raised",
  "line",
  "line-strong",
  "text",
  "muted",
  "faint",
  "leader",
  "follower",
  "candidate",
  "pre-candidate",
  "learner",
  "down",
  "bad",
  "good",
  "focus",
  "append",
  "response",
  "vote",
  "snapshot",
  "heartbeat",
  "store-1",
  "store-2",
  "store-3",
  "store-4",
  "store-5",
  "store-6",
  "store-7",
  "store-8",
  "store-9",
  "font",
  "mono",
] as const;

/** valueOf: the value of a custom property, such as "--text". */
export function readPalette(valueOf: (name: string) => string): Palette {
  return Object.fromEntries(names.map((n) => [n, valueOf(`--${n}`)])) as Palette;
}

class CanvasTheme {
  palette = $state.raw<Palette | null>(null);
  zoom = $state(1);

  #measure: CanvasRenderingContext2D | null = null;
  #measuredIn: Palette | null = null;
  /** At 12 px, by face and text. */
  readonly #widths = new Map<string, number>();

  /** An effect that updates the theme while a canvas is shown. */
  watch(): () => void {
    const root = document.documentElement;
    const read = () => {
      const style = getComputedStyle(root);
      this.palette = readPalette((name) => style.getPropertyValue(name).trim());
      this.zoom = Math.max(1, Number.parseFloat(style.getPropertyValue("--zoom")) || 1);
    };
    read();
    const observer = new MutationObserver(read);
    observer.observe(root, { attributes: true });
    // WebKit starts the page before its style sheet has arrived.
    addEventListener("load", read);
    return () => {
      observer.disconnect();
      removeEventListener("load", read);
    };
  }

  /** The width of a text in the page's font. */
  widthOf(text: string): number {
    return this.measure(text, 12 * this.zoom);
  }

  /** The width of a text at a font size. A canvas measures it, so the page is not laid out. */
  measure(text: string, size: number, face: Face = "plain"): number {
    const { palette } = this;
    if (!palette) return countColumns(text) * columnWidth * size;
    // The palette is read again when the page's language changes, which may have other fonts.
    if (this.#measuredIn !== palette || this.#widths.size > 5000) this.#widths.clear();
    this.#measuredIn = palette;
    let width = this.#widths.get(face + text);
    if (width === undefined) {
      this.#measure ??= document.createElement("canvas").getContext("2d")!;
      this.#measure.font = `${face === "bold" ? 650 : 400} 12px ${face === "mono" ? palette.mono : palette.font}`;
      this.#widths.set(face + text, (width = this.#measure.measureText(text).width));
    }
    return (width * size) / 12;
  }

  /** Resizes the canvas to the element's size in device pixels. */
  prepare(canvas: HTMLCanvasElement, width: number, height: number): CanvasRenderingContext2D | null {
    const ctx = canvas.getContext("2d");
    if (!ctx) return null;
    const ratio = devicePixelRatio || 1;
    const w = Math.round(width * ratio);
    const h = Math.round(height * ratio);
    if (canvas.width !== w || canvas.height !== h) {
      canvas.width = w;
      canvas.height = h;
    }
    ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
    return ctx;
  }
}

export const canvasTheme = new CanvasTheme();
