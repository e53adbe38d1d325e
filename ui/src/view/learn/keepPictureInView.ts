/** If the window is too small for all panels, scrolls the page to those that a step is about. The stage always stays in view. */
import type { Step } from "../../lesson/lesson";

const panelSelectors: Readonly<Record<string, string>> = {
  details: ".details",
  events: ".events",
  timeline: ".charts",
  clients: ".charts",
};

const box = (selector: string): DOMRect | undefined => document.querySelector(`.app ${selector}`)?.getBoundingClientRect();

function scrollToPicture({ pointsAt, shows, task, typed }: Step, card: HTMLElement): void {
  const stage = box(".stage-area");
  if (!stage) return;
  const { left, top: cardTop } = card.getBoundingClientRect();
  const isCardBelow = left + card.offsetWidth > stage.left + 1;
  const panels = pointsAt.flatMap((part) => (part.kind === "panel" ? [part.panel] : []));
  const below = panels.map((name) => panelSelectors[name]).filter((selector) => selector && (box(selector)?.top ?? -Infinity) > stage.top);
  const pointed = below.map((selector) => box(selector)!.bottom);
  const picture = task || typed ? box("main.stage") : (box("main.stage > .logs") ?? stage);
  const banner = [...panels, ...shows.map(({ name }) => name)].includes("checks") ? box(".banner") : undefined;
  const bottom = Math.max(picture!.bottom, ...pointed);
  const hidden = bottom - (isCardBelow ? cardTop : innerHeight);
  scrollBy(0, Math.min((banner ?? stage).top, hidden));
}

/** Follows the panels as they load and grow, until the reader scrolls or types. Returns a function that ends this. */
export function keepPictureInView(step: Step, card: HTMLElement): () => void {
  const observer = new ResizeObserver(() => scrollToPicture(step, card));
  for (const element of [card, ...document.querySelectorAll(".app, .app > .bar")]) observer.observe(element);
  const ended = new AbortController();
  const end = (): void => {
    observer.disconnect();
    ended.abort();
  };
  for (const type of ["wheel", "touchmove", "focusin"]) {
    addEventListener(type, ({ target }) => card.contains(target as Node) || end(), { signal: ended.signal, passive: true });
  }
  return end;
}
