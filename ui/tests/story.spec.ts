import { expect, test, type Playground } from "./playground";
import { storedSoFar } from "./storedSoFar";

test.use({ everythingOpen: true, contextOptions: { reducedMotion: "no-preference" } });

const position = ({ page }: Playground) => page.getByText(/^event [\d,]+ of /);
const seq = async (playground: Playground) => Number(/event ([\d,]+)/.exec((await position(playground).textContent()) ?? "")![1].replace(",", ""));

test("a split vote is compared with what could have been, explained, and shown to a friend", async ({ playground, page, otherBrowser }) => {
  // Two stores ask for votes at the same moment, and nobody wins.
  await playground.open();
  await playground.fromPageMenu("Scenes");
  const scenes = page.getByRole("list", { name: "Scenes" }).getByRole("button");
  await expect(scenes.filter({ hasText: "Two leaders" }).locator("circle.role-leader")).toHaveCount(2);
  await expect(scenes.filter({ hasNot: page.locator("svg") })).toHaveCount(0);
  await scenes.filter({ hasText: "Split vote" }).click();
  await expect(playground.sentence).toHaveText("Two stores ask for votes at the same moment.");
  await expect(playground.notices).toContainText("Press Play or Step.");
  const split = "S4 votes for S3 and S5 votes for S2";
  await playground.until(split);
  await expect(playground.leader()).toHaveCount(0);

  // What if only S2 had asked?
  await playground.button("Previous event").click();
  const fired = page.getByRole("list", { name: "Events" }).getByText("S2's election timer is fired manually");
  while (await fired.isVisible()) {
    const before = await seq(playground);
    await playground.button("Previous event").click();
    await expect.poll(() => seq(playground)).toBeLessThan(before);
  }
  await playground.button("Branches").click();
  await playground.button("Try both").click();
  await expect(page.getByText("Both runs are the same so far.")).toBeVisible();
  const other = page.getByRole("region", { name: "The other run" });
  await other.getByRole("button", { name: /^S2/ }).first().click({ button: "right" });
  await page.getByRole("menuitem", { name: /^Time out/ }).click();
  await playground.until(split);
  await playground.until("50 ms pass");
  await expect(page.getByText(/^First difference, at [\d.]+ s/)).toBeVisible();
  await expect(page.getByText("No store leads here, and S2 in the other run.")).toBeVisible();

  // The other future is still there after a reload.
  const tree = page.getByRole("dialog", { name: "Branches" });
  await playground.button("Branches").click();
  await tree.getByRole("button", { name: /^S2 becomes leader/ }).waitFor();
  // The branch is named after its events, so these must be stored. session.spec.ts has the reloads that come too early for that.
  await page.evaluate(() => dispatchEvent(new Event("beforeunload")));
  await expect.poll(async () => (await storedSoFar(page)).runs).toContainEqual(expect.objectContaining({ branches: 2, hasEvents: true }));
  await page.reload();
  await expect(playground.button("Branches")).toHaveText("2");
  await expect(playground.leader()).toHaveCount(0);
  await playground.button("Branches").click();
  await tree.getByRole("button", { name: /^S2 becomes leader/ }).click();
  await expect(playground.store(/^S2, leader/)).toBeVisible();
  await page.keyboard.press("Escape");

  await playground.menu("S2", "Why?");
  const answer = page.getByRole("region", { name: "Why did S2 become leader?" });
  await expect(answer.getByRole("list", { name: "What led to it" })).toContainText("S2's election timer is fired manually");

  // A friend sees the same moment.
  await playground.button("Share").click();
  const dialog = page.getByRole("dialog", { name: "Share this run" });
  const link = dialog.getByRole("textbox", { name: "Link" });
  await expect(link).toHaveValue(/#/);
  const url = await link.inputValue();
  await dialog.getByText("Picture", { exact: true }).click();
  await expect(dialog.getByRole("textbox", { name: "Caption" })).toHaveValue(/^S2 leads/);
  const picture = page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download picture" }).click();
  expect((await picture).suggestedFilename()).toMatch(/\.png$/);
  await page.keyboard.press("Escape");
  const theirs = await otherBrowser();
  await theirs.goto(url);
  await expect(theirs.getByText(/^event [\d,]+ of /)).toHaveText((await position(playground).textContent())!);
  await expect(theirs.getByRole("list", { name: "Stores" }).getByRole("listitem", { name: /^S2, leader/ })).toBeVisible();

  // In the first run, the next election decides.
  await playground.button("Branches").click();
  await tree.getByRole("button", { name: /^The first run/ }).click();
  await page.keyboard.press("Escape");
  await playground.until("all stores follow S5");

  // This is also the animation in docs/playground.md, which only changes on request.
  if (!process.env.RAFTPLAY_PICTURE) return;
  await playground.button("Share").click();
  await dialog.getByText("Animation", { exact: true }).click();
  await dialog.getByRole("textbox", { name: "From" }).fill("2.43");
  await dialog.getByRole("textbox", { name: "Caption" }).fill("A split vote: nobody wins, and the next election decides");
  const animation = page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download animation" }).click();
  await (await animation).saveAs("../docs/split-vote.gif");
});
