import { preferences } from "../../session/preferences.svelte";
import { contributions } from "../../session/contributions.svelte";

/** A lesson shows the charts that it is about. */
export function isChartOpen(): boolean {
  return contributions.activity.guided || preferences.panels.charts === true;
}
