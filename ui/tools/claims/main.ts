/**
 * The claims checker: reads situations from stdin and compares the page with the truth in each. With --live, they are clusters that were
 * watched through the gateway. With --reach-all, it also fails if a situation of coverage.ts never occurs. See docs/decisions/build.md.
 */
import { createInterface } from "node:readline";
import { loadAnalyzer } from "../../src/source/givenLogs/analyzer";
import { useAnalyzerIn } from "../lessons/wasmAnalyzer";
import { Checker } from "./checker";
import { LiveChecker } from "./live/liveChecker";
import { parseSituation } from "./situation";

useAnalyzerIn(new URL("../", import.meta.url));
const checker = process.argv.includes("--live") ? new LiveChecker() : new Checker((await loadAnalyzer()).predict);
for await (const line of createInterface({ input: process.stdin, crlfDelay: Infinity })) {
  if (line === "") continue;
  if (checker instanceof LiveChecker) checker.check(line);
  else checker.check(parseSituation(line));
}
const isTrue = checker.report(process.argv.includes("--verbose"));
const reachesAll = checker instanceof LiveChecker || checker.coverage.report();
const lacksSituation = !reachesAll && process.argv.includes("--reach-all");
process.exitCode = isTrue && !lacksSituation ? 0 : 1;
