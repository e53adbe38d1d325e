/** Opening a run never replaces one, and the page says only what is true about its storage. randomWork.spec.ts combines these ways. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Page } from "@playwright/test";
import { whileTimePasses } from "./clock";
import { playIntroduction } from "./introduction";
import { drop, expect, Playground, test, violations } from "./playground";
import { storedSoFar } from "./storedSoFar";

const position = (page: Page): Promise<string | null> => page.getByText(/^event /).textContent();
const down = (store: string): RegExp => new RegExp(`^${store}, down`);

async function newRun(playground: Playground): Promise<void> {
  await playground.openNewRun();
  await playground.button("Start paused").click();
  await playground.page.getByText(/^event \d of \d$/).waitFor();
  await expect(playground.store(/, down/)).toHaveCount(0);
}

/** S4 crashes in the first branch, and S5 in the second. */
async function makeBranches(playground: Playground): Promise<void> {
  await playground.until("0.1 s pass");
  await playground.order("crash S4");
  await playground.button("First event").click();
  await playground.order("crash S5");
  await expect(playground.button("Branches")).toHaveText("2");
}

async function downloaded(page: Page, click: () => Promise<void>): Promise<string> {
  const saved = page.waitForEvent("download");
  await click();
  return readFileSync(await (await saved).path(), "utf8");
}

test("a run outlasts a find, a scene, given logs, a reload and a closed tab", async ({ page, playground, context }) => {
  await playground.open();
  await playground.order("put city Kyoto");
  await playground.order("crash S1");
  await playground.fromPageMenu("Can this happen?");
  await playground.button("Can a term end without a leader?").click();
  await page.getByText(/The find is a new/).waitFor();
  await playground.fromPageMenu("Scenes");
  await page.getByRole("button", { name: /^Split vote/ }).click();
  await expect(playground.sentence).toContainText("Two stores ask for votes");
  await playground.fromPageMenu("Enter logs");
  await playground.button("Figure 7").click();
  await playground.button("Start paused").click();
  await expect(playground.stores.getByRole("listitem")).toHaveCount(7);
  await page.reload();
  await expect(playground.stores.getByRole("listitem")).toHaveCount(7);
  await page.close();

  const later = new Playground(await context.newPage());
  await later.open();
  await later.page.reload();
  await expect(await later.yourRuns(), "only the run in which the user has acted").toHaveText([/put city Kyoto.*crash S1/]);
});

test("Back and Forward lead through the runs, each at its instant and with its branches", async ({ page, playground }) => {
  await playground.open();
  await makeBranches(playground);
  const where = await position(page);
  await newRun(playground);
  await playground.order("crash S2");
  await page.reload();
  await expect(playground.store(down("S2"))).toBeVisible();
  await page.goBack();
  await expect(playground.store(down("S5"))).toBeVisible();
  await expect(playground.button("Branches")).toHaveText("2");
  await expect.poll(() => position(page)).toBe(where);
  await page.goForward();
  await expect(playground.store(down("S2"))).toBeVisible();
});

test("a tab that crashes returns to the same instant", async ({ page, playground, context }) => {
  await playground.open();
  await makeBranches(playground);
  await expect.poll(() => storedSoFar(page)).toMatchObject({ runs: [{ branches: 2, actions: 2 }] });
  const where = await position(page);
  const crashed = page.waitForEvent("crash");
  void (await context.newCDPSession(page)).send("Page.crash").catch(() => {});
  await crashed;
  // Playwright cannot reload such a tab.
  const later = new Playground(await context.newPage());
  await later.open();
  await later.openFromYourRuns();
  await expect(later.store(down("S5"))).toBeVisible();
  await expect.poll(() => position(later.page)).toBe(where);
});

