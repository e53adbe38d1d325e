import { beforeAll, expect, test } from "vitest";
import { parseLesson } from "../../src/lesson/parseLesson";
import { WasmCluster } from "../lessons/wasmCluster";
import { checkPictures } from "./lessonClaims";

let core: WasmCluster;
beforeAll(async () => {
  core = await WasmCluster.start(new URL("../../build/", import.meta.url));
});

const block = (lines: string, info = ""): string => `\n\`\`\`${info}\n${lines}\n\`\`\`\n`;
const scene = block("seed 68\nstores 3\nuntil S1 leads\n0.5 s\nput city Kyoto\n0.5 s", "scene");

async function check(steps: string): Promise<string[]> {
  const lesson = parseLesson(`# Title\n\nPromise.\n${scene}\n${steps}`);
  expect(lesson.mistakes).toEqual([]);
  return (await checkPictures(lesson, core)).map(({ sentence }) => sentence);
}

const unseen = (what: string, where = "a laptop or a phone"): string => `${what}, which cannot be seen on ${where}.`;
const overwritten = block("put city Oslo\n0.5 s");

test("things that are shown, or do not exist, are no mistakes", async () => {
  expect(await check(`S2 has Kyoto as entry 2. S7 and entry 9 do not exist.${block("point at S1's crown, the answer")}`)).toEqual([]);
});

test("a value that was overwritten needs the table of logs", async () => {
  expect(await check(`It was Kyoto.${overwritten}`)).toEqual([unseen("Step 1 names value Kyoto")]);
  expect(await check(`It was Kyoto.${overwritten}${block("show logs")}`)).toEqual([]);
});

test("the feedback of a wrong answer counts", async () => {
  const question = "## Which city?\n\n- [x] The new one\n- [ ] The old one\n  Kyoto is gone.\n";
  expect(await check(`Look.${overwritten}\n${question}`)).toEqual([unseen("Step 1 names value Kyoto")]);
});

test("a value that is cut off on a phone is reported for the phone", async () => {
  const puts = block("put city Ouagadougou\nput city Rome\nput city Lima\n0.5 s");
  expect(await check(`The log has Ouagadougou.${puts}`)).toEqual([unseen("Step 1 names value Ouagadougou", "a phone")]);
});

test("a compared run counts", async () => {
  const repeat = block("same as step 1 without put", "scene");
  expect(await check(`Look.${overwritten}\n---\nIt was Kyoto.${repeat}`)).toEqual([unseen("Step 2 names value Kyoto")]);
});

test("a phone has no room for the tables of two runs", async () => {
  const repeat = block("same as step 1\npre-vote off", "scene");
  expect(await check(`Look.\n\n---\nHere is entry 2.${repeat}`)).toEqual([unseen("Step 2 names entry 2", "a phone")]);
});

test("the inside of a store shows only that store's values", async () => {
  const write = "partition S3\nput city Oslo\n0.3 s";
  expect(await check(`It is Oslo.${block(`${write}\nshow inside of S1\npoint at S1's apply`)}`)).toEqual([]);
  expect(await check(`It is Oslo.${block(`${write}\nshow inside of S3`)}`)).toEqual([unseen("Step 1 names value Oslo")]);
});

test.each([
  ["show checks\npoint at checks", "the checks"],
  ["point at timeline", "the timeline"],
  ["point at S2's crown", "S2's crown"],
  ["point at entry 9", "entry 9"],
  ["point at S1's ready", "S1's ready"],
  ["show inside of S1\npoint at the answer", "the answer"],
])("there is nothing to point at with %j", async (lines, part) => {
  expect(await check(`Look.${block(lines)}`)).toEqual([unseen(`Step 1 points at ${part}`)]);
});
