import { beforeAll, expect, test } from "vitest";
import { fitExamples, type Example } from "../../src/model/command/examples";
import { commandManual } from "../../src/model/command/help";
import { nextStoreId } from "../../src/model/command/limits";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { TypedRun } from "./typedRun";

let run: TypedRun;
beforeAll(async () => {
  run = await TypedRun.start();
});

const manual = commandManual(() => true).groups.flatMap((group) => group.commands);

const situations: readonly [name: string, stores: number, lines: readonly string[]][] = [
  ["the default run", 5, []],
  ["a single store", 1, []],
  ["a store that is down, a learner and a slow disk", 3, ["add learner S4", "add store", "crash S2", "disk S3 slow 5ms", "split m"]],
  ["two voters and a spare store", 2, ["add store"]],
  ["a joint configuration", 3, ["change add S4 remove S2 --explicit"]],
];

async function prepare(stores: number, lines: readonly string[]): Promise<Example[]> {
  await run.elect((config) => (config.stores = stores));
  for (const line of lines) {
    await run.type(line);
    await run.pass(300_000);
  }
  while (stores > 1 && run.cluster.messages.length === 0) await run.step(StepUnit.TICK);
  const fit = fitExamples({ cluster: run.cluster, regionId: 1, nextStoreId: nextStoreId(run.limits), isPaused: true });
  return manual.map(({ template, when }) => fit(template, when));
}

test("every example of the help runs in each simulation in which it is offered, and is offered in one", async () => {
  const offered = new Set<string>();
  for (const [name, stores, lines] of situations) {
    for (const [at, { line, obstacle }] of (await prepare(stores, lines)).entries()) {
      if (obstacle) continue;
      offered.add(manual[at].usage);
      await prepare(stores, lines);
      const actions = await run.type(line);
      if (actions.at(-1)?.action.case !== "propose") continue;
      while (!run.cluster.operations.at(-1)!.response) await run.pass(200_000);
      const error = run.cluster.operations.at(-1)!.response!.header?.error;
      // That is what the example with a chosen store is there to show.
      const isRedirect = line.startsWith("@") && error?.reason.case === "notLeader";
      expect(isRedirect ? undefined : error?.message, `${line}, with ${name}`).toBeUndefined();
    }
  }
  expect(manual.map(({ usage }) => usage).filter((usage) => !offered.has(usage))).toEqual([]);
});

test("an example that is not possible says why", async () => {
  const examples = await prepare(3, []);
  expect(examples).toContainEqual({ line: "restart S2", obstacle: "no store is down" });
  expect(examples).toContainEqual({ line: "add learner S4", obstacle: "" });
  expect(examples).toContainEqual({ line: "partition S1 | S2 S3", obstacle: "" });

  const attached = fitExamples({ cluster: run.cluster, regionId: 1, nextStoreId: 0, isPaused: false });
  expect(attached("add learner {outsider}").obstacle).toBe("it needs a store that is not a member yet");
  expect(attached("drop {message}").obstacle).toBe("pause while a message is in flight");
});
