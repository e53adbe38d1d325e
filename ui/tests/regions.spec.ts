import { execFileSync } from "node:child_process";
import { expect, test } from "./playground";
import { slideProblems } from "./slideProblems";

test("a region's life by mouse and keyboard: split, learner, voter, leader, removal, compaction, snapshot", async ({ playground, page }) => {
  await playground.open();
  const old = await playground.elect();
  const settle = () => playground.until("1 s pass");
  for (const line of ["put apple 1", "put melon 2", "put zebra 3"]) {
    await playground.run(line, "ok");
  }

  // The menu begins the split command, and the user completes it.
  await playground.tab("Regions");
  await page.getByRole("button", { name: "Actions for region 1" }).click();
  await page.getByRole("menuitem", { name: "Split…" }).click();
  await expect(playground.command).toBeFocused();
  await expect(playground.command).toHaveValue("split m");
  await expect(page.getByText("The new region will begin at this key")).toBeVisible();
  // The key is selected, so typing replaces it.
  await page.keyboard.type("m");
  await page.keyboard.press("Enter");
  await expect(playground.command).toHaveValue("");
  await settle();
  await expect(playground.newest()).toContainText("ok: region 1 up to m, region 2 from m on");
  await expect(playground.regions.getByRole("button")).toHaveCount(2);
  await playground.regions.getByRole("button", { name: /^Region 2, from m on/ }).click();
  await expect(playground.leader()).toHaveCount(1);
  await playground.tab("Details");
  await expect(playground.panel.getByText(/of region 2$/)).toBeVisible();

  // Add a store and make it a learner with the mouse.
  await playground.fromClusterMenu("Add store");
  await expect(playground.store("S6, no peer of region 2")).toBeVisible();
  await expect(playground.stage.getByRole("button", { name: /^S6 on the stage, no peer of region 2/ })).toBeVisible();
  await playground.menu("S6", "Add as learner");
  await settle();
  await expect(playground.store(/^S6, learner, term \d+/)).toBeVisible();
  await expect(playground.stage.getByRole("button", { name: /^S6 on the stage, learner/ })).toBeVisible();
  // A learner does not stand for election, and the menu says so.
  await page.getByRole("button", { name: "Actions for S6" }).press("Enter");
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
  await expect(playground.command).toHaveValue("");
  await settle();
  await expect(playground.store(/^S6, follower/)).toBeVisible();

  // Transfer leadership with a right click on the stage.
  await playground.stage.getByRole("button", { name: /^S6 on the stage/ }).click({ button: "right" });
  await page.getByRole("menuitem", { name: /^Transfer leadership here/ }).click();
  await settle();
  await expect(playground.store(/^S6, leader/)).toBeVisible();
  await expect(playground.store(new RegExp(`^${old}, follower`))).toBeVisible();

  await playground.menu(old, "Remove from the region");
  await settle();
  await expect(playground.store(`${old}, no peer of region 2`)).toBeVisible();

  // A store that is down while the log is compacted needs a snapshot.
  const follower = ["S1", "S2", "S4", "S5"].find((name) => name !== old)!;
  await playground.order(`crash ${follower}`);
  await expect(playground.store(new RegExp(`^${follower}, down`))).toBeVisible();
  for (let i = 0; i < 4; i++) {
    await playground.run(`put zoo${i} ${"x".repeat(300)}`, "ok");
  }
  await playground.tab("Regions");
  await page.getByRole("button", { name: "Actions for region 2" }).click();
  await page.getByRole("menuitem", { name: "Compact the log" }).click();
  await settle();
  await expect(playground.newest()).toContainText(/compact\s*#2\s*ok: the log begins at entry \d+/);
  await playground.openLogs();
  await expect(playground.logs.getByRole("cell", { name: /^On S6, a snapshot has replaced entr/ }).first()).toBeVisible();
  const chips = await playground.eventTypes();
  await chips.getByText("Snapshots", { exact: true }).click();
  await playground.order(`restart ${follower}`);
  await playground.until("3 s pass");
  await expect(playground.events).toContainText(`${follower} applies the snapshot of region 2`);
  await playground.stores.getByRole("button", { name: new RegExp(`^${follower}, follower`) }).press("Enter");
  await expect(playground.panel.getByText(/^up to \d+$/)).toBeVisible();
  await expect(playground.panel.getByRole("cell", { name: "zoo3" })).toBeVisible();

  // Any store can serve stale reads, and the response states how it was read.
  await playground.run(`@${follower} get zoo3 --stale`, /read at entry \d+, may be out of date/);
  await playground.run("get zoo3", /read at entry \d+, the leader was confirmed by a quorum/);

  // The other region has not changed, and the key R shows it.
  await playground.tab("Regions");
  await page.locator("body").click({ position: { x: 5, y: 5 } });
  await page.keyboard.press("r");
  await expect(playground.regions.getByRole("button", { name: /^Region 1, up to m/ })).toHaveAttribute("aria-pressed", "true");
  await expect(playground.store("S6, no peer of region 1")).toBeVisible();

  // The whole run can be repeated.
  await playground.button("Share").click();
  const hash = page.getByTestId("run-hash");
  await expect(hash).toHaveText(/^[0-9a-f]{64}$/);
  const downloading = page.waitForEvent("download");
  await playground.button("Export run").click();
  const file = await (await downloading).path();
  const output = JSON.parse(execFileSync("../bin/raftplay", ["sim", "run", "--actions", file, "--json"], { encoding: "utf8" }));
  expect(output.hash).toBe(await hash.textContent());
});

test("the map shows a crash, goes back in time, works by keyboard, and is in pictures and on slides", async ({ playground, page }) => {
  await playground.open();
  const leader = await playground.elect();
  await playground.tab("Regions");
  await playground.button("Actions for region 1").waitFor();
  await expect(playground.regions).toHaveCount(0);
  for (const store of ["S1", "S4", "S5"].filter((name) => name !== leader).slice(-2)) await playground.run(`remove ${store}`, "ok");
  for (const key of "xrpmhdb") await playground.run(`split ${key}`, "ok");
  await playground.until("1 s pass");
  await playground.order("balance");
  await playground.until("10 s pass");
  for (const pair of ["city Kyoto", "country Japan", "river Nile"]) await playground.run(`put ${pair}`, "ok");
  await playground.order("crash S2");
  const leaderless = playground.regions.getByRole("button", { name: /no leader/ });
  await expect(leaderless.first()).toBeVisible();

  await playground.regions.getByRole("button", { pressed: true }).focus();
  for (const key of ["Home", "ArrowRight", "Enter"]) await page.keyboard.press(key);
  await expect(playground.regions.getByRole("button", { pressed: true })).toHaveAccessibleName(/, b to d, /);

  await playground.button("Share").click();
  const dialog = page.getByRole("dialog", { name: "Share this run" });
  await dialog.getByText("Picture", { exact: true }).click();
  await dialog.getByRole("combobox", { name: "Show" }).selectOption("Regions");
  await expect(dialog.getByRole("img", { name: /^A map .* S2: down, leads 0, .* no leader\. .* next crash\.$/ })).toBeVisible();
  // This is also the picture in docs/playground.md, which only changes on request.
  if (process.env.RAFTPLAY_PICTURE) {
    await dialog.getByRole("textbox", { name: "Caption" }).fill("");
    await dialog.getByRole("combobox", { name: "Colours" }).selectOption("Light");
    const [picture] = await Promise.all([page.waitForEvent("download"), playground.button("Download picture").click()]);
    await picture.saveAs("../docs/map.png");
  }
  await page.keyboard.press("Escape");

  await page.setViewportSize({ width: 1440, height: 900 });
  await playground.button("Previous event").click();
  await expect(leaderless).toHaveCount(0);
  await playground.fromPageMenu("Present");
  await expect(page.locator(".slide").getByRole("table", { name: "Regions" })).toBeVisible();
  expect(await page.evaluate(slideProblems)).toEqual([]);
  await page.keyboard.press("Escape");

  for (let added = 0; added < 4; added++) await playground.order("add store");
  await playground.openLogs();
  for (const table of [playground.regions, playground.logs]) await expect(table.getByRole("rowheader", { name: /^S9/ })).toBeInViewport({ ratio: 0.99 });
});
