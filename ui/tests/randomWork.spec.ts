/**
 * Takes a seeded walk through all that opens a run, with reloads, closed tabs and a second tab. Each action puts a key of its own. The only
 * oracle is that each of these keys is in some run that the user's list shows, and can open.
 */
import { readFileSync } from "node:fs";
import type { BrowserContext } from "@playwright/test";
import { drop, expect, Playground, test } from "./playground";

const seeds = (process.env.RAFTPLAY_SEEDS ?? "1").split(" ").map(Number);
const moves = Number(process.env.RAFTPLAY_MOVES ?? 30);
const released = "../server/raftplay/testdata/version-0.4.0-b97bfa60";

class Walk {
  readonly keys: string[] = [];
  readonly story: string[] = [];
  tabs: Playground[] = [];
  #state: number;

  constructor(
    readonly context: BrowserContext,
    seed: number,
  ) {
    this.#state = seed;
  }

  pick<T>(list: readonly T[]): T {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return list[Math.floor((this.#state / 2 ** 32) * list.length)];
  }

  async openTab(): Promise<Playground> {
    const tab = new Playground(await this.context.newPage());
    tab.page.on("pageerror", (error) => test.info().attach("an error, after", { body: `${this.story.slice(-3).join("\n")}\n${error}` }));
    await tab.open();
    this.tabs.push(tab);
    return tab;
  }

  /** The command line is emptied when the action has been carried out. */
  async act(tab: Playground): Promise<void> {
    const key = `key${this.keys.length}x`;
    await tab.command.fill(`put ${key} 1`);
    await expect(tab.command).toHaveValue(`put ${key} 1`);
    await tab.command.press("Enter");
    await expect(tab.command).toHaveValue("");
    this.keys.push(key);
  }

  /** None of them waits for what comes of it. */
  readonly moves: Record<string, (tab: Playground) => Promise<unknown>> = {
    "goes to the past": (tab) => tab.button("First event").evaluate((button: HTMLElement) => button.click()),
    "lets time pass": (tab) => tab.button("Tick").click(),
    "starts a new run": async (tab) => {
      await tab.openNewRun();
      await tab.button("Start paused").click();
    },
    resets: (tab) => tab.button("Reset").click(),
    "opens a scene": async (tab) => {
      await tab.fromPageMenu("Scenes");
      await tab.page.getByRole("button", { name: /^Split vote/ }).click();
      await tab.page.getByRole("dialog").waitFor({ state: "hidden" });
    },
    "opens a find": async (tab) => {
      if (await tab.button("End the comparison").isVisible()) return;
      await tab.fromPageMenu("Can this happen?");
      await tab.button("Can a term end without a leader?").click();
    },
    "plays given logs": async (tab) => {
      await tab.openNewRun();
      await tab.page
        .getByRole("dialog")
        .getByRole("button", { name: /^Enter logs/ })
        .click();
      await tab.button("Figure 7").click();
      await tab.button("Start paused").click();
    },
    "changes a rule": (tab) => tab.send(this.pick(["change rule commit-needs-all", "change rule commit-older-terms"])),
    "opens a link": (tab) => tab.page.goto(`./${readFileSync(`${released}/link.txt`, "utf8").trim()}`),
    "drops a file": (tab) => drop(tab.page, [{ name: "run.json", text: readFileSync(`${released}/run.json`, "utf8") }]),
    "tries things in a lesson": async (tab) => {
      await tab.page.goto("./#learn/03-network-splits");
      await tab.button("Let me try things").click();
    },
    "opens one of its runs": async (tab) => {
      const rows = await tab.yourRuns();
      await rows.first().waitFor();
      await this.pick(await rows.all()).click();
    },
    "tries both": async (tab) => {
      if (await tab.button("End the comparison").isVisible()) return;
      await tab.button("Branches").click();
      await tab.button("Try both").click();
      await tab.page.getByRole("combobox", { name: "Commands go to" }).selectOption("To the other run");
      await this.act(tab);
    },
    "ends a comparison": (tab) =>
      tab.button(this.pick(["End the comparison", "Continue with this one"])).evaluateAll((found: HTMLElement[]) => found[0]?.click()),
    "goes back": (tab) => tab.page.evaluate(() => void (navigation.canGoBack && history.back())),
    "goes forward": (tab) => tab.page.evaluate(() => history.forward()),
    reloads: (tab) => tab.page.reload(),
    "closes its tab": async (tab) => {
      const closed = tab.page.waitForEvent("close");
      await tab.page.close({ runBeforeUnload: true });
      await closed;
      this.tabs = this.tabs.filter((other) => other !== tab);
    },
    "opens a second tab": async () => this.tabs.length < 2 && this.openTab(),
  };
}

declare const navigation: { readonly canGoBack: boolean };

/** Waits until the tab has a run, whatever it was doing, and leads it from a lesson to the playground. */
async function settle(tab: Playground): Promise<void> {
  await expect(async () => {
    if (tab.page.url().includes("#learn")) await tab.button("Playground").click({ timeout: 5_000 });
    await expect(tab.page.locator("dialog:modal")).toHaveCount(0, { timeout: 5_000 });
    await expect(tab.stage).toHaveAttribute("aria-busy", "false", { timeout: 5_000 });
    await expect(tab.button("New run")).toBeEnabled({ timeout: 5_000 });
  }).toPass();
}

/** The text of each run that the list has, with all its branches, as the file of all work has it. */
async function listedRuns(tab: Playground): Promise<string> {
  await (await tab.yourRuns()).first().waitFor();
  const saved = tab.page.waitForEvent("download");
  await tab.button("Save all your work as a file").click();
  const file = readFileSync(await (await saved).path(), "utf8");
  const bodies = (JSON.parse(file) as { work: { body?: object }[] }).work.map(({ body }) => JSON.stringify(body));
  return [...bodies.join().matchAll(/"\$bytes":"([^"]*)"/g)].map(([, bytes]) => Buffer.from(bytes, "base64url").toString("latin1")).join();
}

for (const seed of seeds) {
  test(`every action can still be found after a random walk, seed ${seed}`, async ({ context }) => {
    const walk = new Walk(context, seed);
    try {
      for (let move = 0; move < moves; move++) {
        const tab = walk.tabs.length > 0 ? walk.pick(walk.tabs) : await walk.openTab();
        await tab.page.bringToFront();
        await settle(tab);
        if (move === 0 || walk.pick([true, true, false])) await walk.act(tab);
        const name = walk.pick(Object.keys(walk.moves));
        walk.story.push(`tab ${walk.tabs.indexOf(tab)}, after ${walk.keys.length} keys, ${name}`);
        await walk.moves[name](tab);
      }
      for (const tab of [...walk.tabs]) await walk.moves["closes its tab"](tab);
      const last = await walk.openTab();
      const text = await listedRuns(last);
      expect(walk.keys.filter((key) => !text.includes(key))).toEqual([]);

      const count = await last.page.getByRole("list", { name: "Your runs" }).getByRole("listitem").count();
      await last.page.keyboard.press("Escape");
      for (let at = 0; at < count; at++) {
        await (await last.yourRuns()).nth(at).click();
        await settle(last);
        await expect(last.page.getByText(/cannot be opened|default run was started/)).toBeHidden();
      }
    } catch (error) {
      (error as Error).message +=
        `\nafter:\n  ${walk.story.join("\n  ")}\nreplay: RAFTPLAY_SEEDS=${seed} npm --prefix ui run e2e -- randomWork`;
      throw error;
    }
  });
}