test("a run of several megabytes keeps its branches across a reload", async ({ page, playground }) => {
  await playground.open();
  const { config } = JSON.parse(
    await downloaded(page, async () => {
      await playground.button("Share").click();
      await playground.button("Export run").click();
    }),
  ) as { config: object };
  const put = { key: btoa("k"), value: btoa("v".repeat(60_000)) };
  const actions = Array.from({ length: 100 }, () => ({ propose: { storeId: "1", request: { requests: [{ put }] } } }));
  await drop(page, [{ name: "large.json", text: JSON.stringify({ config, actions, actionsDone: actions.length }) }]);
  await page.getByText(/^event \d{3,}/).waitFor();
  await playground.order("crash S4");
  await playground.button("First event").click();
  await playground.order("crash S5");
  await expect.poll(async () => (await storedSoFar(page)).runs.map(({ branches }) => branches)).toContain(2);
  await page.reload();
  await expect(playground.button("Branches")).toHaveText("2");
});

test("the other run of Try both is there again after a reload", async ({ page, playground }) => {
  await playground.open();
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  await page.getByRole("combobox", { name: "Commands go to" }).selectOption("To the other run");
  await playground.order("change rule commit-needs-all");
  await page.getByText("In the other run: The run was repeated").waitFor();
  await playground.order("crash S3");
  const inOther = page.getByRole("region", { name: "The other run", exact: true }).getByRole("button", { name: /^S3 on the stage, down/ });
  await expect(inOther).toBeAttached();
  await page.reload();
  await expect(inOther).toBeAttached();
});

test.describe("an action in the other run of Try both", () => {
  const branches = (page: Page) => page.getByRole("dialog", { name: "Branches" });

  test.beforeEach(async ({ page, playground }) => {
    await playground.open();
    await playground.order("crash S1");
    await playground.button("Branches").click();
    await playground.button("Try both").click();
    await page.getByRole("combobox", { name: "Commands go to" }).selectOption("To the other run");
    await playground.order("crash S2");
    await expect(playground.button("Branches")).toHaveText("2");
  });

  test("counts once, and continues its branch after a reload", async ({ page, playground }) => {
    await page.reload();
    await page.getByText("First difference").waitFor();
    await page.getByRole("combobox", { name: "Commands go to" }).selectOption("To the other run");
    await playground.order("crash S3");
    await playground.button("End the comparison").click();
    await expect(playground.button("End the comparison")).toBeHidden();
    await expect(await playground.yourRuns()).toHaveText([/^\s*crash S1, crash S2, crash S3\s.*2 branches/]);
  });

  test("outlasts the deletion of the branch as which it was kept", async ({ page, playground }) => {
    await playground.button("Branches").click();
    await branches(page)
      .getByRole("button", { name: /^Delete/ })
      .click();
    await page.keyboard.press("Escape");
    await playground.order("crash S3");
    await playground.button("End the comparison").click();
    await expect(playground.button("End the comparison")).toBeHidden();
    await expect(await playground.yourRuns()).toHaveText([/^\s*crash S1, crash S2, crash S3\s.*2 branches/]);
  });
});

test("a tab that only looks at a run makes no second one, and keeps its own instant", async ({ page, playground, context }) => {
  await playground.open();
  await makeBranches(playground);
  const where = await position(page);
  const second = new Playground(await context.newPage());
  await second.open();
  await second.openFromYourRuns();
  await expect(second.store(down("S5"))).toBeVisible();
  await second.until("0.1 s pass");
  await second.page.reload();
  await expect(second.store(down("S5"))).toBeVisible();
  await page.reload();
  await expect.poll(() => position(page)).toBe(where);
  await playground.order("crash S2");
  await expect.poll(async () => (await storedSoFar(page)).runs.map(({ actions }) => actions)).toContain(3);
  await expect(await playground.yourRuns()).toHaveText([/crash S4, crash S5, crash S2/]);
});

test("a row stands for the run as another tab has continued it", async ({ page, playground, context }) => {
  await playground.open();
  await playground.order("crash S1");
  const second = new Playground(await context.newPage());
  await second.open();
  await second.openFromYourRuns();
  await expect(second.store(down("S1"))).toBeVisible();
  await second.order("crash S2");
  await expect.poll(async () => (await storedSoFar(page)).runs.map(({ actions }) => actions)).toContain(2);
  const rows = await playground.yourRuns();
  await expect(rows).toHaveText([/crash S1, crash S2/]);
  await expect(rows).not.toContainText("On the stage");
  await playground.button("Duplicate").click();
  await rows.filter({ hasText: "Copy of" }).click();
  await expect(playground.store(down("S2"))).toBeVisible();
});

