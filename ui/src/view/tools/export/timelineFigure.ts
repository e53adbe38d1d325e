/** Draws the timeline for pictures: the messages in the time window that the page shows. */
import { t } from "../../../i18n";
import { joinSentences } from "../../../model/words/format";
import type { EventLog } from "../../../model/eventLog/eventLog";
import type { RunSummary } from "../../../model/eventLog/runSummary";
import type { Selection, Trace } from "../../../model/navigation/selection";
import type { Cluster } from "../../../model/state/state";
import type { Theme } from "../../session/preferences.svelte";
import { timelineWindow } from "../../playground/timeline/chart/timeWindow.svelte";
import { buildScene } from "../../playground/timeline/messages/diagramScene";
import { describeScene } from "../../playground/timeline/messages/hitTest";
import { paintDiagram } from "../../playground/timeline/messages/paintDiagram";
import { canvasTheme, readPalette } from "../../widgets/canvasTheme.svelte";
import { readTheme } from "./logsFigure";
import type { Figure } from "./picture";
import { SvgCanvas } from "./svgCanvas";

const width = 960;
const laneHeight = 48;

interface Shown {
  readonly summary: RunSummary;
  readonly eventLog: EventLog;
  readonly cluster: Cluster;
  readonly regionId: number;
  readonly nowMicros: number;
  readonly selection: Selection;
  readonly trace: Trace | null;
}

export function drawTimeline({ summary, eventLog, cluster, regionId, nowMicros, selection, trace }: Shown, theme: Theme): Figure {
  const palette = readPalette(readTheme(theme));
  const height = 50 + laneHeight * cluster.stores.length;
  const frame = { width, height, left: 44, right: 14, top: 22, bottom: 28 };
  const stores = cluster.stores.map((s) => s.id);
  const scene = buildScene(summary, eventLog.flights, stores, regionId, timelineWindow.window, nowMicros, frame, (text) => canvasTheme.measure(text, 12));
  const canvas = new SvgCanvas();
  const highlight = {
    messages: new Set(trace?.messageIds),
    selectedMessage: selection.kind === "message" ? selection.id : 0,
    storeId: selection.kind === "store" ? selection.id : 0,
    events: [],
    pointerX: null,
    violatingStores: [],
  };
  paintDiagram(canvas, scene, highlight, { palette, zoom: 1, toolsWidth: 0 });
  return { content: canvas.drawing, width, height, background: palette.panel, colour: palette.text, font: palette.font, description: joinSentences([t("The messages of a Raft cluster over time."), describeScene(scene, nowMicros)]) };
}
