/** Ends Playwright's output with the first error of each failed test, and a command that repeats the test with a trace. */
import { stripVTControlCharacters } from "node:util";
import type { FullConfig, Reporter, Suite, TestCase } from "@playwright/test/reporter";
import { namePattern, repeatLine } from "./repeatCommand";

/** Enough for what was expected and what was found, without the call log. */
const errorLinesMax = 6;

/** In the name that Playwright searches, the title of each group and of the test is followed by its own tags. */
const tagsPattern = "( @\\S+)*";

/** Playwright prints the errors before its list of attachments, so the end of a log would not have them. */
function firstError(test: TestCase): string {
  const message = stripVTControlCharacters(test.results.at(-1)?.error?.message ?? "");
  const lines = message.split("\n").filter((line) => line.trim() !== "");
  return lines.slice(0, errorLinesMax).join("\n");
}

export default class RepeatReporter implements Reporter {
  #suite: Suite | undefined;

  onBegin(_config: FullConfig, suite: Suite): void {
    this.#suite = suite;
  }

  onEnd(): void {
    for (const test of this.#suite?.allTests().filter((test) => test.outcome() === "unexpected") ?? []) {
      // The titles begin with the root, the project and the file.
      const [, , file, ...titles] = test.titlePath();
      const pattern = namePattern(titles, test.tags.length > 0 ? tagsPattern : "");

      console.log(firstError(test));
      console.log(repeatLine("e2e", [file, "-g", pattern, "--trace", "on"]));
    }
  }
}
