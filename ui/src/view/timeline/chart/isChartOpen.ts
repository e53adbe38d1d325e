import { preferences } from "../../session/preferences.svelte";
import { session } from "../../session/session.svelte";

/** A lesson shows the charts that it is about. */
export function isChartOpen(): boolean {
  return session.activity.guided || preferences.panels.charts === true;
}
