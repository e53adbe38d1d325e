/** The claims checker: reads situations from stdin and compares the page with the truth in each. See docs/decisions/build.md. */
import { createInterface } from "node:readline";
import { Checker } from "./checker";
import { parseSituation } from "./situation";

const checker = new Checker();
for await (const line of createInterface({ input: process.stdin, crlfDelay: Infinity })) {
  if (line !== "") checker.check(parseSituation(line));
}
process.exitCode = checker.report(process.argv.includes("--verbose")) ? 0 : 1;
