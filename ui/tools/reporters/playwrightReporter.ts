/** Ends Playwright's output with a command for each failed test, which repeats it with a trace. */
import type { FullConfig, Reporter, Suite } from "@playwright/test/reporter";
import { namePattern, repeatLine } from "./repeatCommand";

export default class RepeatReporter implements Reporter {
  #suite: Suite | undefined;

  onBegin(_config: FullConfig, suite: Suite): void {
    this.#suite = suite;
  }

  onEnd(): void {
    for (const test of this.#suite?.allTests().filter((test) => test.outcome() === "unexpected") ?? []) {
      // The titles begin with the root, the project and the file.
      const [, , file, ...titles] = test.titlePath();

      console.log(repeatLine("e2e", [file, "-g", namePattern(titles), "--trace", "on"]));
    }
  }
}
