/** Pointer input of both charts: clicks select, drags pan or move the playhead, wheel and pinch zoom. */
import { on } from "svelte/events";
import { playback } from "../../../session/playback";
import { timeToX, xToTime, type ChartFrame } from "./timeAxis";
import { timelineWindow } from "./timeWindow.svelte";

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** How far from the playhead it can be dragged. */
const grabPixels = 8;
const grabPixelsTouch = 20;

interface PanZoomTarget {
  frame(): ChartFrame;
  click(at: Point): void;
  /** The time of the playhead. */
  now(): number;
  /** Whether the chart is higher than its frame, so that the wheel scrolls it. */
  scrolls?(): boolean;
}

function positionOf({ currentTarget, clientX, clientY }: MouseEvent): Point {
  const { left, top } = (currentTarget as Element).getBoundingClientRect();
  return { x: clientX - left, y: clientY - top };
}

export class PanZoom {
  #position = $state.raw<Point | null>(null);
  dragging = $state(false);
  /** The mouse position; null if it is outside, or drags something. */
  readonly pointer = $derived(this.dragging ? null : this.#position);
  /** The pointer is where the playhead can be dragged: close to it, and anywhere on the axis. */
  grabs = $state(false);

  readonly #target: PanZoomTarget;
  readonly #touches = new Map<number, Point>();
  #pressed: { x: number; end: number; moved: boolean; scrubs: boolean } | null = null;
  #pinch: { distance: number; span: number; at: number } | null = null;

  constructor(target: PanZoomTarget) {
    this.#target = target;
  }

  /** An attachment for the track, which fills the chart. */
  readonly listen = (track: HTMLElement): (() => void) => {
    const stops = [
      on(track, "pointerdown", this.#down),
      on(track, "pointermove", this.#move),
      on(track, "pointerup", this.#up),
      on(track, "pointercancel", this.#up),
      on(track, "pointerleave", this.#leave),
      // The wheel also works over the chart's buttons. A passive listener could not prevent the page from scrolling.
      on(track.parentElement!, "wheel", this.#wheel, { passive: false }),
    ];
    return () => stops.forEach((stop) => stop());
  };

  #down = (event: PointerEvent): void => {
    if (event.button !== 0) return;
    const at = positionOf(event);
    this.#touches.set(event.pointerId, at);
    if (this.#touches.size === 2) {
      const [a, b] = [...this.#touches.values()];
      const middle = xToTime(this.#target.frame(), timelineWindow.window, (a.x + b.x) / 2);
      this.#pinch = { distance: Math.max(8, Math.abs(a.x - b.x)), span: timelineWindow.span, at: middle };
      this.#pressed = null;
    } else {
      this.grabs = this.#canGrab(at, event.pointerType);
      this.#pressed = { x: at.x, end: timelineWindow.end, moved: false, scrubs: this.grabs };
    }
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
  };

  #move = (event: PointerEvent): void => {
    const at = positionOf(event);
    if (this.#touches.has(event.pointerId)) this.#touches.set(event.pointerId, at);
    if (this.#pinch && this.#touches.size === 2) {
      const [a, b] = [...this.#touches.values()];
      const wanted = (this.#pinch.span * this.#pinch.distance) / Math.max(8, Math.abs(a.x - b.x));
      timelineWindow.zoom(wanted / timelineWindow.span, this.#pinch.at);
      return;
    }
    if (this.#pressed) {
      const dx = at.x - this.#pressed.x;
      if (!this.#pressed.moved && Math.abs(dx) > 4) {
        this.#pressed.moved = true;
        this.dragging = true;
      }
      if (this.#pressed.moved) {
        const frame = this.#target.frame();
        if (this.#pressed.scrubs) {
          playback.seekTime(timelineWindow.dragPlayhead(xToTime(frame, timelineWindow.window, at.x)));
          return;
        }
        const micros = timelineWindow.span / Math.max(1, frame.width - frame.left - frame.right);
        timelineWindow.dragTo(this.#pressed.end - dx * micros);
        return;
      }
    }
    if (event.pointerType === "mouse" || this.#pressed) this.#position = at;
    if (!this.#pressed) this.grabs = this.#canGrab(at, event.pointerType);
  };

  #canGrab(at: Point, pointerType: string): boolean {
    const frame = this.#target.frame();
    const distance = Math.abs(at.x - timeToX(frame, timelineWindow.window, this.#target.now()));
    return at.x >= frame.left && (distance <= (pointerType === "mouse" ? grabPixels : grabPixelsTouch) || at.y > frame.height - frame.bottom);
  }

  #up = (event: PointerEvent): void => {
    const at = positionOf(event);
    const clicked = this.#pressed && !this.#pressed.moved && this.#touches.size === 1;
    this.#touches.delete(event.pointerId);
    if (this.#touches.size < 2) this.#pinch = null;
    this.#pressed = null;
    this.dragging = false;
    timelineWindow.releasePlayhead();
    if (clicked && event.type === "pointerup" && at.x >= this.#target.frame().left - 8) this.#target.click(at);
    if (event.pointerType !== "mouse") this.#leave();
  };

  #leave = (): void => {
    this.#position = null;
    this.grabs = false;
  };

  #wheel = (event: WheelEvent): void => {
    const frame = this.#target.frame();
    const sideways = Math.abs(event.deltaX) > Math.abs(event.deltaY);
    if (!sideways && !event.ctrlKey && this.#target.scrolls?.()) return;
    event.preventDefault();
    if (sideways) {
      timelineWindow.dragTo(timelineWindow.end + (event.deltaX * timelineWindow.span) / frame.width);
      return;
    }
    const notch = Math.max(-60, Math.min(60, event.deltaY * (event.deltaMode === 1 ? 16 : 1)));
    timelineWindow.zoom(Math.exp(notch * 0.004), xToTime(frame, timelineWindow.window, positionOf(event).x));
  };
}
