/** What stores, links and messages have in common: they can be selected, pointed at and focused, and have a menu. */
import type { Attachment } from "svelte/attachments";
import { on } from "svelte/events";

export interface FigureHandlers {
  onselect: () => void;
  onpoint: (inside: boolean) => void;
  onfocuschange: (inside: boolean) => void;
  onmenu: (x: number, y: number) => void;
  onkey: (event: KeyboardEvent) => void;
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
