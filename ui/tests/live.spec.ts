/** Tests with the live cluster of three real stores that the server runs. */
import { readFileSync } from "node:fs";
import { expect, Playground, test, violations } from "./playground";

// They share one cluster, so they run one after the other.
test.describe.configure({ mode: "default" });

test.use({ everythingOpen: true });

async function attach(playground: Playground): Promise<void> {
  await playground.page.goto("./");
  await playground.button("Live cluster").click();
  await expect(playground.badge("Live · operator")).toBeVisible();
  await expect(playground.leader()).toHaveCount(1);
}

/** Opens the dialog behind the badge of the connection. */
async function openTools(playground: Playground): Promise<void> {
  await playground.badge("Live · operator").click();
}

test("Code says that nothing can be measured, marks no line, and loads no instrumented build", async ({ playground, page }) => {
  const loaded: string[] = [];
  page.on("request", (request) => /\/code-.*\.wasm/.test(request.url()) && loaded.push(request.url()));
  await attach(playground);
  await playground.tab("Code");
  await expect(page.getByRole("region", { name: "Source code" })).toContainText("Lines can be measured only in a simulation");
  await expect(page.locator(".cm-line").first()).toBeVisible();
  await expect(page.locator(".cm-line.ran, .cm-line.ran-elsewhere")).toHaveCount(0);
  await expect(playground.button("Run until this line")).toHaveCount(0);
  expect(loaded).toEqual([]);
});

test("the key table pages, finds a key, deletes it and restores it", async ({ playground }) => {
  const { page } = playground;
  await attach(playground);
  // They come after the keys of the other tests, which look for theirs among the first.
  await playground.ask(Array.from({ length: 51 }, (_, i) => `put zz-${100 + i} ${i}`).join("; "), "ok");
  await playground.fromClusterMenu("Keys");
  const dialog = page.getByRole("dialog", { name: "Keys" });
  const button = (name: string) => dialog.getByRole("button", { name, exact: true });
  await dialog.getByRole("textbox").fill("zz-");
  await expect(dialog.locator("tbody tr")).toHaveCount(50);
  await button("Next").click();
  await button("Delete zz-150").click();
  await expect(dialog.getByText("There are no more keys.")).toBeVisible();
  await button("Undo").click();
  await expect(dialog.getByRole("row", { name: /^zz-150 50 / })).toBeVisible();
});

for (const bytes of [300, 30_000]) {
  test(`the key table keeps a value of ${bytes} bytes whose end somebody has changed`, async ({ playground, context }) => {
    const key = `zy-${bytes}`;
    const putEndingIn = (end: string) => `put ${key} ${end.padStart(bytes, "x")}`;
    const other = new Playground(await context.newPage());
    await attach(other);
    await other.ask(putEndingIn("1"), "ok");
    await attach(playground);
    await playground.fromClusterMenu("Keys");
    const dialog = playground.page.getByRole("dialog", { name: "Keys" });
    const button = (name: string) => dialog.getByRole("button", { name, exact: true });
    await dialog.getByRole("textbox").fill(key);
    await expect(button(`Delete ${key}`)).toBeVisible();
    await other.ask(putEndingIn("2"), "ok");
    await button(`Change ${key}`).press("Enter");
    await expect(dialog.getByText("The value has changed since it was listed.")).toBeVisible();
    await playground.page.keyboard.press("Escape");
    await button(`Delete ${key}`).press("Enter");
    await expect(dialog.getByText(`Did not delete ${key}. Its value has become`)).toBeVisible();
    await other.ask(`get ${key}`, /xxx/);
  });
}

