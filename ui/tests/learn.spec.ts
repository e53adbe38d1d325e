import { readFileSync } from "node:fs";
import type { Locator, Page } from "@playwright/test";
import { read } from "./clock";
import { playIntroduction } from "./introduction";
import { drop, expect, skipAhead, test, violations } from "./playground";

const card = (page: Page) => page.getByRole("region", { name: "Lesson" });

test.describe("the first visit", () => {
  test.use({ firstVisit: true });

  test("begins with a cluster to break, and ends with a choice", { tag: "@main" }, async ({ page }) => {
    await page.goto("./");
    await playIntroduction(page);
    await page.getByRole("button", { name: "Why does that work?" }).click();
    await expect(card(page)).toContainText("Lesson 2 of 45");
    // The page knows its visitor now.
    await page.goto("./");
    await expect(page.getByRole("button", { name: "Pause" })).toBeVisible();
  });

  test("works with the keyboard alone, and can be skipped at once", async ({ page }) => {
    await page.goto("./");
    await expect(page.getByRole("button", { name: "Crash S1" })).toBeVisible();
    await page.keyboard.press("Enter");
    await expect(page.getByRole("heading", { name: "Which store will take over?" })).toBeVisible();
    await expect(card(page).getByRole("status")).toContainText("The first store with a full ring");
    await page.keyboard.press("2");
    await expect(card(page).getByRole("status")).toContainText(/Your answer is wrong\.\s+Another store.s ring was full first\./);
    await page.getByRole("button", { name: "Skip" }).press("Enter");
    await expect(page.getByRole("button", { name: "Pause" })).toBeVisible();
    await page.reload();
    await expect(page.getByRole("button", { name: "Pause" })).toBeVisible();
  });
});

/** Plays a lesson to its end. The reader knows no answer, and skips the task. */
async function finish(page: Page, press: (button: Locator) => Promise<void>, check: () => Promise<void> = async () => {}): Promise<void> {
  const button = (name: string | RegExp) => card(page).getByRole("button", { name, exact: true });
  const dots = page.getByRole("list", { name: /^Step \d+ of \d+$/ });
  await expect(dots).toBeVisible();
  // The text can be read before the cluster is there.
  await expect(button(/^(Next|Skip ahead)$/)).toBeEnabled();
  const steps = await dots.getByRole("listitem").count();
  for (let step = 1; step <= steps; step++) {
    await expect(page.getByRole("list", { name: `Step ${step} of ${steps}`, exact: true })).toBeVisible();
    await skipAhead(button("Skip ahead"));
    if (await button("I don’t know").isVisible()) await button("I don’t know").press("Enter");
    await check();
    await read(page);
    if (step < steps) await press(button(/^(Next|Skip the task)$/));
  }
  await expect(button("Next lesson")).toBeVisible();
}

test("a lesson is played with the mouse, and stays finished", { tag: "@main" }, async ({ page }) => {
  await page.goto("./");
  await page.getByRole("button", { name: "Learn", exact: true }).click();
  await page.getByRole("list", { name: "Lessons" }).getByRole("button", { name: /^2 When is a write really done/ }).click();
  await expect(card(page)).toContainText("Lesson 2 of 45");
  const solveTask = async (): Promise<void> => {
    if (!(await card(page).getByRole("region", { name: "Task" }).isVisible())) return;
    for (const name of ["partition S3 S4", "put a 1"]) await card(page).getByRole("button", { name, exact: true }).click();
    await expect(card(page)).toContainText("Solved with 2 commands.");
  };
  await finish(page, (button) => button.click(), solveTask);
  await card(page).getByRole("button", { name: "All lessons" }).click();
  await page.reload();
  const item = page.getByRole("button", { name: /^2 When is a write really done/ });
  await expect(item.getByLabel("Finished")).toBeVisible();
});

test("a lesson is played with the keys of a presenter's remote", async ({ page }) => {
  await page.goto("./#learn/03-network-splits");
  await expect(card(page)).toContainText("Lesson 3 of 45");
  await finish(page, (button) => button.press("PageDown"));
  const steps = await page.getByRole("list", { name: /^Step \d+ of/ }).getByRole("listitem").count();
  await page.keyboard.press("PageUp");
  await expect(page.getByRole("list", { name: `Step ${steps - 1} of ${steps}` })).toBeVisible();
});

test.describe("on a phone", () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });

  test("the stage, the sentence and the way on are on one screen", async ({ page }) => {
    await page.goto("./#learn/01-leader-crashes");
    await expect(card(page)).toContainText("Lesson 1 of 45");
    await finish(
      page,
      (button) => button.tap(),
      async () => {
        await expect(card(page).getByRole("button", { name: /^(Next|Skip)/ })).toBeInViewport();
        await expect(page.getByRole("button", { name: /^S1 on the stage/ })).toBeInViewport({ ratio: 0.9 });
        expect(await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth)).toBeLessThanOrEqual(0);
      },
    );
  });
});

