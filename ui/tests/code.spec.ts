/** The tab Code. tools/code has the details of what it measures and where it opens. */
import type { Page } from "@playwright/test";
import { expect, test, violations, type Playground } from "./playground";

test.use({ viewport: { width: 1366, height: 650 }, panels: {}, reducedMotion: "reduce" });

const partsOf = (page: Page) => ({
  tab: page.getByRole("region", { name: "Source code" }),
  current: page.locator(".cm-line.current"),
  ran: page.locator(".cm-line.ran"),
  path: page.getByRole("navigation", { name: "The calls that led here" }),
});

async function openCode(playground: Playground): Promise<string> {
  await playground.open();
  const leader = await playground.elect();
  await playground.until("0.3 s pass");
  await playground.tab("Code");
  return leader;
}

async function search(playground: Playground, text: string): Promise<void> {
  await playground.button("Search files").click();
  await playground.page.getByRole("searchbox", { name: "Search the source" }).fill(text);
  await playground.page.keyboard.press("Enter");
}

test("it loads nothing until it is opened, and then follows Step and Back through a put", async ({ page, playground }) => {
  const loaded: string[] = [];
  page.on("request", (request) => /\/(code|sources|CodeTab|CodeReader|tracerWorker)-/.test(request.url()) && loaded.push(request.url()));
  await playground.open();
  await playground.elect();
  await playground.until("0.3 s pass");
  expect(loaded).toEqual([]);
  await playground.tab("Code");
  const { current, ran, path } = partsOf(page);
  await playground.order("put city Kyoto");
  await expect(current).toContainText("p.raft.Propose(data)");
  await expect(path).toContainText("Store.Propose");

  await playground.button("Step").click();
  await expect(current).toContainText("l.matchTerm(a.prev)");
  await expect(ran.filter({ hasText: "l.append(" })).toHaveCount(1);
  await expect(ran.filter({ hasText: "return 0, false" })).toHaveCount(0);
  await playground.button("Step").click();
  await expect(current).toContainText("pr.MaybeUpdate(");
  await playground.button("What does a majority have?").click();
  await expect(current).toContainText("srt[pos]");
  await playground.button("Back").click();
  await expect(current).toContainText("l.matchTerm(a.prev)");
  expect(await violations(page, { part: '[aria-label="Source code"]' })).toEqual([]);

  await path.getByRole("button", { name: "Store.Step" }).click();
  await expect(current).toContainText("return p.step(m)");
  await playground.button("Next call").click();
  await expect(current).toContainText("func (s *Store) admit(");
  await playground.button("Previous call").click();
  await expect(current).toContainText("func (s *Store) Step(");
  await playground.button("All calls").click();
  await playground.button("Store.Ready").first().click();
  await expect(current).toContainText("func (s *Store) Ready(");
});

test("a search leads to a function, a name to its definition, and a line has an address", async ({ page, playground }) => {
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.route("**/code-*.wasm", (route) => released.then(() => route.continue()));
  await openCode(playground);
  const { tab, current } = partsOf(page);
  await search(playground, "!l.matchTerm(a.prev)");
  // The keyboard is in the source now.
  for (let at = 0; at < "if !l.m".length; at++) await page.keyboard.press("ArrowRight");
  // Marks that arrive late move neither the source nor the caret.
  release();
  await expect(tab).toHaveAttribute("aria-busy", "false");
  await page.keyboard.press("Enter");
  await expect(current).toContainText("func (l *raftLog) matchTerm(");
  await page.getByRole("button", { name: /Where you were/ }).click();
  await expect(current).toContainText("if !l.matchTerm(a.prev)");
  await playground.button("Licence").click();
  await expect(page.getByRole("dialog")).toContainText("Apache License");
  await page.keyboard.press("Escape");

  await page.getByRole("button", { name: /^raft\/log\.go:\d+$/ }).click();
  const link = await page.getByRole("dialog").getByRole("textbox").inputValue();
  await page.goto("about:blank");
  await page.goto(link);
  await expect(playground.leader()).toHaveCount(1);
  await expect(current).toContainText("if !l.matchTerm(a.prev)");
  await page.goto(link.replace(/raft\/.*/, "raft/gone.go:3"));
  await expect(partsOf(page).tab).toContainText("The source has no file or function called raft/gone.go:3.");
});

