/** Starts Firefox and WebKit with empty profiles. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "@playwright/test";
import { freeAddresses } from "../tests/playground";
import { overHttp, overMarionette, type WebDriver } from "./webDriver";

/** A process and all that it starts. */
class ProcessGroup {
  /** Standard output and standard error so far. */
  output = "";
  readonly stop: () => Promise<void>;

  /** All that the processes store goes into home. */
  constructor(command: string, args: string[], home: string, variables: Record<string, string> = {}) {
    const folders = { HOME: home, XDG_CONFIG_HOME: home, XDG_CACHE_HOME: home, XDG_DATA_HOME: home };
    // In the locale C, WebKit reports the invalid language "C", and uPlot fails to load.
    const language = { LANG: "en_US.UTF-8", LC_ALL: "en_US.UTF-8" };
    const child = spawn(command, args, { detached: true, env: { ...process.env, ...folders, ...language, ...variables } });
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (text: string) => (this.output += text));
    const closed = once(child, "close");
    const kill = (): void => {
      try {
        process.kill(-child.pid!, "SIGKILL");
      } catch {
        // The processes have ended already.
      }
    };
    process.on("exit", kill);
    this.stop = async () => {
      kill();
      process.off("exit", kill);
      await closed;
    };
  }
}

/** The processes can be stopped even if connect fails. */
type Launch = (home: string) => Promise<{ processes: ProcessGroup; connect(): Promise<WebDriver> }>;

const firefoxPreferences = {
  "marionette.port": 0,
  // Firefox contacts nobody.
  "app.normandy.enabled": false,
  "app.update.disabledForTesting": true,
  "browser.newtabpage.enabled": false,
  "browser.region.network.url": "",
  "browser.safebrowsing.update.enabled": false,
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "datareporting.usage.uploadEnabled": false,
  "dom.push.connection.enabled": false,
  "extensions.systemAddon.update.enabled": false,
  "extensions.update.enabled": false,
  "media.gmp-manager.updateEnabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "toolkit.telemetry.enabled": false,
  "toolkit.telemetry.server": "",
};

const firefox: Launch = async (home) => {
  const profile = join(home, "profile");
  mkdirSync(profile);
  const lines = Object.entries(firefoxPreferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
  writeFileSync(join(profile, "user.js"), lines.join(""));
  // Without the variable, Firefox ignores services.settings.server.
  const variables = { MOZ_REMOTE_SETTINGS_DEVTOOLS: "1", MOZ_CRASHREPORTER_DISABLE: "1" };
  const processes = new ProcessGroup("firefox-esr", ["--headless", "--marionette", "--no-remote", "--profile", profile], home, variables);
  const connect = async (): Promise<WebDriver> => {
    const listening = /Listening on port (\d+)\n/;
    await expect.poll(() => processes.output).toMatch(listening);
    const driver = await overMarionette(Number(listening.exec(processes.output)![1]));
    await driver("NewSession");
    return driver;
  };
  return { processes, connect };
};

const webkit: Launch = async (home) => {
  const [address] = await freeAddresses(1);
  const [host, port] = address.split(":");
  const processes = new ProcessGroup("WebKitWebDriver", [`--host=${host}`, `--port=${port}`], home, { GDK_BACKEND: "x11" });
  const connect = async (): Promise<WebDriver> => {
    await expect(() => fetch(`http://${address}/status`)).toPass();
    const driver = overHttp(address);
    await driver("NewSession", { capabilities: {} });
    return driver;
  };
  return { processes, connect };
};

export const launchers: Record<string, Launch> = { firefox, webkit };
