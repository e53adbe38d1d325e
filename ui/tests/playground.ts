/** The page as users and screen readers see it: elements are found by role and name, never by class. */
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { gunzipSync } from "node:zlib";
import AxeBuilder from "@axe-core/playwright";
import { test as base, expect, type BrowserContext, type BrowserContextOptions, type Locator, type Page } from "@playwright/test";
import { installClock, whileTimePasses } from "./clock";
import { ConsoleLog } from "./consoleLog";

export { expect };

export class Playground {
  readonly page: Page;
  readonly stores: Locator;
  readonly events: Locator;
  readonly answers: Locator;
  readonly command: Locator;
  readonly stage: Locator;
  readonly regions: Locator;
  readonly logs: Locator;
  /** The content of the selected tab. */
  readonly panel: Locator;
  /** What stands above the stage. */
  readonly sentence: Locator;
  readonly notices: Locator;
  readonly topBar: Locator;

  constructor(page: Page) {
    this.page = page;
    this.stores = page.getByRole("list", { name: "Stores" });
    this.events = page.getByRole("list", { name: "Events" });
    this.answers = page.getByRole("list", { name: "Responses" });
    this.command = page.getByRole("textbox", { name: "Command", exact: true });
    this.regions = page.getByRole("table", { name: "Regions" });
    this.logs = page.getByRole("table", { name: "Logs" });
    this.stage = page.getByRole("main", { name: "Stage" });
    this.panel = page.getByRole("tabpanel");
    this.sentence = page.getByRole("group", { name: "What is happening" });
    this.notices = page.getByRole("region", { name: "Notices" });
    this.topBar = page.getByRole("banner");
  }

  button(name: string): Locator {
    return this.page.getByRole("button", { name, exact: true });
  }

  /** Selects a tab. If the panel is folded, it is opened first: on a phone, from the menu. */
  async tab(name: string): Promise<void> {
    const tab = this.page.getByRole("tab", { name, exact: true });
    const opener = this.button("Events, details, rules, code and more");
    await this.button("Menu").or(tab).first().waitFor();
    if (await opener.isVisible()) await opener.click();
    else if (this.isNarrow() && !(await this.page.getByRole("tablist").isVisible())) return this.fromPageMenu(name);
    await tab.click();
  }

  isNarrow(): boolean {
    return this.page.viewportSize()!.width <= 860;
  }

  /** Clicks a button of the top bar, or else of its menu. */
  async fromPageMenu(name: string): Promise<void> {
    const [button, menu] = [this.topBar.getByRole("button", { name, exact: true }), this.button("Menu")];
    await menu.waitFor();
    if (!(await button.isVisible())) await menu.click();
    await button.click();
    // A button of the bar may have appeared only after the menu was opened.
    await this.page.locator("#page-menu").evaluate((element: HTMLElement) => element.hidePopover());
  }

  async fromClusterMenu(name: string): Promise<void> {
    await this.button("Cluster").click();
    await this.page.getByRole("menuitem", { name, exact: true }).click();
  }

  /** The names of the items that a menu offers. It is closed again afterwards. */
  async offeredIn(menu: "Menu" | "Cluster"): Promise<string[]> {
    await this.button(menu).click();
    const items = menu === "Menu" ? this.topBar.getByRole("group", { name: /^(Runs|Teaching|Tools)$/ }).getByRole("button") : this.page.getByRole("menuitem");
    await items.first().waitFor();
    const names = await items.evaluateAll((all) => all.map((item) => item.ariaLabel ?? item.textContent));
    await this.page.keyboard.press("Escape");
    return names;
  }

  /** Clicks a store on the stage, and one of the actions that this offers. */
  async atStore(store: string, action: string): Promise<void> {
    await this.stage.getByRole("button", { name: new RegExp(`^${store} on the stage`) }).click();
    await this.page.getByRole("menuitem", { name: action, exact: true }).click();
  }

  /** A badge in the top bar. A click opens its dialog. */
  badge(name: string | RegExp): Locator {
    return this.topBar.getByRole("button", { name, exact: true });
  }

  /** A phone has the logs in its menu. Elsewhere they may be folded. */
  async openLogs(): Promise<void> {
    const title = this.page.getByRole("region", { name: "Logs" }).getByRole("button", { name: "Logs", exact: true });
    if (this.isNarrow() && !(await title.isVisible())) await this.fromPageMenu("Logs");
    else if ((await title.getAttribute("aria-expanded")) === "false") await title.click();
    await this.logs.waitFor();
  }

  /** Opens the dialog for a new run. */
  async openNewRun(): Promise<void> {
    await this.button("New run").click();
  }

  /** Opens the list of the user's runs, and returns the buttons that open them. */
  async yourRuns(): Promise<Locator> {
    await this.fromPageMenu("Your runs");
    return this.page.getByRole("list", { name: "Your runs" }).locator("[aria-current]");
  }