test("the run goes on until a line, or the tab says that it does not run", async ({ page, playground }) => {
  const leader = await openCode(playground);
  const { tab, current } = partsOf(page);
  await search(playground, "r.state = StateLeader");
  await playground.button("Run until this line").click();
  await expect(tab).toContainText(/No store runs this line in the next 30(\.0+)? s, unless you act/);

  await playground.order(`crash ${leader}`);
  await expect(tab).toContainText(`${leader} crashes`);
  await search(playground, "r.state = StateLeader");
  await playground.button("Run until this line").click();
  await expect(playground.leader()).toHaveCount(1);
  await expect(tab).toContainText(`${await playground.leaderName()} runs raft.becomeLeader.`);
  await expect(current).toHaveClass(/\bran\b/);
  await expect(current).toContainText("r.state = StateLeader");
});

test("it shows the event that was asked for, also among several at one instant", async ({ page, playground }) => {
  await openCode(playground);
  const { tab, current } = partsOf(page);
  await playground.order("crash S3");
  await playground.order("restart S3");
  await expect(tab).toContainText("S3 restarts");
  await playground.button("Tick").focus();
  await page.keyboard.press("ArrowLeft");
  await expect(tab).toContainText("S3 crashes");

  // The restart is in the future, but in the same step.
  await search(playground, "Store.openPeers");
  await playground.tab("Events");
  await playground.tab("Code");
  await expect(current).toContainText("func (s *Store) openPeers(");
  await playground.button("Run until this line").click();
  await expect(tab).toContainText("S3 runs Store.openPeers.");
  await expect(playground.store(/^S3, follower/)).toBeVisible();
});

test("while the run plays, Run until this line keeps the line, and its answer goes with it", async ({ page, playground }) => {
  await openCode(playground);
  await search(playground, "raft.becomeLeader");
  const { tab, current } = partsOf(page);
  await playground.button("Play").click();
  await expect(tab).toContainText("Pause, or press Step");
  await playground.button("Run until this line").click();
  await expect(tab).toContainText("No store runs this line");
  await expect(current).toContainText("func (r *raft) becomeLeader()");
  await search(playground, "raft.bcastHeartbeat");
  await expect(tab).not.toContainText("No store runs this line");
});

test("Rules, Why?, an event's details and Inside lead to their lines", async ({ page, playground }) => {
  await playground.open();
  const leader = await playground.elect();
  const { tab, current, path } = partsOf(page);
  const toCode = playground.panel.getByRole("button", { name: "Code", exact: true });
  await playground.until("0.3 s pass");
  await playground.order("put city Kyoto");
  await playground.until("entry 2 is committed");
  await playground.tab("Rules");
  await toCode.first().click();
  await expect(current).toContainText("srt[pos]");

  await playground.selectStore(leader);
  await playground.tab("Details");
  await playground.panel.getByRole("button", { name: "Why?" }).click();
  await toCode.last().click();
  await expect(current).toContainText("r.becomeLeader()");

  await playground.tab("Events");
  await playground.events
    .getByRole("listitem")
    .filter({ hasText: /vote for/ })
    .first()
    .click();
  await toCode.click();
  await expect(current).toContainText("isUpToDate(");

  await playground.selectStore(leader);
  await page.keyboard.press("i");
  await page.getByRole("button", { name: /^Advance/ }).click();
  await expect(tab).toContainText(new RegExp(`${leader} (runs|ran) Store.Advance`));
  await expect(path).toHaveText("Store.Advance");
});

test.describe(() => {
  test.use({ expectedErrors: /Failed to load resource/ });

  test("without the instrumented build it shows the source and says why, and can try again", async ({ page, playground }) => {
    await page.route("**/code-*.wasm", (route) => route.fulfill({ status: 404 }));
    await openCode(playground);
    const { tab, ran } = partsOf(page);
    await expect(tab).toContainText("The lines could not be measured: the server responded with status 404.");
    await expect(page.locator(".cm-line").first()).toBeVisible();
    await expect(ran).toHaveCount(0);
    await page.unroute("**/code-*.wasm");
    await playground.button("Try again").click();
    await expect(ran.first()).toBeVisible();
  });
});
