/** The runs of all releases open whole in wasm, and play to their end. promises_data_test.go plays the same ones natively. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { create, toBinary } from "@bufbuild/protobuf";
import { beforeAll, expect, test } from "vitest";
import { startCore, type Core } from "../../../tools/lessons/wasmCluster";
import { needsMigration } from "../../model/runs/revision";
import { describeMigratedAction } from "../../model/command/describeMigrated";
import { MigratedActionSchema, type Migration, type Run } from "../../pb/sessionpb/v1/run_pb";
import { RequestSchema, type Frame, type Hello, type Reply } from "../../pb/sessionpb/v1/session_pb";
import { splitFrame } from "../events/encodedEvents";
import type { CommandInit } from "../source";
import { parseRun } from "./runFile";

function filesIn(folder: string, pattern: RegExp): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => pattern.test(name));
  if (names.length === 0) throw new Error(`${folder} has no ${pattern}`);
  return names.map((name) => join(folder, name));
}

interface Stored {
  readonly name: string;
  readonly run: Run;
  readonly hash?: string;
}

const exported = filesIn("../server/raftplay/testdata", /^version-.*\.result$/).map((name): Stored => {
  const { hash } = JSON.parse(readFileSync(name, "utf8")) as { hash: string };
  return { name, hash, run: parseRun(readFileSync(name.replace(/result$/, "json"), "utf8")) };
});

const ofCore = filesIn("../core/session/testdata", /\.json$/).map((name): Stored => ({ name, run: parseRun(readFileSync(name, "utf8")) }));

const ofLessons = filesIn("../server/raftplay/testdata", /course-runs\.txt\.gz$/).flatMap((file): Stored[] => {
  const lines = gunzipSync(readFileSync(file))
    .toString()
    .matchAll(/^(\S+) (\S+) (.+)$/gm);
  return [...lines].map(([, lesson, hash, json]) => ({
    name: `${lesson} in ${file}`,
    hash,
    run: parseRun(json),
  }));
});

let core: Core;
let hello: Hello;
beforeAll(async () => {
  core = await startCore(new URL("../../../build/", import.meta.url));
  hello = request().frame.hello!;
});

/** The events stay encoded, which saves most of the time. */
function request(command?: CommandInit): ReturnType<typeof splitFrame> {
  const commands = command ? [{ id: 1n, command }] : [];
  return splitFrame(core(toBinary(RequestSchema, create(RequestSchema, { commands, budgetMicros: 100_000n }))));
}

function send(command: CommandInit, onFrame: (frame: Frame) => void = () => {}): Reply {
  for (let { frame } = request(command); ; { frame } = request()) {
    onFrame(frame);
    const reply = frame.replies.find(({ commandId }) => commandId > 0n);
    if (reply) return reply;
  }
}

const outline = ({ config, actions, nowMicros }: Run): unknown => ({
  config: { ...config, revision: 0 },
  actions: actions.map(({ action, atMicros }) => [action.case, atMicros]),
  nowMicros,
});

for (const { name, run, hash } of [...exported, ...ofCore, ...ofLessons]) {
  test(`${name} opens with all its actions, and keeps its hash unless it is migrated`, () => {
    const migrations: Migration[] = [];
    const opened = send({ case: "reset", value: { run, restorePosition: true } }, ({ replies }) => {
      for (const { result } of replies) if (result.case === "migration") migrations.push(result.value);
    });
    expect(opened.failure).toBe("");
    expect(outline(send({ case: "exportRun", value: {} }).result.value as Run)).toEqual(outline(run));
    expect(migrations).toHaveLength(needsMigration(run, hello) ? 1 : 0);
    if (migrations.length === 0) expect(send({ case: "getHash", value: {} }).result.value).toMatchObject({ hash });
  });
}

test("the notice about a migration can name each kind of action", () => {
  const { run } = exported.findLast(({ name }) => name.endsWith("lesson-run.result"))!;
  const describe = (kind: string): string => {
    const number = run.actions.findIndex(({ action }) => action.case === kind) + 1;
    return describeMigratedAction(create(MigratedActionSchema, { number, action: run.actions[number - 1], failure: "it is too late" }));
  };
  expect(describe("crashStore")).toMatch(/^[\d.]+\ss: “crash S\d.*” was skipped\. It is too late\.$/);
  expect(describe("dropMessage")).toMatch(/“drop \d+” was skipped/);
  for (const { action } of run.actions) expect(describe(action.case!)).toContain("was skipped");
});