test("shows the leader, and a put is answered and applied by all three stores", { tag: "@main" }, async ({ playground }) => {
  await attach(playground);
  await playground.ask("put city Oslo", "ok");
  await playground.tab("Messages");
  const diagram = playground.page.getByRole("listbox", { name: /^Latest command: put city Oslo/ });
  await expect(diagram.getByRole("option", { name: /append, entr/ }).first()).toBeAttached();
  for (const store of ["S1", "S2", "S3"]) {
    await playground.selectStore(store);
    await expect(playground.page.getByRole("region", { name: `Keys on ${store}` })).toContainText("Oslo");
    await playground.page.keyboard.press("Escape");
  }
  await playground.ask("get city", "Oslo");
  // Controls that need a simulation are hidden.
  await expect(playground.button("Share")).toHaveCount(0);
  await expect(playground.button("New run")).toHaveCount(0);

  await playground.button("Export").click();
  const dialog = playground.page.getByRole("dialog", { name: "Export" });
  await dialog.getByText("Data", { exact: true }).click();
  const download = playground.page.waitForEvent("download");
  await dialog.getByRole("button", { name: "Download data" }).click();
  const lines = readFileSync(await (await download).path(), "utf8").trim().split("\n").map((line) => JSON.parse(line));
  expect(lines[0].event).toBe("keyframe");
  expect(lines.some((line) => line.event === "operation_ended")).toBe(true);
});

test("its address opens it in a page that shows something else", async ({ playground }) => {
  await playground.open();
  await playground.page.evaluate(() => (location.hash = "live"));
  await expect(playground.badge("Live · operator")).toBeVisible();
});

test("opens with an election that nobody has watched, and replays it", { tag: "@main" }, async ({ playground, page }) => {
  await attach(playground);
  await page.getByText("What matters").click();
  const name = ((await playground.leader().getAttribute("aria-label")) ?? "").split(",")[0];
  await playground.menu(name, "Crash");
  await expect(page).toHaveTitle(/^Degraded/);
  const outage = playground.events.getByRole("button", { name: new RegExp(`${name} stopped answering.* was elected`) }).first();
  await expect(outage).not.toContainText("came back");
  await playground.menu(name, "Restart");
  await expect(page).toHaveTitle(/^Healthy/);

  await page.reload();
  await page.getByText("In detail").click();
  await playground.button("Show the history").click();
  await expect(outage).toContainText(new RegExp(`${name} came back at \\d\\d:\\d\\d:\\d\\d`));
  await playground.button("Filter").click();
  const search = page.getByRole("searchbox", { name: "Search the events" });
  await search.fill("nowhere");
  await expect(playground.events).toContainText("No line of this list says this.");
  await expect(outage).toHaveCount(0);
  await search.fill("came back");
  await outage.click();
  const why = page.getByRole("button", { name: /^Why did S\d become leader\?$/, includeHidden: true });
  await expect(why.first()).toBeVisible();
  await playground.tab("Rules");
  await expect(why, "a tab that is not shown does not exist").toHaveCount(0);
  await playground.tab("Replay");
  await why.first().click();
  await expect(page.getByRole("region", { name: /^Why/ })).toContainText("has the votes of");
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${name}, down`) })).toBeVisible();
  await playground.button("Back to now").click();
  await expect(playground.badge("Live · operator")).toBeVisible();
  await playground.tab("History");
  await outage.press("Enter");
  await expect(playground.button("Back to now")).toBeVisible();
  await page.keyboard.press("Escape");
  await expect(playground.badge("Live · operator")).toBeVisible();
  await expect(playground.stores.getByRole("listitem", { name: /, down/ })).toHaveCount(0);
});

test("crashes and restarts a store, and restores a cut link", { tag: "@main" }, async ({ playground }) => {
  await attach(playground);
  const follower = playground.stores.getByRole("listitem", { name: /, follower, / }).first();
  const name = ((await follower.getAttribute("aria-label")) ?? "").split(",")[0];
  await playground.menu(name, "Crash");
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${name}, down`) })).toBeVisible();
  await expect(playground.sentence.getByText(`${name} has not answered since`)).toBeVisible();
  // On a small phone, the problems leave the traffic in view.
  const { page } = playground;
  const size = page.viewportSize()!;
  await page.setViewportSize({ width: 320, height: 664 });
  await expect(playground.sentence.getByText(/answers? a second/)).toBeInViewport({ ratio: 0.8 });
  await page.setViewportSize(size);
  await playground.button("Enlarge the panel").waitFor();
  await playground.menu(name, "Restart");
  await expect(playground.stores.getByRole("listitem", { name: new RegExp(`^${name}, (follower|leader)`) })).toBeVisible();
  await expect(playground.sentence.getByText(`${name} has not answered since`)).toHaveCount(0);
  await expect(playground.sentence.getByText(/fully replicated/)).toBeVisible();
  await playground.send("cut S1 S2");
  await playground.send("cut S1 S3");
  await expect(playground.sentence.getByText(/lacks? a replica/).first()).toBeVisible();
  await playground.tab("Faults");
  await expect(playground.page.getByRole("list", { name: "Faults" })).toContainText("S1");
  await playground.fromClusterMenu("Heal all");
  await expect(playground.page.getByRole("list", { name: "Faults" })).toHaveCount(0);
  await expect(playground.sentence.getByText(/fully replicated/)).toBeVisible();
});

