import { create, fromBinary } from "@bufbuild/protobuf";
import { expect, onTestFinished, test, vi } from "vitest";
import { imitateBrowser, ProcessWorker, until } from "../../../tools/testing/processWorker";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { RequestSchema } from "../../pb/sessionpb/v1/session_pb";
import type { ToWorker } from "../../source/simulation/workerMessages";
import { parseLesson } from "../parseLesson";
import { judgeInBackground } from "./backgroundJudge";

vi.mock("../../source/simulation/loadWasm", async () => ({ loadWasm: (await import("../../../tools/testing/processWorker")).compileWasm }));
vi.mock("../checkLesson", () => ({ checkMillisMax: 0 }));

function letsTimePass(message: ToWorker): boolean {
  if (message.kind !== "request") return false;
  return fromBinary(RequestSchema, message.bytes).commands.some(({ command }) => command.case === "play" || command.case === "step");
}

test("a hand-in whose lesson plays for days gets a sentence when the time limit has passed", async () => {
  onTestFinished(imitateBrowser());
  vi.stubGlobal("document", { hidden: false, addEventListener: () => {}, removeEventListener: () => {} });
  const source = "# Title\n\nPromise.\n\n```scene\nseed 68\n```\n\nWait.\n\n```\n500000 s\ncheck S2 is down\n```\n";
  const run = create(RunSchema, { config: { revision: 2 } });
  const handIn = { source, lesson: parseLesson(source), step: 0, attempt: { run, start: run } };
  expect(handIn.lesson.mistakes.filter(({ isUnfinished }) => !isUnfinished)).toEqual([]);
  const judged = judgeInBackground(handIn, new AbortController().signal);
  // Once the lesson plays, the clock jumps to the limit. The core would compute for many seconds to get there.
  await until(() => ProcessWorker.sent.some(letsTimePass));
  vi.advanceTimersByTime(1000);
  await expect(judged).rejects.toThrow("takes too long");
});
