import { defineConfig } from "@playwright/test";
import { executablePath } from "./chromium.js";

const port = Number(process.env.RAFTPLAY_PORT ?? 8377);
/** Tests this page instead of starting the binary. */
const runningUrl = process.env.RAFTPLAY_URL;

export default defineConfig({
  testDir: "tests",
  workers: 2,
  fullyParallel: true,
  // Other tests compute at the same time. A test that fails at first is reported as flaky.
  retries: 2,
  timeout: 120_000,
  expect: { timeout: 10_000 },
  reporter: process.env.CI ? "line" : "list",
  use: {
    baseURL: runningUrl ?? `http://127.0.0.1:${port}/`,
    viewport: { width: 1440, height: 900 },
    colorScheme: "dark",
    // Animations cost a quarter of the time. playback.spec.ts and story.spec.ts have them.
    contextOptions: { reducedMotion: "reduce" },
    // Only the tests in offline.spec.ts are about what the browser stores.
    serviceWorkers: "block",
    // Traces make the tests several times slower. A failed test leaves a screenshot, the accessibility tree and the console
    // output; run it with --trace on for more.
    trace: "off",
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath,
      args: [
        "--no-sandbox",
        "--disable-gpu",
        "--in-process-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        // The host name of classroom.spec.ts.
        "--host-resolver-rules=MAP class.test 127.0.0.1",
        // The core and the page compile once for each test. To optimise them would take longer than it saves.
        "--js-flags=--liftoff-only --no-maglev --no-turbofan",
      ],
    },
  },
  webServer: runningUrl
    ? undefined
    : {
        command: `../bin/raftplay serve --listen 127.0.0.1:${port}`,
        url: `http://127.0.0.1:${port}/`,
        reuseExistingServer: false,
        gracefulShutdown: { signal: "SIGTERM", timeout: 5000 },
      },
});
