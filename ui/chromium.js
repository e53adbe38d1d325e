import { existsSync } from "node:fs";

/** The browser for tests and benchmarks; .ci/need installs it. */
export const executablePath = process.env.CHROMIUM ?? ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium"].find((path) => existsSync(path));

/** Chromium runs without a sandbox and a GPU, and makes no requests of its own. */
export const commonArgs = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];
