/** The page behind nginx, with the configuration and the command of docs/operating.md. server/internal/dev/torture tests the rest of them. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join, resolve } from "node:path";
import type { Page } from "@playwright/test";
import { generate } from "lean-qr";
import { toSvgPath } from "lean-qr/extras/svg";
import { expect, freeAddresses, test as base } from "./playground";

const raftplay = resolve("../bin/raftplay");
const token = "operator-token-0123456789";
const guide = readFileSync("../docs/operating.md", "utf8");
const documented = (label: string) => guide.split("```" + label + "\n")[1].split("```")[0];

interface Site {
  readonly url: string;
  /** Starts nginx again, with a change to the configuration. */
  configure(change?: (text: string) => string): Promise<void>;
  stopServer(): Promise<void>;
  stopProxy(): Promise<void>;
}

/** Starts a program, waits until it listens, and returns how to stop it. */
async function start(address: string, cwd: string, program: string, args: string[]): Promise<() => Promise<void>> {
  const child = spawn(program, args, { cwd, stdio: "ignore", env: { ...process.env, XDG_CACHE_HOME: cwd, XDG_STATE_HOME: cwd } });
  await once(child, "spawn");
  const exited = once(child, "exit");
  const [host, port] = address.split(":");
  await expect(async () => {
    const socket = connect(Number(port), host);
    await once(socket, "connect");
    socket.destroy();
  }).toPass({ intervals: [20] });
  return async () => {
    child.kill();
    await exited;
  };
}

const test = base.extend<{ site: Site }>({
  site: async ({ context }, use, { outputDir: dir }) => {
    // No test here needs the simulation, which takes long to compile.
    await context.route(/raftplay-.*\.wasm$/, (route) => route.abort());
    const [outside, inside] = await freeAddresses(2);
    const secrets = join(dir, "secrets");
    mkdirSync(dir, { recursive: true });
    execFileSync(raftplay, ["cert", "authority", secrets]);
    execFileSync(raftplay, ["cert", "issue", secrets, "raft.example", "--host", "raft.example"]);
    writeFileSync(join(secrets, "viewer.token"), `not-${token}`, { mode: 0o600 });
    writeFileSync(join(secrets, "operator.token"), token, { mode: 0o600 });
    const here = (text: string) =>
      text
        .replace("listen 443", `listen ${outside}`)
        .replace("127.0.0.1:8080", inside)
        .replace("https://raft.example", `https://${outside}`)
        .replaceAll("/etc/ssl", secrets);
    const stopServer = await start(inside, dir, raftplay, here(documented("bash proxied")).trim().split(" ").slice(1));
    let stopProxy = async () => {};
    const configure: Site["configure"] = async (change = (text) => text) => {
      await stopProxy();
      const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`).join(" ");
      const main = `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${folders}`;
      writeFileSync(join(dir, "nginx.conf"), `${main}\n${here(change(documented("nginx")))}}`);
      stopProxy = await start(outside, dir, "nginx", ["-p", dir, "-c", "nginx.conf", "-e", "stderr"]);
    };
    await use({ url: `https://${outside}/raft/`, configure, stopServer, stopProxy: () => stopProxy() });
    await Promise.all([stopServer(), stopProxy()]);
  },
});

test.use({ ignoreHTTPSErrors: true, expectedErrors: /^error: (WebSocket connection|Failed to load resource)/ });

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const withoutUpgrade = (text: string) => text.replace(/proxy_set_header Upgrade.*/, "");
const blocked = "websockets do not get through";

test("a class is told that websockets do not get through, and begins when they do", async ({ page: teacher, context, site }) => {
  await site.configure(withoutUpgrade);
  await teacher.goto(`${site.url.slice(0, -1)}#learn`);
  await button(teacher, "Classroom").click();
  await button(teacher, "Open a class").click();
  const dialog = teacher.getByRole("dialog");
  await expect(dialog).toContainText(blocked);
  await expect(dialog).not.toContainText("Code");

  await site.configure();
  const code = await dialog.getByText(/^[A-Z]{5}$/).textContent();
  await expect(dialog.getByText(site.url, { exact: true })).toBeVisible();
  const link = `${site.url}#class=${code}`;
  await expect(dialog.getByRole("img", { name: /QR code/ }).locator("path")).toHaveAttribute("d", toSvgPath(generate(link)));

  await site.configure(withoutUpgrade);
  const student = await context.newPage();
  await student.goto(link);
  await expect(student.getByRole("region", { name: "Notices" })).toContainText(blocked);

  await site.configure((text) => text.replace("location /raft/", "location = /raft/api/classroom/store { return 403; }\n$&"));
  await expect(dialog).toContainText("1 device in the class");
  await teacher.keyboard.press("Escape");
  await button(teacher, "Tools").click();
  await button(teacher, "Make a cluster").click();
  await expect(student.getByText("A proxy answers in place of the server (status 403)")).toBeVisible();
});

test("a live cluster names what keeps it from connecting, and no proxy if nothing answers", async ({ page, playground, site }) => {
  const says = (text: string | RegExp) => expect(playground.sentence).toContainText(text);
  await site.configure(withoutUpgrade);
  await page.goto(`${site.url}#live`);
  await says(blocked);
  await site.configure();
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
  await expect(playground.badge("Live · operator")).toBeVisible();
  await site.stopServer();
  await says("The server is down, or its proxy cannot reach it (status 502)");
  await site.stopProxy();
  await says(/The connection was lost; trying again/);
});
