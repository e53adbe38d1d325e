/**
 * Turns a run into the Markdown of a lesson, in four passes:
 *
 * 1. transcript.ts repeats the run with what a lesson can say, and notes its moments.
 * 2. outline.ts divides those into steps, and waits.ts plays them to find their waits.
 * 3. The run itself is played, for its ending.
 * 4. The lesson's text is parsed and played, and ending.ts compares the two.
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
import { writeScene, type WrittenScene } from "./sceneSettings";
import { firstRegionId, partOf } from "./stops";
import { transcribe, type Transcript } from "./transcript";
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

  await playhead.open(beginning);
  const isExact = scene.leftOut.length === 0;
  const transcript = await transcribe(run, playhead, { setup: scene.setup, actionsDone: 0, isExact });
  await playhead.open(beginning);
  const text = await writeLesson(scene, transcript, playhead);

  await playhead.open(run);
  const ending = playhead.cluster;
  const mistakes = await play(text, cluster, signal);
  const difference = compareEndings(ending, playhead.cluster);
  const leftOut = [...scene.leftOut, ...transcript.leftOut, ...mistakes, difference];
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

/** Only a step's last condition says what is there when the reader looks. */
function pointAt(lines: readonly Line[]): string[] {
  const last = lines.at(-1);
  const part = last?.kind === "until" ? partOf(last.condition) : "";
  return part ? [`point at ${part}`] : [];
}

function joinBlocks(blocks: readonly string[]): string {
  return blocks.filter(Boolean).join("\n\n");
}

function block(info: string, lines: readonly string[]): string {
  return lines.length > 0 ? ["```" + info, ...lines, "```"].join("\n") : "";
}

/** Plays a lesson to its end, and returns a sentence for each mistake. */
async function play(text: string, cluster: UnseenCluster, signal: AbortSignal): Promise<string[]> {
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
  signal.throwIfAborted();
  return [...lesson.mistakes, ...player.mistakes].map(({ line, sentence }) =>
    t("Line {line} of the lesson does not play: {mistake}", { line, mistake: sentence }),
  );
}
