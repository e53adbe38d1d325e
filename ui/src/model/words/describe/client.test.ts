import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { Outcome } from "../../../pb/errorpb/v1/errorpb_pb";
import { RaftCommandRequestSchema, RaftCommandResponseSchema } from "../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { ConfigSchema } from "../../../pb/sessionpb/v1/run_pb";
import { encodeText } from "../../state/bytes";
import { countEarlier, describeClient } from "./client";
import type { Traffic } from "../../state/metricsPoints";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { noCluster, type Operation } from "../../state/state";
import { EventScript, put } from "../../../../tools/testing/eventScript";
import outdatedCases from "../../../../../core/condition/testdata/outdated.json";

type Response = MessageInitShape<typeof RaftCommandResponseSchema>;

const getCity = create(RaftCommandRequestSchema, { requests: [{ request: { case: "get", value: { key: encodeText("city") } } }] });
const deleteCity = create(RaftCommandRequestSchema, { requests: [{ request: { case: "delete", value: { key: encodeText("city") } } }] });

/** Operation n starts at n seconds, and takes 40 ms. */
function operation(id: number, request: Operation["request"], response: Response | null, more: Partial<Operation> = {}): Operation {
  const times = { startedMicros: id * 1e6, endedMicros: response ? id * 1e6 + 40_000 : 0 };
  const answer = response && create(RaftCommandResponseSchema, response);
  return { id, request, response: answer, toStore: 1, anyStore: true, workloadClient: 0, retryOf: 0, ...times, ...more };
}

const write = (id: number, city: string, index: bigint, more: Partial<Operation> = {}) =>
  operation(id, put("city", city), { header: { regionId: 1n, index }, responses: [{ response: { case: "put", value: {} } }] }, more);

function read(id: number, city: string | null, index: bigint, more: Partial<Operation> = {}, regionId = 1n) {
  const value = { found: city !== null, value: encodeText(city ?? "") };
  return operation(id, getCity, { header: { regionId, index }, responses: [{ response: { case: "get", value } }] }, more);
}

const clientOf = (...operations: Operation[]) =>
  describeClient(
    { ...noCluster, config: create(ConfigSchema, { seed: 1n }), operations },
    undefined,
    operations.at(-1)!.startedMicros + 50_000,
  );

describe("a command of the user", () => {
  it("waits for a leader, is retried at another store, and is answered", () => {
    const script = new EventScript();
    const shown = () => {
      const cluster = script.events.reduce(applyEvent, noCluster);
      return describeClient(cluster, undefined, cluster.timeMicros);
    };
    expect(shown()).toMatchObject({ title: "You", tone: "idle", answer: "no command yet" });
    script.add(0, { case: "operationStarted", value: { operation: { id: 1n, anyStore: true, request: put("city", "Oslo") } } });
    expect(shown()).toMatchObject({ command: "put city Oslo", written: "Oslo", note: "waiting for a leader", storeId: 0 });
    script.add(1, { case: "operationSent", value: { id: 1n, toStore: 1n } });
    expect(shown()).toMatchObject({ tone: "waiting", note: expect.stringMatching(/^waiting for S1, /), storeId: 1 });
    script.add(0, { case: "operationSent", value: { id: 1n, toStore: 0n } });
    script.add(3, { case: "operationSent", value: { id: 1n, toStore: 3n } });
    expect(shown()).toMatchObject({ note: "retrying at S3 after S1", storeId: 3 });
    script.add(3, { case: "operationEnded", value: { id: 1n, response: {} } });
    expect(shown()).toMatchObject({ tone: "good", answer: "ok", note: expect.stringMatching(/^from S3, after /), storeId: 3 });
  });

  it("is redirected to the leader that a follower names", () => {
    const error = { reason: { case: "notLeader", value: { leader: { storeId: 3n } } } } as const;
    const client = clientOf(operation(1, getCity, { header: { error } }, { toStore: 2, anyStore: false }));
    expect(client).toMatchObject({ command: "@S2 get city", tone: "bad", storeId: 2, redirectedTo: 3 });
  });

  it("is answered by a live cluster when the picture has got there", () => {
    const own = [write(1, "Oslo", 2n, { toStore: 0 })];
    const shown = (...operations: Operation[]) => describeClient({ ...noCluster, operations }, own, 1.2e6);
    const seen = { ...own[0], id: 70, toStore: 3, startedMicros: 1.1e6 };
    expect(shown({ ...seen, response: null })).toMatchObject({ tone: "waiting", storeId: 3 });
    expect(shown(seen)).toMatchObject({ answer: "ok", storeId: 3 });
    expect(shown()).toMatchObject({ answer: "ok", note: "not in the picture yet", storeId: 0 });
  });

  it("has no answer from any store when the client gives up", () => {
    const error = { outcome: Outcome.MAY_APPLY, reason: { case: "timeout", value: { waitedMicros: 3_000_000n } } } as const;
    expect(clientOf(operation(1, put("a", "1"), { header: { error } }))).toMatchObject({ tone: "unsure", note: "", storeId: 0 });
  });
});

