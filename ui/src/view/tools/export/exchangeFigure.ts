/** Draws the message diagram for pictures, with its title and with what it cannot show. */
import { joinSentences, withFullStop } from "../../../model/words/format";
import type { Cluster } from "../../../model/state/state";
import type { KnownEvents } from "../../../source/source";
import type { Theme } from "../../session/preferences.svelte";
import { buildExchangeScene, margin } from "../../playground/timeline/exchange/exchangeScene";
import { describeArrow } from "../../playground/timeline/exchange/exchangeWords";
import { paintExchange } from "../../playground/timeline/exchange/paintExchange";
import { shownExchange } from "../../playground/timeline/exchange/shownExchange.svelte";
import { canvasTheme, readPalette } from "../../widgets/canvasTheme.svelte";
import { wrapText } from "../../widgets/fitText";
import { readTheme } from "./logsFigure";
import type { Figure } from "./picture";
import { SvgCanvas } from "./svgCanvas";

const width = 960;
const laneHeight = 44;
/** On a slide, text has to be larger than on the page. */
const zoom = 1.25;
const headingPixels = 18;
const headingLineHeight = 26;

export function drawExchange(cluster: Cluster, events: KnownEvents | null, theme: Theme): Figure {
  const palette = readPalette(readTheme(theme));
  const { exchange, title, note } = shownExchange.at(cluster, events);
  const widthOf = (text: string): number => canvasTheme.measure(text, 12 * zoom, "bold");
  const room = { width, laneHeight, zoom, widthOf };
  const scene = events && exchange?.arrows.length ? buildExchangeScene(exchange, cluster, events.summary.roleSpans, room) : null;
  const wrap = (text: string): string[] =>
    wrapText(text, width - 2 * margin, Infinity, (part) => canvasTheme.measure(part, headingPixels, "bold"));
  const heading = [...wrap(title), ...wrap(note)];
  const top = heading.length * headingLineHeight + 2 * margin;

  const canvas = new SvgCanvas();
  canvas.font = `600 ${headingPixels}px ${palette.font}`;
  canvas.fillStyle = palette.text;
  heading.forEach((line, at) => canvas.fillText(line, margin, margin + headingPixels + at * headingLineHeight));
  canvas.translate(0, top);
  if (scene) paintExchange(canvas, scene, { palette, zoom });
  const arrows = scene?.lines.map(({ arrow, label }) => withFullStop(describeArrow(arrow, label))) ?? [];
  return {
    content: canvas.drawing,
    width,
    height: top + (scene?.height ?? 0) + margin,
    background: palette.panel,
    colour: palette.text,
    font: palette.font,
    description: joinSentences([title && withFullStop(title), note, ...arrows]),
  };
}
