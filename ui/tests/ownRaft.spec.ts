/** The recording of a real `raftplay test --open`. */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { expect, Playground, test, violations } from "./playground";

/** Each node campaigns in every term, and grants every vote. */
const program = `
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }));
let [term, id] = [0, 0];
require("readline").createInterface(process.stdin).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line);
  const reply = (fields) => send(dest, src, { ...fields, in_reply_to: body.msg_id });
  if (body.type === "request_vote") {
    while (term < body.term) campaign(dest);
    reply({ type: "request_vote_res", term, vote_granted: term === body.term, note: "<img src=x>" });
  } else if (body.type === "init") {
    reply({ type: "init_ok" });
    setInterval(campaign, 200, dest);
  }
});
function campaign(own) {
  const request = { type: "request_vote", term: ++term, candidate_id: own, last_log_index: 0, last_log_term: 0 };
  for (const other of ["n0", "n1", "n2"]) if (other !== own) send(own, other, { ...request, msg_id: ++id });
}`;

let command: ChildProcess | undefined;

test.afterEach(async () => {
  if (command?.kill("SIGINT")) await once(command, "exit");
});

/** Returns the address that the command prints. */
async function testAndOpen(cwd: string, ...words: string[]): Promise<string> {
  const args = ["test", "--open", "--node-count", "3", "--output", "results", ...words];
  // Without a PATH, it finds no browser of its own to open.
  command = spawn(resolve("../bin/raftplay"), args, { cwd, env: { ...process.env, PATH: "" }, stdio: ["ignore", "ignore", "pipe"] });
  for await (const line of createInterface(command.stderr!)) {
    const address = /http:\S+/.exec(line);
    if (address) return address[0];
  }
  throw new Error("raftplay test printed no address");
}

test("a test opens at its violation, also after a reload and from the saved file", async ({ page, playground }, info) => {
  writeFileSync(info.outputPath("raft.cjs"), program);
  await page.goto(await testAndOpen(info.outputDir, "--", process.execPath, "raft.cjs"));
  const card = page.getByRole("region", { name: "Result of the test" });
  const newestEvent = page.getByRole("list", { name: "Events" }).getByRole("listitem").first();
  await expect(card).toContainText("A node votes for at most one candidate in a term.");
  await playground.tab("Events");
  await expect(newestEvent).toContainText(/n\d voted twice/);
  await expect(page.locator("[data-evidence]").first()).toBeVisible();
  await playground.button("Back").click();
  await expect(newestEvent).not.toContainText("voted twice");
  await playground.button("Step").click();
  await expect(newestEvent).toContainText("voted twice");

  await card
    .getByRole("button", { name: /vote_granted/ })
    .first()
    .press("Enter");
  await expect(page.getByRole("region", { name: "Message", exact: true })).toContainText('"note":"<img src=x>"');
  expect(await violations(page)).toEqual([]);

  await page.reload();
  await card.waitFor();
  await playground.tab("Events");
  await expect(newestEvent).toContainText("voted twice");
  await page.getByRole("button", { name: /^Recording: / }).click();
  const [saved] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Save recording" }).click()]);
  await card.getByRole("link", { name: "The lesson about this rule" }).click();
  await expect(card).toBeHidden();
  await expect(page).toHaveURL(/#learn\/14-forgotten-vote/);
  await new Playground(page).fromPageMenu("Explain logs");
  await page
    .locator("dialog input[type=file]")
    .first()
    .setInputFiles(await saved.path());
  await card.waitFor();
  await playground.tab("Events");
  await expect(newestEvent).toContainText("voted twice");
});

test.describe(() => {
  test.use({ colorScheme: "light", viewport: { width: 1280, height: 800 } });

  test("the docs' picture of a mistake", { tag: "@picture" }, async ({ page }, info) => {
    execFileSync("go", ["build", "-o", info.outputPath("raft"), "../internal/ownraft/testraft/main"]);
    await page.goto(await testAndOpen(info.outputDir, "--seed", "7", "--", "./raft", "-mistake", "always-truncates"));
    await expect(page.getByRole("region", { name: "Result of the test" })).toContainText("rejected an append");
    await expect(page.locator("[data-evidence]").first()).toBeVisible();
    await expect(page.getByText(/^stderr of/)).toBeVisible();
    await page.screenshot({ path: "../docs/own-raft.png", animations: "disabled" });
  });
});
