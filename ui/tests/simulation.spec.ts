import { readFileSync } from "node:fs";
import { execFileSync } from "node:child_process";
import { whileTimePasses } from "./clock";
import { expect, test } from "./playground";

test("a killed worker is replaced and replayed to where it was", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.run("put city Kyoto", "ok");
  const where = await page.getByText(/^event /).textContent();
  const [worker] = page.workers();
  await worker.evaluate(() => self.close()).catch(() => {});
  await playground.button("Play").click();
  await expect(page.getByText("It was replayed to the same event")).toBeVisible();
  await expect(playground.answers).toContainText(/put city Kyoto\s*ok/);
  await playground.pause();
  await expect(page.getByText(/^event /)).toHaveText(where!);
  await playground.run("get city", /get city\s*Kyoto/);
});

test("a worker killed during playback continues playing", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.setSpeed(7);
  await playground.button("Play").click();
  await playground.button("Pause").waitFor();
  const [worker] = page.workers();
  await worker.evaluate(() => self.close()).catch(() => {});
  await expect(page.getByText("It was replayed to the same event")).toBeVisible();
  await expect(playground.button("Pause")).toBeVisible();
  const position = page.getByText(/^event /);
  const before = await position.innerText();
  await whileTimePasses(page, () => expect(position).not.toHaveText(before));
});

