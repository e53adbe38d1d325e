/** Prints the file of the first browser that Playwright can start, or an empty line for Playwright's own. Exits with 3 if there is none. */
import { chromium } from "@playwright/test";
import { commonArgs, installedBrowsers } from "./chromium.js";

async function starts(executablePath: string | undefined): Promise<boolean> {
  try {
    const browser = await chromium.launch({ executablePath, args: commonArgs });
    await browser.newPage().finally(() => browser.close());
    return true;
  } catch (error) {
    if (executablePath) console.error(`${executablePath} does not start: ${String(error).split("\n")[0]}`);
    return false;
  }
}

process.exitCode = 3; // Node takes 1 for an error in this program.
for (const path of [...installedBrowsers, undefined]) {
  if (await starts(path)) {
    console.log(path ?? "");
    process.exitCode = 0;
    break;
  }
}
