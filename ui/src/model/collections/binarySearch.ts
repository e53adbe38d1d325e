/** Binary search in sorted lists. */

/** The index of the first element for which the monotone test holds; the length if there is none. */
export function firstIndexWhere<T>(list: readonly T[], test: (item: T) => boolean): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (test(list[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** In a list that ascends by id. */
export function findById<T extends { readonly id: number }>(list: readonly T[], id: number): T | undefined {
  const item = list[firstIndexWhere(list, (other) => other.id >= id)];
  return item?.id === id ? item : undefined;
}

/** Replaces an element of a list that ascends by id, if it is there. */
export function replaceById<T extends { readonly id: number }>(list: T[], id: number, change: (item: T) => T): void {
  const at = firstIndexWhere(list, (other) => other.id >= id);
  if (list[at]?.id === id) list[at] = change(list[at]);
}
