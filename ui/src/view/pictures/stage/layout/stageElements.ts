/** Finds the element that draws a selected item, to focus it or to open a menu there. */
import { entryOf } from "../../../../model/eventLog/resolveSelection";
import type { Selection } from "../../../../model/navigation/selection";
import type { Message } from "../../../../model/state/state";

export function findElement(element: Element | undefined, of: Selection): HTMLElement | SVGElement | null {
  switch (of.kind) {
    case "store":
      return element?.querySelector(`[data-store-id="${of.id}"]`) ?? null;
    case "message":
      return element?.querySelector(`[data-message-id="${of.id}"]`) ?? null;
    case "link":
      return element?.querySelector(`[data-link="${of.a}-${of.b}"]`) ?? null;
    default:
      return null;
  }
}

/** The item after or before another one. The first follows the last. */
export function neighbour<T>(all: readonly T[], item: T, by: 1 | -1): T {
  return all[(all.indexOf(item) + by + all.length) % all.length];
}

/** Reports whether a message is related to the selection. */
export function isMessageAbout(m: Message, s: Selection): boolean {
  switch (s.kind) {
    case "message":
      return m.id === s.id;
    case "store":
      return m.from === s.id || m.to === s.id;
    case "link":
      return (m.from === s.a && m.to === s.b) || (m.from === s.b && m.to === s.a);
    case "entry":
      if (m.regionId !== s.regionId) return false;
      return m.entryTerms.length > 0 ? m.index < s.index && s.index <= m.index + m.entryTerms.length : m.index === s.index && entryOf(m) !== undefined;
    default:
      return false;
  }
}