test("a run that is repeated under another rule, or continued from a comparison, is listed at once", async ({ page, playground }) => {
  await playground.open();
  await playground.order("crash S1");
  await playground.order("change rule commit-older-terms");
  await page.getByText("The run was repeated").waitFor();
  await expect(await playground.yourRuns()).toHaveText([/crash S1\s*On the stage.*rule/i, /crash S1/]);
  await page.keyboard.press("Escape");
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  await page.getByRole("combobox", { name: "Commands go to" }).selectOption("To the other run");
  await playground.order("change rule commit-needs-all");
  await page.getByText("In the other run: The run was repeated").waitFor();
  await playground.order("crash S3");
  await playground.button("Continue with this one").click();
  await page.getByText("The other run is open.").waitFor();
  await expect((await playground.yourRuns()).first()).toHaveText(/crash S1, crash S3\s*On the stage/);
});

test("a branch that is deleted during a comparison stays deleted", async ({ page, playground }) => {
  await playground.open();
  await makeBranches(playground);
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  await playground.button("End the comparison").waitFor();
  await playground.button("Branches").click();
  await page.getByRole("button", { name: /^Delete/ }).click();
  await page.keyboard.press("Escape");
  await playground.button("End the comparison").click();
  await expect(playground.button("End the comparison")).toBeHidden();
  await expect(await playground.yourRuns()).toHaveText([/^\s*crash S5\s*On the stage/]);
});

test("two tabs that act in the same run both keep their actions", async ({ playground, context }) => {
  await playground.open();
  await playground.order("crash S1");
  const second = new Playground(await context.newPage());
  await second.open();
  await second.openFromYourRuns();
  await expect(second.store(down("S1"))).toBeVisible();
  await second.order("crash S2");
  await playground.order("crash S3");
  await expect.poll(async () => (await storedSoFar(second.page)).runs.filter(({ actions }) => actions === 2)).toHaveLength(2);
  for (const [tab, store] of [
    [playground, "S3"],
    [second, "S2"],
  ] as const) {
    await tab.page.reload();
    await expect(tab.store(down(store))).toBeVisible();
    await expect(tab.store(/, down/)).toHaveCount(2);
  }
});

test("a run can be renamed, duplicated, deleted and restored, by keyboard", async ({ page, playground }) => {
  await playground.open();
  await makeBranches(playground);
  const rows = await playground.yourRuns();
  await expect(rows).toHaveText([/crash S4, crash S5.*2 branches/]);
  expect(await violations(page)).toEqual([]);
  await playground.button("Rename").press("Enter");
  await page.keyboard.type("<b>Mine</b>\n");
  await expect(rows).toBeFocused();
  await playground.button("Duplicate").press("Enter");
  await expect(rows).toHaveText([/^\s*Copy of <b>Mine<\/b>/, /^\s*<b>Mine<\/b>/]);
  await playground.button("Delete").last().press("Enter");
  await expect(playground.button("Undo")).toBeFocused();
  await page.keyboard.press("Enter");
  await expect(rows).toHaveCount(2);
  await playground.button("Delete").last().press("Enter");
  await expect(rows).toHaveCount(1);
  await page.reload();
  await playground.yourRuns();
  await expect(rows).toHaveText([/Copy of.*2 branches/]);
});

test("one file takes all runs to another browser, and adds nothing the second time", async ({ page, playground, otherBrowser }) => {
  await playground.open();
  await makeBranches(playground);
  await newRun(playground);
  await playground.order("crash S2");
  await playground.yourRuns();
  const text = await downloaded(page, () => playground.button("Save all your work as a file").click());

  const other = new Playground(await otherBrowser());
  await other.page.goto("./#learn");
  await other.page.getByRole("list", { name: "Lessons" }).waitFor();
  await drop(other.page, [{ name: "cut.json", text: text.slice(0, -9) }]);
  await expect(other.page.getByRole("alert")).toContainText("cut.json is incomplete or damaged");
  for (const said of ["2 pieces of work were added", "already has all the work"]) {
    await drop(other.page, [{ name: "saved (1).txt", text: `\ufeff${text}\r\n` }]);
    await expect(other.page.getByText(said)).toBeVisible();
  }
  const rows = other.page.getByRole("list", { name: "Your runs" }).locator("[aria-current]");
  await expect(rows).toHaveText([/crash S2/, /crash S4, crash S5/]);
  await rows.last().click();
  await expect(other.button("Branches")).toHaveText("2");
});

