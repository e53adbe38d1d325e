/** What people type, and what their browsers do to the page. The parsers have unit tests. */
import type { Page } from "@playwright/test";
import { read } from "./clock";
import { expect, test } from "./playground";

/** Waits until the page has loaded its adaptations to the browser. */
async function adapted(page: Page): Promise<void> {
  await expect(page.locator(".mono").first()).toHaveAttribute("translate", "no");
}

test("the command line offers what a near miss means, and leaves an input method its keys", async ({ playground, page }) => {
  await playground.open();
  await adapted(page);
  await playground.send("kill s1");
  await playground.button("crash S1").waitFor();
  await expect(playground.command).toHaveValue("kill s1");
  await page.keyboard.press("Enter");
  await playground.store(/^S1, down/).waitFor();

  await page.keyboard.type("kill s2\ncrash S3\nput a “b c”\n");
  await expect(playground.newest()).toContainText('put a "b c"');
  await expect(playground.store(/, down/)).toHaveText([/S1/, /S3/]);
  for (let i = 0; i < 3; i++) await page.keyboard.press("ArrowUp");
  await expect(playground.command).toHaveValue("kill s2");

  for (const composing of [{ isComposing: true }, { keyCode: 229 }]) {
    for (const key of ["ArrowUp", "Escape"]) await playground.command.dispatchEvent("keydown", { key, ...composing });
  }
  await expect(playground.command).toHaveValue("kill s2");
  await expect(playground.command).toBeFocused();
  const sendsForm = (field: HTMLElement): boolean =>
    field.dispatchEvent(new KeyboardEvent("keydown", { key: "Enter", keyCode: 229, bubbles: true, cancelable: true }));
  expect(await playground.command.evaluate(sendsForm), "Safari's Enter at the end of a composition").toBe(false);
});

/** Translates as Chrome does, now and after each change: it replaces each text with elements. The new language has ¡ around each text. */
function translate(): void {
  const translateAll = (): void => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const texts: Text[] = [];
    while (walker.nextNode()) texts.push(walker.currentNode as Text);
    for (const text of texts) {
      if (!text.data.trim() || !text.parentElement!.translate || text.parentElement!.closest("font")) continue;
      text.before(Object.assign(document.createElement("font"), { textContent: `¡${text.data}¡` }));
      text.remove();
    }
    requestAnimationFrame(translateAll);
  };
  translateAll();
}

test("a translated page stays current, and its commands stay as they are", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await adapted(page);
  await playground.selectStore("S1");
  const title = playground.panel.getByRole("heading").first();
  await page.evaluate(translate);
  await expect(title).toContainText(/¡.*leader/);
  await playground.order("put city Kyoto");
  await playground.order("crash S1");
  await expect(title).toContainText(/¡.*down/);
  await expect(title).not.toContainText("leader");
  await expect(playground.newest().getByRole("button").first()).toHaveText("put city Kyoto");

  await page.evaluate(() => (location.hash = "learn/12-figure-8"));
  await page.getByRole("list", { name: /^Step 1 of/ }).waitFor();
  const lesson = page.getByRole("region", { name: "Lesson", exact: true });
  const first = await lesson
    .getByRole("paragraph")
    .filter({ hasText: /^¡.*Oslo/ })
    .last()
    .innerText();
  await expect(lesson.getByRole("button", { name: "¡Next¡" })).toBeEnabled();
  await lesson.getByRole("heading").first().click();
  await read(page);
  await page.keyboard.press("PageDown");
  await expect(lesson).toContainText("¡The other three know nothing about");
  await expect(lesson).not.toContainText(first);
});

test("with forced colours, sliders, steps and choices are visible", async ({ playground, page }) => {
  await page.emulateMedia({ forcedColors: "active" });
  await playground.open();
  await adapted(page);
  const slider = page.getByRole("slider", { name: "Speed" });
  const shown = await slider.screenshot();
  await slider.evaluate((input) => (input.style.opacity = "0"));
  expect(shown.equals(await slider.screenshot()), "the slider is invisible").toBe(false);
  for (const chosen of [playground.button("Playground"), page.getByText("What matters")])
    await expect(chosen).toHaveCSS("forced-color-adjust", "none");
  await page.evaluate(() => (location.hash = "learn/12-figure-8"));
  const dots = page.getByRole("list", { name: /^Step 1 of/ }).getByRole("listitem");
  await expect(dots.last()).toHaveCSS("background-color", "rgb(0, 0, 0)");
  await expect(dots.first()).toHaveCSS("background-color", "rgb(255, 255, 255)");
});

test("a browser without popovers is told which version it needs", async ({ page }) => {
  await page.addInitScript(() => Reflect.deleteProperty(HTMLElement.prototype, "showPopover"));
  await page.goto("./");
  await expect(page.getByRole("alert")).toContainText("too old: the page needs Safari or iOS 17");
});
