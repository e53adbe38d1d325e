/** For .ci/baseline. */
import { defineConfig } from "@playwright/test";
import config from "../../playwright.config";

export default defineConfig({
  ...config,
  testDir: ".",
  testMatch: "record.ts",
  outputDir: "../../test-results",
  // The usual reporter's path is relative to the other configuration.
  reporter: "list",
  workers: 1,
  webServer: undefined,
});
