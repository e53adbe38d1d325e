/**
 * Returns a function that returns its previous result as long as all fields stay the same. What depends on the result is then not
 * computed again.
 */
export function keepEqual<T extends object>(): (next: T) => T {
  let kept: T | undefined;
  return (next) => (kept = reuseEqual(kept, next));
}

/** Returns the previous object if all fields of the next one are the same. */
export function reuseEqual<T extends object>(before: T | undefined, next: T): T {
  const keys = Object.keys(next) as (keyof T)[];
  return before && keys.every((key) => next[key] === before[key]) ? before : next;
}
