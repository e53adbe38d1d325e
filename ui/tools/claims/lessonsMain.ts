/**
 * Prints what the steps of some lessons name or point at, and the page does not show. These are hints. Only with --strict, which is for the
 * course, are they mistakes.
 */
import { basename } from "node:path";
import { readLesson } from "../lessons/lessonFiles";
import { WasmCluster } from "../lessons/wasmCluster";
import { checkPictures } from "./lessonClaims";

const isStrict = process.argv[2] === "--strict";
const files = process.argv.slice(isStrict ? 3 : 2).filter((file) => basename(file) !== "README.md");
const core = await WasmCluster.start(new URL("../", import.meta.url));
let [steps, found] = [0, 0];
for (const file of files) {
  const lesson = await readLesson(file);
  const mistakes = await checkPictures(lesson, core).catch((error: Error) => [
    { line: 1, sentence: `The pictures could not be checked: ${error.message}.` },
  ]);
  for (const { line, sentence } of mistakes) console.log(`${isStrict ? "" : "hint: "}${file}:${line}: ${sentence}`);
  steps += lesson.steps.length;
  found += mistakes.length;
}
if (isStrict && found === 0) console.log(`${steps} steps show what they name and point at`);
process.exit(isStrict && found > 0 ? 1 : 0);