test("starts load at a chosen rate, and stops it", async ({ playground, page }) => {
  await attach(playground);
  await playground.fromClusterMenu("Start load");
  await playground.tab("Clients");
  const rate = page.getByLabel("commands a second");
  await rate.fill("5000");
  await rate.press("Enter");
  await expect(page.getByText("from 1 to 2000 commands a second")).toBeVisible();
  await rate.fill("10");
  await rate.press("Enter");
  await expect(page.getByText(/^Reached: [1-9]/)).toBeVisible();
  await playground.fromClusterMenu("Stop load");
  await expect.poll(() => playground.offeredIn("Cluster")).toContain("Start load");
});

test("pauses while the cluster goes on, steps, and goes back to live", async ({ playground }) => {
  await attach(playground);
  await playground.pause();
  await expect(playground.badge(/^Paused, \d/)).toBeVisible();
  const now = playground.page.getByText(/^event [\d,]+ of/);
  const event = async () => (await now.textContent())?.split(" of")[0] ?? "";
  const stood = await event();
  const newest = async () => Number((await now.textContent())?.split(" of")[1].replace(/\D/g, ""));
  // A step passes over ticks, so it needs a heartbeat to end at. Fewer ticks than this lie between two of them.
  const eventsWithHeartbeat = 100;
  await expect.poll(newest, "the cluster goes on").toBeGreaterThan((await newest()) + eventsWithHeartbeat);
  expect(await event()).toBe(stood);
  await playground.page.keyboard.press("ArrowRight");
  await expect.poll(event).not.toBe(stood);
  await playground.page.keyboard.press("ArrowLeft");
  await playground.page.keyboard.press("t");
  await playground.page.keyboard.press("m");
  await playground.button("Back to now").click();
  await expect(playground.badge("Live · operator")).toBeVisible();
  await expect(playground.button("Pause")).toBeVisible();
});

test("saves a recording and opens it again, without any server", async ({ playground, page }) => {
  await attach(playground);
  await playground.ask("put kept here", "ok");
  // This page does not preload its parts, and is about to go offline.
  await playground.tab("Details");
  await expect(playground.panel).toContainText("kept");
  await playground.tab("Metrics");
  await expect(page.getByRole("figure", { name: /Commands/ })).toBeVisible();
  await openTools(playground);
  const [download] = await Promise.all([page.waitForEvent("download"), playground.button("Save recording").click()]);
  const file = await download.path();
  await page.keyboard.press("Escape");
  await playground.fromPageMenu("Explain logs");
  const dialog = page.getByRole("dialog", { name: "Explain logs" });
  await dialog.getByLabel("Files").setInputFiles({ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("garbage") });
  await expect(dialog.getByRole("alert")).toContainText("neither a recording nor a log");
  await page.context().setOffline(true);
  await dialog.getByLabel("Files").setInputFiles(file);
  await playground.badge(/^Recording: /).click();
  await expect(page.getByRole("dialog", { name: "Recording" })).toContainText("events");
  await page.keyboard.press("Escape");
  await expect(playground.stores.getByRole("listitem")).toHaveCount(3);
  await expect(playground.command).toBeDisabled();
  await playground.button("Newest event").click();
  await playground.tab("Details");
  await expect(playground.panel).toContainText("kept");
  await page.context().setOffline(false);
  await playground.button("Playground").click();
  await expect(playground.button("New run")).toBeVisible();
});

