import { create } from "@bufbuild/protobuf";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { movesLoop } from "../../model/eventLog/movesLoop";
import { insideModel, type InsideModel } from "../../model/inside/insideModel";
import { loopFromEvents, loopFromItems } from "../../model/inside/loop";
import { positionOf } from "../../model/inside/position";
import { latestRound } from "../../model/inside/round";
import { rowText } from "../../model/inside/rows";
import { findLeader } from "../../model/state/regions";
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

function question(storeId = leader): InsideQuestion {
  const { branches, status, cluster } = viewer.state;
  return { run: branches.find((b) => b.id === status!.branchId)!.run!, storeId, ...positionOf(simulation.events!, cluster.seq)! };
}

/** isAsked false: only from events. */
async function shown(part: "callbacks" | "ready" | "inputs", isAsked = true): Promise<string[]> {
  return (await modelOf(leader, isAsked)).rows[part].map(rowText);
}

async function modelOf(storeId: number, isAsked = true): Promise<InsideModel> {
  const { cluster } = viewer.state;
  const store = cluster.stores[storeId - 1];
  const round = latestRound(simulation.events!, cluster.seq, storeId, true);
  const loop = isAsked
    ? loopFromItems(await query.ask(question(storeId)))
    : loopFromEvents(store, round.recent, (e) => simulation.events!.clusterAt(Number(e.seq) - 1));
  return insideModel({ cluster, store, regionId: 1, round, loop, missing: isAsked ? null : "unavailable" });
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

test("the stops of a put lead round the loop of its leader, and of a follower", async () => {
  await wait(500_000);
  const before = viewer.state.cluster.seq;
  await put("Rome");
  await wait(500_000);
  const events = viewer.state.eventLog.events.filter(({ seq }) => seq > before);
  async function stops(storeId: number): Promise<string[]> {
    const said = [];
    for (const { seq } of events.filter((event) => movesLoop(event, storeId))) {
      await simulation.send({ case: "seek", value: { seq: BigInt(seq) } });
      const { at, sentence } = (await modelOf(storeId)).now;
      said.push(`${at}: ${sentence}`);
    }
    return said;
  }
  expect(await stops(leader)).toMatchInlineSnapshot(`
    [
      "inputs: S1 takes a command with its callback.",
      "disk: S1 waits for its disk.",
      "advance: S1 calls Advance, and then waits for other stores.",
      "peers: S1 now knows that entry 3 is committed.",
      "apply: S1 applies entry 3 while it builds the Ready.",
      "disk: S1 waits for its disk to write what it has applied.",
      "callbacks: S1 calls the callback, which answers the client.",
    ]
  `);
  expect(await stops((leader % 5) + 1)).toMatchInlineSnapshot(`
    [
      "disk: S2 waits for its disk, and so do its messages.",
      "held: The disk is done, so S2 may send the rest.",
      "held: S2 sends a message to S1.",
      "peers: S2 now knows that entry 3 is committed.",
      "apply: S2 applies entry 3 while it builds the Ready.",
      "disk: S2 waits for its disk, and so do its messages.",
      "held: S2 sends a message to S1.",
    ]
  `);
});
