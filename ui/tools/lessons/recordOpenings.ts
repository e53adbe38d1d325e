/** Part of the build: records the opening of each lesson that it is given into build/openings, and writes the texts of the introduction. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { firstMinute } from "../../src/lesson/introduction";
import { introductionTexts } from "./introduction";
import { readLesson, readText } from "./lessonFiles";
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
  if (basename(file, ".md") === firstMinute)
    writeFileSync(new URL("introduction.json", build), JSON.stringify(introductionTexts(await readText(file))));
}
process.exit(0);
