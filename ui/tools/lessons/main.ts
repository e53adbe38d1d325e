/**
 * Plays lessons without a page, and checks them: every condition is reached, solutions solve their tasks, and wrong attempts do not. Prints
 * one line for each lesson, and the mistakes with their lines. README.md stands for its scenes. With --runs FOLDER, it saves each lesson's run with its hash.
 * With --revision REVISION, it fails unless this raftplay plays that revision; latest always passes.
 */
import { writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { toJsonString } from "@bufbuild/protobuf";
import { ruleWarnings } from "../../src/lesson/taskRules";
import { latestRevision } from "../../src/model/runs/revision";
import { RunSchema } from "../../src/pb/sessionpb/v1/run_pb";
import { parseCatalog } from "../../src/lesson/catalog";
import { checkMillisMax, revisionWarnings } from "../../src/lesson/checkLesson";
import { decodeName } from "../../src/lesson/lessonAddress";
import { parseRevision } from "../../src/lesson/scene";
import { logWarnings } from "../../src/lesson/sceneLogs";
import { playScene } from "../../src/lesson/sceneLesson";
import { checkInTime, readLesson, readText } from "./lessonFiles";
import { WasmCluster } from "./wasmCluster";

const files = process.argv.slice(2);
const runsFolder = takeOption("--runs");
const revision = takeOption("--revision");
const cluster = await WasmCluster.start(new URL("../", import.meta.url));
if (revision !== undefined) requireRevision(revision);
let failed = 0;
for (const file of files) {
  cluster.deadlineMillis = performance.now() + checkMillisMax;
  const mistakes = await (basename(file) === "README.md" ? playScenes(file) : play(file)).catch((error: Error) => [error.message]);
  for (const mistake of new Set(mistakes)) console.log(mistake);
  console.log(`${mistakes.length === 0 ? "ok" : "failed"} ${basename(file, ".md")}`);
  if (mistakes.length > 0) failed++;
}
process.exit(failed === 0 ? 0 : 1);

function takeOption(name: string): string | undefined {
  const at = files.indexOf(name);
  return at < 0 ? undefined : files.splice(at, 2)[1];
}

function requireRevision(text: string): void {
  const played = latestRevision(cluster.state.hello);
  try {
    if (["latest", played].includes(parseRevision(text))) return;
    console.error(`--revision ${text}: this raftplay plays only revision ${played} of the simulation.`);
  } catch {
    console.error(`--revision must be latest or a number, not "${text}".`);
  }
  process.exit(2);
}

async function play(file: string): Promise<readonly string[]> {
  const lesson = await readLesson(file);
  const check = await checkInTime(lesson, cluster);
  const warnings = [...revisionWarnings(check), ...ruleWarnings(lesson), ...(await logWarnings(lesson))];
  for (const { line, sentence } of warnings) console.log(`warning: ${file}:${line}: ${sentence}`);
  const mistakes = check.mistakes.map((m) => `${file}:${m.line}: ${m.sentence}`);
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
  for (const scene of parseCatalog(await readText(file)).scenes) {
    const { name, title, lastStep: step = scene.step } = scene;
    const lesson = await readLesson(join(dirname(file), `${decodeName(name)}.md`));
    if (lesson.steps.length < step) mistakes.push(`${file}: "${title}": ${name}.md has no step ${step}`);
    if (lesson.steps.length < step) continue;
    for (const { line, sentence } of (await playScene(lesson, scene, cluster)).mistakes) mistakes.push(`${file}: "${title}": line ${line} of ${name}.md: ${sentence}`);
  }
  return mistakes;
}
