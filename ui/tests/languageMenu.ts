import type { Locator, Page } from "@playwright/test";

/** The choice of the language, in a menu that stays closed, so that dialogs and the focus stay as they are. */
export async function hiddenLanguageMenu(page: Page): Promise<Locator> {
  // The menu loads its items when it is about to open.
  await page.locator("#page-menu").dispatchEvent("beforetoggle");
  return page.locator("select:has(option[lang=en])").first();
}
