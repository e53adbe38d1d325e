/** For .ci/baseline. */
import { defineConfig } from "@playwright/test";
import config from "../../playwright.config";

export default defineConfig({
  ...config,
  testDir: ".",
  testMatch: "record.ts",
  outputDir: "../../test-results",
  workers: 1,
  retries: 0,
  timeout: 600_000,
  expect: { timeout: 120_000 },
  webServer: undefined,
});
