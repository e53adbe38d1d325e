/** Writes an animated GIF. */
import { applyPalette, GIFEncoder, quantize } from "gifenc";
import type { AnimationEncoder } from "./picture";

const coloursMax = 255;
/** The most frequent colours of a frame are not rounded, or what it paints over would leave a trace on the background. */
const exactMax = 16;
/** GIF: the next frame is drawn over this one. */
const keep = 1;

interface Frame {
  readonly index: Uint8Array;
  readonly palette: number[][];
  millis: number;
}

export class GifWriter implements AnimationEncoder {
  readonly #gif = GIFEncoder();
  readonly #width: number;
  readonly #height: number;
  #pixels: Uint32Array | null = null;
  /** It is written once the next one differs. */
  #last: Frame | null = null;

  constructor({ width, height }: { readonly width: number; readonly height: number }) {
    this.#width = width;
    this.#height = height;
  }

  add(context: CanvasRenderingContext2D, millis: number): void {
    const pixels = new Uint32Array(context.getImageData(0, 0, this.#width, this.#height).data.buffer);
    const before = this.#pixels;
    this.#pixels = pixels;
    // Only what has changed needs colours. The rest is transparent, which takes hardly any space.
    const changed = new Uint32Array(pixels.length);
    let count = 0;
    for (let i = 0; i < pixels.length; i++) if (pixels[i] !== before?.[i]) changed[count++] = pixels[i];
    if (count === 0 && this.#last) {
      this.#last.millis += millis;
      return;
    }
    this.#write();
    // The encoder reads the whole buffer.
    const rgba = new Uint8Array(changed.slice(0, count).buffer);
    const palette = quantize(rgba, coloursMax - exactMax);
    const colours = applyPalette(rgba, palette);
    const exact = new Map(mostFrequent(changed.subarray(0, count)).map((pixel) => [pixel, palette.push([pixel & 255, (pixel >> 8) & 255, (pixel >> 16) & 255]) - 1]));
    for (let at = 0; at < count; at++) colours[at] = exact.get(changed[at]) ?? colours[at];
    const index = new Uint8Array(pixels.length).fill(palette.length);
    for (let i = 0, at = 0; i < pixels.length; i++) if (pixels[i] !== before?.[i]) index[i] = colours[at++];
    this.#last = { index, palette: [...palette, [0, 0, 0]], millis };
  }

  async finish(): Promise<Blob> {
    this.#write();
    this.#gif.finish();
    return new Blob([this.#gif.bytes() as BlobPart], { type: "image/gif" });
  }

  #write(): void {
    if (!this.#last) return;
    const { index, palette, millis } = this.#last;
    this.#gif.writeFrame(index, this.#width, this.#height, { palette, delay: millis, transparent: true, transparentIndex: palette.length - 1, dispose: keep });
  }
}

function mostFrequent(pixels: Uint32Array): number[] {
  const counts = new Map<number, number>();
  for (const pixel of pixels) counts.set(pixel, (counts.get(pixel) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1]).slice(0, exactMax).map(([pixel]) => pixel);
}
