/** The keys that move the playhead while it has the focus, in the overview and in the charts. */
import { onScreen } from "../../session/onScreen.svelte";
import { playback } from "../../session/playback";

/** How far Page Up and Page Down go, as a part of the run. */
const pagePart = 0.1;

export function movePlayhead(event: KeyboardEvent): void {
  if (event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return;
  const { summary } = onScreen.run.events ?? {};
  const page = (direction: number) => {
    if (!summary) return;
    const to = onScreen.nowMicros + direction * pagePart * (summary.endMicros - summary.startMicros);
    playback.seekTime(Math.max(summary.startMicros, Math.min(to, summary.endMicros)));
  };
  switch (event.key) {
    case "ArrowRight":
    case "ArrowUp":
      void playback.nextEvent();
      break;
    case "ArrowLeft":
    case "ArrowDown":
      void playback.previousEvent();
      break;
    case "PageUp":
      page(1);
      break;
    case "PageDown":
      page(-1);
      break;
    case "Home":
      void playback.seek(1);
      break;
    case "End":
      void playback.newest();
      break;
    default:
      return;
  }
  event.preventDefault();
  event.stopPropagation();
}
