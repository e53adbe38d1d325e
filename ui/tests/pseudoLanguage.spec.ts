/** Goes through the page in a language that has no ASCII letters and is a third longer than English. */
import type { Locator, Page } from "@playwright/test";
import { pseudoTag } from "../src/i18n/choice";
import { test } from "./devices";
import { hiddenLanguageMenu } from "./languageMenu";
import { drop, etcdLogs, expect } from "./playground";
import { clippedTexts, shownTexts } from "./shownTexts";
import { TranslatedPage } from "./translatedPage";

test.use({ everythingOpen: true });

const laptop = { width: 1440, height: 900 };
const phone = { width: 390, height: 844 };

/** What is the same in every language. */
const untranslated: readonly RegExp[] = [
  // Commands and conditions inside descriptions.
  /\b(put city \w+|get city|all stores have applied entry 1|S\d has applied entry 2)\b/g,
  // Keys, values and workloads.
  /\b(city|Kyoto|Lima|Oslo|registers|counters|sets|bank)\b/g,
  // Units, file formats and names.
  /\b(ms|[KMG]iB|PNG|SVG|GIF|CSV|JSON|Mermaid|raftplay|\d-dev|m\d\.log)\b/g,
  // The identifiers of messages, and the code of a class.
  /\b(Msg\w*|StoreHeartbeat|SnapshotAck|CheckPeer|PeerGone|PeerRemoved|Hibernate|AppendEntries|RequestVote|InstallSnapshot|[A-Z]{5}(?=$|, \d))\b/g,
  // Intl words lists and dates, and knows the pseudo-language as English.
  /\b(and|or|[AP]M|UTC)\b/g,
  /^[A-Z][a-z]+day,? \d+ [A-Z][a-z]+ \d{4}$/g,
];

async function englishTexts(page: Page): Promise<string[]> {
  return (await page.evaluate(shownTexts)).flatMap(({ text, place }) => {
    const words = untranslated
      .reduce((rest, pattern) => rest.replace(pattern, " "), text)
      .match(/(?<![\p{L}\d])[A-Za-z]{2,}(?![\p{L}\d])/gu);
    return words ? [`English (${words.join(" ")}) in ${place}: "${text.slice(0, 160)}"`] : [];
  });
}

async function pseudoTexts(page: Page): Promise<string[]> {
  const stale = (await page.evaluate(shownTexts)).filter(({ text }) => /[áéíóúţšñŕ]/.test(text));
  return stale.map(({ text, place }) => `the earlier language in ${place}: "${text.slice(0, 160)}"`);
}

/** Uses the menu, also behind a dialog. It offers the pseudo-language only while that is shown. */
async function switchTo(page: Page, tag: string): Promise<void> {
  await (
    await hiddenLanguageMenu(page)
  ).evaluate((menu: HTMLSelectElement, value) => {
    const option = menu.appendChild(new Option(value, value, true, true));
    menu.dispatchEvent(new Event("change", { bubbles: true }));
    new MutationObserver(() => option.remove()).observe(document.documentElement, { attributeFilter: ["lang"] });
  }, tag);
  await page.locator(`html[lang="${tag}"]`).waitFor({ state: "attached" });
}

/** The page hears of a new size in its next frame. */
async function resize(page: Page, size: typeof laptop): Promise<void> {
  await page.setViewportSize(size);
  await page.waitForFunction((width) => innerWidth === width, size.width);
  await page.evaluate(() => new Promise(requestAnimationFrame));
}

/** Layout that depends on measurements takes a few frames, so only what stays is a fault. */
async function lasting(page: Page, find: () => Promise<string[]>): Promise<string[]> {
  await page.evaluate(() => new Promise(requestAnimationFrame));
  let faults = await find();
  if (faults.length === 0) return faults;
  await expect
    .poll(async () => (faults = await find()))
    .toEqual([])
    .catch(() => {});
  return faults;
}

class PseudoPage extends TranslatedPage {
  readonly #reported = new Set<string>();

  constructor(page: Page) {
    super(page, pseudoTag);
  }

  async open(hash = ""): Promise<void> {
    await this.page.goto(`./?lang=${pseudoTag}${hash}`);
  }

  async lookAtPageMenu(): Promise<void> {
    await this.get("button", "Menu").click();
    await this.get("combobox", "Language").waitFor();
    await this.look("the page's menu", { switches: true });
    await this.page.keyboard.press("Escape");
  }

