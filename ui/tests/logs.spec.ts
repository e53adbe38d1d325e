import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { drop, etcdLogs, expect, test, violations } from "./playground";

test.use({ everythingOpen: true });

test("shows from the logs of etcd why the leader changed, vote by vote, and simulates it", { tag: "@main" }, async ({ playground, page }) => {
  await playground.open();
  await drop(page, etcdLogs("leader-frozen", ["m1", "m2", "m3"]));

  const changes = page.getByRole("region", { name: "What the logs show" });
  await expect(changes).toContainText("m2 took over from m1, which had been frozen for at least 3 s");
  await expect(playground.store(/^m1, leader, term 2, paused/)).toBeVisible();
  const evidence = changes.getByRole("list", { name: "Evidence" });
  await evidence.getByRole("button", { name: /received a MsgApp message with higher term/ }).click();
  await expect(evidence.getByRole("region", { name: "m1.log, around line 101" })).toContainText("became follower at term 3");
  await expect(page.getByText("t = 16:52:15.315")).toBeVisible();
  expect(await violations(page)).toEqual([]);

  await playground.tab("Events");
  for (const vote of ["m3 sends m2 a vote response: vote granted in term 3", "The vote request m2 → m1 waits: m1 is paused"]) {
    await expect(playground.events).toContainText(vote);
  }

  await playground.button("Filter").click();
  await page.getByRole("searchbox", { name: "Search the events" }).fill("m2 becomes LEADER");
  await expect(playground.events.getByRole("listitem")).toHaveText([/m2 becomes leader of term 3/]);
  await playground.button("Filter").click();

  // Without names and addresses, it is still the same story.
  await playground.badge(/^From logs: /).click();
  await playground.button("Save recording…").click();
  await page.getByLabel("Remove names and addresses").check();
  const [download] = await Promise.all([page.waitForEvent("download"), playground.button("Save").click()]);
  const saved = await download.path();

  await playground.tab("Answer");
  await changes.getByRole("button", { name: "What if?" }).click();
  await expect(page.getByText("This simulated cluster is about to lose its leader for the same reason")).toBeVisible();
  await expect(playground.store(/^S1, leader, term 1/)).toBeVisible();
  await playground.until("another store leads");
  await expect(playground.store(/^S[23], leader, term 2/)).toBeVisible();

  await playground.fromPageMenu("Explain logs");
  await page.getByLabel("Files").setInputFiles({ name: "shared.raftplay", mimeType: "application/gzip", buffer: readFileSync(saved) });
  await expect(changes).toContainText("S2 took over from S1, which had been frozen");
  await expect(changes).not.toContainText("m2");

  // Anything else gets a sentence, and the page stays as it is.
  await playground.badge(/^From logs: /).click();
  await playground.button("Open…").click();
  await page.getByLabel("Files").setInputFiles({ name: "notes.txt", mimeType: "text/plain", buffer: Buffer.from("garbage") });
  await expect(page.getByRole("alert")).toContainText("notes.txt is neither a recording nor a log of etcd or TiKV");
});

test("marks where lines of a log are missing, and exports what happened with the names of the members", async ({ playground, page }) => {
  const [m1, m3] = etcdLogs("leader-cut-off", ["m1", "m3"]);
  const lines = m3.text.split("\n");
  lines.splice(lines.length * 0.6, lines.length * 0.2);
  await playground.open();
  await drop(page, [m1, { ...m3, text: lines.join("\n") }]);

  const changes = page.getByRole("region", { name: "What the logs show" });
  await expect(changes).toContainText("Lines are missing from the log of m3, probably between 16:53:32 and 16:53:40");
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

test.describe("on a first visit", () => {
  test.use({ firstVisit: true, permissions: ["clipboard-read", "clipboard-write"] });

  test("explains pasted lines without a stage, and copies the answer without addresses", async ({ playground, page }) => {
    const fields = `"remote-addr":"192.0.2.2:41000","error":"tls: x509: certificate has expired or is not yet valid <b>"`;
    const lines = [1, 2, 3].map((second) => `{"level":"warn","ts":"2026-04-07T09:00:0${second}.000Z","msg":"rejected connection",${fields}}`);
    await page.goto("./");
    await playground.button("Explain logs of etcd or TiKV").click();
    await page.getByLabel("Lines of a log").fill(lines.join("\n"));
    await playground.button("Explain").click();
    const answer = page.getByRole("region", { name: "What the logs show" });
    await expect(answer).toContainText(/certificate has expired.*192\.0\.2\.2.*<b>/s);
    await expect(page.getByRole("main", { name: "Stage" })).toBeHidden();
    expect(await violations(page)).toEqual([]);

    await page.reload();
    await playground.button("Copy the answer…").click();
    await page.getByLabel("Remove names and addresses").check();
    await playground.button("Copy").click();
    await expect(page.getByText("Copied.")).toBeVisible();
    const copied = await page.evaluate(() => navigator.clipboard.readText());
    expect(copied).toMatch(/certificate has expired.*address 1.*```text\n.*log 1:1 /s);
    expect(copied).not.toContain("192.0.2.2");
  });
});

test("gives the command's answer about TiKV in an archive, and shows each region", async ({ playground, page }, { outputDir }) => {
  const line = (peer: number, region: number, text: string) =>
    `[2026/04/07 09:00:01.000 +08:00] [INFO] [raft.rs:1] ${text} [raft_id=${peer}] [region_id=${region}]\r\n`;
  const log = [
    line(11, 10, `["starting a new election"] [term=6]`),
    line(11, 10, `["became candidate at term 7"] [term=7]`),
    line(11, 10, `["became leader at term 7"] [term=7]`),
    line(21, 20, `["starting a new election"] [term=9]`),
    line(21, 20, `["became pre-candidate at term 9"] [term=9]`),
  ].join("");
  mkdirSync(`${outputDir}/store`, { recursive: true });
  writeFileSync(`${outputDir}/store/tikv.log.gz`, gzipSync(Buffer.from(`\ufeff${log}`, "utf16le")));
  writeFileSync(`${outputDir}/store/README.md`, "# A bundle\n");
  const run = (program: string, ...args: string[]) => execFileSync(program, args, { cwd: outputDir, encoding: "utf8", stdio: "pipe" });
  run("tar", "czf", "bundle.tgz", "store");
  const printed = run(resolve("../bin/raftplay"), "explain", "--findings", "bundle.tgz").trim().split("\n");
  const findings = printed.map((json) => JSON.parse(json) as { text: string; evidence: { file: string; line: number }[] });

  await page.goto("./#logs");
  await page.getByLabel("Files").setInputFiles(`${outputDir}/bundle.tgz`);
  const answer = page.getByRole("region", { name: "What the logs show" });
  const summaries = answer.locator("summary");
  await expect(summaries).toHaveText(findings.map(({ text }) => text));
  await expect(playground.store(/11, leader, term 7/)).toBeVisible();

  await summaries.nth(1).click();
  await playground.button("Show region 20").click();
  await expect(playground.store(/21, pre-candidate/)).toBeVisible();
  await expect(summaries.nth(1)).toBeFocused();
  const [{ file, line: number }] = findings[1].evidence;
  await answer.getByRole("button", { name: `${file}:${number}` }).click();
  await expect(answer.getByRole("region", { name: `${file}, around line ${number}` })).toContainText(`${number} ${log.split("\r\n")[number - 1]}`);
  expect(await violations(page)).toEqual([]);
});
