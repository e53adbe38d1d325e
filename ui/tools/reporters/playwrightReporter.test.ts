import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

/** These tests need no browser. The one that passes has nearly the name of the one that fails. */
const spec = `
import { test } from "@playwright/test";
test.describe("group", { tag: "@outer" }, () => {
  test("has @inline (1)", { tag: ["@own", "@other"] }, () => { throw new Error("as planned"); });
  test("has @inline (1) again", () => {});
});
`;

test("Playwright finds exactly the failed test by its repeat command, wherever it has tags", () => {
  const folder = mkdtempSync(join(tmpdir(), "raftplay-reporter-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  symlinkSync(join(import.meta.dirname, "../../node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), `{ "type": "module" }`);
  writeFileSync(join(folder, "a.spec.js"), spec);
  const env = { PATH: process.env.PATH, REPORTER: join(import.meta.dirname, "playwrightReporter.ts") };
  const playwright = (args: string) =>
    spawnSync("bash", ["-c", `node_modules/.bin/playwright test ${args}`], { cwd: folder, env, encoding: "utf8" }).stdout;

  const commands = [...playwright('--reporter "$REPORTER"').matchAll(/^repeat: .*? -- (.*)$/gm)];
  const found = commands.map(([, args]) => playwright(`${args} --list`).match(/› .*/g));

  expect(found).toEqual([["› group › has @inline (1)"]]);
});
