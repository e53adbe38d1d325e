/** Writes an animated GIF. */
import { applyPalette, GIFEncoder, quantize } from "gifenc";
import type { AnimationEncoder } from "./picture";

const coloursMax = 255;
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
    const palette = quantize(rgba, coloursMax);
    const colours = applyPalette(rgba, palette);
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
