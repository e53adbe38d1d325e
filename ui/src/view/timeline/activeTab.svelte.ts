import { preferences } from "../session/preferences.svelte";

export type TimelineTab = "logs" | "messages" | "clients" | "metrics";

/** The selected tab, which other views can change. */
export const activeTab = $state<{ shown: TimelineTab }>({ shown: "messages" });

/** Selects a tab, and unfolds the charts. */
export function showChart(tab: TimelineTab): void {
  activeTab.shown = tab;
  preferences.setPanel("charts", true);
}

export function toggleLogs(): void {
  if (activeTab.shown === "logs" && preferences.panels.charts) preferences.setPanel("charts", false);
  else showChart("logs");
}
