/** Ends Vitest's output with a command for each failed test, which repeats it. */
import type { Reporter, TestModule } from "vitest/node";
import { namePattern, repeatLine } from "./repeatCommand.ts";

export class RepeatReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const module of modules.filter((module) => !module.ok())) {
      const failed = [...module.children.allTests("failed")];
      const file = module.relativeModuleId;
      if (failed.length === 0) console.log(repeatLine("test", [file]));
      for (const test of failed) {
        const titles = [test.name];
        for (let { parent } = test; parent.type === "suite"; { parent } = parent) titles.unshift(parent.name);
        console.log(repeatLine("test", [file, "-t", namePattern(titles)]));
      }
    }
  }
}