test.describe("with a finger", () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });

  test("a lost task says why, starts again, and is solved without typing", async ({ page }) => {
    await page.goto("./#learn/28-advance/9");
    const task = card(page).getByRole("region", { name: "Task" });
    const tap = async (...names: string[]): Promise<void> => {
      for (const name of names) await task.getByRole("button", { name, exact: true }).tap();
    };
    await tap("crash S3 before sync", "heal");
    await expect(page.getByText("Healing has cancelled the scheduled crash of S3.")).toBeInViewport();
    await tap("wait");
    await expect(task.getByRole("status")).toContainText("This attempt is lost. S3 has synced the batch");
    await tap("Start the task again", "crash S3 before sync", "repair", "wait");
    await expect(task.getByRole("status")).toContainText("A store has crashed.");
    await tap("restart S3");
    await expect(task.getByRole("status")).toHaveText("Solved with 3 commands.");
  });

  test("the card leaves the command line of a task free, or has a button that leads to it", async ({ page }) => {
    await page.goto("./#learn/03-network-splits/9");
    await expect(card(page).getByRole("button", { name: "repair" })).toBeEnabled();
    const gap = async (): Promise<number> => {
      const field = (await page.getByRole("textbox", { name: "Command" }).boundingBox())!;
      return (await card(page).boundingBox())!.y - field.y - field.height;
    };
    await expect.poll(gap).toBeGreaterThanOrEqual(0);

    // On a lower screen, the logs take its place until the reader wants to type.
    await page.setViewportSize({ width: 390, height: 664 });
    await expect.poll(gap).toBeLessThan(0);
    await card(page).getByRole("button", { name: "Type…" }).tap();
    await expect(page.getByRole("textbox", { name: "Command" })).toBeFocused();
    await expect.poll(gap).toBeGreaterThanOrEqual(0);
  });

  test("a prediction gets its verdict beside the picture, and its words lead to the picture", async ({ page }) => {
    await page.goto("./#learn/12-figure-8/4");
    const answer = card(page).getByRole("button", { name: /^Yes, three of five/ });
    await expect(card(page).locator('h3 [data-mention="value Oslo"]')).toBeVisible();
    await expect(card(page).getByRole("img", { name: "Right answer" })).toHaveCount(0);
    await answer.tap();
    const verdict = card(page).getByRole("status");
    await expect(verdict).toContainText(/Your answer is wrong.*The right answer is: No, S5 could come back/s);
    await expect(card(page).getByRole("button", { name: /^No, S5 could.*Right answer$/ })).toBeVisible();
    const store = page.getByRole("button", { name: /^S5 on the stage/ });
    for (const part of [verdict, store, card(page).getByRole("button", { name: "Next" })]) await expect(part).toBeInViewport({ ratio: 0.9 });
    expect(await violations(page)).toEqual([]);
    const words = card(page).locator('[data-mention="S5"]');
    await words.last().tap();
    await expect(words.first()).toHaveCSS("outline-style", "solid");
    await card(page).getByRole("button", { name: "Back", exact: true }).focus();
    await expect(words.first()).toHaveCSS("outline-style", "none");
    await store.focus();
    await expect(words.first()).toHaveCSS("outline-style", "solid");
  });
});

test("a task is solved by the learner's own commands, within its rules", async ({ playground, page }) => {
  await page.goto("./#learn/challenge-01-two-leaders");
  await expect(card(page)).toContainText("Challenge");
  await expect(card(page).getByRole("button", { name: "Hint" })).toBeVisible();
  expect(await violations(page)).toEqual([]);
  await expect(card(page).getByRole("button", { name: "Next lesson" })).toBeVisible();
  await playground.send("partition S1");
  await expect(card(page)).toContainText("Solved with 1 command");
});

test("with the largest text on a projector, a question shows all its answers", async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.addInitScript(() => localStorage.setItem("raftplay", JSON.stringify({ textSize: "largest" })));
  await page.goto("./#learn/12-figure-8/4");
  await expect(page.locator("html")).toHaveAttribute("data-text", "largest");
  await expect(card(page).getByRole("region", { name: "Prediction" })).toBeInViewport({ ratio: 1 });
});

test("a link to a lesson that does not exist leads to the list, with a sentence", async ({ page }) => {
  await page.goto("./#learn/99-nothing");
  await expect(page.getByRole("alert")).toHaveText('There is no lesson "99-nothing". Choose one from the list.');
  await expect(page.getByRole("list", { name: "Lessons" })).toBeVisible();
});

