/** What stores, links and messages have in common: they can be pointed at and focused, and have a menu. */
import type { Attachment } from "svelte/attachments";
import { on } from "svelte/events";

export interface FigureHandlers {
  onpoint: (inside: boolean) => void;
  onfocuschange: (inside: boolean) => void;
  onmenu: (x: number, y: number) => void;
  /** Focuses the next figure of the same kind, or the previous one. */
  onstep: (by: 1 | -1) => void;
}

/** ↑ and ↓ move between figures, and Enter opens the menu. ← and → are for time. */
export function figureKey(event: KeyboardEvent, handlers: FigureHandlers): void {
  if (event.key === "ArrowDown") handlers.onstep(1);
  else if (event.key === "ArrowUp") handlers.onstep(-1);
  else if (event.key === "Enter") handlers.onmenu(-1, -1);
  else return;
  event.preventDefault();
  event.stopPropagation();
}

const pressMillis = 550;
const slackPx = 10;

/** Reports pointing and focus, and opens the menu on a right click or on a long press, which is its equivalent on a touch screen. */
export function figureEvents(handlers: FigureHandlers): Attachment<HTMLElement | SVGElement> {
  return (figure) => {
    const element = figure as HTMLElement; // Both kinds have these events.
    let timer: ReturnType<typeof setTimeout> | undefined;
    let start = { x: 0, y: 0 };
    const cancel = (): void => clearTimeout(timer);
    const stops = [
      cancel,
      on(element, "pointerenter", () => handlers.onpoint(true)),
      on(element, "pointerleave", () => handlers.onpoint(false)),
      on(element, "focus", () => handlers.onfocuschange(true)),
      on(element, "blur", () => handlers.onfocuschange(false)),
      on(element, "contextmenu", (event) => {
        event.preventDefault();
        handlers.onmenu(event.clientX, event.clientY);
      }),
      on(element, "pointerdown", ({ pointerType, clientX, clientY }) => {
        if (pointerType === "mouse") return;
        cancel();
        start = { x: clientX, y: clientY };
        timer = setTimeout(() => handlers.onmenu(start.x, start.y), pressMillis);
      }),
      on(element, "pointermove", ({ clientX, clientY }) => {
        if (Math.hypot(clientX - start.x, clientY - start.y) > slackPx) cancel();
      }),
      on(element, "pointerup", cancel),
      on(element, "pointercancel", cancel),
    ];
    return () => stops.forEach((stop) => stop());
  };
}
