/** For .ci/baseline. */
import { defineConfig } from "@playwright/test";
import config from "../../playwright.config";

export default defineConfig({
  ...config,
  testDir: ".",
  testMatch: "record.ts",
  outputDir: "../../test-results",
  workers: 1,
  webServer: undefined,
});
