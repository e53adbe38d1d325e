import { existsSync } from "node:fs";
import { execFileSync } from "node:child_process";
import { expect, test } from "./playground";

test("a region's life by mouse and keyboard: split, learner, voter, leader, removal, compaction, snapshot", async ({ playground, page }) => {
  test.setTimeout(180_000);
  await playground.open();
  await playground.setSpeed(9);
  const old = await playground.leaderName();
  for (const line of ["put apple 1", "put melon 2", "put zebra 3"]) {
    await playground.ask(line, "ok");
  }

  // The menu begins the split command, and the user completes it.
  await page.getByRole("button", { name: "Actions for region 1" }).click();
  await page.getByRole("menuitem", { name: "Split…" }).click();
  await expect(playground.command).toBeFocused();
  await expect(playground.command).toHaveValue("split ");
  await page.keyboard.type("m");
  await page.keyboard.press("Enter");
  await expect(playground.newest()).toContainText("ok: region 1 up to m, region 2 from m on");
  await expect(playground.regions.getByRole("listitem")).toHaveCount(2);
  await playground.regions.getByRole("button", { name: /^Region 2, from m on/ }).click();
  await expect(playground.leader()).toHaveCount(1);
  const inspector = page.getByRole("complementary", { name: "Inspector and events" });
  await expect(inspector.getByText(/of region 2$/)).toBeVisible();

  // Add a store and make it a learner with the mouse.
  await playground.button("Add store").click();
  await expect(playground.store("S6, no peer of region 2")).toBeVisible();
  await expect(playground.stage.getByRole("button", { name: /^S6 on the stage, no peer of region 2/ })).toBeVisible();
  await playground.menu("S6", "Add as learner");
  await expect(playground.store(/^S6, learner, term \d+/)).toBeVisible();
  await expect(playground.stage.getByRole("button", { name: /^S6 on the stage, learner/ })).toBeVisible();
  // A learner does not stand for election, and the menu says so.
  await page.getByRole("button", { name: "Actions for S6" }).click();
  await expect(page.getByRole("menuitem", { name: "Time out now" })).toHaveAttribute("aria-disabled", "true");
  await expect(page.getByText("Not now: a learner does not stand for election").first()).toBeVisible();
  await page.keyboard.press("Escape");

  // Promote it with the keyboard and autocompletion.
  await page.locator("body").click({ position: { x: 5, y: 5 } });
  await page.keyboard.press("c");
  await page.keyboard.type("prom");
  await page.keyboard.press("ArrowRight");
  await page.keyboard.type("S6");
  await expect(playground.command).toHaveValue("promote S6");
  await page.keyboard.press("Enter");
  await expect(playground.store(/^S6, follower/)).toBeVisible();

  // Transfer leadership with a right click on the stage.
  await playground.stage.getByRole("button", { name: /^S6 on the stage/ }).click({ button: "right" });
  await page.getByRole("menuitem", { name: /^Transfer leadership here/ }).click();
  await expect(playground.store(/^S6, leader/)).toBeVisible();
  await expect(playground.store(new RegExp(`^${old}, follower`))).toBeVisible();

  await playground.menu(old, "Remove from the region");
  await expect(playground.store(`${old}, no peer of region 2`)).toBeVisible();

  // A store that is down while the log is compacted needs a snapshot.
  const follower = ["S1", "S2", "S4", "S5"].find((name) => name !== old)!;
  await playground.send(`crash ${follower}`);
  await expect(playground.store(new RegExp(`^${follower}, down`))).toBeVisible();
  for (let i = 0; i < 4; i++) {
    await playground.ask(`put zoo${i} ${"x".repeat(300)}`, "ok");
  }
  await page.getByRole("button", { name: "Actions for region 2" }).click();
  await page.getByRole("menuitem", { name: "Compact the log" }).click();
  await expect(playground.newest()).toContainText(/compact\s*#2\s*ok: the log begins at entry \d+/);
  await playground.openLogs();
  await expect(playground.logs.getByRole("cell", { name: /^On S6, a snapshot has replaced entr/ }).first()).toBeVisible();
  const chips = await playground.eventTypes();
  for (const kind of ["Messages", "Heartbeats", "Log", "Disk", "Your commands"]) await chips.getByText(kind, { exact: true }).click();
  await playground.send(`restart ${follower}`);
  await expect(playground.events).toContainText(`${follower} applies the snapshot of region 2`);
  await playground.stores.getByRole("button", { name: new RegExp(`^${follower}, follower`) }).click();
  await expect(inspector.getByText(/^up to \d+$/)).toBeVisible();
  await expect(inspector.getByRole("cell", { name: "zoo3" })).toBeVisible();

  // Any store can serve stale reads, and the response states how it was read.
  await playground.ask(`@${follower} get zoo3 --stale`, /read at entry \d+, may be out of date/);
  await playground.ask("get zoo3", /read at entry \d+, the leader was confirmed by a quorum/);

  // The other region has not changed, and the key R shows it.
  await page.locator("body").click({ position: { x: 5, y: 5 } });
  await page.keyboard.press("r");
  await expect(playground.regions.getByRole("button", { name: /^Region 1, up to m/ })).toHaveAttribute("aria-pressed", "true");
  await expect(playground.store("S6, no peer of region 1")).toBeVisible();

  // The whole run can be repeated.
  await playground.pause();
  await playground.button("Share").click();
  const hash = page.getByTestId("run-hash");
  await expect(hash).toHaveText(/^[0-9a-f]{64}$/, { timeout: 30_000 });
  const downloading = page.waitForEvent("download");
  await playground.button("Export run").click();
  const file = await (await downloading).path();
  const raftplay = "../bin/raftplay";
  expect(existsSync(raftplay), "make build builds bin/raftplay").toBe(true);
  const output = JSON.parse(execFileSync(raftplay, ["sim", "run", "--actions", file, "--json"], { encoding: "utf8" }));
  expect(output.hash).toBe(await hash.textContent());
});

test("a joint configuration stays until it is left, and the page shows both halves", async ({ playground }) => {
  await playground.open();
  await playground.setSpeed(9);
  const leader = await playground.leaderName();
  const leaving = leader === "S2" ? "S1" : "S2";
  await playground.ask(`change add S6 remove ${leaving} --explicit`, "joint: old S1, S2, S3, S4, S5");
  await expect(playground.stage.getByRole("img", { name: "old voters: S1, S2, S3, S4, S5; 3 needed" })).toBeVisible();
  await expect(playground.stage.getByRole("img", { name: /^new voters: S\d, S3, S4, S5, S6; 3 needed$/ })).toBeVisible();
  await playground.ask("add S7", /joint/);
  await playground.button("Leave the joint configuration").click();
  await expect(playground.store(`${leaving}, no peer of region 1`)).toBeVisible();
  await expect(playground.stage.getByRole("img", { name: /voters/ })).toHaveCount(0);
});

test("each region error is explained in a sentence", async ({ playground, page }) => {
  await playground.open();
  await playground.setSpeed(9);
  await playground.leaderName();
  await playground.ask("split m", "ok");
  await playground.ask("split m", "cannot split at m");
  await playground.ask("compact 9999", "entry 9999 cannot be compacted");
  await playground.ask("#1 get zebra", "zebra is not in region 1 (up to m)");
  await playground.button("Send to region 2").first().click();
  await expect(playground.newest()).toContainText(/get zebra\s*#2\s*not found/);
  await playground.send("add S9");
  await expect(page.getByRole("alert")).toContainText("There is no store S9; the next one is S6");
});

test("a new run takes its members, its split size and its compaction", async ({ playground, page }) => {
  await playground.open();
  await playground.openNewRun();
  const dialog = page.getByRole("dialog", { name: "New run" });
  await dialog.getByText("Regions and log").click();
  await dialog.getByRole("combobox", { name: "Initial members" }).selectOption("S1 to S3");
  await dialog.getByRole("combobox", { name: "Split regions larger than" }).selectOption("256 B");
  await dialog.getByRole("combobox", { name: "Compact logs longer than" }).selectOption("10 applied entries");
  await dialog.getByRole("button", { name: "Start run" }).click();
  await expect(playground.store("S4, no peer of region 1")).toBeVisible();
  await playground.setSpeed(9);
  await playground.leaderName();
  for (let i = 0; i < 14; i++) {
    await playground.ask(`put key${String(i).padStart(2, "0")} ${"x".repeat(40)}`, "ok");
  }
  await expect.poll(() => playground.regions.getByRole("listitem").count()).toBeGreaterThan(1);
});

test("replaces a store in a simulation, one step after the other", async ({ playground, page }) => {
  await playground.open();
  await playground.setSpeed(9);
  await playground.leaderName();
  await playground.send("replace S3 --with S2");
  await expect(page.getByRole("alert")).toContainText("S2 already has one of its 5 replicas");
  await playground.order("replace S3 --with S6");
  await expect(page.getByText("S3 is being replaced with S6.")).toBeVisible();
  await expect(playground.store("S3, no peer of region 1")).toBeVisible();
  await expect(playground.store(/^S6, follower/)).toBeVisible();
  await playground.button("Show earlier").click();
  await expect(playground.answers).toContainText("add learner S6");
  await expect(playground.answers).toContainText("change promote S6 remove S3");
});
