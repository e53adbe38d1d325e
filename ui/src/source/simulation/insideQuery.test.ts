import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { insideModel } from "../../model/inside/insideModel";
import { loopFromEvents, loopFromItems } from "../../model/inside/loop";
import { positionOf } from "../../model/inside/position";
import { latestRound } from "../../model/inside/round";
import { rowText } from "../../model/inside/rows";
import { findLeader } from "../../model/regions";
import { ActionSchema } from "../../pb/sessionpb/v1/run_pb";
import { StepUnit } from "../../pb/sessionpb/v1/session_pb";
import { StateViewer } from "../stateViewer";
import { InsideQuery, type InsideQuestion } from "./insideQuery";
import { imitateBrowser, until } from "../../../tools/testing/processWorker";
import { Simulation } from "./simulation";

vi.mock("./loadWasm", async () => ({ loadWasm: (await import("../../../tools/testing/processWorker")).compileWasm }));

const viewer = new StateViewer();
const simulation = new Simulation(viewer);
const query = new InsideQuery();
let leader = 0;

const wait = (micros: number): Promise<unknown> =>
  simulation.send({ case: "step", value: { unit: StepUnit.TIME, nowMicros: viewer.state.status!.nowMicros + BigInt(micros) } });

function put(value: string): Promise<unknown> {
  const [key, bytes] = ["city", value].map((text) => new TextEncoder().encode(text));
  const request = { requests: [{ request: { case: "put" as const, value: { key, value: bytes } } }] };
  return simulation.send({
    case: "act",
    value: { action: create(ActionSchema, { action: { case: "propose", value: { storeId: BigInt(leader), request } } }) },
  });
}

function question(): InsideQuestion {
  const { branches, status, cluster } = viewer.state;
  return { run: branches.find((b) => b.id === status!.branchId)!.run!, storeId: leader, ...positionOf(simulation.events!, cluster.seq)! };
}

/** isAsked false: only from events. */
async function shown(part: "callbacks" | "ready" | "inputs", isAsked = true): Promise<string[]> {
  const { cluster } = viewer.state;
  const store = cluster.stores[leader - 1];
  const round = latestRound(simulation.events!, cluster.seq, leader, true);
  const loop = isAsked
    ? loopFromItems(await query.ask(question()))
    : loopFromEvents(store, round.recent, (e) => simulation.events!.clusterAt(Number(e.seq) - 1));
  return insideModel({ cluster, store, regionId: 1, round, loop, missing: isAsked ? null : "unavailable" }).rows[part].map(rowText);
}

beforeAll(() => imitateBrowser());

beforeAll(async () => {
  vi.stubGlobal("navigator", { deviceMemory: 8 });
  simulation.start();
  await until(() => viewer.state.hello);
  await simulation.send({ case: "reset", value: { run: { config: viewer.state.hello!.configDefault } } });
  await until(() => simulation.events);
  await wait(4_000_000);
  leader = findLeader(viewer.state.cluster, 1)!.storeId;
});

afterAll(() => {
  query.stop();
  simulation.stop();
});

test("the inside follows a put forwards, backwards and onto another branch", async () => {
  const before = BigInt(viewer.state.cluster.seq);
  expect(await shown("callbacks")).toEqual(["none is waiting"]);
  await put("Kyoto");
  const proposed = BigInt(viewer.state.cluster.seq);
  expect(query.known(question())).toBeUndefined();
  expect(await shown("callbacks")).toEqual(["put city Kyoto waits for entry 2 of term 1"]);
  expect(await shown("ready")).toEqual(expect.arrayContaining(["write entry 2", "send 4 appends at once"]));
  expect(await shown("ready", false)).toEqual(expect.arrayContaining(["write entry 2", "Events do not show messages that wait."]));
  expect(await shown("inputs", false)).toContain("put city Kyoto with its callback");

  await wait(200_000);
  expect((await shown("callbacks"))[1]).toMatch(/^put city Kyoto was called back at .*: ok$/);

  await simulation.send({ case: "seek", value: { seq: proposed } });
  expect(query.known(question())).toBeDefined();
  expect(await shown("callbacks")).toEqual(["put city Kyoto waits for entry 2 of term 1"]);
  // In the middle of the step, the command has come in, and no Ready has its entry yet.
  await simulation.send({ case: "seek", value: { seq: before + 1n } });
  expect(await shown("callbacks")).toEqual(["put city Kyoto gets its index with the next Ready"]);

  await simulation.send({ case: "seek", value: { seq: before } });
  await put("Oslo");
  expect(BigInt(viewer.state.cluster.seq)).toBe(proposed);
  expect(await shown("callbacks")).toEqual(["put city Oslo waits for entry 2 of term 1"]);
});
