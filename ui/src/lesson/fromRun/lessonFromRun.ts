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
  const leftOut = [...scene.leftOut, ...transcript.leftOut, ...mistakes, compareEndings(ending, playhead.cluster)];
  return { text, leftOut: leftOut.filter(Boolean) };
}

async function writeLesson(scene: WrittenScene, transcript: Transcript, playhead: Playhead): Promise<string> {
  const writer = new ScriptWriter(playhead);
  for (const command of transcript.setup) await writer.give(command);
  const passages = findPassages(transcript);
  const prelude = passages.splice(0, countPrelude(passages, scene));
  await writer.write(prelude, "all", passages[0]?.command);

  const count = playhead.cluster.stores.length;
  const opening = [
    `# ${t("A new lesson")}`,
    tn(count, "You watch what happens to {count} store, step by step.", "You watch what happens to {count} stores, step by step."),
    block("scene", [...scene.settings, ...writer.takeLines().map(printLine)]),
    block("logs", scene.logs),
    escapeParagraph(describeOpening(playhead.cluster, scene)),
    block("", scene.logs.length > 0 ? ["show logs"] : []),
  ];
  const steps = [opening];

  const groups = groupIntoSteps(passages, stepsMax - 1);
  let showsMap = false;
  for (const [at, group] of groups.entries()) {
    const { text, told } = tell(group);
    await writer.write(group, told, groups[at + 1]?.[0].command);
    const lines = writer.takeLines();
    const hasRegions = listRegions(playhead.cluster).length > 1;
    const directives = [...pointAt(lines), ...(hasRegions && !showsMap ? ["show map"] : [])];
    showsMap ||= hasRegions;
    const paragraph = escapeParagraph(text || joinSentences([t("Time passes."), describeSituation(playhead.cluster, firstRegionId)]));
    if (text || lines.length > 0) steps.push([paragraph, block("", [...lines.map(printLine), ...directives])]);
  }
  return `${steps.map((parts) => parts.filter(Boolean).join("\n\n")).join("\n\n---\n\n")}\n`;
}

/**
 * How many passages belong in the scene: those before the first command, unless they have something
 * to teach. With given logs, the first election is what the lesson is about.
 */
function countPrelude(passages: readonly Passage[], { logs }: WrittenScene): number {
  const prelude = passages.slice(
    0,
    Math.max(
      0,
      passages.findIndex(({ command }) => command),
    ),
  );
  const isEmpty = prelude.every(({ happenings }) => happenings.length === 0);
  return isEmpty || (logs.length === 0 && isOnlyFirstElection(prelude)) ? prelude.length : 0;
}

function describeOpening(cluster: Cluster, { logs }: WrittenScene): string {
  const count = cluster.stores.length;
  return joinSentences([
    logs.length > 0
      ? t("The stores start with these logs.")
      : tn(count, "The cluster has {count} store.", "The cluster has {count} stores."),
    describeSituation(cluster, firstRegionId),
  ]);
}

/** Only a step's last condition says what is there when the reader looks. */
function pointAt(lines: readonly Line[]): string[] {
  const last = lines.at(-1);
  const part = last?.kind === "until" ? partOf(last.condition) : "";
  return part ? [`point at ${part}`] : [];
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
