import { readFileSync } from "node:fs";
import { drop, etcdLogs, expect, test, violations } from "./playground";

/** The reader of logs is loaded and compiled first. */
const readingMillisMax = 60_000;

test("shows from the logs of etcd why the leader changed, vote by vote, and simulates it", async ({ playground, page }) => {
  await playground.openPaused();
  await drop(page, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));

  const changes = page.getByRole("region", { name: "Why the leader changed" });
  await expect(changes).toContainText("m2 took over from m1, which had been frozen for at least 3 s", { timeout: readingMillisMax });
  await expect(playground.store(/^m1, leader, term 2, paused/)).toBeVisible();
  const evidence = changes.getByRole("list", { name: "Evidence" });
  await evidence.getByRole("button", { name: /received a MsgApp message with higher term/ }).click();
  await expect(evidence.getByRole("region", { name: "m1.log, around line 101" })).toContainText("became follower at term 3");
  await expect(page.getByText("t = 16:52:15.315")).toBeVisible();
  expect(await violations(page)).toEqual([]);

  for (const vote of ["m3 sends m2 a vote response: vote granted in term 3", "The vote request m2 → m1 waits: m1 is paused"]) {
    await expect(playground.events).toContainText(vote);
  }

  await playground.button("Filter").click();
  await page.getByRole("searchbox", { name: "Search the events" }).fill("m2 becomes LEADER");
  await expect(playground.events.getByRole("listitem")).toHaveText([/m2 becomes leader of term 3/]);
  await playground.button("Filter").click();

  // Without names and addresses, it is still the same story.
  await playground.button("Save recording…").click();
  await page.getByLabel("Remove names and addresses").check();
  const [download] = await Promise.all([page.waitForEvent("download"), playground.button("Save").click()]);
  const saved = await download.path();

  await changes.getByRole("button", { name: "What if?" }).click();
  await expect(page.getByText("This simulated cluster is about to lose its leader for the same reason")).toBeVisible();
  await expect(playground.store(/^S1, leader, term 1/)).toBeVisible();
  await playground.setSpeed(7);
  await playground.button("Play").click();
  await expect(playground.store(/^S[23], leader, term 2/)).toBeVisible();

  await playground.button("Explain logs").click();
  await page.getByLabel("Files").setInputFiles({ name: "shared.raftplay", mimeType: "application/gzip", buffer: readFileSync(saved) });
  await expect(changes).toContainText("S2 took over from S1, which had been frozen");
  await expect(changes).not.toContainText("m2");

  // Anything else gets a sentence, and the page stays as it is.
  await playground.button("Open…").click();
  await page.getByLabel("Files").setInputFiles({ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("garbage") });
  await expect(page.getByRole("alert")).toContainText("notes.txt is neither a recording nor a log of etcd or TiKV");
});

test("marks where lines of a log are missing, and exports what happened with the names of the members", async ({ playground, page }) => {
  const [m1, m3] = etcdLogs("leader-cut-off", ["m1", "m3"]);
  const lines = m3.text.split("\n");
  lines.splice(lines.length * 0.6, lines.length * 0.2);
  await playground.openPaused();
  await drop(page, [m1, { ...m3, text: lines.join("\n") }]);

  const changes = page.getByRole("region", { name: "Why the leader changed" });
  await expect(changes).toContainText("Lines are missing from the log of m3, probably between 16:53:32 and 16:53:40", { timeout: readingMillisMax });
  await expect(playground.store(/^m1, leader, term 3$/)).toBeVisible();
  await expect(playground.store(/^m3, .*, no log$/)).toBeVisible();
  expect(await violations(page)).toEqual([]);

  await playground.button("Export").click();
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByRole("img")).toHaveAttribute("alt", /m1 leads in term 3\. m2 and m3: follower\. In flight/);
  await dialog.getByText("Data", { exact: true }).click();
  await dialog.getByRole("combobox", { name: "Format" }).selectOption("Sequence diagram for Mermaid");
  const [download] = await Promise.all([page.waitForEvent("download"), dialog.getByRole("button", { name: "Download data" }).click()]);
  const diagram = readFileSync(await download.path(), "utf8");
  expect(diagram).toContain("participant S1 as m1");
  expect(diagram).toContain("m1 took over from m3");
});