test("a later file brings a run's new name, and what is damaged in one harms nothing else", async ({ page, playground, otherBrowser }) => {
  const saveAll = () => downloaded(page, () => playground.button("Save all your work as a file").click());
  await playground.open();
  await makeBranches(playground);
  const own = await playground.yourRuns();
  const first = await saveAll();
  await playground.button("Rename").click();
  await page.keyboard.type("Mine\n");
  await expect(own).toHaveText([/Mine/]);
  const second = await saveAll();

  const other = new Playground(await otherBrowser());
  await other.page.goto("./#learn");
  await other.page.getByRole("list", { name: "Lessons" }).waitFor();
  await drop(other.page, [{ name: "first.json", text: first }]);
  await expect(other.store(down("S5"))).toBeVisible();
  const file = JSON.parse(second) as { work: { value: object; body: object }[] };
  const [run] = file.work;
  const labels = [
    [1, { name: {} }],
    [2, null],
  ];
  const odd = { ...run, stamp: "odd", changedMillis: 2, value: { ...run.value, name: {}, origin: [{}] }, body: { ...run.body, labels } };
  const broken = { ...run, stamp: "broken", changedMillis: 1, value: { ...run.value, name: "Broken" }, body: {} };
  await drop(other.page, [{ name: "second.json", text: JSON.stringify({ ...file, work: [run, odd, broken] }) }]);
  const rows = other.page.getByRole("list", { name: "Your runs" }).locator("[aria-current]");
  await expect(rows).toHaveCount(4);
  await expect(rows.filter({ hasText: "Mine" })).toHaveCount(1);
  await expect(rows.filter({ hasText: "object" })).toHaveCount(0);
  await rows.nth(2).click();
  await other.order("crash S2");
  await other.openFromYourRuns("Broken");
  await expect(other.notices).toContainText("it is damaged");
  await expect(other.store(down("S2"))).toBeVisible();
});

test("the deletion of an old run can be undone after another tab has started", async ({ page, playground, context }) => {
  await playground.open();
  await playground.order("crash S1");
  const rows = await playground.yourRuns();
  const file = JSON.parse(await downloaded(page, () => playground.button("Save all your work as a file").click())) as { work: object[] };
  await page.keyboard.press("Escape");
  const old = { ...file.work[0], stamp: "old", changedMillis: 1 };
  await drop(page, [{ name: "old.json", text: JSON.stringify({ ...file, work: [...file.work, old] }) }]);
  await expect(rows).toHaveCount(2);
  await playground.button("Delete").last().click();
  const second = new Playground(await context.newPage());
  await second.open();
  await expect(await second.yourRuns()).toHaveCount(1);
  await playground.button("Undo").click();
  await expect(rows).toHaveCount(2);
});

for (const [what, error, says] of [
  ["full", "QuotaExceededError", "storage is full"],
  ["refused", "SecurityError", "does not let the page store"],
]) {
  test(`if the storage is ${what}, the page says so, drops no run, and offers a file with all`, async ({ page, playground }) => {
    await playground.open();
    await playground.order("crash S1");
    await expect.poll(() => storedSoFar(page)).toMatchObject({ runs: [{ actions: 1 }] });
    await page.evaluate((name) => {
      IDBObjectStore.prototype.put = () => {
        throw new DOMException("", name);
      };
    }, error);
    await newRun(playground);
    await expect(playground.notices).not.toContainText("not saved");
    await playground.order("crash S2");
    await expect(playground.notices).toContainText(says);
    const text = await downloaded(page, () => playground.button("Save all your work as a file").click());
    expect((JSON.parse(text) as { work: object[] }).work).toHaveLength(2);
    await page.reload();
    await expect(await playground.yourRuns()).toHaveText([/crash S2/, /crash S1/]);
  });
}

