/**
 * Keeps text current while the browser translates the page.
 *
 * A translator replaces text nodes with nodes of its own, but Svelte goes on writing to the originals, and finds the ends of its blocks
 * by them. So each original is put back, empty, beside its translation. As soon as the page changes or removes it, the translation is
 * removed, and the browser translates the new text.
 */

/** The translation of the text directly in one element. It is undone as a whole, because words move between the parts of a sentence. */
interface Translation {
  /** Each with the text that it had. */
  readonly originals: Map<Text, string>;
  readonly replacements: Set<ChildNode>;
}

/** Commands, keys and values are in these elements. An element with a translate attribute decides for itself. */
const verbatim = ":is(code, kbd, .mono, td, .property-list dd, .stage > svg):not([translate])";

/** By the element, and by each original. */
const translations = new WeakMap<Node, Translation>();

export function keepTranslatedTextCurrent(root: HTMLElement): void {
  const observer = new MutationObserver((records) => {
    const first = findTranslatorsFirst(records);
    undoOutdated(records.slice(0, first));
    putOriginalsBack(records.slice(first), observer);
    for (const record of records) record.addedNodes.forEach(markVerbatim);
    observer.takeRecords(); // These are our own changes.
  });
  observer.observe(root, { childList: true, subtree: true });
  markVerbatim(root);
}

function markVerbatim(node: Node): void {
  if (!(node instanceof HTMLElement)) return;
  for (const element of [node, ...node.querySelectorAll(verbatim)]) if (element.matches(verbatim)) element.setAttribute("translate", "no");
}

/** A translator may react to the page's changes at once, so its own can follow them in one list. The list's length if it has made none. */
function findTranslatorsFirst(records: readonly MutationRecord[]): number {
  const first = records.findIndex(isByTranslator);
  if (first < 0) return records.length;
  // It may remove a text before it inserts the translation.
  const before = records[first - 1];
  return before?.target === records[first].target && before.removedNodes.length > 0 && records[first].removedNodes.length === 0
    ? first - 1
    : first;
}

/** Chrome and Edge insert font elements, and others replace a node in one step. Svelte does neither. */
function isByTranslator({ addedNodes, removedNodes }: MutationRecord): boolean {
  return addedNodes.length > 0 && (removedNodes.length > 0 || addedNodes[0].nodeName === "FONT");
}

function putOriginalsBack(records: readonly MutationRecord[], observer: MutationObserver): void {
  // Elements that a translator only moves are both removed and added.
  const removed = new Set(records.flatMap((record) => [...record.removedNodes]));
  for (const record of records) {
    for (const node of record.addedNodes as NodeListOf<ChildNode>) {
      const { originals, replacements } = translationOf(record.target);
      // The browser shows the original again.
      if (node instanceof Text && originals.has(node)) node.data ||= originals.get(node)!;
      else if (!removed.has(node) && (node instanceof Text || isByTranslator(record))) replacements.add(node);
    }
  }
  // In this order, the neighbours of each node are where they were when it was removed.
  for (const { target, removedNodes, previousSibling, nextSibling } of records.toReversed()) {
    for (const node of removedNodes) {
      const { originals, replacements } = translationOf(target);
      if (node.parentNode || replacements.delete(node as ChildNode) || !(node instanceof Text)) continue;
      const next =
        nextSibling?.parentNode === target ? nextSibling : previousSibling?.parentNode === target ? previousSibling.nextSibling : null;
      target.insertBefore(node, next);
      if (node.data !== "") originals.set(node, node.data);
      node.data = "";
      translations.set(node, translationOf(target));
      observer.observe(node, { characterData: true });
    }
  }
}

function translationOf(parent: Node): Translation {
  if (!translations.has(parent)) translations.set(parent, { originals: new Map(), replacements: new Set() });
  return translations.get(parent)!;
}

function undoOutdated(records: readonly MutationRecord[]): void {
  const written = new Set(records.filter(({ type }) => type === "characterData").map(({ target }) => target));
  for (const { type, target, removedNodes } of records) {
    const translation = translations.get(target);
    if (!translation) continue;
    const { originals, replacements } = translation;
    const changed = type === "characterData" ? [target] : [...removedNodes];
    if (!changed.some((node) => originals.has(node as Text) || replacements.has(node as ChildNode))) continue;
    for (const node of replacements) node.remove();
    for (const [node, text] of originals) if (!written.has(node)) node.data ||= text;
    originals.clear();
    replacements.clear();
  }
}