  /** Checks the page in both sizes. switches: also that every text follows a change of language. */
  async look(place: string, { switches = false } = {}): Promise<void> {
    const { page } = this;
    const fresh = (faults: string[]): string[] => faults.filter((fault) => !this.#reported.has(fault));
    const faults: string[] = [];
    for (const size of [phone, laptop]) {
      await resize(page, size);
      const clipped = async (): Promise<string[]> =>
        fresh((await page.evaluate(clippedTexts)).map((fault) => `at ${size.width} px, ${fault}`));
      faults.push(...(await lasting(page, clipped)), ...(await englishTexts(page)));
    }
    if (switches) {
      await switchTo(page, "en");
      faults.push(...(await lasting(page, async () => fresh(await pseudoTexts(page)))));
      await switchTo(page, pseudoTag);
    }
    expect.soft([...new Set(fresh(faults))].join("\n"), place).toBe("");
    for (const fault of faults) this.#reported.add(fault);
  }

  /** Checks the open dialog with all of its sections unfolded, and closes it. choices: labels to click, each with a check. */
  async lookAtDialog(title: string, choices: readonly string[] = []): Promise<void> {
    const dialog = this.get("dialog", title);
    await dialog.waitFor();
    await dialog.locator("details").evaluateAll((all) => all.forEach((details) => details.setAttribute("open", "")));
    await this.look(title);
    for (const choice of choices) {
      await dialog.getByText(this.name(choice)).first().click();
      await dialog.getByRole("button", { name: this.name(`Download ${choice.toLowerCase()}`) }).waitFor();
      await this.look(`${title}: ${choice}`);
    }
    await this.page.keyboard.press("Escape");
    await dialog.waitFor({ state: "hidden" });
  }

  /** A menu closes when the window changes its size, so it is opened in each. */
  async lookAtMenu(button: Locator): Promise<void> {
    for (const size of [phone, laptop]) {
      await resize(this.page, size);
      await button.press("Enter");
      await this.page.getByRole("menu").waitFor();
      expect
        .soft(
          [...(await englishTexts(this.page)), ...(await this.page.evaluate(clippedTexts))]
            .filter((f) => !this.#reported.has(f))
            .join("\n"),
          "menu",
        )
        .toBe("");
      if (size === phone) await this.page.keyboard.press("Escape");
    }
  }

  async tab(english: string): Promise<void> {
    await this.get("tab", english).click();
    await this.get("tabpanel", english).getByText(/\S/).first().waitFor({ state: "attached" });
  }

  /** Clicks the badge whose label includes a text. */
  async openBadge(english: string): Promise<void> {
    const name = new RegExp(this.name(english).source.slice(1, -1));
    await this.page.getByRole("banner").getByRole("button", { name }).click();
  }

  /** Checks what a phone shows after a click on one of its own controls. */
  async lookOnPhone(place: string, control: Locator, shown: Locator): Promise<void> {
    await resize(this.page, phone);
    await control.click();
    await shown.waitFor();
    await this.look(place);
  }

  async openPlayground(): Promise<void> {
    await this.open();
    await this.pause();
    await this.runUntil("all stores have applied entry 1");
  }
}

test.describe("on the first visit", () => {
  test.use({ firstVisit: true });

  test("the first minute and the lessons are translated and fit, and the checks find what is not", async ({ page }) => {
    const ui = new PseudoPage(page);
    await ui.open();
    await ui.playFirstMinute(() => ui.look("the first minute"));
    await ui.click("Why does that work?");
    await ui.click("All lessons");
    await ui.get("list", "Lessons").waitFor();
    await ui.look("the list of lessons");
    await page.evaluate(() => (location.hash = "learn/03-network-splits/2"));
    await ui.get("button", "I don’t know").click({ trial: true });
    await ui.look("a question");
    await ui.answers().first().click();
    await ui.look("a verdict", { switches: true });
    await page.evaluate(() => (location.hash = "learn/challenge-01-two-leaders"));
    await ui.click("Hint");
    await ui.look("a task", { switches: true });
    await ui.send("partition S1");
    await page.getByText(ui.name("Solved with {count} command.")).waitFor();
    await ui.look("a solved task");

    await page.evaluate(() => {
      const plant = (properties: Partial<HTMLElement>, style = ""): void => {
        document.body.appendChild(Object.assign(document.createElement("p"), properties)).style.cssText = `white-space: nowrap; ${style}`;
      };
      plant({ innerHTML: "Forgotten text <code>some code</code>", title: "Forgotten title" });
      plant({ innerHTML: "ţóó ĺóñğ ţéẋţ" }, "width: 2em; overflow: hidden");
      plant({ innerHTML: "ƀéšíđé íţ" }, "position: fixed; left: 99vw");
    });
    expect(await englishTexts(page)).toEqual([expect.stringContaining("(Forgotten text)"), expect.stringContaining("(Forgotten title)")]);
    expect(await page.evaluate(clippedTexts)).toEqual(['p cuts off "ţóó ĺóñğ ţéẋţ"', 'the window cuts off "ƀéšíđé íţ"']);
    await switchTo(page, "en");
    expect(await pseudoTexts(page)).toContainEqual(expect.stringContaining("ţóó ĺóñğ ţéẋţ"));
  });
});

test("the playground's panels and explanations are translated and fit", async ({ page }) => {
  const ui = new PseudoPage(page);
  await ui.openPlayground();
  await ui.send("put city Kyoto");
  await ui.runUntil("S1 has applied entry 2");
  await ui.look("the stage");
  await ui.lookAtPageMenu();
  await ui.click("Search");
  await page.getByRole("option").first().waitFor();
  await ui.lookAtDialog("Search");
  await ui.lookAtMenu(ui.get("button", "Cluster"));
  await page.keyboard.press("Escape");
  await ui.tab("Events");
  await ui.click("Filter");
  await ui.look("the filter", { switches: true });
  await ui.click("Filter");
  await ui.tab("Messages");
  await page.getByRole("listbox").waitFor();
  await ui.look("the messages", { switches: true });
  await ui.get("list", "Stores").getByRole("button", { name: /^S1/ }).first().press("Enter");
  await ui.get("button", "More actions on {store}").waitFor();
  await ui.look("a store", { switches: true });
  await ui.get("button", "Entry {index} of {store}", { index: 2 }).click();
  await ui.look("an entry");
  await ui.click("Why?");
  await ui.get("list", "What led to it").waitFor();
  await ui.look("why", { switches: true });
  await ui.click("Back to the details");
  await ui.get("list", "Stores").getByRole("button", { name: /^S2/ }).first().press("Enter");
  await ui.click("Menu");
  await ui.click("Quorum");
  await ui.get("checkbox", "If {store} were lost").first().check();
  await ui.look("the quorum");
  await ui.click("Back to the details");
  await ui.click("More actions on {store}");
  await ui.get("menuitem", "Look inside").click();
  await ui.get("region", "Inside {store}").waitFor();
  await ui.look("inside a store", { switches: true });
  await ui.click("Back to the stage");

  for (const line of ["partition S4", "loss 20% S1 > S2", "pause S5", "clock S2 2x +5s", "disk S2 slow", "crash S4 before sync"])
    await ui.send(line);
  await ui.send("clients registers 2");
  for (let i = 0; i < 4; i++) await ui.click("Next message");
  await ui.look("faults on the stage");
  await ui.tab("Faults");
  await ui.look("faults", { switches: true });
  await ui.tab("Events");
  await ui.get("list", "Events").getByRole("button").first().click();
  await ui.look("an event");
  await ui.get("group", "Messages in flight").getByRole("button").first().press("Enter");
  await page.getByRole("menu").waitFor();
  await page.keyboard.press("Escape");
  await ui.tab("Details");
  await page.getByText(ui.name("type in etcd/raft")).waitFor();
  await ui.look("a message", { switches: true });
  await ui.tab("Clients");
  await ui.click("Check linearizability");
  await ui.get("list", "Results by key").waitFor();
  await ui.look("the clients", { switches: true });
  await ui
    .get("group", "Stores and links")
    .getByRole("button", { name: /S1 – S2/ })
    .press("Enter");
  await page.getByRole("menu").waitFor();
  await page.keyboard.press("Escape");
  await ui.tab("Details");
  await page.getByText(ui.name("Opposite direction")).waitFor();
  await ui.look("a link");
  await ui.send("help");
  await ui.look("the help");
  await ui.click("Legend");
  await ui.click("Show all symbols and terms");
  await ui.look("the legend");
});

test("the playground's menus and dialogs, a comparison and a violation are translated and fit", async ({ page }) => {
  const ui = new PseudoPage(page);
  await ui.openPlayground();
  await ui.tab("Regions");
  await ui.lookAtMenu(ui.get("button", "Actions for region {region}"));
  await page.keyboard.press("Escape");
  await ui.lookAtMenu(ui.get("button", "Actions for {store}", { store: "S2" }));
  await ui.get("menuitem", "Set election timeout…").click();
  await ui.lookAtDialog("Election timeout of {store}");
  await ui.lookOnPhone("the stage", ui.get("button", "Close"), ui.get("group", "Stores and links"));
  await ui.lookAtMenu(ui.get("main", "Stage").getByRole("button", { name: /S1 – S2/ }));
  await page
    .getByRole("menuitem", { name: /S1 → S2/ })
    .last()
    .click();
  await ui.lookAtDialog("Link {link}");
  await ui.click("Partition…");
  await ui.look("the partition tool");
  await ui.click("Cancel");
  await ui.click("Write");
  await ui.lookAtDialog("Send a command");
  await ui.click("Keys");
  await ui.lookAtDialog("Keys");
  await ui.click("Share");
  await ui.lookAtDialog("Share this run", ["Picture", "Animation", "Data"]);
  await ui.click("Scenes");
  await ui.get("list", "Scenes").waitFor();
  await ui.lookAtDialog("Scenes");
  await ui.tab("Faults");
  for (const title of ["Keyboard shortcuts and help", "Explain logs", "Will it recover?"]) {
    await ui.click(title);
    if (title === "Will it recover?") await ui.get("columnheader", "Available").waitFor();
    await ui.lookAtDialog(title);
  }
  await ui.click("Branches");
  await ui.look("the branches");
  await ui.click("Try both");
  await ui.get("combobox", "Commands go to").selectOption("other");
  await ui.send("crash S2");
  await page.getByText(ui.name("Both runs are the same so far.")).waitFor({ state: "hidden" });
  await ui.look("a comparison", { switches: true });
  await ui.click("End the comparison");

  await ui.click("New run");
  await ui.lookAtDialog("New run");
  await ui.click("New run");
  await ui.click("Edit these logs");
  await page.getByText(ui.name("Who can win the next election?")).waitFor();
  await ui.lookAtDialog("Enter logs");
  await ui.click("New run");
  await page.getByText(ui.name("Broken Raft")).click();
  await page.getByText(ui.name("No fsync")).click();
  await ui.click("Start run");
  await ui.get("dialog", "New run").waitFor({ state: "hidden" });
  await ui.pause();
  await ui.runUntil("all stores have applied entry 1");
  await ui.send("crash S1");
  await ui.get("region", "Violation").waitFor();
  await ui.look("a violation", { switches: true });
  await ui.openBadge("No fsync");
  await ui.lookAtDialog("Planted bugs");
});

test("the diagnosis of logs is translated and fits", async ({ page }) => {
  const ui = new PseudoPage(page);
  await ui.open();
  await ui.pause();
  await drop(page, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));
  await ui.get("list", "Evidence").getByRole("button").first().click();
  await ui.look("a diagnosis", { switches: true });
  await ui.click("Copy the answer…");
  await ui.lookAtDialog("Copy the answer");
  await ui.openBadge("From logs");
  await ui.look("the badge of logs");
  await ui.click("Save recording…");
  await ui.lookAtDialog("Save recording");
});

test.describe("with a server of its own", () => {
  test.use({ stores: 3 });

  test("a live cluster and a class are translated and fit", async ({ device }) => {
    const teacher = new PseudoPage(await device());
    await teacher.open("#live");
    await teacher.page.getByText(teacher.name("Healthy")).waitFor();
    await teacher.send("put city Oslo");
    await teacher.get("tab", "Metrics").click();
    await teacher.page.getByRole("figure").first().waitFor();
    await teacher.click("Pause");
    await teacher.look("a live cluster", { switches: true });
    await teacher.openBadge("Paused, {delay} behind");
    await teacher.look("the badge of a live cluster");
    await teacher.click("Showing: everything");
    await teacher.lookAtDialog("Choose events");
    await teacher.openBadge("Paused, {delay} behind");
    await teacher.click("Connect…");
    await teacher.lookAtDialog("Connect to a live cluster");

    await teacher.page.evaluate(() => (location.hash = "learn/06-missed-write/2"));
    const code = await teacher.openClass();
    await teacher.lookAtDialog("Join the class");
    const student = new PseudoPage(await device());
    await student.open();
    await student.lookAtDialog("Classroom");
    await student.page.evaluate((hash) => (location.hash = hash), `class=${code}`);
    await student.answers().first().click();
    await teacher.page.getByText(teacher.name("{count} has answered")).waitFor();
    await teacher.click("Show the answers");
    await teacher.look("the teacher's votes");
    await student.look("a student's votes", { switches: true });
    await teacher.click("Tools");
    await teacher.lookAtDialog("Tools");
    await teacher.openBadge("Code {code}");
    await teacher.click("End the class");
    await teacher.lookAtDialog("{action}?");
    await teacher.lookAtDialog("Class");
    await teacher.click("Tools");
    await teacher.click("Make a cluster");
    await student.page.getByText(student.name("Your class becomes a cluster")).first().waitFor();
    await teacher.look("the teacher's cluster of devices");
    await student.look("a device before its cluster starts");
  });
});
