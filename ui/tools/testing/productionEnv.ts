/** Stands in for the package esm-env, from which Svelte learns its mode. In development, it records a stack at every change of state. */
export const BROWSER = true;
export const DEV = false;
export const NODE = false;
