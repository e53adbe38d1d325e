import type { Tab } from "./preferences.svelte";

/** On a phone, the logs have a tab, too. */
export function focusTab(tab: Tab | "logs" | undefined, options?: FocusOptions): void {
  if (tab) document.getElementById(`tab-${tab}`)?.focus(options);
}
