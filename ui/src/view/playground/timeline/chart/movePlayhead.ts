/** The keys that move the playhead while it has the focus, in the overview and in the charts. */
import { onScreen } from "../../../session/onScreen.svelte";
import { playback } from "../../../session/playback";

/** How far Page Up and Page Down go, as a part of the run. */
const pagePart = 0.1;

function turnPage(direction: 1 | -1): void {
  const { summary } = onScreen.run.events ?? {};
  if (!summary) return;
  const to = onScreen.nowMicros + direction * pagePart * (summary.endMicros - summary.startMicros);
  playback.seekTime(Math.max(summary.startMicros, Math.min(to, summary.endMicros)));
}

const moves: Partial<Record<string, () => unknown>> = {
  ArrowRight: () => playback.nextEvent(),
  ArrowUp: () => playback.nextEvent(),
  ArrowLeft: () => playback.previousEvent(),
  ArrowDown: () => playback.previousEvent(),
  PageUp: () => turnPage(1),
  PageDown: () => turnPage(-1),
  Home: () => playback.seek(1),
  End: () => playback.newest(),
};

export function movePlayhead(event: KeyboardEvent): void {
  const move = moves[event.key];
  if (!move || event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return;
  move();
  event.preventDefault();
  event.stopPropagation();
}
