import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { namePattern, repeatLine } from "./repeatCommand";

test("the command passes a shell unchanged, and its pattern matches only that test", () => {
  const title = `a "presenter's" remote (100×) costs $5? [yes]\n\\no`;
  const line = repeatLine("e2e", ["a b.spec.ts", "-g", namePattern(["on a phone", "", title])]);
  const words = execFileSync("bash", ["-c", line.replace(/^repeat: npm --prefix ui run e2e --/, "printf '%s\\n'")], { encoding: "utf8" });
  const [file, flag, pattern] = words.split("\n");
  expect([file, flag]).toEqual(["a b.spec.ts", "-g"]);
  expect(`a b.spec.ts on a phone ${title}`).toMatch(new RegExp(pattern));
  for (const other of [title, `on a phone ${title}, twice`]) expect(other).not.toMatch(new RegExp(pattern));
});
