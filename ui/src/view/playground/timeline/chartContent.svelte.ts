/** What a chart draws. It exists only while its tab is shown. */
import { onScreen } from "../../session/onScreen.svelte";
import { preferences } from "../../session/preferences.svelte";
import { timelineWindow } from "./chart/timeWindow.svelte";
import { showPlayhead } from "./showPlayhead";

const drawMillis = 250;
/** About two pixels. */
const visiblePart = 0.002;

type Content = Pick<typeof onScreen, "nowMicros" | "cluster" | "eventLog" | "run">;

/**
 * During playback, the content changes when the playhead has moved visibly, and otherwise a few
 * times a second. Must be called while a component is created.
 */
export function chartContent(hasPlayhead: () => boolean): () => Content {
  let drawn: { content: Content; branch: string; millis: number } | undefined;

  const content = $derived.by(() => {
    const { nowMicros, cluster, eventLog, run, playing } = onScreen;
    const branch = onScreen.branchKey;
    const millis = performance.now();
    if (playing && drawn?.branch === branch && millis - drawn.millis < drawMillis) {
      const movedMicros = Math.abs(nowMicros - drawn.content.nowMicros);
      if (!hasPlayhead() || movedMicros <= timelineWindow.span * visiblePart) return drawn.content;
    }
    drawn = { content: { nowMicros, cluster, eventLog, run }, branch, millis };
    return drawn.content;
  });

  $effect.pre(() => {
    void timelineWindow.span;
    showPlayhead(content, { animated: !preferences.reducedMotion });
  });
  $effect(() => () => timelineWindow.stopAnimation());

  return () => content;
}