test("a lesson that was added after the list was loaded opens without a reload", async ({ page }) => {
  const earlierList = readFileSync("public/lessons/en/README.md", "utf8").replace(/^.*05-tie\.md.*\n/gm, "");
  await page.route("**/lessons/en/README.md", (route) => route.fulfill({ body: earlierList }));
  await page.goto("./#learn");
  await expect(page.getByRole("list", { name: "Lessons" })).toBeVisible();
  await page.unroute("**/lessons/en/README.md");
  await page.evaluate(() => (location.hash = "#learn/05-tie"));
  await expect(card(page)).toBeVisible();
});

test("a mistake in a lesson is reported with its line", async ({ page }) => {
  await page.route("**/lessons/en/02-write-done.md", (route) => route.fulfill({ body: "# Nothing" }));
  await page.goto("./#learn/02-write-done");
  await expect(page.getByRole("alert")).toHaveText("Line 1 of the lesson: Below the title, say in one sentence what the reader will see.");
});

test("a teacher's file looks as on GitHub, and is checked", async ({ page }) => {
  const text = "# Wer führt?\n\nPromise.\n\n```scene\nseed 68\nuntil S1 leads\n```\n\n![A dot](img/dot.svg) <b>x</b> [no](javascript:alert(1)) [the tie](05-tie.md#2)\n\n| a |\n|---|\n| 1 |\n\n***\n\nText\n\n```\ncrash S9\n```\n";
  await page.goto("./#learn");
  await page.locator("input[accept^='.md']").setInputFiles([
    { name: "dot.svg", mimeType: "image/svg+xml", buffer: Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>') },
    { name: "Week 3.md", mimeType: "text/markdown", buffer: Buffer.from(`\ufeff${text}`, "utf16le") },
  ]);
  await expect(card(page).getByRole("heading", { name: "Wer führt?" })).toBeVisible();
  await expect(card(page).getByRole("img", { name: "A dot" })).toHaveJSProperty("naturalWidth", 9);
  await expect(card(page).getByRole("cell")).toHaveText("1");
  await expect(card(page)).toContainText("<b>x</b> [no](javascript:alert(1)) the tie");
  await expect(card(page).getByRole("status")).toContainText(/one mistake\s*Line 21: /);
  expect(await violations(page)).toEqual([]);
  await page.route("**/img/dot.svg", (route) => route.fulfill({ body: "no image" }));
  const corrected = await page.evaluateHandle((text) => {
    const data = new DataTransfer();
    data.items.add(new File([text], "Week 3.md"));
    return data;
  }, text.replace("S9", "S2"));
  await card(page).dispatchEvent("drop", { dataTransfer: corrected });
  await expect(card(page).getByRole("status")).toContainText("without a mistake");
  await expect(card(page)).toContainText("A dot <b>");
  await card(page).getByRole("link", { name: "the tie" }).click();
  await expect(card(page)).toContainText("Lesson 5 of 45");
  await expect.poll(() => page.workers().length).toBe(1);
});

test("a teacher's lesson of another revision plays, and the page says once what is affected", async ({ page, playground }) => {
  await page.goto("./#learn");
  await page.getByRole("list", { name: "Lessons" }).waitFor();
  const scene = "```scene\nrevision 0.3\nseed 68\nuntil a store asks for votes\n1 ms\ndrop 2\ndrop 9999\n```";
  await drop(page, [{ name: "old.md", text: `# Old\n\nA promise.\n\n${scene}\n\nFirst.` }]);
  await expect(page.getByText("may go differently")).toHaveCount(1);
  await expect(playground.notices).toContainText("2 commands are affected");
  await expect(playground.notices.getByRole("listitem")).toHaveText([/Line 10 .*“drop 2” now applies to this message/, /Line 11 .*9999/]);
});

test("of the scene of a teacher's lesson, only the end is shown", async ({ page }) => {
  await page.goto("./#learn");
  await page.getByRole("list", { name: "Lessons" }).waitFor();
  const shown = await page.evaluateHandle(() => {
    const labels = new Set<string>();
    new MutationObserver(() => {
      const label = document.querySelector('[aria-label^="S2 on the stage"]')?.getAttribute("aria-label");
      if (label) labels.add(label);
    }).observe(document.body, { subtree: true, childList: true, attributes: true });
    return labels;
  });
  const scene = ["```scene", "seed 1", "stores 3", "5 s", "crash S2", "5 s", "```"].join("\n");
  await drop(page, [{ name: "down.md", text: `# Down\n\nA store is down.\n\n${scene}\n\nS2 is down.\n` }]);
  await expect(page.getByLabel("S2 on the stage, down")).toBeVisible();
  expect(await shown.evaluate((labels) => [...labels])).toEqual(["S2 on the stage, down, term 1"]);
});
