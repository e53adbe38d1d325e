import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect, test } from "./playground";

test("a run, its position and its responses are there again after a reload", async ({ playground, page }) => {
  await playground.open();
  await playground.setSpeed(9);
  await playground.leaderName();
  await playground.ask("put city Kyoto", "ok");
  await playground.pause();
  await playground.order("partition S1 S2");
  await expect(page.getByRole("list", { name: "Faults" })).toContainText("Partition: S1, S2 | S3, S4, S5");
  const position = () => page.getByText(/^event /).textContent();
  let where = await position();
  for (let steps = 0; steps < 2; steps++) {
    await playground.button("Next event").click();
    await expect.poll(position).not.toBe(where);
    where = await position();
  }
  await page.reload();
  await expect(page.getByText("Your run continues after the reload.")).toBeVisible();
  await expect(playground.button("Play")).toBeVisible();
  await expect.poll(position).toBe(where);
  await expect(playground.newest()).toContainText(/put city Kyoto\s*ok/);
  await expect(page.getByRole("list", { name: "Faults" })).toContainText("Partition: S1, S2 | S3, S4, S5");
  // A run that plays continues to play.
  await playground.button("Play").click();
  await expect(playground.button("Pause")).toBeVisible();
  await page.reload();
  await expect(playground.button("Pause")).toBeVisible();
  await playground.button("Start a new run").click();
  await expect(page.getByText(/ to cause a fault\.$/)).toBeVisible();
});

test("the browser asks before a run is lost that it cannot save", async ({ playground, page }) => {
  await page.addInitScript(() => {
    Storage.prototype.setItem = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await playground.open();
  await playground.order("crash S5");
  await expect(page.getByRole("list", { name: "Faults" })).toContainText("S5");
  const asked = page.waitForEvent("dialog");
  const leaving = page.close({ runBeforeUnload: true });
  const dialog = await asked;
  expect(dialog.type()).toBe("beforeunload");
  await dialog.accept();
  await leaving;
});

test("a new run starts without the faults, the selection and the zoom of the previous one", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.order("partition S1 S2");
  await playground.order("lose append-response");
  await playground.order("clock S3 2x");
  await playground.order("latency 50ms");
  await playground.stores.getByRole("button", { name: /^S3/ }).first().click();
  for (let i = 0; i < 3; i++) await playground.button("Zoom in").click();
  await playground.openNewRun();
  await page.getByRole("dialog", { name: "New run" }).getByRole("button", { name: "Start run" }).click();
  await expect(page.getByText(/ to cause a fault\.$/)).toBeVisible();
  await expect(page.getByRole("slider", { name: "latency" })).toHaveAttribute("aria-valuetext", /20 ms/);
  await expect(page.getByRole("heading", { name: /^Store 3/ })).toBeHidden();
  await playground.elect();
  await playground.button("Share").click();
  const hash = page.getByTestId("run-hash");
  await expect(hash).toHaveText(/^[0-9a-f]{64}$/, { timeout: 20_000 });
});

test("everything is still there after acting in the past and returning to the main branch", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  const before = await playground.listed();
  const diagram = page.getByRole("tabpanel", { name: "Messages" });
  await playground.button("First event").click();
  await expect(page.getByText("in the past: actions start a branch")).toBeVisible();
  await playground.order("crash S5");
  await expect.poll(() => playground.listed()).toBeLessThan(before);
  await playground.button("Branches").click();
  await page.getByRole("dialog", { name: "Branches" }).getByRole("button", { name: /^The first run/ }).click();
  await page.keyboard.press("Escape");
  // The branch is shown at its last event, which can be one that belongs to the same step as the one before.
  await expect.poll(() => playground.listed()).toBeGreaterThanOrEqual(before);
  await expect(diagram).toBeVisible();
});

for (const [button, dialog] of [
  ["Share", "Share this run"],
  ["Will it recover?", "Will it recover?"],
]) {
  test(`a run that was playing continues when "${dialog}" is closed`, async ({ playground, page }) => {
    await playground.open();
    await playground.leaderName();
    await playground.button(button).click();
    await expect(page.getByRole("dialog", { name: dialog })).toBeVisible();
    await expect(page.getByRole("button", { name: "Play", exact: true, includeHidden: true })).toBeAttached();
    await page.keyboard.press("Escape");
    await expect(playground.button("Pause")).toBeVisible();
    // One that was paused stays paused.
    await playground.pause();
    await playground.button(button).click();
    await expect(page.getByRole("dialog", { name: dialog })).toBeVisible();
    await page.keyboard.press("Escape");
    await page.waitForTimeout(300);
    await expect(playground.button("Play")).toBeVisible();
  });
}

test.describe("with panels that open when they are in use", () => {
  test.use({ calm: true });

  test("the list of faults shows all of them, and says how many there are", async ({ playground, page }) => {
    await playground.openPaused();
    for (const [a, b] of ["14", "15", "23", "24"]) await playground.order(`cut S${a} S${b}`);
    await expect(page.getByRole("heading", { name: "Faults · 4" })).toBeVisible();
    const faults = page.getByRole("list", { name: "Faults" });
    await expect(faults).not.toContainText("connect");
    for (const stores of ["S1 and S4", "S1 and S5", "S2 and S3", "S2 and S4"]) await expect(faults.getByText(`${stores} cannot reach each other`)).toBeInViewport();
  });
});

test("a run and a recording open in each other's dialog, however they were saved", async ({ playground, page }) => {
  const { cases } = JSON.parse(readFileSync("../server/internal/input/testdata/cases.json", "utf8")) as {
    cases: { name: string; file: string }[];
  };
  const choose = (buffer: Buffer) =>
    page.getByRole("dialog").locator("input[type=file]").first().setInputFiles({ name: "saved", mimeType: "", buffer });
  const chooseCase = (name: string) => choose(Buffer.from(cases.find((c) => c.name === name)!.file, "base64"));
  await playground.open();
  await playground.button("Share").click();
  await chooseCase("a backup");
  await expect(page.getByRole("alert")).toContainText("“raftplay ctl import” reads");
  await chooseCase("a recording in a zip");
  await expect(page.getByRole("region", { name: "Recording" })).toContainText("saved");

  const run = readFileSync("../core/session/testdata/version-0.1.0/late.json", "utf8");
  await page.getByRole("button", { name: /^Open/ }).click();
  await choose(gzipSync(Buffer.from(`\ufeff\r\n${run}`, "utf16le")));
  await expect(page.getByText("This run was made by version 0.1.0-dev of raftplay")).toBeVisible();
  await expect(page.getByRole("dialog")).toBeHidden();
});
