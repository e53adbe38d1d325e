/** An animation of the stage, drawn frame by frame next to the one on the page. */
import { formatSeconds } from "../../../model/words/format";
import { readLogs } from "../../../model/logTable/storeLogs";
import { listRegions } from "../../../model/state/regions";
import type { Theme } from "../../session/preferences.svelte";
import { prepareInsideFigures } from "./insideFigures";
import { drawLogs, readTheme, stackFigures } from "./logsFigure";
import { drawMap } from "./mapFigure";
import { drawPicture, paintPicture, type AnimationEncoder, type Picture } from "./picture";
import { StageFigure, type MainFigure, type StageComponent } from "./stageFigure.svelte";
import type { Instant } from "./stretch";

export type AnimationFormat = "gif" | "webm" | "mp4";

/** 20 frames per second. */
export const frameMillis = 50;
/** How long the last frame stays before the animation repeats. */
const lastFrameMillis = 2000;

interface AnimationOptions {
  readonly format: AnimationFormat;
  readonly theme: Theme;
  readonly regionId: number;
  readonly caption: string;
  /** The store whose inside takes the place of the stage; 0: none. */
  readonly opened: number;
  /** The table of logs is below the stage. */
  readonly withLogs: boolean;
  readonly isReported: boolean;
}

/** Resolves with null if the browser cannot encode the format. */
export async function drawAnimation(
  Stage: StageComponent,
  instants: readonly Instant[],
  { format, theme, regionId, caption, opened, withLogs, isReported }: AnimationOptions,
  signal: AbortSignal,
  onprogress: (done: number) => void,
): Promise<Blob | null> {
  const drawInside = opened > 0 && (await prepareInsideFigures(instants.map((instant) => instant.cluster), opened, regionId, theme, signal));
  const stage = new StageFigure(Stage, theme, true);
  // The last frame stays, so it is drawn as a picture is: nothing in it is half way through a transition.
  const still = new StageFigure(Stage, theme);
  const canvas = document.createElement("canvas");
  const themeValues = readTheme(theme);
  const rowsReserved = Math.max(...instants.map((instant) => instant.cluster.stores.length));
  const hasMap = !drawInside && instants.some(({ cluster }) => listRegions(cluster).length > 1);
  const draw = (instant: Instant, millis: number): Picture => {
    const drawer = instant === instants.at(-1) ? still : stage;
    const main: MainFigure = drawInside ? drawInside(instants.indexOf(instant)) : drawer.draw({ ...instant, regionId }, millis);
    const figure = hasMap ? stackFigures(drawMap(instant.cluster, themeValues, { isReported, regionId, rowsReserved }), main) : main;
    const logs = withLogs && drawLogs(readLogs(instant.cluster, regionId), figure.width, themeValues, { rowsReserved, isReported, changed: main.changed });
    return drawPicture(logs ? stackFigures(figure, logs) : figure, caption, formatSeconds(instant.nowMicros));
  };
  // Text is small in a video, which has no problem with more pixels.
  const scale = format === "gif" ? 1 : 1.5;
  let encoder: AnimationEncoder | null = null;
  try {
    for (const [i, instant] of instants.entries()) {
      signal.throwIfAborted();
      const context = await paintPicture(draw(instant, i === 0 ? 0 : frameMillis), canvas, scale);
      encoder ??= format === "gif" ? new (await import("./gif")).GifWriter(canvas) : await (await import("./video")).VideoWriter.start(format, canvas);
      if (!encoder) return null;
      await encoder.add(context, i === instants.length - 1 ? lastFrameMillis : frameMillis);
      onprogress(i + 1);
      // The browser shows the progress, and the user can cancel.
      await new Promise((resolve) => setTimeout(resolve));
    }
    return await encoder!.finish();
  } catch (error) {
    await encoder?.cancel?.();
    throw error;
  } finally {
    stage.remove();
    still.remove();
  }
}
