/** Draws logs for an exam sheet: every entry with its term and its command, and nothing that would give an answer away. */
import { t } from "../../../i18n";
import { formatSeries, joinSentences, withDetail, withFullStop } from "../../../model/words/format";
import { indexAt, type Server } from "../../../model/givenLogs/analysis";
import { describeMarks } from "../../../model/givenLogs/marks";
import { canvasTheme } from "../../widgets/canvasTheme.svelte";
import { download } from "../../widgets/download";
import { termColour } from "../../widgets/termColour";
import { readTheme, type ThemeValues } from "./logsFigure";
import { drawPicture, encodePng, type Figure } from "./picture";
import { newElement, portableFonts } from "./standaloneSvg";

const margin = 16;
const fontSize = 16;
const commandFontSize = 13;
const rowGap = 8;
/** A command takes a second line. */
const termHeight = 28;
const commandHeight = 16;
/** From the top of a row. */
const baseline = 20;

export function drawTerms(servers: readonly Server[], theme: ThemeValues): Figure {
  const names = servers.map((server) => (describeMarks(server) ? `${server.name} (${describeMarks(server)})` : server.name));
  const corner = t("Index");
  // Other programs may have wider fonts.
  const left = margin + 1.15 * Math.max(...[corner, ...names].map((name) => canvasTheme.measure(name, fontSize))) + margin;
  const columns = Math.max(1, ...servers.map(({ log }) => log.length));
  const widest = Math.max(...servers.flatMap(({ log }) => log), indexAt(servers, columns), 1);
  const commandWidth = Math.max(
    0,
    ...servers.flatMap(({ commands }) => commands.map((command) => canvasTheme.measure(command, commandFontSize))),
  );
  const boxWidth = Math.max(32, 12 + 10 * String(widest).length, 12 + 1.15 * commandWidth);
  const boxHeight = termHeight + (commandWidth > 0 ? commandHeight : 0);
  const rowHeight = boxHeight + rowGap;
  const text = (x: number, words: string, colour: string, anchor = "middle"): SVGElement =>
    newElement("text", { x, y: baseline, fill: theme(colour), "text-anchor": anchor }, words);
  const middle = (at: number): number => left + (at + 0.5) * boxWidth;
  const entry = (term: number, at: number, command = ""): SVGElement[] => {
    const fill = theme(termColour(term).slice("var(".length, -1));
    const box = { x: left + at * boxWidth, width: boxWidth, height: boxHeight, fill, "fill-opacity": 0.22, stroke: theme("--text") };
    const below = {
      x: middle(at),
      y: baseline + commandHeight,
      fill: theme("--text"),
      "text-anchor": "middle",
      "font-size": commandFontSize,
    };
    return [newElement("rect", box), text(middle(at), String(term), "--text"), ...(command ? [newElement("text", below, command)] : [])];
  };
  const header = [
    text(margin, corner, "--muted", "start"),
    ...Array.from({ length: columns }, (_, at) => text(middle(at), String(indexAt(servers, at + 1)), "--muted")),
  ];
  const rows = servers.map(({ log, unknown, commands }, row) => [
    text(margin, names[row], "--text", "start"),
    ...(log.length > 0 ? log.flatMap((term, at) => entry(term, at, commands[at])) : [text(middle(0), unknown ? "?" : "–", "--text")]),
  ]);
  const lines = [header, ...rows].map((parts, at) =>
    newElement("g", { transform: `translate(0 ${margin / 2 + at * rowHeight})` }, ...parts),
  );
  const describe = ({ log, unknown }: Server): string => (unknown ? t("unknown") : formatSeries(log.map(String)) || t("No entries yet"));
  return {
    content: newElement("g", { "font-family": portableFonts(theme("--font")), "font-size": fontSize }, ...lines),
    width: Math.ceil(left + columns * boxWidth + margin),
    height: lines.length * rowHeight + margin,
    background: theme("--panel"),
    colour: theme("--text"),
    font: theme("--font"),
    description: joinSentences([
      t("A table shows the term of each entry of each log."),
      ...servers.map((server, row) => withFullStop(withDetail(names[row], describe(server)))),
    ]),
  };
}

/** In the light theme, for paper. */
export async function saveTermsPicture(servers: readonly Server[], format: "png" | "svg"): Promise<void> {
  const picture = drawPicture(drawTerms(servers, readTheme("light")), "");
  if (format === "svg") download(picture.svg, "image/svg+xml", "raftplay-logs.svg");
  else download(await encodePng(picture), "image/png", "raftplay-logs.png");
}
