const termColours = 11;

/** The colour of a term: --t1 to --t11 of the palette, in turn. */
export function termColour(term: number): string {
  return `var(--t${((Math.max(1, term) - 1) % termColours) + 1})`;
}
