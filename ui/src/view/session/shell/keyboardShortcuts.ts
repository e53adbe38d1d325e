import { t, tc } from "../../../i18n";
import { playback } from "../playback";

/** The page's keyboard shortcuts, and when they do not apply. */
type KeyAction =
  | { readonly kind: "play" | "next" | "previous" | "interesting" | LetterAction }
  | { readonly kind: "store"; readonly id: number };

type LetterAction = "step" | "back" | "tick" | "message" | "logs" | "inside" | "region" | "command" | "crash" | "partition" | "present" | "search" | "help";

const letters: Partial<Record<string, LetterAction>> = {
  s: "step",
  b: "back",
  t: "tick",
  m: "message",
  l: "logs",
  i: "inside",
  r: "region",
  c: "command",
  k: "crash",
  p: "partition",
  f: "present",
  "/": "search",
  "?": "help",
};

export const shortcutHelp = (): readonly { readonly keys: readonly string[]; readonly does: string; readonly needsOurStores?: boolean }[] => [
  { keys: [tc("key", "Space")], does: t("Play or pause") },
  { keys: ["S"], does: t("Step to the next moment that matters (also Page Down)") },
  { keys: ["B"], does: t("Back to the previous moment (also Page Up)") },
  { keys: ["→"], does: t("Next event") },
  { keys: ["←"], does: t("Previous event") },
  { keys: ["Shift", "→"], does: t("Run to the next election, crash, response or violation") },
  { keys: ["T"], does: t("Tick all stores, or run to the next tick of the selected one"), needsOurStores: true },
  { keys: ["M"], does: t("Run until a message is delivered or lost") },
  { keys: ["1", "…", "9"], does: t("Select a store") },
  { keys: ["R"], does: t("Show the next region"), needsOurStores: true },
  { keys: ["L"], does: t("Show or hide the logs of all stores") },
  { keys: ["I"], does: t("Look inside the selected store, or close it"), needsOurStores: true },
  { keys: ["F"], does: t("Present: one large picture, and a sentence for each press of Page Down"), needsOurStores: true },
  { keys: ["C"], does: t("Type a command"), needsOurStores: true },
  { keys: ["K"], does: t("Crash or restart the selected store"), needsOurStores: true },
  { keys: ["P"], does: t("Create a partition: draw a line between the stores, or select them"), needsOurStores: true },
  { keys: ["Shift", tc("with the mouse", "drag")], does: t("Draw a partition"), needsOurStores: true },
  { keys: ["+", "−"], does: t("In a chart: zoom in or out") },
  { keys: ["Esc"], does: t("Clear the selection, or close a menu, a dialog or an open store") },
  { keys: ["/"], does: t("Search for an action, a panel, a scene or a lesson") },
  { keys: ["?"], does: t("Show this help") },
];

const textFieldSelector = "input:not([type=range]):not([type=checkbox]), textarea, select, [contenteditable]";
const arrowKeySelector = "input[type=range], select, [role=menu], [role=menuitem], [role=slider], [role=listbox]";

function isInScrollingBox(element: Element | null): boolean {
  for (let box = element; box; box = box.parentElement) {
    const { overflowY } = getComputedStyle(box);
    const mayScroll = box === document.scrollingElement ? overflowY !== "hidden" : overflowY === "auto" || overflowY === "scroll";
    if (mayScroll && box.scrollHeight > box.clientHeight) return true;
  }
  return false;
}

/** The action for a key; null if the key belongs to the focused element. */
export function keyAction(event: KeyboardEvent, keysOff: boolean): KeyAction | null {
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || event.isComposing) return null;
  const target = event.target instanceof Element ? event.target : null;
  const isInFront = target?.closest("dialog, [popover]") && !target.matches("[data-passes-keys]");
  if (target?.closest(textFieldSelector) || isInFront) return null;
  if (keysOff) return null;
  const key = event.key;
  if (key === "ArrowRight" || key === "ArrowLeft") {
    if (target?.closest(arrowKeySelector)) return null;
    if (key === "ArrowLeft") return event.shiftKey ? null : { kind: "previous" };
    return { kind: event.shiftKey ? "interesting" : "next" };
  }
  if (key === "PageDown" || key === "PageUp") {
    if (target?.closest(arrowKeySelector) || isInScrollingBox(target)) return null;
    return { kind: key === "PageDown" ? "step" : "back" };
  }
  if (key === " ") {
    // The space bar presses a button, but does nothing on a slider.
    return target?.closest("button, a, summary, input:not([type=range]), [role=button]") ? null : { kind: "play" };
  }
  if (/^[1-9]$/.test(key)) return { kind: "store", id: Number(key) };
  const kind = letters[key.toLowerCase()];
  return kind ? { kind } : null;
}

/** What a lesson does for a key: presenter remotes send Page Up, Page Down and the dot key. */
interface LessonControls {
  next(): Promise<void>;
  back(): Promise<void>;
}

/** Carries out a key that belongs to the open lesson, and reports whether it does. */
export function lessonKey(event: KeyboardEvent, keysOff: boolean, lesson: LessonControls): boolean {
  const action = keyAction(event, keysOff);
  const elsewhere = event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || (event.target instanceof Element && event.target.closest(`${textFieldSelector}, dialog`) !== null);
  if (elsewhere) return false;
  const free = event.target === document.body;
  if (event.key === "PageDown" || action?.kind === "next" || (event.key === "Enter" && free)) void lesson.next();
  else if (event.key === "PageUp" || action?.kind === "previous") void lesson.back();
  else if (event.key === "." || action?.kind === "play") playback.toggle();
  else return false;
  return true;
}