test("reconnects when its connection is closed", async ({ playground, page }) => {
  let close = () => {};
  let refused = false;
  await page.routeWebSocket(/api\/live/, (socket) => {
    if (refused) {
      void socket.close({ code: 1013 });
      return;
    }
    const server = socket.connectToServer();
    // Messages that the page sends while the connection closes are lost, as on a real one.
    let open = true;
    socket.onMessage((message) => {
      if (open) server.send(message);
    });
    close = () => {
      open = false;
      void socket.close({ code: 1001 });
      void server.close();
    };
  });
  await attach(playground);
  // With plain requests, the page looks for the cause. If they got through, it would soon blame a proxy instead.
  await page.route(/api\/live/, (route) => route.abort("internetdisconnected"));
  refused = true;
  close();
  await expect(playground.badge("Reconnecting…")).toBeVisible();
  await expect(playground.sentence.getByText(/trying again in \d+ s/)).toBeVisible();
  await playground.send("put lost nowhere");
  await expect(page.getByRole("alert").getByText(/not connected, so nothing was sent/)).toBeVisible();
  refused = false;
  await expect(playground.badge("Live · operator")).toBeVisible();
  await playground.ask("put again here", "ok");
});

test("has no accessibility violations", async ({ playground, page }) => {
  await attach(playground);
  await playground.tab("Metrics");
  await expect(page.getByRole("figure", { name: /Latency/ })).toBeVisible();
  expect(await violations(page, { but: "main" })).toEqual([]);
  await openTools(playground);
  await playground.button("Connect…").click();
  await expect(page.getByRole("dialog", { name: "Connect to a live cluster" }).getByLabel("Server")).toHaveValue(/127\.0\.0\.1/);
  expect(await violations(page, { part: "dialog[open]" })).toEqual([]);
  await page.keyboard.press("Escape");
  await openTools(playground);
  await playground.button("Showing: everything").press("Enter");
  await expect(page.getByRole("dialog", { name: "Choose events" })).toBeVisible();
  expect(await violations(page, { part: "dialog[open]" })).toEqual([]);
});

test("hides heartbeats on request and still shows a put", async ({ playground, page }) => {
  /** The events that are listed after the newest one with this text, newest first. The list may have dropped that one by now. */
  const since = async (marker: string): Promise<string[]> => {
    const listed = await playground.events.getByRole("listitem").allInnerTexts();
    const at = listed.findIndex((text) => text.includes(marker));
    return at < 0 ? listed : listed.slice(0, at);
  };
  await attach(playground);
  await expect(playground.events).toContainText("heartbeat");
  await openTools(playground);
  await playground.button("Showing: everything").click();
  const dialog = page.getByRole("dialog", { name: "Choose events" });
  await dialog.getByRole("checkbox", { name: "Hide heartbeats" }).check();
  await dialog.getByRole("button", { name: "Show", exact: true }).click();
  await expect(dialog).toBeHidden();
  await expect(playground.badge("Showing everything except heartbeats")).toBeVisible();
  await expect(playground.events).toContainText("the event filter was changed");
  await playground.ask("put calm sea", "ok");
  await expect(playground.events).toContainText("put calm");
  // The leader confirms a read with a round of heartbeats.
  await playground.ask("get calm", "sea");
  await playground.ask("put calm air", "ok");
  await expect(playground.events).toContainText("put calm air");
  await playground.pause();
  const later = await since("the event filter was changed");
  expect(later.filter((text) => text.includes("put calm")).length).toBeGreaterThan(0);
  expect(later.filter((text) => text.includes("heartbeat"))).toEqual([]);
  await playground.button("Back to now").click();
  await playground.button("Show everything").click();
  await openTools(playground);
  await expect(playground.button("Showing: everything")).toBeVisible();
  await page.keyboard.press("Escape");
  await expect.poll(() => since("the event filter was changed").then((texts) => texts.join())).toContain("heartbeat");
});
