/** An attachment that reports when the pointer enters an element and when it leaves, also because the element is removed. */
export function pointing(onchange: (inside: boolean) => void): (element: Element) => () => void {
  return (element) => {
    let inside = false;
    const listeners = new AbortController();
    element.addEventListener("pointerenter", () => onchange((inside = true)), listeners);
    element.addEventListener("pointerleave", () => onchange((inside = false)), listeners);
    return () => {
      listeners.abort();
      if (inside) queueMicrotask(() => onchange(false));
    };
  };
}
