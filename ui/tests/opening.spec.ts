import type { Page, Route } from "@playwright/test";
import { expect, test, violations } from "./playground";

/** Returns the requests for the core, which the test has to answer. */
async function holdCore(page: Page): Promise<Route[]> {
  const held: Route[] = [];
  await page.route(/raftplay-.*\.wasm$/, (route) => void held.push(route));
  return held;
}

test.describe("the first minute", () => {
  test.use({ firstVisit: true });

  test("takes clicks before the core has arrived, and a typed command waits for it", async ({ page, playground }) => {
    const held = await holdCore(page);
    await page.goto("./");
    await playground.button("Crash S1").click();
    await page.getByRole("heading", { name: "Which store will take over?" }).waitFor();
    await page.getByRole("button", { name: /^S3 on the stage/ }).click();
    await playground.button("Next").click();
    await expect(page.getByRole("button", { name: /^S3 on the stage.*leader/ })).toBeVisible();
    await expect(playground.command).toHaveValue("get city");
    await expect(page.getByRole("progressbar")).toHaveCount(0);
    await playground.command.press("Enter");
    await expect(page.getByRole("progressbar", { name: /download/ })).toBeVisible();
    await playground.command.press("Enter");
    await expect(playground.command).toHaveValue("get city");
    expect(await violations(page)).toEqual([]);

    await held[0].continue();
    await expect(page.getByRole("heading", { name: /nothing was lost/ })).toBeVisible();
    await expect(playground.answers.getByRole("listitem").filter({ hasText: "get city" })).toHaveCount(1);
    await expect(page.getByRole("progressbar")).toHaveCount(0);
    expect(held).toHaveLength(1);
  });
});

test("the playground keeps a command while the download of the core fails and is repeated", async ({ page, playground }) => {
  const held = await holdCore(page);
  await page.goto("./");
  await expect(page.getByRole("progressbar", { name: /download/ })).toBeVisible();
  await playground.command.fill("put city Oslo");
  await playground.command.press("Enter");
  await held[0].fulfill({ contentType: "text/html", body: "<h1>Log in to use this network</h1>" });
  await expect(page.getByRole("alert")).toContainText("could not be loaded (the file is incomplete or damaged)");
  await expect(playground.command).toHaveValue("put city Oslo");
  await playground.button("Try again").press("Enter");
  await expect.poll(() => held.length).toBe(2);
  await held[1].continue();
  await expect(playground.answers).toContainText("Oslo");
  await expect(page.getByRole("alert")).toHaveCount(0);
});
