/** If the window is too small for all panels, scrolls the page to those that a step is about. The stage stays in view, unless the step
 * points at code, or only at the logs or the panel. */
import type { Step } from "../../../lesson/lesson";
import { isInLogs } from "../../../lesson/stepFocus";
import { tabOfStep } from "./stepTab";

const box = (selector: string): DOMRect | undefined => document.querySelector(`.app ${selector}`)?.getBoundingClientRect();

function scrollToPicture(step: Step, card: HTMLElement): void {
  const { pointsAt, task, typed } = step;
  const stage = box(".stage-area");
  if (!stage) return;
  const { left, top } = card.getBoundingClientRect();
  const cardTop = top - box("> .notices")!.height;
  const isCardBelow = left + card.offsetWidth > stage.left + 1;
  const panel = tabOfStep(step) && box(".tab-panel");
  const picture = task || typed ? box("main.stage") : (box(".logs-pane") ?? stage);
  const bottom = Math.max(picture!.bottom, panel?.bottom ?? -Infinity);
  const hidden = bottom - (isCardBelow ? cardTop : innerHeight);
  const logs = pointsAt.length > 0 && pointsAt.every(isInLogs) && !task ? box(".logs-pane") : undefined;
  const isAboutCode = pointsAt.some(({ kind }) => kind === "function");
  const isAboutPanel = (isAboutCode || (pointsAt.length > 0 && pointsAt.every(({ kind }) => kind === "panel"))) && !task;
  const room = (box(".map-panel") ?? logs ?? (isAboutPanel ? panel : undefined) ?? stage).top;
  const distance = Math.max(-scrollY, Math.min(room, hidden));
  // The card covers the command line completely, or not at all.
  const line = isCardBelow ? box(".guided form") : undefined;
  const [toCover, toShow] = line ? [line.top - cardTop, line.bottom + 4 - cardTop] : [0, 0];
  const isHalfCovered = toCover < distance && distance < toShow;
  scrollBy(0, isHalfCovered ? (task || toShow <= room ? toShow : toCover) : distance);
}

/** Follows the panels as they load and grow, until the reader scrolls or types. Returns a function that ends this. */
export function keepPictureInView(step: Step, card: HTMLElement): () => void {
  const observer = new ResizeObserver(() => scrollToPicture(step, card));
  for (const element of [card, ...document.querySelectorAll(".app, .app > .notices")]) observer.observe(element);
  const ended = new AbortController();
  const end = (): void => {
    observer.disconnect();
    ended.abort();
  };
  for (const type of ["wheel", "touchmove", "focusin"]) {
    // The stage takes the focus by itself when a store is closed.
    const kept = [card, type === "focusin" ? document.querySelector(".app .stage-area") : null];
    addEventListener(type, ({ target }) => kept.some((part) => part?.contains(target as Node)) || end(), {
      signal: ended.signal,
      passive: true,
    });
  }
  return end;
}
