/** Part of the build: records the opening of each lesson that it is given into build/openings. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { readLesson } from "./lessonFiles";
import { OpeningRecorder } from "./openingRecorder";
import { encodeOpening } from "../../src/source/simulation/opening";
import { speedIndexDefault, speeds, speedToProto } from "../../src/view/session/playbackSpeeds";

const build = new URL("../", import.meta.url);
const folder = new URL("openings/", build);
const recorder = await OpeningRecorder.start(build, { case: "play", value: speedToProto(speeds[speedIndexDefault]) });
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder);
for (const file of process.argv.slice(2)) {
  const exchanges = await recorder.record(await readLesson(file));
  if (exchanges.length > 1) writeFileSync(new URL(`${basename(file, ".md")}.opening`, folder), encodeOpening(exchanges));
}
process.exit(0);
