/** Playwright only runs these tests and their servers: it cannot control the Firefox and WebKit that Debian has. */
import { defineConfig } from "@playwright/test";

const host = "../build/static-host";

export default defineConfig({
  outputDir: "../test-results/browsers",
  projects: [{ name: "firefox" }, { name: "webkit" }],
  workers: 2,
  // The limits are only there for tests that never end.
  timeout: 600_000,
  expect: { timeout: 120_000, toPass: { timeout: 120_000 } },
  reporter: "list",
  // The names of the groups become environment variables.
  webServer: [
    {
      command: "../../bin/raftplay serve --listen 127.0.0.1:0",
      wait: { stdout: /raftplay is at \S+:(?<served_port>\d+)\// },
      gracefulShutdown: { signal: "SIGTERM", timeout: 5000 },
    },
    {
      // The site is in a sub-folder of a host that neither compresses nor sends special headers.
      command: `rm -rf ${host} && ../../bin/raftplay site ${host}/course && python3 -u -m http.server --bind 127.0.0.1 --directory ${host} 0 2>&1`,
      wait: { stdout: /Serving HTTP on \S+ port (?<site_port>\d+) / },
    },
  ],
});
