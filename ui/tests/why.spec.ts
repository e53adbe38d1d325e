import { expect, test, violations } from "./playground";

test("the answer to Why? names the events that led there, and goes to each of them, with the keyboard alone", async ({ playground, page }) => {
  await playground.open();
  const before = await playground.elect();
  await playground.order(`crash ${before}`);
  await playground.until("another store leads");
  const leader = await playground.leaderName();
  await playground.leader().getByRole("button").first().press("Enter");
  await page.getByRole("region", { name: /, leader|— leader/ }).getByRole("button", { name: "Why?" }).press("Enter");
  const answer = page.getByRole("region", { name: `Why did ${leader} become leader?` });
  await expect(answer.getByRole("heading")).toBeFocused();
  const steps = answer.getByRole("list", { name: "What led to it" }).getByTitle(/^Go to event/);
  await expect(steps.first()).toContainText(`${before}, the leader of term 1, crashes.`);
  await expect(steps.last()).toContainText(`becomes leader of term`);
  expect(await violations(page, { part: "aside" })).toEqual([]);

  // The second step is the store's election.
  await steps.nth(1).press("Enter");
  await expect(steps.nth(1)).toHaveAttribute("aria-current", "step");
  await expect(playground.store(new RegExp(`^${leader}, (pre-)?candidate`))).toBeVisible();
  await answer.getByRole("button", { name: "Back to the details" }).press("Enter");
  await expect(answer).toBeHidden();
});

test("a click on a command shows its path, and the quorum view what a loss would cost", async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.run("put city Kyoto", "ok");
  await playground.client("You, put city Kyoto").click();
  await playground.button("Follow your last command").click();
  const path = page.getByRole("region", { name: /^Why did this take \d+ ms\?$/ }).getByRole("list").getByTitle(/^Go to event/);
  await expect(path.first()).toContainText(`Client sends ${leader}: put city Kyoto.`);
  await expect(path.filter({ hasText: "is committed" })).toHaveCount(1);
  await path.nth(1).click();
  // The entry is on its way to all others, and there may be heartbeats.
  await expect(playground.stage).toHaveAttribute("data-messages-in-flight", /^([4-9]|1\d)$/);

  await playground.menu(leader, "Why?");
  await playground.button("Back to the details").click();
  await playground.panel.getByRole("button", { name: "Quorum", exact: true }).click();
  const quorum = page.getByRole("region", { name: "Quorum of region 1" });
  await expect(quorum.getByRole("row", { name: new RegExp(leader) })).toContainText("leads and can commit");
  await expect(quorum).toContainText("Any 2 of the 5 voters can be lost");
  await quorum.getByRole("checkbox", { name: `If ${leader} were lost` }).check();
  await expect(quorum).toContainText("Entry 2 may be lost");
  expect(await violations(page, { part: "aside" })).toEqual([]);
});