describe("the user's earlier commands", () => {
  const ended = (id: number, city: string, outcome: Outcome) => operation(id, put("city", city), { header: { error: { outcome } } });
  const listed = (...operations: Operation[]) => clientOf(...operations).earlier.map(({ command, state }) => `${command}: ${state}`);

  it("are listed while they are open, and if they have failed", () => {
    const operations = [
      operation(1, put("city", "Oslo"), null, { triedStore: 2 }),
      ended(2, "Rome", Outcome.NOT_APPLIED),
      write(3, "Lima", 2n),
      ended(4, "Bern", Outcome.MAY_APPLY),
      operation(5, getCity, null),
      write(6, "Kyoto", 3n),
    ];
    expect(listed(...operations)).toEqual([
      "get city: no answer yet",
      "put city Oslo: sent again",
      "put city Bern: outcome unknown",
      "put city Rome: failed",
    ]);
    expect(countEarlier(clientOf(...operations).earlier)).toBe("+2 open, 1 unknown, 1 failed");
  });

  it("lose a failed one when the user sends it again", () => {
    expect(listed(ended(1, "Rome", Outcome.NOT_APPLIED), write(2, "Rome", 2n))).toEqual([]);
  });
});

describe("an answer", () => {
  const [kyoto, lima] = [write(1, "Kyoto", 2n), write(2, "Lima", 4n)];

  // core/condition/outdated_test.go has the same test, and says what the fields mean.
  it.each(outdatedCases)("is stale exactly if conditions call it outdated: $name", ({ writes, read: last, otherClients, missed }) => {
    // If ids are missing, the page has not seen all operations.
    const firstId = otherClients ? 7 : 1;
    const readId = firstId + writes.length;
    const operations = writes.map(({ value, index = 0, outcome }: { value: string; index?: number; outcome?: string }, at) => {
      const written = write(firstId + at, value, BigInt(index), value ? {} : { request: deleteCity });
      if (outcome === "repeated")
        return operation(written.id, written.request, { header: { ...written.response!.header!, repeatedResponse: true } });
      if (outcome === "late") return { ...written, endedMicros: readId * 1e6 + 10_000 };
      return outcome ? operation(written.id, written.request, outcome === "open" ? null : { compareFailed: {} }) : written;
    });
    const client = clientOf(...operations, read(readId, last.value || null, BigInt(last.index), {}, BigInt(last.region ?? 1)));
    expect(client).toMatchObject(missed ? { tone: "stale", note: `Stale: ${missed} was confirmed` } : { tone: "good" });
  });

  it("is stale if it was asked for at the instant of the ok", () => {
    const client = clientOf(kyoto, lima, read(3, "Kyoto", 2n, { startedMicros: lima.endedMicros }));
    expect(client).toMatchObject({ tone: "stale", note: "Stale: Lima was confirmed" });
  });

  it("is not stale in a recording that may lack a delete", () => {
    expect(describeClient({ ...noCluster, operations: [kyoto, read(2, null, 9n)] }, undefined, 2.1e6).tone).toBe("good");
  });
});

