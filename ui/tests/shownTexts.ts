/** Reads the texts of a page. These functions run in the browser, so each can use nothing outside itself. */

export interface ShownText {
  readonly text: string;
  /** The element, for a test's message. */
  readonly place: string;
}

/** What users see or hear, apart from what is marked as not to be translated. */
export function shownTexts(): ShownText[] {
  const texts: ShownText[] = [{ text: document.title, place: "title" }];
  for (const element of document.body.querySelectorAll("*")) {
    if (element.closest("script, style, noscript, code, kbd, pre, [translate=no]")) continue;
    const box = element.closest("select") ?? (element.matches("title, desc") ? element.parentElement! : element);
    if (!box.checkVisibility() && getComputedStyle(box).display !== "contents") continue;
    const place = [element.parentElement!, element].map((e) => [e.localName, e.classList[0]].filter(Boolean).join(".")).join(" > ");
    const add = (text: string | null, part = ""): void => void (text?.trim() && texts.push({ text: text.trim(), place: place + part }));
    if (!element.matches("textarea")) for (const node of element.childNodes) if (node instanceof Text) add(node.data);
    for (const name of ["aria-label", "aria-description", "aria-valuetext", "aria-roledescription", "title", "placeholder", "alt"]) {
      add(element.getAttribute(name), `[${name}]`);
    }
  }
  return texts;
}

/** Texts of which a part is hidden by an element that cannot be scrolled, or is beside the window. An ellipsis is deliberate. */
export function clippedTexts(): string[] {
  const tolerance = 2;

  function clipperOf(element: Element, text: DOMRect): string {
    let [checksX, checksY] = [true, true];
    // A line's box is higher than its letters.
    const [top, bottom] = [text.top + text.height / 5, text.bottom - text.height / 5];
    for (let at: Element | null = element; at && at !== document.body; at = at.parentElement) {
      const style = getComputedStyle(at);
      if (style.textOverflow === "ellipsis" || style.webkitLineClamp !== "none") return "";
      const box = at.getBoundingClientRect();
      // Hidden as a whole, on purpose: a folded element, or an item of a legend for which there is no room.
      if (style.overflowY === "hidden" && (box.height === 0 || (top >= box.bottom && at.closest("[aria-hidden=true]")))) return "";
      const clipsX =
        checksX && /hidden|clip/.test(style.overflowX) && (text.left < box.left - tolerance || text.right > box.right + tolerance);
      const clipsY = checksY && /hidden|clip/.test(style.overflowY) && (top < box.top - tolerance || bottom > box.bottom + tolerance);
      if (clipsX || clipsY) return [at.localName, at.classList[0]].filter(Boolean).join(".");
      checksX &&= !/auto|scroll/.test(style.overflowX);
      checksY &&= !/auto|scroll/.test(style.overflowY);
      if (style.position === "fixed" || at.matches(":modal, :popover-open")) break;
    }
    return checksX && (text.left < -tolerance || text.right > document.documentElement.clientWidth + tolerance) ? "the window" : "";
  }

  const clipped = new Set<string>();
  const range = document.createRange();
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const text = walker.currentNode.textContent!.trim();
    const element = walker.currentNode.parentElement!;
    if (!text || element.closest(".visually-hidden") || !element.checkVisibility({ visibilityProperty: true, opacityProperty: true }))
      continue;
    range.selectNode(walker.currentNode);
    const box = range.getBoundingClientRect();
    const clipper = box.width > 0 && clipperOf(element, box);
    if (clipper) clipped.add(`${clipper} cuts off "${text.slice(0, 80)}"`);
  }
  return [...clipped];
}
