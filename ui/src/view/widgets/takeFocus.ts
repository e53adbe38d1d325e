/**
 * Moves the focus without the user's doing. A page in a frame leaves it alone until the user has
 * entered the frame, or the page around it would lose its keyboard, and scroll down to the frame.
 */
export function takeFocus(element: HTMLElement | null | undefined, options?: FocusOptions): void {
  if (window.self === window.top || document.hasFocus()) element?.focus(options);
}
