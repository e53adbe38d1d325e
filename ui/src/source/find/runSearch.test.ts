/** Each question that can be clicked gets its answer, and the page's core agrees with the search. SHORTEN=1 shortens every find. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { WasmCluster } from "../../../tools/lessons/wasmCluster";
import { searchInProcess, searchWithoutShortening } from "../../../tools/testing/processSearch";
import { configFor, questions } from "../../model/find/questions";
import { FindSchema } from "../../pb/findpb/v1/find_pb";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { runAtStart } from "./foundBranch";

const core = await WasmCluster.start(new URL("../../../build/", import.meta.url));

test.each(questions)("$title.text", { timeout: 300_000 }, async (question) => {
  const { condition, ruledOut } = question;
  const config = configFor(question, core.state.hello!.configDefault!, 1n, ruledOut?.change);
  // Shortening keeps the condition true, but could make another check fail than the one that the question names.
  const namesCheck = condition === "a check fails";
  const search = namesCheck || process.env.SHORTEN ? searchInProcess : searchWithoutShortening;
  const result = await search({ run: toBinary(RunSchema, create(RunSchema, { config })), condition, round: 0, millisMax: 0 });
  const find = fromBinary(FindSchema, result.find!);
  expect(find.commands.length).toBeGreaterThan(0);
  if (namesCheck) expect(find.violation?.check.replaceAll(" ", "-")).toBe(ruledOut?.property);

  await core.send({ case: "reset", value: { run: runAtStart(find), restorePosition: true } });
  await core.send({ case: "setWatches", value: { watches: [{ condition, pause: true, microsMax: find.run!.nowMicros + 1n }] } });
  await core.play();
  expect(core.state.status).toMatchObject({ seq: find.seq, nowMicros: find.run!.nowMicros, actionsAhead: 0 });
});
