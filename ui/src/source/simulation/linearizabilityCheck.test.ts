import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { HistorySchema, VerdictKind, VerdictSchema } from "../../pb/sessionpb/v1/session_pb";
import { checkHistory } from "./linearizabilityCheck";
import type { FromWorker, ToWorker } from "./workerMessages";

vi.mock("./loadWasm", () => ({ loadWasm: () => Promise.resolve({} as WebAssembly.Module) }));

/** A worker that notes what it is sent, and says what a test lets it say. */
class FakeWorker {
  static last: FakeWorker;
  readonly sent: ToWorker[] = [];
  terminated = false;
  onmessage: ((event: { data: FromWorker }) => void) | null = null;
  onerror: ((event: { message: string; preventDefault(): void }) => void) | null = null;

  constructor() {
    FakeWorker.last = this;
  }

  postMessage(message: ToWorker): void {
    this.sent.push(message);
  }

  terminate(): void {
    this.terminated = true;
  }

  receive(data: FromWorker): void {
    this.onmessage?.({ data });
  }
}

beforeEach(() => vi.stubGlobal("Worker", FakeWorker));
afterEach(() => vi.unstubAllGlobals());

const history = create(HistorySchema, { operations: [{ id: 7n, workloadClient: 2 }], nowMicros: 9n });

test("the worker gets the history, returns a verdict and is terminated", async () => {
  const trial = checkHistory(history);
  const worker = FakeWorker.last;
  await new Promise((resolve) => setImmediate(resolve)); // after all promises
  expect(worker.sent.map((m) => m.kind)).toEqual(["start"]);
  worker.receive({ kind: "ready" });
  const given = worker.sent[1];
  if (given?.kind !== "checkHistory") throw new Error("no history was given");
  expect(fromBinary(HistorySchema, given.bytes)).toEqual(history);
  const verdict = create(VerdictSchema, { kind: VerdictKind.VIOLATED, message: "why" });
  worker.receive({ kind: "verdict", bytes: toBinary(VerdictSchema, verdict) });
  expect(await trial.verdict).toEqual(verdict);
  expect(worker.terminated).toBe(true);
});

test("a cancelled check resolves with null and ignores later messages", async () => {
  const trial = checkHistory(history);
  FakeWorker.last.receive({ kind: "ready" });
  trial.cancel();
  expect(await trial.verdict).toBeNull();
  expect(FakeWorker.last.terminated).toBe(true);
  trial.cancel();
});

test("a check whose worker dies rejects with the reason", async () => {
  const trial = checkHistory(history);
  FakeWorker.last.receive({ kind: "died", reason: "out of memory" });
  await expect(trial.verdict).rejects.toThrow("The operations could not be checked: out of memory.");
  expect(FakeWorker.last.terminated).toBe(true);
});
