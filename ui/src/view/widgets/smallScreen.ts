import { MediaQuery } from "svelte/reactivity";

const narrow = new MediaQuery("(max-width: 860px)");

/** The window has no room for anything beside the stage. */
export const isSmallScreen = (): boolean => narrow.current;
