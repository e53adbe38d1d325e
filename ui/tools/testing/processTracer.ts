/** For tests: the real instrumented build, in this process instead of a browser's worker. */
import { readFileSync } from "node:fs";
import { toBinary } from "@bufbuild/protobuf";
import type { Traces } from "../../src/model/code/opening";
import { Sources, type SourceIndex } from "../../src/model/code/sources";
import { Trace } from "../../src/model/code/trace";
import { RunSchema, type Run } from "../../src/pb/sessionpb/v1/run_pb";
import { Tracer } from "../../src/source/code/tracer";
import { lastSharedStep } from "../../src/source/simulation/branchLists";

export const sources = new Sources(JSON.parse(readFileSync("build/code/sources.json", "utf8")) as SourceIndex);

export async function startTracer(): Promise<Tracer> {
  return Tracer.start(await WebAssembly.compile(readFileSync("build/code.wasm")), (reason) => {
    throw new Error(`the tracer has ended: ${String(reason)}`);
  });
}

/** before: the run that the tracer had. */
export function tracesOf(tracer: Tracer, run: Run, before?: Run): Traces {
  tracer.load(toBinary(RunSchema, run), before ? lastSharedStep(before, run) : -1);
  return {
    of: async (step) => new Trace(step, await tracer.trace(step), sources),
    async findLast(words, storeId, fromStep, throughStep) {
      const found = await tracer.find({ words, storeId, fromStep, throughStep, untilMicros: Number.MAX_SAFE_INTEGER, wantsLast: true });
      return found.isFound ? found.step : null;
    },
  };
}
