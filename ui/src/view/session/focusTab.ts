import type { Tab } from "./preferences.svelte";

/** If the tabs are not shown, the focus goes to the button that opens them. */
export function focusTab(tab: Tab | undefined, options?: FocusOptions): void {
  const ids = [`tab-${tab}`, "open-panel", "open-menu"];
  const shown = ids.map((id) => document.getElementById(id)).find((element) => element !== null);
  if (tab) shown?.focus(options);
}
