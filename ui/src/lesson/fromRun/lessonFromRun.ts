/**
 * Turns a run into the Markdown of a lesson, in these passes:
 *
 * 1. transcript.ts repeats the run with what a lesson can say, and notes its moments.
 * 2. outline.ts divides those into steps, and waits.ts plays them to find their waits.
 * 3. roundWaits.ts looks for rounder waits. If it finds some, the first two passes are repeated with
 *    the run that those make, so that the texts say what happens in it.
 * 4. The lesson and the run itself are played, and ending.ts compares how they end.
 */
import { create } from "@bufbuild/protobuf";
import { t, tn } from "../../i18n";
import { listRegions } from "../../model/state/regions";
import type { Cluster } from "../../model/state/state";
import { joinSentences } from "../../model/words/format";
import { describeSituation } from "../../model/words/moments/situation";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import type { UnseenCluster } from "../checkLesson";
import { LessonPlayer } from "../lessonPlayer";
import { parseLesson } from "../parseLesson";
import { compareEndings } from "./ending";
import { findPassages, groupIntoSteps, isOnlyFirstElection, stepsMax, tell, type Passage } from "./outline";
import { escapeParagraph } from "./plainMarkdown";
import { Playhead } from "./playhead";
import { roundWaits, type PlayedLesson } from "./roundWaits";
import { writeScene, type WrittenScene } from "./sceneSettings";
import { firstRegionId, partOf } from "./stops";
import { transcribe, type Beginning, type Transcript } from "./transcript";
import { printLine, ScriptWriter, type Line } from "./waits";

export interface WrittenLesson {
  readonly text: string;
  /** What of the run the lesson does not have or plays differently, a sentence each. */
  readonly leftOut: readonly string[];
}

/**
 * run: as exportRun gives it; the lesson ends at the run's position. Rejects if the simulation
 * fails, or if the signal comes first.
 */
export async function lessonFromRun(run: Run, cluster: UnseenCluster, signal: AbortSignal): Promise<WrittenLesson> {
  const playhead = new Playhead(cluster, signal);
  const scene = await writeScene(run.config!, cluster.state.hello!.configDefault!);
  const beginning = create(RunSchema, { config: scene.config });

  async function write(source: Run, from: Beginning): Promise<Transcript & { readonly text: string }> {
    await playhead.open(beginning);
    const transcript = await transcribe(source, playhead, from);
    await playhead.open(beginning);
    return { ...transcript, text: await writeLesson(scene, transcript, playhead) };
  }

  const exact = await write(run, { setup: scene.setup, actionsDone: 0, isExact: scene.leftOut.length === 0 });
  let { text } = exact;
  let played = await play(text, cluster, signal);
  const rounded = await roundWaits(text, played, (other) => play(other, cluster, signal));
  const actionsDone = exact.setup.flatMap(({ actions }) => actions).length;
  const rewritten = rounded && (await write(rounded, { setup: scene.setup, actionsDone, isExact: true }));
  if (rewritten?.leftOut.length === 0) {
    text = rewritten.text;
    played = await play(text, cluster, signal);
  }

  await playhead.open(run);
  const difference = compareEndings(playhead.cluster, played.ending);
  const leftOut = [...scene.leftOut, ...exact.leftOut, ...played.mistakes, difference];
  return { text, leftOut: leftOut.filter(Boolean) };
}

async function writeLesson(scene: WrittenScene, transcript: Transcript, playhead: Playhead): Promise<string> {
  const writer = new ScriptWriter(playhead);
  for (const command of transcript.setup) await writer.give(command);
  const passages = findPassages(transcript);
  const prelude = passages.splice(0, countPrelude(passages, scene));
  await writer.write(prelude, "all", passages[0]?.command);

  const steps = [writeOpening(scene, writer.takeLines(), playhead.cluster)];
  const groups = groupIntoSteps(passages, stepsMax - steps.length);
  let showsMap = false;
  for (const [at, group] of groups.entries()) {
    const { text, told } = tell(group);
    await writer.write(group, told, groups[at + 1]?.[0].command);
    const lines = writer.takeLines();
    const script = [...lines.map(printLine), ...pointAt(lines)];
    if (!showsMap && listRegions(playhead.cluster).length > 1) {
      script.push("show map");
      showsMap = true;
    }
    steps.push(joinBlocks([escapeParagraph(text), block("", script)]));
  }
  return `${steps.join("\n\n---\n\n")}\n`;
}

/** The title, and a first step in which nothing happens yet, so that a question can go there. */
function writeOpening(scene: WrittenScene, script: readonly Line[], cluster: Cluster): string {
  const count = cluster.stores.length;
  const hasLogs = scene.logs.length > 0;
  const size = tn(count, "The cluster has {count} store.", "The cluster has {count} stores.");
  const introduction = hasLogs ? t("The stores start with these logs.") : size;
  return joinBlocks([
    `# ${t("A new lesson")}`,
    t("You watch what happens in a cluster, step by step."),
    block("scene", [...scene.settings, ...script.map(printLine)]),
    block("logs", scene.logs),
    escapeParagraph(joinSentences([introduction, describeSituation(cluster, firstRegionId)])),
    block("", hasLogs ? ["show logs"] : []),
  ]);
}

/**
 * How many passages belong in the scene: those before the first command, unless they have something
 * to teach. With given logs, the first election is what the lesson is about.
 */
function countPrelude(passages: readonly Passage[], { logs }: WrittenScene): number {
  const count = passages.findIndex(({ command }) => command);
  const prelude = count < 0 ? passages : passages.slice(0, count);
  if (prelude.every(({ happenings }) => happenings.length === 0)) return prelude.length;
  return count > 0 && logs.length === 0 && isOnlyFirstElection(prelude) ? count : 0;
}

/** A step points at what its last condition names, unless a command follows that. */
function pointAt(lines: readonly Line[]): string[] {
  const last = lines.findLast(({ kind }) => kind !== "time");
  const part = last?.kind === "until" ? partOf(last.condition) : "";
  return part ? [`point at ${part}`] : [];
}

function joinBlocks(blocks: readonly string[]): string {
  return blocks.filter(Boolean).join("\n\n");
}

function block(info: string, lines: readonly string[]): string {
  return lines.length > 0 ? ["```" + info, ...lines, "```"].join("\n") : "";
}

/** Plays a lesson to its end. */
async function play(text: string, cluster: UnseenCluster, signal: AbortSignal): Promise<PlayedLesson> {
  const lesson = parseLesson(text);
  const player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
  cluster.onWatchMet = (met) => player.watchMet(met);
  const stop = (): void => player.stop();
  signal.addEventListener("abort", stop);
  try {
    await player.start(lesson.steps.length - 1);
  } finally {
    signal.removeEventListener("abort", stop);
  }
  const reply = await cluster.send({ case: "exportRun", value: {} });
  signal.throwIfAborted();
  if (reply?.result.case !== "run") throw new Error("The simulation stopped.");
  const mistakes = [...lesson.mistakes, ...player.mistakes].map(({ line, sentence }) =>
    t("Line {line} of the lesson does not play: {mistake}", { line, mistake: sentence }),
  );
  return { run: reply.result.value, ending: cluster.state.cluster, mistakes };
}