test("a deletion makes room in a storage that is really full", async ({ page, playground, context, baseURL }) => {
  const devtools = await context.newCDPSession(page);
  await devtools.send("Storage.overrideQuotaForOrigin", { origin: new URL(baseURL!).origin, quotaSize: 6 << 20 });
  await playground.open();
  await playground.order("crash S1");
  await playground.yourRuns();
  const file = JSON.parse(await downloaded(page, () => playground.button("Save all your work as a file").click())) as {
    work: { body: object }[];
  };
  const [small] = file.work;
  const large = (id: string) => ({
    name: "work.json",
    text: JSON.stringify({
      ...file,
      work: [small, { ...small, id, stamp: id, body: { ...small.body, noise: randomBytes(2 << 20).toString("base64") } }],
    }),
  });
  await page.keyboard.press("Escape");
  const rows = page.getByRole("list", { name: "Your runs" }).locator("[aria-current]");
  // Two of them fit.
  for (let added = 0; added < 3; added++) {
    await drop(page, [large(`large${added}`)]);
    await expect(rows).toHaveCount(added + 2);
    await page.getByText("1 piece of work was added").waitFor();
  }
  await expect(playground.notices).toContainText("storage is full");
  // Of runs with the same time, the first that was added comes first.
  await page.getByRole("listitem").filter({ hasNotText: "On the stage" }).getByRole("button", { name: "Delete" }).first().click();
  await expect(page.getByRole("dialog").getByTestId("storage-note")).not.toContainText("full");
  await page.reload();
  await expect(await playground.yourRuns()).toHaveCount(3);
});

test("the page asks the browser to keep its data once there is some, and says what the answer was", async ({ page, playground }) => {
  await page.addInitScript(() => (StorageManager.prototype.persist = () => Promise.resolve(true)));
  await playground.open();
  await playground.yourRuns();
  await expect(page.getByTestId("storage-note")).toContainText("may delete it");
  await page.keyboard.press("Escape");
  await playground.order("crash S1");
  await playground.yourRuns();
  await expect(page.getByTestId("storage-note")).toContainText("keeps your work until you delete it");
});

test("Let me try things continues with the cluster of a lesson", async ({ page, playground }) => {
  await page.goto("./#learn/03-network-splits/2");
  await page.getByRole("heading", { name: "What will S1 do with the write?" }).waitFor();
  await expect(playground.button("I don’t know")).toBeEnabled();
  await playground.button("Let me try things").click();
  await playground.button("New run").waitFor();
  await expect(playground.answers).toContainText(/put city Kyoto\s*ok/);
  await playground.tab("Faults");
  await expect(playground.panel).toContainText("Partition: S1, S2 | S3, S4, S5");
  await page.goBack();
  await expect(page).toHaveURL(/#learn\/03-network-splits\/2$/);
});

test("the reader's own commands in a lesson are one run, which Let me try things continues", async ({ page, playground }) => {
  const wander = async (...stores: string[]): Promise<void> => {
    await expect(playground.button("I don’t know")).toBeEnabled();
    for (const store of stores) await playground.order(`crash ${store}`);
  };
  await page.goto("./#learn/03-network-splits/2");
  await wander("S4", "S5");
  await expect.poll(() => storedSoFar(page)).toMatchObject({ runs: [{ actions: 2 }] });
  await page.reload();
  await wander("S3");
  await playground.button("Let me try things").click();
  await playground.button("New run").waitFor();
  await expect(await playground.yourRuns()).toHaveText([/^\s*crash S3\s*On the stage/, /^\s*crash S4, crash S5/]);
});

test.describe("on a first visit", () => {
  test.use({ firstVisit: true });

  test("Let me try things keeps the introduction's cluster and the reader's write", async ({ page, playground }) => {
    await page.goto("./");
    await playIntroduction(page);
    await whileTimePasses(page, () => playground.button("Let me try things").click());
    await playground.button("New run").waitFor();
    await expect(playground.store(down("S1"))).toBeVisible();
    await expect(playground.answers).toContainText(/put city Lima\s*ok/);
    await expect(await playground.yourRuns()).toHaveText([/crash S1.*put city Lima/]);
  });
});