describe("many clients", () => {
  const config = create(ConfigSchema, { workloads: [{ clients: 5 }, { clients: 7 }] });
  const shown = (nowMicros: number, ...operations: Operation[]) =>
    describeClient({ ...noCluster, config, operations }, undefined, nowMicros);

  it("are one figure, with a line to each store in use", () => {
    const waiting = [1, 2].map((id) => operation(id, getCity, null, { workloadClient: id, toStore: id + 2 }));
    expect(shown(4e6, ...waiting)).toMatchObject({ title: "12 clients", answer: "2 commands have no answer yet", busyStores: [3, 4] });
    expect(shown(4e6, ...waiting, write(3, "Oslo", 2n))).toMatchObject({ title: "You and 12 clients", command: "put city Oslo" });
  });

  it("say whether their commands succeed", () => {
    const [ok, failed] = [
      write(1, "Oslo", 2n, { workloadClient: 1 }),
      operation(2, getCity, { header: { error: {} } }, { workloadClient: 2 }),
    ];
    expect([shown(2.1e6, ok), shown(2.1e6, ok, failed), shown(3e6, ok, failed)].map((client) => client.answer)).toEqual([
      "commands succeed",
      "some commands fail",
      "all commands fail",
    ]);
  });

  it("show a stale answer that one of them has got", () => {
    const operations = [
      write(1, "Lima", 4n, { workloadClient: 1 }),
      read(2, null, 2n, { workloadClient: 2 }),
      read(3, "Lima", 4n, { workloadClient: 1 }),
    ];
    expect(shown(3.1e6, ...operations)).toMatchObject({ title: "12 clients", tone: "stale", answer: "not found" });
  });
});

describe("the clients of real stores", () => {
  // All that was sampled is a refusal, and a command whose answer was left out.
  const operations = [
    operation(1, put("city", "Oslo"), { header: { error: { reason: { case: "notLeader", value: {} } } } }, { workloadClient: 1 }),
    operation(1, put("city", "Lima"), null, { id: 2, workloadClient: 2 }),
  ];
  const wordsFor = (traffic: Traffic | null) => {
    const { answer, note } = describeClient({ ...noCluster, operations }, [], 2e6, traffic);
    return [answer, note];
  };

  it("are described by the counters, not by the sample", () => {
    expect(wordsFor({ answeredPerSecond: 4200, failedPerSecond: 0, waiting: 0 })).toEqual(["4,200 answers a second", "no errors"]);
    expect(wordsFor({ answeredPerSecond: 9, failedPerSecond: 1, waiting: 0 })).toEqual([
      "9 answers a second",
      "1 is an error or a redirect",
    ]);
    expect(wordsFor({ answeredPerSecond: 0, failedPerSecond: 0, waiting: 16 })[0]).toBe("16 commands have no answer yet");
  });

  it("are idle when the load has ended", () => {
    expect(wordsFor({ answeredPerSecond: 0, failedPerSecond: 0, waiting: 0 })).toEqual(["no command yet", ""]);
  });

  it("are not said to be without errors if a store does not count those", () => {
    expect(wordsFor({ answeredPerSecond: 5, failedPerSecond: null, waiting: 0 })).toEqual(["5 answers a second", ""]);
  });
});

it("returns to the load of a live cluster when the user has had time to read an answer", () => {
  const config = create(ConfigSchema, { workloads: [{ clients: 4 }] });
  const traffic = { answeredPerSecond: 20, failedPerSecond: 0, waiting: 0 } as Traffic;
  const answerAt = (micros: number) => describeClient({ ...noCluster, config }, [write(1, "Kyoto", 5n)], micros, traffic).answer;
  expect([answerAt(5e6), answerAt(20e6)]).toEqual(["ok", "20 answers a second"]);
});
