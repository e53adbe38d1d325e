/** Where the controls are that the page does not show at first. */
import type { Locator, Page } from "@playwright/test";

const inPageMenu = ["Scenes", "Can this happen?", "Enter logs", "Your runs", "Present", "Make a lesson", "Edit the lesson", "Explain logs"];
const inClusterMenu = ["Partition…", "Heal all", "Add store", "Start load", "Stop load", "Keys"];

export function menuOf(name: unknown): "Menu" | "Cluster" | undefined {
  if ([...inPageMenu, "Keyboard shortcuts and help"].includes(name as string)) return "Menu";
  return inClusterMenu.includes(name as string) ? "Cluster" : undefined;
}

/** The choice of the language, in a menu that stays closed, so that dialogs and the focus stay as they are. */
export async function hiddenLanguageMenu(page: Page): Promise<Locator> {
  // The menu loads its items when it is about to open.
  await page.locator("#page-menu").dispatchEvent("beforetoggle");
  return page.locator("select:has(option[lang=en])").first();
}
