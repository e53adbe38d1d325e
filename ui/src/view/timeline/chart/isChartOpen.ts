import { innerHeight, innerWidth } from "svelte/reactivity/window";
import { contributions } from "../../session/contributions.svelte";
import { onScreen } from "../../session/onScreen.svelte";
import { preferences, type TimelineTab } from "../../session/preferences.svelte";

/** As in theme.css. */
const zooms = { normal: 1, larger: 1.15, largest: 1.35 };

/** Where the page can have a table of some height without scrolling. The widths and the stage's heights are those of view/layout. */
function roomFor(tableHeight: number): "below" | "beside" | "none" {
  const [width = 0, height = 0] = [innerWidth.current, innerHeight.current];
  const { card, explanation, bar } = contributions.activity;
  if (card || explanation || contributions.of("beside") || width <= 860) return "none";
  const stores = onScreen.cluster.stores.length;
  const [stage, bars] = [stores > 8 ? 440 : stores > 5 ? 380 : 290, (width > 1180 ? 270 : 310) + (bar && mapHeight() ? 40 : 0)];
  if ((stage + bars + tableHeight) * zooms[preferences.textSize] <= height) return "below";
  return width > 1180 ? "beside" : "none";
}

const mapHeight = (): number => (onScreen.regions.length > 1 ? 130 + Math.max(90, 13 * onScreen.cluster.stores.length) : 0);

/** Otherwise the map is above the stage. */
export const isMapBeside = (): boolean => mapHeight() > 0 && roomFor(mapHeight()) === "beside";

export const roomForLogs = (): ReturnType<typeof roomFor> => roomFor(50 + 22 * Math.max(5, onScreen.cluster.stores.length) + (isMapBeside() ? 0 : mapHeight()));

/** The selected tab. Earlier versions saved only that the charts were open, and showed the messages. */
export const shownChart = (): TimelineTab => preferences.chart ?? (preferences.panels.charts ? "messages" : "logs");

/** Until the user chooses, the playground shows its logs where there is room. */
export const isChartUnfolded = (): boolean => preferences.panels.charts ?? (contributions.activity.ownsRun === true && roomForLogs() !== "none");

/** A lesson shows the charts that it is about. */
export function isChartOpen(): boolean {
  return contributions.activity.guided || isChartUnfolded();
}