  /** Opens the newest of the user's runs that has a text in its row. */
  async openFromYourRuns(text: string | RegExp = ""): Promise<void> {
    await (await this.yourRuns()).filter({ hasText: text }).first().click();
  }

  /** Opens the playground, paused at its first instant. */
  async open(hash = ""): Promise<void> {
    await this.page.goto(`./${hash}`);
    await this.pause();
  }

  async pause(): Promise<void> {
    await this.button("Pause").click();
    await this.button("Play").waitFor(); // While `expect` waits, it describes the whole page again and again.
  }

  /** Stops on the speed slider: 0 is 1/100×, 6 is Story, 7 is 1×, 13 is 100×. */
  async setSpeed(stop: number): Promise<void> {
    const [slider, more] = [this.page.getByRole("slider", { name: "Speed" }), this.button("More controls")];
    const isFolded = (await more.getAttribute("aria-expanded")) === "false";
    if (isFolded) await more.click();
    await slider.fill(String(stop));
    if (isFolded) await more.click();
  }

  leader(): Locator {
    return this.stores.getByRole("listitem", { name: /, leader, / });
  }

  async leaderName(): Promise<string> {
    await expect(this.leader()).toHaveCount(1);
    return ((await this.leader().getAttribute("aria-label")) ?? "").split(",")[0];
  }

  /** A store's item in the list of stores, by its accessible name. */
  store(name: string | RegExp): Locator {
    return this.stores.getByRole("listitem", { name, exact: true });
  }

  /** Selects a store in the list, which only the keyboard can reach. */
  async selectStore(store: string): Promise<void> {
    await this.stores.getByRole("button", { name: new RegExp(`^${store}, `) }).press("Enter");
  }

  /** Chooses an action from a store's menu. */
  async menu(store: string, action: string): Promise<void> {
    await this.button(`Actions for ${store}`).press("Enter");
    await this.page.getByRole("menuitem", { name: action, exact: true }).click();
  }

  /** The number of events in the list, including those that are not rendered. */
  async listed(): Promise<number> {
    return Number((await this.events.getByRole("listitem").first().getAttribute("aria-setsize")) ?? 0);
  }

  /** The types of events that the list can show, each with a checkbox. */
  async eventTypes(): Promise<Locator> {
    await this.tab("Events");
    const types = this.page.getByRole("group", { name: "Types of events" });
    if (!(await types.isVisible())) await this.button("Filter").click();
    return types;
  }

  async send(line: string): Promise<void> {
    await this.command.fill(line);
    await this.command.press("Enter");
  }

  /** Sends a command and waits until the page shows its effect, so that later events are not caused by it. */
  async order(line: string): Promise<void> {
    await this.send(line);
    await expect(this.command).toHaveValue("");
  }

  /** Sends a command to a live cluster, and waits for its response. */
  async ask(line: string, response: string | RegExp): Promise<void> {
    const before = await this.answers.getByRole("listitem").count();
    await this.send(line);
    await expect(this.answers.getByRole("listitem")).toHaveCount(before + 1);
    await expect(this.newest()).toContainText(response);
  }

  /** Plays a paused simulation at full speed until a condition is true, which is always at the same event. */
  async until(condition: string): Promise<void> {
    await this.setSpeed(13);
    await whileTimePasses(this.page, async () => {
      await this.order(`until ${condition}`);
      // A phone has no room for it.
      await this.page.getByText(`paused: ${condition}`, { exact: true }).waitFor({ state: "attached" });
    });
  }

  /** Sends a command to a paused simulation, and plays until its response. */
  async run(line: string, response: string | RegExp): Promise<void> {
    await this.order(line);
    await this.until("the client is answered");
    await expect(this.newest()).toContainText(response);
  }

  /** The client on the stage, by the beginning of what it shows. */
  client(shows: string): Locator {
    return this.stage.getByLabel(`Client on the stage: ${shows}`);
  }

  /** The response to the newest command. */
  newest(): Locator {
    return this.answers.getByRole("listitem").first();
  }

  /** Plays until there is a leader that all stores know, and returns its name. */
  async elect(): Promise<string> {
    await this.until("all stores have applied entry 1");
    return this.leaderName();
  }
}

/** Ends a lesson's step at once, if it still plays. The same button leads on afterwards, so its label is read in the instant of the click. */
export async function skipAhead(button: Locator, label = /^Skip ahead$/): Promise<void> {
  await button.evaluateAll((found: HTMLElement[], pattern) => void (pattern.test(found[0]?.innerText ?? "") && found[0].click()), label);
  await button.waitFor({ state: "hidden" });
}

/** The axe rules about colours, whose results depend on the theme. */
const colourRules = ["color-contrast", "link-in-text-block"];

