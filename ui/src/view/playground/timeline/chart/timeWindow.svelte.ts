/** The time window that both charts share, so that switching between them keeps the position. */
import { tc } from "../../../../i18n";
import { canvasTheme } from "../../../widgets/canvasTheme.svelte";
import { clampEnd, followPlayhead, spanMicrosDefault, spanMicrosMax, spanMicrosMin, windowAt, zoomWindow } from "./followPlayhead";
import type { TimeWindow } from "./timeAxis";

const animationMillis = 260;

class TimelineWindow {
  span = $state(spanMicrosDefault);
  end = $state(clampEnd(0, spanMicrosDefault));
  /** The window keeps the playhead visible until someone drags it away. */
  following = $state(true);
  toolsWidth = $derived(this.following ? 70 : 94 + canvasTheme.measure(tc("the playhead", "Follow"), 12));
  window = $derived<TimeWindow>(windowAt(this.end, this.span));
  canZoomIn = $derived(this.span > spanMicrosMin);
  canZoomOut = $derived.by(() => this.span < spanMicrosMax(this.#known));

  #animation = 0;
  #now = 0;
  /** The end of the run, as far as it is known. */
  #known = $state(0);
  /** Someone drags the playhead. */
  #held = false;

  /** Called when time has advanced or gone back. known: the end of the run, as far as it is known. */
  onTimeChange(now: number, known: number, reducedMotion: boolean): void {
    this.#now = now;
    this.#known = Math.max(now, known);
    if (!this.following || this.#held) return;
    const { end, span } = this;
    const endWanted = followPlayhead(end, span, now);
    if (endWanted === end) return;
    // Follows time immediately, but animates short jumps back.
    const animated = !reducedMotion && endWanted < end && end - endWanted < span * 3;
    if (animated) {
      this.#animateTo(endWanted);
    } else {
      this.stopAnimation();
      this.end = endWanted;
    }
  }

  /** Moves the window to a time, centred. */
  show(micros: number): void {
    const { fromMicros, toMicros } = this.window;
    const margin = this.span * 0.1;
    if (micros >= fromMicros + margin && micros <= toMicros - margin) return;
    this.stopAnimation();
    this.following = false;
    this.end = this.#withinKnown(micros + this.span / 2);
  }

  follow(): void {
    this.following = true;
    this.onTimeChange(this.#now, this.#known, true);
  }

  dragTo(end: number): void {
    this.stopAnimation();
    this.following = false;
    this.end = this.#withinKnown(end);
  }

  /** The playhead is dragged to a time. Returns the one that it can reach. The window moves just enough to show it. */
  dragPlayhead(to: number): number {
    const micros = Math.max(0, Math.min(to, this.#known));
    const { fromMicros, toMicros } = this.window;
    this.stopAnimation();
    this.#held = true;
    if (micros < fromMicros) this.end = this.#withinKnown(micros + this.span);
    else if (micros > toMicros) this.end = micros;
    return micros;
  }

  releasePlayhead(): void {
    this.#held = false;
  }

  zoom(factor: number, at: number): void {
    this.stopAnimation();
    const next = zoomWindow(this.window, factor, at, spanMicrosMax(this.#known));
    // Someone who zooms in elsewhere wants to stay there.
    this.following &&= this.#now >= next.end - next.span && this.#now <= next.end;
    this.span = next.span;
    this.end = this.following ? followPlayhead(next.end, next.span, this.#now) : this.#withinKnown(next.end);
  }

  /** Zooms around the playhead if it is visible. */
  zoomBy(factor: number): void {
    const { fromMicros, toMicros } = this.window;
    const visible = this.#now >= fromMicros && this.#now <= toMicros;
    this.zoom(factor, visible ? this.#now : (fromMicros + toMicros) / 2);
  }

  /** The keys that zoom while a chart has the focus. Returns false for others. */
  zoomByKey(event: KeyboardEvent): boolean {
    const factor = event.key === "+" || event.key === "=" ? 0.5 : event.key === "-" ? 2 : 0;
    if (factor === 0 || event.ctrlKey || event.metaKey || event.altKey) return false;
    event.preventDefault();
    this.zoomBy(factor);
    return true;
  }

  /** Called when another run begins. */
  reset(): void {
    this.stopAnimation();
    this.span = spanMicrosDefault;
    this.end = clampEnd(0, this.span);
    this.following = true;
    this.#known = 0;
  }

  stopAnimation(): void {
    cancelAnimationFrame(this.#animation);
  }

  #withinKnown(endWanted: number): number {
    return clampEnd(Math.min(endWanted, this.#known + this.span * 0.9), this.span);
  }

  #animateTo(to: number): void {
    this.stopAnimation();
    const from = this.end;
    const start = performance.now();
    const step = () => {
      const t = Math.min(1, (performance.now() - start) / animationMillis);
      this.end = from + (to - from) * (1 - (1 - t) ** 3);
      if (t < 1) this.#animation = requestAnimationFrame(step);
    };
    this.#animation = requestAnimationFrame(step);
  }
}

export const timelineWindow = new TimelineWindow();
