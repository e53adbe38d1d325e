/** While an input method composes text, Enter, Escape and the arrows choose among its suggestions. No handler of the page sees them. */

/** Safari sends the key that ends a composition after the end, so only this code shows whose key it is. */
const composingKeyCode = 229;

export function leaveKeysToInputMethod(target: Window = window): void {
  target.addEventListener("keydown", hideComposingKey, true);
}

function hideComposingKey(event: KeyboardEvent): void {
  if (!event.isComposing && event.keyCode !== composingKeyCode) return;
  event.stopImmediatePropagation();
  // Otherwise the key would also send the form, or close the dialog.
  if (event.key === "Enter" || (!event.isComposing && event.key === "Escape")) event.preventDefault();
}
