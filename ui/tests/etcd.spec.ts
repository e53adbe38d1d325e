/** A real etcd cluster, watched by a server of its own. `make test-all` installs etcd. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, freeAddresses, test, violations } from "./playground";

const processes: ChildProcess[] = [];
let folder = "";

test.afterEach(async () => {
  for (const child of processes.splice(0)) {
    const ended = new Promise((resolve) => child.once("exit", resolve));
    if (child.exitCode === null && child.signalCode === null && child.kill("SIGKILL")) await ended;
  }
  if (folder) rmSync(folder, { recursive: true, force: true });
});

function start(command: string, args: readonly string[]): ChildProcess {
  const child = spawn(command, args, { stdio: "ignore" });
  processes.push(child);
  return child;
}

interface Member {
  readonly name: string;
  readonly url: string;
  readonly process: ChildProcess;
}

/** Starts three members. It takes their three addresses for clients, and then those for peers. */
function startEtcd(addresses: readonly string[]): Member[] {
  folder = mkdtempSync(join(tmpdir(), "etcd-"));
  const urls = addresses.map((address) => `http://${address}`);
  const members = ["m1", "m2", "m3"].map((name, i) => ({ name, url: urls[i], peerURL: urls[i + 3] }));
  const cluster = members.map(({ name, peerURL }) => `${name}=${peerURL}`).join(",");
  return members.map(({ name, url, peerURL }) => {
    const args = ["--name", name, "--data-dir", join(folder, name), "--listen-client-urls", url, "--advertise-client-urls", url];
    return { name, url, process: start("etcd", [...args, "--listen-peer-urls", peerURL, "--initial-advertise-peer-urls", peerURL, "--initial-cluster", cluster]) };
  });
}

/** The member that leads according to itself, once there is one. */
async function leaderOf(members: readonly Member[]): Promise<Member> {
  for (;;) {
    for (const member of members) {
      const text = await fetch(`${member.url}/debug/vars`).then((response) => response.text(), () => "");
      if (/"raftState": ?"StateLeader"/.test(text)) return member;
    }
  }
}

test("shows a new leader, and says why it changed", async ({ playground, page }) => {
  const members = startEtcd(await freeAddresses(6));
  const [listen] = await freeAddresses(1);
  start("../bin/raftplay", ["serve", "--listen", listen, "--etcd", members[0].url]);
  const first = await leaderOf(members);
  await expect.poll(() => fetch(`http://${listen}/`).then((response) => response.ok, () => false)).toBe(true);
  await page.goto(`http://${listen}/#live`);
  const listed = (name: string) => playground.stores.getByRole("listitem", { name: new RegExp(`^${name}, leader, `) });
  await expect(listed(first.name)).toBeVisible();
  // The page says what it cannot show, and offers no commands.
  await expect(page.getByText("etcd does not show its messages")).toBeVisible();
  await expect(playground.command).toHaveCount(0);
  await playground.selectStore(first.name);
  await expect(page.getByRole("region", { name: `Metrics of ${first.name}` })).toContainText("database");

  const others = members.filter((member) => member !== first);
  first.process.kill("SIGKILL");
  const second = await leaderOf(others);
  await expect(listed(second.name)).toBeVisible();
  await playground.button("Why did the leader change?").click();
  const changes = page.getByRole("region", { name: "Why the leader changed" });
  await expect(changes).toContainText(`${second.name} took over from ${first.name}, which is not running any more.`);
  expect(await violations(page, { but: "main" })).toEqual([]);
});

test.describe(() => {
  test.use({ colorScheme: "light", viewport: { width: 1280, height: 800 }, panels: {} });

  test("the docs' picture of etcd", { tag: "@picture" }, async ({ playground, page, baseURL }) => {
    // Seven ports after that of the tests' server.
    const port = Number(new URL(baseURL!).port);
    const [listen, ...addresses] = Array.from({ length: 7 }, (_, i) => `127.0.0.1:${port + 1 + i}`);
    const members = startEtcd(addresses);
    const first = await leaderOf(members);
    start("../bin/raftplay", ["serve", "--listen", listen, "--etcd", members[0].url]);
    await expect.poll(() => fetch(`http://${listen}/`).then((response) => response.ok, () => false)).toBe(true);
    await page.goto(`http://${listen}/#live`);
    await expect(playground.store(new RegExp(`^${first.name}, leader, `))).toBeVisible();

    first.process.kill("SIGKILL");
    const second = await leaderOf(members.filter((member) => member !== first));
    await expect(playground.store(new RegExp(`^${second.name}, leader, `))).toBeVisible();
    await playground.button("Why did the leader change?").click();
    await expect(page.getByRole("region", { name: "Why the leader changed" })).toContainText("is not running any more");
    await page.screenshot({ path: "../docs/etcd.png", animations: "disabled" });
  });
});
