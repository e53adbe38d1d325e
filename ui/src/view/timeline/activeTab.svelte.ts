import { preferences } from "../session/preferences.svelte";

export type TimelineTab = "logs" | "messages" | "clients" | "metrics";

/** The selected tab, which other views can change. */
export const activeTab = $state<{ shown: TimelineTab }>({ shown: "messages" });

/** Selects a tab, and unfolds the charts. */
export function showChart(tab: TimelineTab): void {
  activeTab.shown = tab;
  preferences.setPanel("charts", true);
}

export function areLogsOpen(): boolean {
  return activeTab.shown === "logs" && preferences.panels.charts === true;
}

export function toggleLogs(): void {
  if (areLogsOpen()) preferences.setPanel("charts", false);
  else showChart("logs");
}
