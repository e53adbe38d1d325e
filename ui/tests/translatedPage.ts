/** The page in another language. Tests name its elements by their English texts, which are looked up in the catalogue. */
import type { Locator, Page } from "@playwright/test";
import { readCatalog } from "../tools/gettext/catalogs";
import { menuOf } from "../tools/testing/menuOf";
import type { Translations } from "../src/i18n/text";
import { whileTimePasses } from "./clock";
import { expect } from "./playground";

type Role = Parameters<Page["getByRole"]>[0];

const catalogs = new Map<string, Translations>();

export class TranslatedPage {
  readonly page: Page;
  readonly tag: string;

  constructor(page: Page, tag: string) {
    this.page = page;
    this.tag = tag;
    if (!catalogs.has(tag)) catalogs.set(tag, readCatalog(tag).page);
  }

  /** Matches the translations of a text, in any context. A placeholder without a value matches anything. */
  name(english: string, values: Readonly<Record<string, string | number>> = {}): RegExp {
    const entries = Object.entries(catalogs.get(this.tag)!).filter(([key]) => key === english || key.endsWith(`\u0004${english}`));
    if (entries.length === 0) throw new Error(`The catalogue of ${this.tag} has no "${english}".`);
    const patterns = entries
      .flatMap(([, forms]) => forms!)
      .map((form) => form.replace(/[.*+?^$()|[\]\\/]/g, "\\$&").replace(/\{(\w+)\}/g, (_, key: string) => `${values[key] ?? ".+"}`));
    return new RegExp(`^(${patterns.join("|")})$`);
  }

  get(role: Role, english: string, values?: Readonly<Record<string, string | number>>): Locator {
    return this.page.getByRole(role, { name: this.name(english, values) });
  }

  /** Clicks a button; in the dialog, if one is open, or in the menu that has it. */
  async click(english: string, values?: Readonly<Record<string, string | number>>): Promise<void> {
    const dialog = this.page.locator("dialog:modal").last();
    const within = (await dialog.count()) > 0 ? dialog : this.page;
    const menu = within === dialog ? undefined : menuOf(english);
    if (menu) await this.get("button", menu).click();
    await within
      .getByRole(menu === "Cluster" ? "menuitem" : "button", { name: this.name(english, values) })
      .first()
      .click();
  }

  async send(line: string): Promise<void> {
    const command = this.get("textbox", "Command");
    await command.fill(line);
    await command.press("Enter");
    await expect(command).toHaveValue("");
  }

  async pause(): Promise<void> {
    await this.get("button", "Pause").click();
    await this.get("button", "Play").waitFor();
  }

  /** Plays a paused simulation at full speed until a condition is true. */
  async runUntil(condition: string): Promise<void> {
    await this.get("slider", "Speed").fill("13");
    await whileTimePasses(this.page, async () => {
      await this.send(`until ${condition}`);
      await this.page.getByText(this.name("paused: {condition}", { condition })).waitFor();
    });
  }

  answers(): Locator {
    return this.get("group", "Answers").getByRole("button");
  }

  /** Returns the code of the class, and leaves the invitation open. */
  async openClass(): Promise<string> {
    await this.click("Classroom");
    await this.get("button", "Open a class").click();
    return (await this.page
      .getByRole("dialog")
      .getByText(/^[A-Z]{5}$/)
      .textContent())!;
  }

  /** Plays the first minute to its last step, and calls look at each. */
  async playFirstMinute(look: () => Promise<void>): Promise<void> {
    const { page } = this;
    const act = async (on: Locator): Promise<void> => {
      await on.waitFor();
      await look();
      await on.click();
    };
    const wayOn = this.get("region", "Lesson").getByRole("button");
    await act(wayOn);
    await page.getByText(this.name("Click one of them, or press its number.")).waitFor();
    await act(
      this.get("group", "Stores and links")
        .getByRole("button", { name: /^[^–]*\bS3\b[^–]*$/ })
        .first(),
    );
    await act(wayOn);
    await act(wayOn);
    await this.get("button", "Why does that work?").waitFor();
    await look();
  }
}
