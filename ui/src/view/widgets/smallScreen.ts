/** The page is one column, as App.svelte lays it out. */
export const isSmallScreen = (): boolean => matchMedia("(max-width: 860px)").matches;
