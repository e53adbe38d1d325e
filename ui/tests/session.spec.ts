import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect, test } from "./playground";
import { storedSoFar } from "./storedSoFar";

/** Runs in the page. From then on, no write to IndexedDB is ever finished. */
function dropWrites(): void {
  IDBObjectStore.prototype.put = function () {
    return Object.create(IDBRequest.prototype, { addEventListener: { value() {} } }) as IDBRequest;
  };
}

test("a run, its position and its responses are there again after a reload", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.run("put city Kyoto", "ok");
  await playground.order("partition S1 S2");
  await playground.tab("Faults");
  await expect(page.getByRole("list", { name: "Faults" })).toContainText("Partition: S1, S2 | S3, S4, S5");
  const position = () => page.getByText(/^event /).textContent();
  let where = await position();
  for (let steps = 0; steps < 2; steps++) {
    await playground.button("Next event").click();
    await expect.poll(position).not.toBe(where);
    where = await position();
  }
  await page.reload();
  await expect(playground.button("Play")).toBeVisible();
  await expect.poll(position).toBe(where);
  await expect(playground.newest()).toContainText(/put city Kyoto\s*ok/);
  await expect(page.getByRole("list", { name: "Faults" })).toContainText("Partition: S1, S2 | S3, S4, S5");
  // A run that plays continues to play.
  await playground.button("Play").click();
  await expect(playground.button("Pause")).toBeVisible();
  await page.reload();
  await expect(playground.button("Pause")).toBeVisible();
});

test("branches that were made just before a reload are kept, also just after another one", async ({ playground, page }) => {
  await playground.open();
  await playground.until("a store leads");
  await expect.poll(async () => (await storedSoFar(page)).runs).toHaveLength(1);
  for (const [i, store] of ["S4", "S5"].entries()) {
    // A busy browser may drop what a page has written to IndexedDB just before it ends.
    await page.evaluate(dropWrites);
    await playground.until("0.1 s pass");
    await playground.button("First event").click();
    await playground.order(`crash ${store}`);
    await page.reload();
    await expect(playground.button("Branches")).toHaveText(`${i + 2}`);
  }
  await playground.button("Branches").click();
  await page.evaluate(dropWrites);
  await page.getByRole("button", { name: /^The first run/ }).click();
  await expect(playground.leader()).toHaveCount(1);
  await page.reload();
  await expect(playground.button("Branches")).toHaveText("3");
  await expect(playground.leader()).toHaveCount(1);
});

test("after a reload in the past, Try both continues into a future whose events were not stored", async ({ playground, page }) => {
  await page.addInitScript(() => (IDBTransaction.prototype.commit = IDBTransaction.prototype.abort));
  await playground.open();
  await playground.until("0.1 s pass");
  await playground.button("First event").click();
  await playground.order("crash S4");
  await playground.until("a store leads");
  await playground.button("First event").click();
  await page.getByText(/^event 1 of /).waitFor();
  await page.reload();
  await page.getByText(/^event 1 of [\d,]{2,}/).waitFor();
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  const same = page.getByText("Both runs are the same so far.");
  await same.waitFor();
  await playground.until("a store leads");
  await expect(page.getByRole("region", { name: "The other run" }).getByRole("button", { name: /^S\d.*, leader/ })).toBeVisible();
  await expect(same).toBeVisible();
});

test("the browser asks before a run is lost that it cannot save", async ({ playground, page }) => {
  await page.addInitScript(() => {
    Storage.prototype.setItem = IDBObjectStore.prototype.put = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await playground.open();
  await playground.order("crash S5");
  await playground.tab("Faults");
  await expect(page.getByRole("list", { name: "Faults" })).toContainText("S5");
  const asked = page.waitForEvent("dialog");
  const leaving = page.close({ runBeforeUnload: true });
  const dialog = await asked;
  expect(dialog.type()).toBe("beforeunload");
  await dialog.accept();
  await leaving;
});

test("the list of faults shows all of them, and says how many there are", async ({ playground, page }) => {
  await playground.open();
  for (const [a, b] of ["14", "15", "23", "24"]) await playground.order(`cut S${a} S${b}`);
  await expect(page.getByRole("tab", { name: "Faults" })).toHaveText("Faults 4");
  await playground.tab("Faults");
  const faults = page.getByRole("list", { name: "Faults" });
  await expect(faults).not.toContainText("connect");
  for (const stores of ["S1 and S4", "S1 and S5", "S2 and S3", "S2 and S4"]) await expect(faults.getByText(`${stores} cannot reach each other`)).toBeInViewport();
});

test("a run and a recording open in each other's dialog, however they were saved", async ({ playground, page }) => {
  const { cases } = JSON.parse(readFileSync("../internal/files/input/testdata/cases.json", "utf8")) as {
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
  await playground.badge("From logs: saved").click();

  const run = readFileSync("../core/session/testdata/version-0.1.0/late.json", "utf8");
  await page.getByRole("button", { name: /^Open/ }).click();
  await choose(gzipSync(Buffer.from(`\ufeff\r\n${run}`, "utf16le")));
  await expect(page.getByText("This run was made by another version of raftplay")).toBeVisible();
  await expect(page.getByRole("dialog")).toBeHidden();
});
