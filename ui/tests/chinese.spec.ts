/** The page in a browser that prefers Simplified Chinese. */
import type { Locator, Page } from "@playwright/test";
import { read } from "./clock";
import { test } from "./devices";
import { expect, skipAhead } from "./playground";
import { shownTexts } from "./shownTexts";
import { TranslatedPage } from "./translatedPage";

test.use({ locale: "zh-CN" });

const chinese = /\p{Script=Han}/u;
const commands = /\b(put|get) \w+( \w+)?/g;
/** Chinese texts keep terms such as Leader and Joint Consensus, but never three words in a row. */
const englishPhrase = /[A-Za-z]{2,}([ ,]+[A-Za-z]+\b){2}/;

const isEnglish = (text: string): boolean => englishPhrase.test(text.replace(commands, "…"));
async function chooseLanguage(page: Page, tag: string): Promise<void> {
  await page.getByRole("button", { name: /^(Menu|菜单)$/ }).click();
  await page.getByRole("combobox", { name: /^(Language|语言)$/ }).selectOption(tag);
  await page.keyboard.press("Escape");
}

async function expectNoEnglish(page: Page): Promise<void> {
  expect((await page.evaluate(shownTexts)).filter(({ text }) => isEnglish(text))).toEqual([]);
}

const endStep = (ui: TranslatedPage): Promise<void> => skipAhead(ui.get("button", "Skip ahead"), ui.name("Skip ahead"));

/** Plays a lesson to its end with the first answers and the solutions. Returns how many questions and tasks it had. */
async function finish(ui: TranslatedPage): Promise<{ questions: number; tasks: number }> {
  const met = { questions: 0, tasks: 0 };
  const steps = await ui.get("list", "Step {number} of {total}").getByRole("listitem").count();
  const card = ui.get("region", "Lesson");
  const stepShown = (number: number): Locator => ui.get("list", "Step {number} of {total}", { number });
  for (let step = 1; step <= steps; step++) {
    await stepShown(step).waitFor();
    await endStep(ui);
    if (await ui.get("region", "Prediction").isVisible()) {
      met.questions++;
      await ui.answers().first().click();
      await expect(ui.get("region", "Prediction").getByRole("status")).toContainText(chinese);
      await endStep(ui);
    }
    const task = ui.get("region", "Task");
    if (await task.isVisible()) {
      met.tasks++;
      while (!(await ui.get("button", "Show me").isVisible())) await task.getByRole("button").last().click();
      await expectNoEnglish(ui.page);
      await ui.click("Show me");
      const solved = task.getByText(ui.name("You have seen a solution. To solve the task yourself, start it again."));
      await solved.or(ui.get("button", "Skip ahead")).first().waitFor();
      await endStep(ui);
      await solved.waitFor();
    }
    await expectNoEnglish(ui.page);
    if (step === steps) break;
    await read(ui.page);
    await card.getByRole("button", { name: ui.name("Next") }).click();
  }
  await expect(ui.get("button", "Next lesson")).toBeVisible();
  return met;
}

test.describe("on the first visit", () => {
  test.use({ firstVisit: true });

  test("the first minute is Chinese from the first text on, in a font that has the characters", async ({ page }) => {
    const everShown = new Set<string>();
    await page.exposeFunction("reportText", (text: string) => everShown.add(text));
    await page.addInitScript(() => {
      const { reportText } = window as unknown as { reportText: (text: string) => void };
      const observer = new MutationObserver(() => {
        const text = document.body?.innerText ?? "";
        if (text.trim()) reportText(text);
        if (document.querySelector("button")) observer.disconnect();
      });
      observer.observe(document, { childList: true, characterData: true, subtree: true });
    });
    const ui = new TranslatedPage(page, "zh-CN");
    await page.goto("./");
    await ui.playFirstMinute(() => expectNoEnglish(page));
    await expect(page.locator("html")).toHaveAttribute("lang", "zh-CN");
    expect([...everShown][0]).toMatch(chinese);
    expect([...everShown].filter(isEnglish)).toEqual([]);

    // Characters without a glyph are all drawn as the same box.
    const pictures = await page.evaluate(() =>
      [..."节点\u{10FFFD}"].map((character) => {
        const context = document.createElement("canvas").getContext("2d")!;
        context.font = `32px ${getComputedStyle(document.body).fontFamily}`;
        context.fillText(character, 0, 40);
        return context.canvas.toDataURL();
      }),
    );
    expect(new Set(pictures).size, "different glyphs (is fonts-noto-cjk installed?)").toBe(3);
  });
});

test("two lessons are played to their end without an English sentence", async ({ page }) => {
  const ui = new TranslatedPage(page, "zh-CN");
  const met = { questions: 0, tasks: 0 };
  for (const lesson of ["01-leader-crashes", "08-impatient"]) {
    await page.goto("./#learn");
    await ui.get("list", "Lessons").waitFor();
    await expectNoEnglish(page);
    await page.goto(`./#learn/${lesson}`);
    await expect(ui.get("button", "Next").or(ui.get("button", "Skip ahead"))).toBeEnabled();
    const { questions, tasks } = await finish(ui);
    met.questions += questions;
    met.tasks += tasks;
  }
  expect(met.questions).toBeGreaterThanOrEqual(2);
  expect(met.tasks).toBe(2);
  await ui.click("All lessons");
  await chooseLanguage(page, "en");
  await expect(page.getByRole("list", { name: "Lessons" }).getByText("seen, not solved")).toHaveCount(2);
});