/** The accessibility violations that axe finds on the page, in a part of it, or outside a part; by all rules or only those about colours. */
export async function violations(page: Page, about: { part?: string; but?: string; colours?: boolean } = {}): Promise<string[]> {
  // The page has no frames, so the simpler legacy mode is enough.
  const axe = new AxeBuilder({ page }).setLegacyMode().options({ resultTypes: ["violations"] });
  if (about.colours) axe.withRules(colourRules);
  if (about.part) axe.include(about.part);
  if (about.but) axe.exclude(about.but);
  return (await axe.analyze()).violations.flatMap(({ id, nodes }) => {
    const elements = nodes.map(({ html }) => html).filter((html) => id !== "label-content-name-mismatch" || !hasDescription.test(html));
    return elements.length > 0 ? `${id}: ${elements.join(" | ")}` : [];
  });
}

/** A store and a menu item show their name with a description below it. axe takes both for the label, which the name must contain. */
const hasDescription = /^<(g .*?data-store-id|button .*?role="menuitem")/;

const openPreferences = {
  tab: "events",
  panels: { more: true },
  eventGroups: ["roles", "regions", "snapshots", "messages", "heartbeats", "log", "disk", "client", "faults"],
};

/** The logs of the members in one of the incidents that internal/explain is tested with. */
export function etcdLogs(incident: string, members: readonly string[]): TextFile[] {
  return members.map((member) => {
    const file = new URL(`../../internal/explain/testdata/incidents/${incident}/${member}.log.gz`, import.meta.url);
    return { name: `${member}.log`, text: gunzipSync(readFileSync(file)).toString() };
  });
}

interface TextFile {
  readonly name: string;
  readonly text: string;
}

/** Drops files on the page. */
export async function drop(page: Page, files: readonly TextFile[]): Promise<void> {
  const dataTransfer = await page.evaluateHandle((all) => {
    const data = new DataTransfer();
    for (const { name, text } of all) data.items.add(new File([text], name));
    return data;
  }, files);
  await page.dispatchEvent("body", "drop", { dataTransfer });
}

interface Options {
  /** The page opens with the first minute. */
  firstVisit: boolean;
  /** All playback controls are shown, and the list has every event in detail. That makes each action take half as long again. */
  everythingOpen: boolean;
  /** Otherwise, what the user has unfolded. more: the panel, and the playback controls that are rarely used. */
  panels: Readonly<Record<string, boolean>>;
  /** The page loads all of its parts when it is idle, which takes dozens of requests, and not only those that it needs. */
  preloads: boolean;
  /** Matches the errors and warnings in the console that the test provokes. Any other one fails it. */
  expectedErrors: RegExp | undefined;
}

interface Fixtures {
  playground: Playground;
  consoleLog: ConsoleLog;
  /** Gives a browser the tests' clock, and watches its console. */
  prepare: (context: BrowserContext) => Promise<void>;
  /** Opens a tab in another browser, which has stored nothing. */
  otherBrowser: (options?: BrowserContextOptions) => Promise<Page>;
}

export const test = base.extend<Options & Fixtures>({
  firstVisit: [false, { option: true }],
  everythingOpen: [false, { option: true }],
  panels: [{ more: true }, { option: true }],
  preloads: [false, { option: true }],
  expectedErrors: [undefined, { option: true }],
  consoleLog: async ({ expectedErrors }, use, testInfo) => {
    const log = new ConsoleLog();
    if (expectedErrors) log.allow(expectedErrors);
    await use(log);
    await log.check(testInfo);
  },
  prepare: ({ consoleLog, preloads }, use) =>
    use(async (context) => {
      consoleLog.watch(context);
      await installClock(context);
      if (!preloads) await context.addInitScript(() => (window.requestIdleCallback = () => 0));
    }),
  context: async ({ context, prepare, firstVisit, everythingOpen, panels }, use) => {
    await prepare(context);
    const preferences = JSON.stringify(everythingOpen ? openPreferences : { panels, tab: panels.more ? "events" : null });
    // A blank tab has no storage.
    const choose = (chosen: string) => origin === "null" || (localStorage.getItem("raftplay") ?? localStorage.setItem("raftplay", chosen));
    if (!firstVisit) await context.addInitScript(choose, preferences);
    await use(context);
  },
  otherBrowser: async ({ browser, prepare }, use) => {
    const contexts: BrowserContext[] = [];
    await use(async (options) => {
      const context = await browser.newContext(options);
      contexts.push(context);
      await prepare(context);
      return context.newPage();
    });
    await Promise.all(contexts.map((context) => context.close()));
  },
  playground: async ({ page }, use) => use(new Playground(page)),
});

/** Returns addresses at which nothing listens. On Linux the host is random, so that no other process takes the port meanwhile. */
export async function freeAddresses(count: number): Promise<string[]> {
  const host = process.platform === "linux" ? `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}` : "127.0.0.1";
  const servers = Array.from({ length: count }, () => createServer().listen(0, host));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const addresses = servers.map((server) => `${host}:${(server.address() as AddressInfo).port}`);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return addresses;
}
