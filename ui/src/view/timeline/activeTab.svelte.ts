import { preferences, type TimelineTab } from "../session/preferences.svelte";
import { isChartUnfolded, roomForLogs, shownChart } from "./chart/isChartOpen";

/** Selects a tab, and unfolds the charts. */
export function showChart(tab: TimelineTab): void {
  preferences.setChart(tab);
  preferences.setPanel("charts", true);
}

const logsOpen = $derived(shownChart() === "logs" && isChartUnfolded());

export const areLogsOpen = (): boolean => logsOpen;

/** A low window has the table of logs next to the stage; with large text, the whole timeline. */
export function besideStage(): "nothing" | "logs" | "timeline" {
  if (roomForLogs() !== "beside") return "nothing";
  return preferences.textSize !== "normal" ? "timeline" : logsOpen ? "logs" : "nothing";
}

export function toggleLogs(): void {
  if (areLogsOpen()) preferences.setPanel("charts", false);
  else showChart("logs");
}
