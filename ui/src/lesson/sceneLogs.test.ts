import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import "../../tools/testing/analyzer";
import { ConfigSchema } from "../pb/sessionpb/v1/run_pb";
import { parseLesson } from "./parseLesson";
import { addSceneLogs, logWarnings } from "./sceneLogs";

/** The logs begin in line 6. */
async function start(logs: string) {
  const { steps, mistakes } = parseLesson(`# Title\n\nPromise.\n\n\`\`\`logs\n${logs}\n\`\`\`\n\nText.`);
  expect(mistakes).toEqual([]);
  const { config, mistake } = await addSceneLogs(create(ConfigSchema, { stores: 5, members: 3 }), steps[0].scene!.logs!);
  return mistake ?? config;
}

test("a block of logs is a scene, and decides about the stores", async () => {
  expect(await start("a (down): 1 1\n-")).toMatchObject({
    stores: 2,
    members: 0,
    givenLogs: [
      { name: "a", terms: [1, 1], down: true },
      { name: "", terms: [], down: false },
    ],
  });
});

test("a mistake in the logs has the line of the lesson", async () => {
  expect(await start("S1: 1\n\nS2: x")).toMatchObject({ line: 8, sentence: expect.stringContaining('"x" is not a term') });
  expect(await start("1\n2\n3")).toMatchObject({ line: 5, sentence: expect.stringContaining("Nobody can have won term 3") });
  expect(await start("1\n?")).toMatchObject({ line: 5, sentence: "A run cannot start while a log is unknown." });
});

test("ambiguous logs that version 0.3 accepted keep their reading, with a warning", async () => {
  const logs = "S1 (slow): 234\nS2: 25\nS3: 25";
  expect(await start(logs)).toMatchObject({ givenLogs: [{ terms: [234] }, { terms: [25] }, { terms: [25] }] });
  expect(await logWarnings(parseLesson(`# Title\n\nPromise.\n\n\`\`\`logs\n${logs}\n\`\`\`\n\nText.`))).toEqual([
    { line: 6, sentence: expect.stringContaining("Write: S1: 2 3 4; S2: 2 5; S3: 2 5. The lesson uses the first reading.") },
    { line: 5, sentence: 'Ignored: "(slow)".' },
  ]);
  expect(await start("11\n112")).toMatchObject({ line: 7, sentence: expect.stringContaining("Write: S1: 1 1; S2: 1 1 2.") });
});

test("a scene starts with the leader, the terms and the first index", async () => {
  expect(await start("first index: 10\nS1 (leader): 3:x=5\nS2 (term 3): -")).toMatchObject({
    givenAfterIndex: 9,
    givenLogs: [{ terms: [3], commands: ["x=5"], leads: true, term: 3 }, { term: 3 }],
  });
});

test("an author learns that a leader without a term may also be an old one", async () => {
  const logs = "S1 (leader): 1 1\nS2: 1 2\nS3: 1";
  expect(await logWarnings(parseLesson(`# Title\n\nPromise.\n\n\`\`\`logs\n${logs}\n\`\`\`\n\nText.`))).toContainEqual({
    line: 5,
    sentence: "S1 is taken to be the latest leader. If it is the old leader of term 1, give it that term.",
  });
});

test("on the revision of version 0.3, an author learns that a leader does not count", async () => {
  const lesson = parseLesson("# Title\n\nPromise.\n\n```logs\nS1 (leader): 1 1\nS2: 1 2\nS3: 1\n```\n\nText.");
  expect(await logWarnings({ ...lesson, revision: { line: 1, value: 1 } })).toEqual([
    { line: 5, sentence: "The lesson names the revision of version 0.3, so it starts without leaders and current terms." },
  ]);
});

test("logs that version 0.3 started still do if only their leader is impossible, with a warning", async () => {
  const logs = "Leader: 1 1\nFollower: 1 1 1";
  expect(await start(logs)).toMatchObject({ givenLogs: [{ name: "Leader", leads: false, term: 0 }, { terms: [1, 1, 1] }] });
  expect(await logWarnings(parseLesson(`# Title\n\nPromise.\n\n\`\`\`logs\n${logs}\n\`\`\`\n\nText.`))).toEqual([
    { line: 5, sentence: expect.stringMatching(/^Leader cannot have won term 2.*starts without leaders/) },
  ]);
});

test.each([2, 3, "latest"] as const)("with revision %s, an impossible leader is a mistake, and the lesson still starts", async (value) => {
  const lesson = parseLesson("# Title\n\nPromise.\n\n```logs\nS1 (leader): 1 1\nS2: 1 1 1\n```\n\nText.");
  const revision = { line: 1, value };
  expect(await addSceneLogs(create(ConfigSchema), lesson.steps[0].scene!.logs!, revision)).toMatchObject({
    config: { givenLogs: [{ terms: [1, 1], leads: false }, { terms: [1, 1, 1] }] },
    mistake: { line: 5, sentence: expect.stringMatching(/^S1 cannot have won.*starts without leaders/) },
  });
  expect(await logWarnings({ ...lesson, revision })).toEqual([]);
});