test("a share link leads to the same event, and its hash is the run's", { tag: "@main" }, async ({ playground, page, context }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.order("put city Kyoto");
  await playground.send(`crash ${leader}`);
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${leader}, down`) })).toBeVisible();
  await playground.button("Share").click();
  const hash = page.getByTestId("run-hash");
  await expect(page.getByRole("dialog").getByRole("textbox").first()).toHaveAccessibleName("Link");
  await expect(hash).toBeHidden();
  await page.getByText("Check that two runs are identical").click();
  await expect(hash).toBeVisible();
  await expect(hash).toHaveText(/^[0-9a-f]{64}$/);
  const field = page.getByRole("textbox", { name: "Link" });
  const linkWithoutNote = await field.inputValue();
  await page.getByRole("textbox", { name: "Note" }).fill("look at <b>S3</b>");
  await expect(field).not.toHaveValue(linkWithoutNote);
  const link = await field.inputValue();
  const downloading = page.waitForEvent("download");
  await playground.button("Export run").click();
  const file = await (await downloading).path();
  const exported = JSON.parse(readFileSync(file, "utf8"));
  expect(exported.actions).toHaveLength(2);
  expect(exported.note).toBe("look at <b>S3</b>");

  const other = await context.newPage();
  await other.goto(link);
  await expect(other.getByRole("list", { name: "Stores" }).getByRole("listitem", { name: new RegExp(`^${leader}, down`) })).toBeVisible();
  // It is paused at the shared event.
  await expect(other.getByRole("button", { name: "Play", exact: true })).toBeVisible();
  const note = other.getByText("Note from the sender: “look at <b>S3</b>”");
  await expect(note).toBeVisible();
  await other.reload();
  await expect(note).toBeVisible();
  await other.close();

  const output = JSON.parse(execFileSync("../bin/raftplay", ["sim", "run", "--actions", file, "--json"], { encoding: "utf8" }));
  expect(output.hash).toBe(await hash.textContent());
});

test("a link and an exported run of an older version open, and the page says so", async ({ playground, page }) => {
  await page.goto(
    "./#run=4-I00DPUM9BNSS0T0uVwEWCREuRY0MsmwCzBr8CowejBFdDAosTOsWAOo0CHuhYbxwt2gQXyBgembWSSYvNi4WAUYJTi4vASuN-kosXEwSKlCGErSXIwColyMXEwCvEr8XKxJGeWVAqxelfml-RLcXFkC-yZZanFxMEspQBhK0lwMAqJgJXzKfFAlbP4F-fkS_FwbGUSmHX3LbMRSL0Mx2JmgY1rfrIoCXEwCfGBdXBwsUF0KKxm1ljT9IfFgB0A",
  );
  const made = "This run was made by another version of raftplay, and may go differently in this one.";
  await expect(page.getByText(made)).toBeVisible();
  await expect(playground.answers).toContainText(/get city/);

  // With another latency, the run has other messages, as after a fix, and one that it releases is gone.
  const run = JSON.parse(readFileSync("../core/session/testdata/version-0.1.0/late.json").toString()) as { config: { network: object } };
  run.config.network = { latencyMicros: "23000", jitterMicros: "5000" };
  await playground.button("Share").click();
  const file = { name: "run.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify(run)) };
  await page.locator("input[type=file]").setInputFiles(file);
  await expect(playground.notices).toContainText("“release 29” was skipped. Message 29 is no longer in flight.");
  await expect(playground.notices).toContainText(/“release \d+” now applies to this message: /);
  await expect(page.getByText(made)).toHaveCount(1);

  await page.keyboard.press("Escape");
  await playground.order("crash S2");
  await expect(playground.store(/^S2, down/)).toBeVisible();

  // The migrated run is one of this revision.
  await page.reload();
  await expect(playground.store(/^S2, down/)).toBeVisible();
  await expect(playground.notices.getByText(/another version|skipped/)).toHaveCount(0);
});

test("a truncated link is reported in a sentence, and the default run starts", async ({ playground, page }) => {
  await playground.open("#run=Y2RgYGBg");
  await expect(page.getByRole("alert")).toContainText("starts the default run");
  await expect(playground.button("New run")).toHaveAccessibleDescription(/seed 68\./);
  await playground.elect();
});

test.describe("without the core", () => {
  test.use({ firstVisit: true, expectedErrors: /status of 404/ });

  test("a wasm file that fails to load is reported in a sentence", async ({ page }) => {
    await page.route(/\.wasm/, (route) => route.fulfill({ status: 404, body: "" }));
    await page.goto("./");
    // After the introduction, and on a later visit.
    await page.getByRole("button", { name: "Skip" }).click();
    await expect(page.getByRole("alert")).toContainText("could not be loaded");
    await page.evaluate(() => localStorage.setItem("raftplay", "{}"));
    await page.reload();
    await expect(page.getByRole("alert")).toContainText("could not be loaded");
    await expect(page.getByRole("button", { name: "Tick" })).toBeDisabled();
  });

  test("a browser without WebAssembly is reported in a sentence", async ({ page }) => {
    await page.addInitScript(() => Reflect.deleteProperty(globalThis, "WebAssembly"));
    await page.goto("./");
    await page.getByRole("button", { name: "Skip" }).click();
    await expect(page.getByRole("alert")).toContainText("has no WebAssembly");
  });
});

test("a run that asks for too much is refused, and the current one continues", async ({ playground, page }) => {
  await playground.open();
  await playground.order("put city Kyoto");
  const where = await page.getByText(/^event /).textContent();
  const { config } = JSON.parse(readFileSync("../server/raftplay/testdata/version-0.4.0-b97bfa60/run.json", "utf8")) as { config: object };
  for (const [asked, limit] of [
    [{ nowMicros: "31536000000000", byTime: true }, "at most 1,000 hours"],
    [{ steps: "1000000000000000" }, "at most 2,000,000,000 steps"],
    [{ steps: "1000000000", nowMicros: "60000000" }, "do not fit into its time"],
  ] as const) {
    await playground.button("Share").click();
    const file = { name: "run.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify({ config, ...asked })) };
    await page.locator("input[type=file]").setInputFiles(file);
    await expect(page.getByRole("alert")).toContainText(limit);
    await expect(page.getByText(/^event /)).toHaveText(where!);
    await expect(playground.events).toContainText("put city Kyoto");
    await expect(playground.answers).toContainText("put city Kyoto");
  }
});

test("opening a long run can be stopped, and the previous one restored", async ({ playground, page }) => {
  await playground.open();
  await playground.order("put city Kyoto");
  const { config } = JSON.parse(readFileSync("../core/session/testdata/version-0.1.0/late.json").toString()) as { config: object };
  await playground.button("Share").click();
  const run = { config, nowMicros: "3600000000000", byTime: true };
  await page.locator("input[type=file]").setInputFiles({ name: "run.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify(run)) });
  await page.keyboard.press("Escape");
  await playground.button("Stop here").click();
  await expect(playground.answers).toBeHidden();
  await page.goBack();
  await expect(playground.answers).toContainText("put city Kyoto");
});

test("a run that is stopped while it is migrated does not replace the open one", async ({ playground, page }) => {
  await playground.open();
  await playground.order("put city Kyoto");
  const { config } = JSON.parse(readFileSync("../core/session/testdata/version-0.1.0/late.json").toString()) as { config: object };
  await playground.button("Share").click();
  const run = { config, actions: [{ atMicros: "3600000000000", byTime: true, crashStore: { storeId: "1" } }] };
  await page.locator("input[type=file]").setInputFiles({ name: "run.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify(run)) });
  await page.keyboard.press("Escape");
  await playground.button("Stop here").click();
  await expect(page.getByText("The run was not opened, because you stopped it")).toBeVisible();
  await expect(playground.answers).toContainText("put city Kyoto");
});
