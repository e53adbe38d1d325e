/** Runs of releases keep their hashes in wasm. Go's tests and .ci/promises repeat the same ones natively. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { create, toBinary } from "@bufbuild/protobuf";
import { beforeAll, expect, test } from "vitest";
import { startCore, type Core } from "../../../tools/lessons/wasmCluster";
import { predatesRevisions, revisionRefusal } from "../../model/runs/revision";
import { toSentence } from "../../model/words/format";
import { RequestSchema, type Frame, type Hello, type Reply } from "../../pb/sessionpb/v1/session_pb";
import { splitFrame } from "../events/encodedEvents";
import type { CommandInit } from "../source";
import { parseRun } from "./runFile";

function filesIn(folder: string, pattern: RegExp): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => pattern.test(name));
  if (names.length === 0) throw new Error(`${folder} has no ${pattern}`);
  return names.map((name) => join(folder, name));
}

const exported = filesIn("../server/raftplay/testdata", /^version-.*\.result$/).map((name) => {
  const { hash } = JSON.parse(readFileSync(name, "utf8")) as { hash: string };
  return { name, hash, run: parseRun(readFileSync(name.replace(/result$/, "json"), "utf8")) };
});

const ofLessons = filesIn("../server/raftplay/testdata", /course-runs\.txt\.gz$/).flatMap((file) => {
  const lines = gunzipSync(readFileSync(file))
    .toString()
    .matchAll(/^(\S+) (\S+) (.+)$/gm);
  return [...lines].map(([, lesson, hash, json]) => ({ name: `${lesson} in ${file}`, hash, run: parseRun(json) }));
});

let core: Core;
let hello: Hello;
beforeAll(async () => {
  core = await startCore(new URL("../../../build/", import.meta.url));
  hello = request().hello!;
});

/** The events stay encoded, which saves most of the time. */
function request(command?: CommandInit): Frame {
  const commands = command ? [{ id: 1n, command }] : [];
  return splitFrame(core(toBinary(RequestSchema, create(RequestSchema, { commands, budgetMicros: 100_000n })))).frame;
}

function send(command: CommandInit): Reply {
  for (let frame = request(command); ; frame = request()) {
    const reply = frame.replies.find(({ commandId }) => commandId > 0n);
    if (reply) return reply;
  }
}

for (const { name, run, hash } of [...exported, ...ofLessons]) {
  if (predatesRevisions(run.version)) continue;
  test(`${name} keeps its hash`, () => {
    send({ case: "reset", value: { run, restorePosition: true } });
    const reply = send({ case: "getHash", value: {} });
    expect(reply.result.value).toMatchObject({ hash });
  });
}

test("the page refuses a future revision in the words of the core", () => {
  const revision = hello.configDefault!.revision + 1;
  const reply = send({ case: "reset", value: { run: { config: { revision } } } });
  expect(revisionRefusal(revision, hello)).toBe(toSentence(reply.failure));
  expect(revisionRefusal(revision - 1, hello)).toBe("");
});
