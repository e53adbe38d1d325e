/** Every scene and every step of every lesson in Present. `make slides` looks at all of them on six screens, and `make test-all` at a sample. */
import { readFileSync } from "node:fs";
import type { Page } from "@playwright/test";
import { expect, test } from "./playground";
import { slideProblems } from "./slideProblems";

const list = readFileSync("public/lessons/en/README.md", "utf8");
const lessons = ["first-minute", ...[...list.matchAll(/\(([\w-]+)\.md\)/g)].map(([, name]) => name)];
const scenes = [...list.matchAll(/\[(.*)\]\([\w-]+\.md#/g)].map(([, title]) => title);
const sizes = [
  { width: 1024, height: 768 },
  { width: 1280, height: 720 },
  { width: 1920, height: 1080 },
];
const screens = ["en", "zh-CN"].flatMap((language) => sizes.map((viewport) => ({ language, viewport })));
const clicksMax = 14;
/** The fullest slides, by screen: two runs, two sets of voters, and the inside of a store. */
const sample: Record<string, string[]> = {
  "1024 en": ["07-healthy-leader", "Two majorities"],
  "1280 zh-CN": ["lecture-homework", "26-deposed-leader", "Waiting for the sync"],
};

/** Adds the slide's problems to a list, and keeps a picture of them. */
async function look(page: Page, place: string, found: string[]): Promise<void> {
  const problems = await page.evaluate(slideProblems);
  if (problems.length === 0) return;
  found.push(`${place}: ${problems.slice(0, 3).join("; ")}`);
  await page.screenshot({ path: test.info().outputPath(`${place}.png`) });
}

for (const { language, viewport } of screens) {
  const chosen = process.env.RAFTPLAY_SLIDES ? [...lessons, ...scenes] : sample[`${viewport.width} ${language}`];
  if (!chosen) continue;

  test.describe(`at ${viewport.width}×${viewport.height} in ${language}`, () => {
    test.use({ viewport });

    test("a remote leads through the lessons, and all of their slides can be read", async ({ page }) => {
      const found: string[] = [];
      for (const name of chosen.filter((name) => !scenes.includes(name))) {
        const title = await page.title();
        await page.goto(`./?present&lang=${language}#learn/${name}`);
        await page.waitForFunction(
          (before) => document.title !== before && /^1 \//.test(document.querySelector<HTMLElement>("footer .status")?.innerText ?? ""),
          title,
        );
        for (let click = 0; ; click++) {
          await look(page, `${name} ${click}`, found);
          const [, step, steps] = /(\d+) \/ (\d+)/.exec(await page.evaluate(() => document.querySelector(".slide footer")!.textContent))!;
          if (step === steps) break;
          await page.keyboard.press("PageDown");
        }
      }
      expect(found).toEqual([]);
    });

    test("all slides of the scenes can be read", async ({ page }) => {
      const found: string[] = [];
      await page.goto(`./?present&lang=${language}`);
      await page.locator("[data-store-id]").first().waitFor();
      for (const [at, title] of [...scenes.entries()].filter(([, title]) => chosen.includes(title))) {
        await page.getByRole("button", { name: /^(Scenes|场景)$/ }).click();
        const scene = page.getByRole("dialog").getByRole("listitem").nth(at);
        const note = await scene.locator("span").last().innerText();
        await scene.click();
        await page.getByRole("heading", { name: note }).waitFor();
        for (let click = 0; click <= clicksMax; click++) {
          if (click > 0) await page.keyboard.press("PageDown");
          await look(page, `${title} ${click}`, found);
          if (/ 30 (seconds|秒)/.test(await page.evaluate(() => document.querySelector(".caption")!.textContent))) break;
        }
      }
      expect(found).toEqual([]);
    });
  });
}