test("a Chinese and an English student choose the same letter, and their votes count together", async ({ device }) => {
  const teacher = new TranslatedPage(await device({ locale: "zh-CN" }), "zh-CN");
  await teacher.page.goto("./#learn/06-missed-write/2");
  const code = await teacher.openClass();
  await teacher.click("Close");
  const student = new TranslatedPage(await device({ locale: "zh-CN" }), "zh-CN");
  const english = await device({ locale: "en-US" });
  const letterB = [student.answers().nth(1), english.getByRole("group", { name: "Answers" }).getByRole("button").nth(1)];
  for (const page of [student.page, english]) await page.goto(`./#class=${code}`);
  for (const answer of letterB) await answer.click();
  await teacher.page.getByText(teacher.name("{count} has answered", { count: 2 })).waitFor();
  await teacher.click("Show the answers");
  for (const ui of [teacher, student]) {
    await expect(
      ui
        .answers()
        .nth(1)
        .getByText(ui.name("{votes} of {total}", { votes: 2, total: 2 })),
    ).toBeVisible();
    await expectNoEnglish(ui.page);
  }
  await expect(letterB[1]).toContainText(/^B.*2 of 2/s);
  await expect(english.getByRole("region", { name: "Lesson" })).not.toContainText(chinese);
});

test("the menu keeps the run, the step and the answer, and is remembered unless the address names a language", async ({
  page,
  playground,
}) => {
  const ui = new TranslatedPage(page, "zh-CN");
  const html = page.locator("html");
  await page.goto("./");
  await ui.pause();
  await ui.send("crash S5");
  await ui.runUntil("S1 has applied entry 1");
  const time = await page.getByText(/^t = /).textContent();
  await chooseLanguage(page, "en");
  await expect(html).toHaveAttribute("lang", "en");
  await expect(playground.store(/^S5, down/)).toBeVisible();
  await expect(playground.events).toContainText(/S\d [a-z]+/);
  await expect(playground.events).not.toContainText(chinese);
  expect(/[\d.]+/.exec((await page.getByText(/^t = /).textContent())!)![0]).toBe(/[\d.]+/.exec(time!)![0]);

  await page.goto("./#learn/03-network-splits/2");
  await page.getByRole("group", { name: "Answers" }).getByRole("button").nth(1).click();
  await expect(page).toHaveTitle(/^[ -~]+ – raftplay$/);
  await chooseLanguage(page, "zh-CN");
  await expect(html).toHaveAttribute("lang", "zh-CN");
  await expect(page).toHaveTitle(chinese);
  await expect(ui.get("list", "Step {number} of {total}", { number: 2 })).toBeVisible();
  await expect(ui.answers().nth(1)).toHaveAttribute("aria-pressed", "true");
  await expect(ui.answers().nth(1)).toContainText(chinese);

  await chooseLanguage(page, "en");
  await expect(html).toHaveAttribute("lang", "en");
  await page.reload();
  await expect(page.getByRole("region", { name: "Lesson" })).toBeVisible();
  await page.goto("./?lang=zh-CN#learn");
  await expect(ui.get("list", "Lessons")).toBeVisible();
  await page.goto("./#learn");
  await expect(page.getByRole("list", { name: "Lessons" })).toBeVisible();
});

test.describe("in an English browser that keeps the page", () => {
  test.use({ locale: "en-US", serviceWorkers: "allow", preloads: true });

  test("no catalogue is loaded or kept until Chinese is chosen, which then works offline", async ({
    page,
    playground,
    context,
    server,
  }) => {
    const requested: string[] = [];
    context.on("request", (request) => requested.push(request.url()));
    const keptCatalogs = (): Promise<string[]> =>
      page.evaluate(async () => {
        const kept = await Promise.all((await caches.keys()).map(async (name) => (await caches.open(name)).keys()));
        return [...new Set(kept.flat().flatMap(({ url }) => /[\w-]+\.catalog(-core)?/.exec(url)?.[0] ?? []))].sort();
      });
    const installedWorker = (): Promise<string | undefined> =>
      page.evaluate(async () => {
        const { waiting, active } = await navigator.serviceWorker.ready;
        return (waiting ?? active)?.scriptURL;
      });
    await page.goto(`http://127.0.0.1:${server.port}/`);
    await playground.pause();
    await page.evaluate(async () => void (await navigator.serviceWorker.ready));
    expect(requested.filter((url) => /\.wasm$/.test(url))).not.toEqual([]);
    expect(requested.filter((url) => /\.catalog\b/.test(url))).toEqual([]);
    expect(await keptCatalogs()).toEqual([]);

    await chooseLanguage(page, "zh-CN");
    // The catalogues are among the first files that the new service worker stores. It needs the server until it has all of them.
    await expect.poll(installedWorker).toMatch(/\?lang=zh-CN$/);
    expect(await keptCatalogs()).toEqual(["zh-CN.catalog", "zh-CN.catalog-core"]);
    await server.stop();
    await page.reload();
    await expect(new TranslatedPage(page, "zh-CN").get("list", "Stores")).toBeVisible();
  });
});
