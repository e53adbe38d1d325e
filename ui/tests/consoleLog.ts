/** What the pages of a test print, and the errors that they do not catch. */
import { writeFileSync } from "node:fs";
import { expect, type BrowserContext, type TestInfo } from "@playwright/test";

/** The page loads its dialogs when it is idle, and some tests go offline before that. */
const alwaysExpected = /^warning: Service Worker registration blocked by Playwright|ERR_INTERNET_DISCONNECTED/;

export class ConsoleLog {
  readonly #lines: string[] = [];
  readonly #problems: string[] = [];
  readonly #expected: RegExp[] = [alwaysExpected];

  /** From now on, errors and warnings that match are no fault of the page. */
  allow(errors: RegExp): void {
    this.#expected.push(errors);
  }

  watch(context: BrowserContext): void {
    const add = (type: string, text: string): void => {
      const line = `${type}: ${text}`;
      this.#lines.push(line);
      const isExpected = this.#expected.some((pattern) => pattern.test(line));
      if (/^(error|warning|uncaught)$/.test(type) && !isExpected) this.#problems.push(line);
    };
    context.on("console", (message) => add(message.type(), `${message.text()} (${message.location().url})`));
    context.on("weberror", (error) => add("uncaught", error.error().stack || error.error().message));
  }

  /** Fails the test if there was an error or a warning. A test that has failed keeps all lines in a file. */
  async check(test: TestInfo): Promise<void> {
    if (this.#problems.length > 0 || test.status !== test.expectedStatus) {
      const path = test.outputPath("console.txt");
      writeFileSync(path, this.#lines.map((line) => `${line}\n`).join("") || "The pages have printed nothing.\n");
      await test.attach("console", { path });
    }
    // The summary at the end of a run has only an error's first lines.
    expect(this.#problems, `the console has "${this.#problems[0]}"`).toEqual([]);
  }
}
