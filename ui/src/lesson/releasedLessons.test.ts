/** The syntax of lessons is promised; see docs/compatibility.md. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import "../../tools/testing/analyzer";
import { WasmCluster } from "../../tools/lessons/wasmCluster";
import { commandNames, definitions } from "../model/command/definitions";
import { parsePhrases } from "../model/command/conditionPhrases";
import { commandManual } from "../model/command/help";
import { messageTypes } from "../model/command/messageCommands";
import { clockStates, diskStates } from "../model/command/diskAndClockCommands";
import { workloadNames } from "../model/command/workloadCommands";
import { latestRevision } from "../model/runs/revision";
import { bugDescriptions } from "../model/words/describe/plantedBugs";
import { checkLesson, checkMillisMax } from "./checkLesson";
import { panelNames, storeParts, type Part, type ScriptLine } from "./lesson";
import { parseLesson } from "./parseLesson";

const testdata = "../server/raftplay/testdata";
const read = (...path: string[]): string => readFileSync(join(testdata, ...path), "utf8");
const releases = readdirSync(testdata).filter((name) => existsSync(join(testdata, name, "lesson.md")));

test.each(releases)("the lesson of %s is read as that release read it", (release) => {
  const lesson = parseLesson(read(release, "lesson.md"));
  expect(lesson.mistakes).toEqual([]);
  expect(lesson).toMatchObject(JSON.parse(read(release, "lesson-parsed.json")) as object);
});

test.each(releases)(
  "the lesson of %s plays without a mistake, and gives the same run unless its revision is another",
  async (release) => {
    const cluster = await WasmCluster.start(new URL("../../build/", import.meta.url));
    expect(await checkLesson(parseLesson(read(release, "lesson.md")), cluster, new AbortController().signal)).toEqual([]);
    const { revision, hash } = JSON.parse(read(release, "lesson-run.result")) as { revision?: number; hash: string };
    if (revision !== latestRevision(cluster.state.hello)) return;
    expect((await cluster.send({ case: "getHash", value: {} }))?.result.value).toMatchObject({ hash });
  },
  checkMillisMax,
);

/** The fields that are empty in all of the objects. */
function unused(objects: readonly (object | null | undefined)[]): string[] {
  const fields = objects.flatMap((object): [string, unknown][] => Object.entries(object ?? {}));
  if (fields.length === 0) return ["all fields"];
  const used = fields.filter(([, value]) => (Array.isArray(value) ? value.length > 0 : value)).map(([name]) => name);
  return [...new Set(fields.map(([name]) => name))].filter((name) => !used.includes(name));
}

function expectAll(all: readonly string[], used: readonly unknown[]): void {
  expect(
    all.filter((name) => !used.includes(name)),
    "what every-directive.md lacks",
  ).toEqual([]);
}

test("every-directive.md, which the next release will record, uses all of the syntax", () => {
  const source = read("every-directive.md");
  const { steps, mistakes, revision } = parseLesson(source);
  expect(revision).toBeDefined();
  expect(mistakes).toEqual([]);
  const parts = steps.flatMap((step) => step.pointsAt);
  const script = steps.flatMap((step) => step.script);
  const scenes = steps.map((step) => step.scene);
  const tasks = steps.map((step) => step.task);
  const groups = [steps, parts, script, scenes, scenes.map((s) => s?.repeats), tasks, tasks.map((t) => t?.rules)];
  expect(groups.flatMap(unused)).toEqual([]);

  // The compiler checks that these have every kind.
  const partKinds: Record<Part["kind"], 0> = { store: 0, entry: 0, link: 0, function: 0, messages: 0, answer: 0, panel: 0 };
  const lineKinds: Record<ScriptLine["kind"], 0> = { command: 0, until: 0, wait: 0, back: 0 };
  const firstWord = (text: string): string => text.split(" ")[0].replace(/\d+/, "");
  const documented = /^## Scenes$.*?```\n(.*?)```/ms.exec(readFileSync("../docs/lessons.md", "utf8"))![1].trim().split("\n");
  expectAll(
    Object.keys(partKinds),
    parts.map((part) => part.kind),
  );
  expectAll(
    Object.keys(lineKinds),
    script.map((line) => line.kind),
  );
  expectAll(
    storeParts,
    parts.map((part) => part.kind === "store" && part.part),
  );
  expectAll(
    panelNames,
    steps.flatMap((step) => step.shows.map((panel) => panel.name)),
  );
  expectAll(
    documented.map(firstWord),
    scenes.flatMap((scene) => scene?.settings.map(({ text }) => firstWord(text))),
  );
  expectAll(
    Object.values(bugDescriptions).map(({ englishName }) => `bug ${englishName}`.toLowerCase()),
    source.toLowerCase().split("\n"),
  );
});

test("every-directive.md has every command and every condition in the run whose hash is recorded", () => {
  const { steps } = parseLesson(read("every-directive.md"));
  const script = steps.slice(steps.findLastIndex((step) => step.scene)).flatMap((step) => [...(step.scene?.script ?? []), ...step.script]);
  const commands = script.filter(({ kind }) => kind === "command").map(({ text }) => text);
  // These are no actions, so they do nothing in a lesson. It has an until of its own.
  const isAction = (command: string): boolean => !/^(help|recover|until|pause when|change rule|find)\b/.test(command);
  const withoutNumbers = (command: string): string => command.replace(/\d+/g, "1");
  const usages = commandManual(() => true).groups.flatMap((group) => group.commands.map(({ usage }) => usage));
  expectAll(usages.filter(isAction).map(withoutNumbers), commands.map(withoutNumbers));
  expectAll(
    commandNames.filter(isAction),
    commands.map((command) => command.split(" ")[0]),
  );
  expectAll(
    [...definitions.flatMap(({ flags = [] }) => flags), ...diskStates, ...clockStates, ...workloadNames, ...messageTypes.keys()],
    commands.flatMap((command) => command.split(" ")),
  );
  const phrases = parsePhrases(readFileSync("../core/condition/phrases.txt", "utf8"));
  expectAll(
    phrases.flatMap((group) => group.conditions.flatMap(({ examples }) => examples.map(withoutNumbers))),
    script.flatMap((line) => (line.kind === "until" ? withoutNumbers(line.condition).split(" or ") : [])),
  );
});
