/**
 * Part of the build: records the opening of each lesson that it is given into build/openings. Beside that folder, it writes the texts of
 * the introduction and the sketches of the scenes.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { firstMinute } from "../../src/lesson/introduction";
import { parseCatalog } from "../../src/lesson/catalog";
import { playScene } from "../../src/lesson/sceneLesson";
import { sketchKey, sketchScene, type SceneSketch } from "../../src/lesson/sceneSketch";
import { stateAt } from "../../src/model/eventLog/eventLog";
import { WasmCluster } from "./wasmCluster";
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

const lessonFile = (name: string): string => join(dirname(process.argv[2]), `${name}.md`);
const cluster = await WasmCluster.start(build);
const sketches: Record<string, SceneSketch> = {};
for (const scene of parseCatalog(await readText(lessonFile("README"))).scenes) {
  const { run, keySeq } = await playScene(await readLesson(lessonFile(scene.name)), scene, cluster);
  const keyMoment = stateAt(cluster.state.eventLog, keySeq)!;
  await cluster.send({ case: "reset", value: { run, restorePosition: true } });
  sketches[sketchKey(scene)] = sketchScene(cluster.state.cluster, keyMoment);
}
writeFileSync(new URL("sketches.json", build), JSON.stringify(sketches));
process.exit(0);
