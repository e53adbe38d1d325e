/** Writes videos, as far as the browser can encode them. */
import { BufferTarget, CanvasSource, getFirstEncodableVideoCodec, Mp4OutputFormat, Output, Quality, WebMOutputFormat, type VideoCodec } from "mediabunny";
import type { AnimationEncoder } from "./picture";

type VideoFormat = "webm" | "mp4";

/** Other codecs in these files are less widely supported. */
const codecs: Readonly<Record<VideoFormat, VideoCodec[]>> = { webm: ["vp9", "vp8"], mp4: ["avc"] };

export class VideoWriter implements AnimationEncoder {
  readonly #output: Output<WebMOutputFormat | Mp4OutputFormat, BufferTarget>;
  readonly #source: CanvasSource;
  readonly #format: VideoFormat;
  #seconds = 0;

  private constructor(format: VideoFormat, canvas: HTMLCanvasElement, codec: VideoCodec) {
    this.#format = format;
    this.#output = new Output({ format: format === "webm" ? new WebMOutputFormat() : new Mp4OutputFormat(), target: new BufferTarget() });
    this.#source = new CanvasSource(canvas, { codec, quality: new Quality("high") });
    this.#output.addVideoTrack(this.#source);
  }

  /** Resolves with null if the browser cannot encode this format. */
  static async start(format: VideoFormat, canvas: HTMLCanvasElement): Promise<VideoWriter | null> {
    const codec = await getFirstEncodableVideoCodec(codecs[format], { width: canvas.width, height: canvas.height });
    if (!codec) return null;
    const writer = new VideoWriter(format, canvas, codec);
    await writer.#output.start();
    return writer;
  }

  async add(_: CanvasRenderingContext2D, millis: number): Promise<void> {
    await this.#source.add(this.#seconds, millis / 1000);
    this.#seconds += millis / 1000;
  }

  async finish(): Promise<Blob> {
    await this.#output.finalize();
    return new Blob([this.#output.target.buffer!], { type: `video/${this.#format}` });
  }

  async cancel(): Promise<void> {
    await this.#output.cancel();
  }
}
