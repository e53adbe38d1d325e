/** Each question that can be clicked gets its answer, and the page's core agrees with the search. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { WasmCluster } from "../../../tools/lessons/wasmCluster";
import { searchInProcess } from "../../../tools/testing/processSearch";
import { configFor, questions } from "../../model/find/questions";
import { FindSchema } from "../../pb/findpb/v1/find_pb";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { runAtStart } from "./foundBranch";

const core = await WasmCluster.start(new URL("../../../build/", import.meta.url));

test.each(questions)("$title.text", { timeout: 300_000 }, async (question) => {
  const { condition, ruledOut } = question;
  const config = configFor(question, core.state.hello!.configDefault!, 1n, ruledOut?.change);
  const result = await searchInProcess({ run: toBinary(RunSchema, create(RunSchema, { config })), condition, round: 0, millisMax: 0 });
  const find = fromBinary(FindSchema, result.find!);
  expect(find.commands.length).toBeGreaterThan(0);
  if (condition === "a check fails") expect(find.violation?.check.replaceAll(" ", "-")).toBe(ruledOut?.property);

  await core.send({ case: "reset", value: { run: runAtStart(find), restorePosition: true } });
  await core.send({ case: "setWatches", value: { watches: [{ condition, pause: true, microsMax: find.run!.nowMicros + 1n }] } });
  await core.play();
  expect(core.state.status).toMatchObject({ seq: find.seq, nowMicros: find.run!.nowMicros, actionsAhead: 0 });
});
