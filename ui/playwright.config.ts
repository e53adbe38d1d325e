import { defineConfig } from "@playwright/test";
import { commonArgs, executablePath } from "./chromium.js";

const port = Number(process.env.RAFTPLAY_PORT ?? 8377);
/** Tests this page instead of starting the binary. */
const runningUrl = process.env.RAFTPLAY_URL;

export default defineConfig({
  testDir: "tests",
  workers: 2,
  fullyParallel: true,
  // These only take pictures for the docs.
  grepInvert: process.env.RAFTPLAY_PICTURE ? undefined : /@picture/,
  retries: 0,
  forbidOnly: true,
  // The limits are only there for tests that never end.
  timeout: 600_000,
  expect: { timeout: 120_000 },
  reporter: [["list"], ["./tools/reporters/playwrightReporter.ts"]],
  use: {
    baseURL: runningUrl ?? `http://127.0.0.1:${port}/`,
    actionTimeout: 120_000,
    viewport: { width: 1440, height: 900 },
    colorScheme: "dark",
    // Animations cost a quarter of the time. playback.spec.ts has them.
    contextOptions: { reducedMotion: "reduce" },
    // Only the tests in offline.spec.ts are about what the browser stores.
    serviceWorkers: "block",
    // Traces make the tests several times slower. A failed test leaves a screenshot, the accessibility tree, the console,
    // and the command that repeats it with a trace.
    trace: "off",
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath,
      args: [
        ...commonArgs,
        "--in-process-gpu",
        // The host name of classroom.spec.ts.
        "--host-resolver-rules=MAP class.test 127.0.0.1",
        // Fewer processes and threads take less CPU time.
        "--disable-site-isolation-trials",
        "--num-raster-threads=1",
        // The core and the page compile once for each test. To optimise them fully would take longer than it saves.
        "--js-flags=--liftoff-only --sparkplug --no-turbofan --min-semi-space-size=16 --single-threaded-gc",
      ],
    },
  },
  webServer: runningUrl
    ? undefined
    : {
        command: `../bin/raftplay serve --temporary --listen 127.0.0.1:${port}`,
        url: `http://127.0.0.1:${port}/`,
        timeout: 600_000,
        reuseExistingServer: false,
        gracefulShutdown: { signal: "SIGTERM", timeout: 5000 },
      },
});
