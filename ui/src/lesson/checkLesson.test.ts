import { beforeAll, expect, test } from "vitest";
import { checkLesson } from "./checkLesson";
import { parseLesson } from "./parseLesson";
import { WasmCluster } from "../../tools/lessons/wasmCluster";

let cluster: WasmCluster;
beforeAll(async () => {
  cluster = await WasmCluster.start(new URL("../../build/", import.meta.url));
});

const block = (lines: string, info = ""): string => `\`\`\`${info}\n${lines}\n\`\`\`\n`;
const scene = block("seed 68\nuntil S1 leads", "scene");

/** Each mistake, after the text of its line. */
async function check(steps: string, signal = new AbortController().signal): Promise<string[]> {
  const source = `# Title\n\nPromise.\n\nText\n${steps}`;
  const mistakes = await checkLesson(parseLesson(source), cluster, signal);
  return mistakes.map(({ line, sentence }) => `${source.split("\n")[line - 1]}: ${sentence}`);
}

test("a lesson with numbered answers and a task has no mistakes", async () => {
  const task = block("check S2 is down") + block("crash S2", "solution") + block("crash S3", "wrong");
  expect(await check(`${scene}## Who?\n1. [x] S3\n2. [ ] S1\n---\nText\n${task}`)).toEqual([]);
});

test("every mistake is listed with its line, also several in one step", async () => {
  const first = block("seed x\npre-vote maybe\nuntil S1 leads or S2 leads or S3 leads or S4 leads or S5 leads", "scene");
  const script = block("crash S9\npoint at nothing\nuntil S2 is down within 1 s\nuntil pigs fly\nback to step 7");
  const task = block("check S2 is down") + block("crash S3", "solution") + block("crash S2", "wrong");
  expect(await check(`${first}${script}## Who?\n- [ ] S1\n---\nText\n${task}`)).toEqual(
    [
      /^seed x: /,
      /^pre-vote maybe: /,
      /^crash S9: /,
      /^point at nothing: /,
      /^until S2 is down within 1 s: This did not happen/,
      /^until pigs fly: /,
      /^back to step 7: No step before/,
      /^## Who\?: Mark each right answer/,
      /^check S2 is down: .* wrong attempt 1/,
      /^check S2 is down: The solution does not solve/,
    ].map((pattern): unknown => expect.stringMatching(pattern)),
  );
});

test("a solution that ends too early is told how to wait", async () => {
  const task = (solution: string): Promise<string[]> => check(scene + block("check S2 is down for 1 s") + block(solution, "solution"));
  expect(await task("crash S2")).toEqual([expect.stringContaining("add a line with until")]);
  expect(await task("crash S2\nuntil S2 is down for 1 s")).toEqual([]);
});

test("the reasons and buttons of a task are checked", async () => {
  const task = (line: string): Promise<string[]> =>
    check(scene + block(`check S2 is down for 1 s\n${line}`) + block("crash S2\n2 s", "solution"));
  expect(await task("missed when S2 is down: Wrong.")).toEqual(["missed when S2 is down: Wrong.: This also happens in the solution."]);
  expect(await task("lost when pigs fly: Never.")).toEqual([expect.stringMatching(/^lost when pigs fly: Never.: There is no condition/)]);
  expect(await task("lost when S3 is down")).toEqual([expect.stringContaining("Give the reason after a colon")]);
  expect(await task("offer crash S9")).toEqual([expect.stringContaining("S9")]);
});

test.each([
  ["no scene", block("until S1 leads")],
  ["a scene that cannot start", block("stores 3\nmembers 5\nuntil S1 leads", "scene") + block("1 s")],
  ["a scene that repeats a later step", block("same as step 2\nuntil S1 leads", "scene") + block("1 s")],
  ["a question without answers", `${scene}## Who?\n---\nText`],
  ["a task that cannot be understood", scene + block("check pigs fly")],
  ["a time of nothing", scene + block("0 s\nuntil S2 is down within 0 s")],
  ["a time past the limit", scene + block("skip 9999999 min")],
])("the check of a lesson with %s ends with a mistake", async (_, steps) => {
  expect(await check(steps)).not.toEqual([]);
});

test("a check that is stopped says where it was", async () => {
  const stop = new AbortController();
  const checked = check(scene + block("1 s"), stop.signal);
  stop.abort();
  expect(await checked).toEqual([expect.stringMatching(/^Text: The check has stopped here/)]);
});
