import { untrack } from "svelte";
import type { onScreen } from "../../session/onScreen.svelte";
import { timelineWindow } from "./chart/timeWindow.svelte";

type Instant = Pick<typeof onScreen, "nowMicros" | "run">;

/** Moves the charts' window along, unless the user has moved it elsewhere. For effects. */
export function showPlayhead({ nowMicros, run }: Instant, { animated }: { animated: boolean }): void {
  const endMicros = run.events?.summary.endMicros ?? nowMicros;
  untrack(() => timelineWindow.onTimeChange(nowMicros, endMicros, !animated));
}
