import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

const programs = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
const folders = (process.env.PATH ?? "").split(delimiter);
const onPath = programs.flatMap((program) => folders.map((folder) => join(folder, program)));
const onMacOS = ["Chromium", "Google Chrome"].map((name) => `/Applications/${name}.app/Contents/MacOS/${name}`);

/** The browsers of this machine, or the one that CHROMIUM names. .ci/need installs the first. */
export const installedBrowsers = process.env.CHROMIUM ? [process.env.CHROMIUM] : [...onPath, ...onMacOS].filter((path) => existsSync(path));

/** The browser for tests and benchmarks. Without one, Playwright looks for its own download. */
export const executablePath = installedBrowsers.at(0);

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
