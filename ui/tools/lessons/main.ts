/**
 * Plays lessons without a page, and checks them: every condition is reached, solutions solve their tasks, and wrong attempts do not. Prints
 * one line for each lesson, and the mistakes with their lines. README.md stands for its scenes. With --runs FOLDER, it saves each lesson's run with its hash.
 */
import { openAsBlob } from "node:fs";
import { stat, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { toJsonString } from "@bufbuild/protobuf";
import { RunSchema } from "../../src/pb/sessionpb/v1/run_pb";
import { parseCatalog } from "../../src/lesson/catalog";
import { checkLesson, checkMillisMax } from "../../src/lesson/checkLesson";
import { decodeName } from "../../src/lesson/lessonAddress";
import { readLessonFile } from "../../src/lesson/lessonFile";
import { parseLesson } from "../../src/lesson/parseLesson";
import { playScene } from "../../src/lesson/sceneLesson";
import { WasmCluster } from "./wasmCluster";

const files = process.argv.slice(2);
const runsAt = files.indexOf("--runs");
const [, runsFolder] = runsAt < 0 ? [] : files.splice(runsAt, 2);
const cluster = await WasmCluster.start(new URL("../", import.meta.url));
let failed = 0;
for (const file of files) {
  cluster.deadlineMillis = performance.now() + checkMillisMax;
  const mistakes = await (basename(file) === "README.md" ? playScenes(file) : play(file)).catch((error: Error) => [error.message]);
  for (const mistake of new Set(mistakes)) console.log(mistake);
  console.log(`${mistakes.length === 0 ? "ok" : "failed"} ${basename(file, ".md")}`);
  if (mistakes.length > 0) failed++;
}
process.exit(failed === 0 ? 0 : 1);

async function read(file: string): Promise<string> {
  if (!(await stat(file).catch(() => null))?.isFile()) throw new Error(`${file} is not a file.`);
  return readLessonFile(await openAsBlob(file), file);
}

async function play(file: string): Promise<readonly string[]> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), checkMillisMax);
  const found = await checkLesson(parseLesson(await read(file)), cluster, late.signal);
  clearTimeout(timer);
  const mistakes = found.map((m) => `${file}:${m.line}: ${m.sentence}`);
  if (runsFolder) {
    const run = await cluster.send({ case: "exportRun", value: {} });
    const hash = await cluster.send({ case: "getHash", value: {} });
    if (run?.result.case === "run" && hash?.result.case === "hash") {
      await writeFile(join(runsFolder, `${basename(file, ".md")}.json`), toJsonString(RunSchema, run.result.value));
      await writeFile(join(runsFolder, `${basename(file, ".md")}.hash`), hash.result.value.hash);
    }
  }
  return mistakes;
}

/** Opens every scene. */
async function playScenes(file: string): Promise<readonly string[]> {
  const mistakes: string[] = [];
  for (const scene of parseCatalog(await read(file)).scenes) {
    const { name, title, lastStep: step = scene.step } = scene;
    const lesson = parseLesson(await read(join(dirname(file), `${decodeName(name)}.md`)));
    if (lesson.steps.length < step) mistakes.push(`${file}: "${title}": ${name}.md has no step ${step}`);
    if (lesson.steps.length < step) continue;
    for (const { line, sentence } of (await playScene(lesson, scene, cluster)).mistakes) mistakes.push(`${file}: "${title}": line ${line} of ${name}.md: ${sentence}`);
  }
  return mistakes;
}
