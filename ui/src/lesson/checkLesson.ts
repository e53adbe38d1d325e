/** Plays a lesson and lists its mistakes, for `make lessons` and for the page. */
import { t } from "../i18n";
import { describeNumberedMessage } from "../model/command/describeMigrated";
import { toSentence } from "../model/words/format";
import type { WatchMet } from "../pb/sessionpb/v1/session_pb";
import { stepWithoutCluster, type Lesson, type Mistake, type ScriptLine, type Task } from "./lesson";
import { LessonPlayer } from "./lessonPlayer";
import type { LessonCluster } from "./lessonRuns";
import { hasOtherRevision, mayGoDifferently } from "./migrateLesson";
import { parseScriptLine } from "./script";

/** The longest lesson of the course takes a few seconds. */
export const checkMillisMax = 120_000;

/** A cluster that nobody looks at. */
export interface UnseenCluster extends LessonCluster {
  onWatchMet: (met: WatchMet) => void;
}

export interface CheckedLesson {
  readonly lesson: Lesson;
  readonly mistakes: readonly Mistake[];
  /** Only if the lesson names another revision: for each line with the number of a message, which message that is now. */
  readonly numberedMessages?: readonly Mistake[];
}

/** Like checkLesson, but it also finds out what the reader of a lesson of another revision has to know. */
export async function checkStoredLesson(lesson: Lesson, cluster: UnseenCluster, signal: AbortSignal): Promise<CheckedLesson> {
  if (!hasOtherRevision(lesson, cluster.state.hello)) return { lesson, mistakes: await checkLesson(lesson, cluster, signal) };
  const sentences = new Map<number, string>();
  const mistakes = await checkLesson(lesson, cluster, signal, async ({ line, text }) => {
    const reply = await cluster.send({ case: "exportRun", value: {} });
    const message = reply?.result.case === "run" && reply.result.value.actions.at(-1)?.message;
    if (message) sentences.set(line, describeNumberedMessage(text, message));
  });
  return { lesson, mistakes, numberedMessages: [...sentences].map(([line, sentence]) => ({ line, sentence })) };
}

/** What the author of a lesson of another revision should know. */
export function revisionWarnings({ lesson, numberedMessages }: CheckedLesson): Mistake[] {
  if (!numberedMessages) return [];
  return [{ line: lesson.revision!.line, sentence: mayGoDifferently() }, ...numberedMessages];
}

/**
 * Checks that every condition is reached, that solutions solve their tasks, and that wrong attempts do not. Returns the mistakes in the
 * order of their lines. The caller gives the signal after checkMillisMax.
 */
export async function checkLesson(
  lesson: Lesson,
  cluster: UnseenCluster,
  signal: AbortSignal,
  onMessageCommand?: LessonPlayer["onMessageCommand"],
): Promise<Mistake[]> {
  const player = new LessonPlayer(lesson, cluster, () => {}, { instantly: true });
  player.onMessageCommand = onMessageCommand;
  cluster.onWatchMet = (met) => player.watchMet(met);
  const found = [...lesson.mistakes];
  const stopped = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
  const playable = stepWithoutCluster(lesson.steps) ? 0 : lesson.steps.length;
  for (let at = 0; at < playable; at++) {
    const { task, line } = lesson.steps[at];
    const known = player.mistakes.length;
    const play = async (): Promise<void> => {
      await (at === 0 ? player.start() : player.goTo(at));
      if (task && !player.running) found.push(...(await checkTask(player, task, signal)));
    };
    if (!signal.aborted) await Promise.race([play(), stopped]);
    if (signal.aborted)
      found.push({ line, sentence: t("The check has stopped here, because the lesson takes too long: wait for less time") });
    // The scene has not started, and all that follows would only repeat that.
    else if (player.running) player.mistakes.splice(known + 1);
    if (signal.aborted || player.running) break;
  }
  player.stop();
  const all = [...found, ...player.mistakes].map((mistake) => ({ ...mistake, sentence: toSentence(mistake.sentence) }));
  return all.sort((a, b) => a.line - b.line);
}

function describeUnsolved(solution: readonly ScriptLine[]): string {
  if (solution.length === 0) return t("The task has no solution yet. Solve it in the editor, or add a block that begins with ```solution");
  return solution.at(-1)?.kind === "command"
    ? t("The solution does not solve the task. If its last command takes time, add a line with until and the task's condition")
    : t("The solution does not solve the task");
}

async function checkTask(player: LessonPlayer, task: Task, signal: AbortSignal): Promise<Mistake[]> {
  const { check, wrong, solution, failures, offers } = task;
  const { line } = check;
  // A condition has a mistake, so nothing can be said about attempts.
  if (player.mistakes.some((mistake) => [check, ...failures].some((of) => of.line === mistake.line))) return [];
  if (player.solved) return [{ line, sentence: t("The task is solved before the learner has done anything") }];
  // A command such as repair is only possible after others.
  let unusable = offers;
  const solves = async (attempt: readonly ScriptLine[]): Promise<boolean> => {
    if (!signal.aborted) await player.attempt(attempt);
    unusable = unusable.filter((command) => player.parse(command).mistake?.() ?? "");
    return player.solved;
  };
  const sentences: string[] = [];
  if (await solves([parseScriptLine({ line, text: "20 s" })])) sentences.push(t("The task is solved by doing nothing for 20 s"));
  for (const [i, attempt] of wrong.entries())
    if (await solves(attempt)) sentences.push(t("The task is solved by wrong attempt {number}", { number: i + 1 }));
  if (player.lesson.isHomework) return sentences.map((sentence) => ({ line, sentence }));
  const unsolved = (await solves(solution)) ? [] : [{ line, sentence: describeUnsolved(solution), isUnfinished: solution.length === 0 }];
  if (player.refusal) sentences.push(t("The solution breaks the rules: {refusal}", { refusal: player.refusal }));
  sentences.push(...unusable.map((command) => player.parse(command).mistake?.() ?? ""));
  const failure = failures[player.taskAttempt?.failure ?? -1];
  const untrue = failure ? [{ line: failure.line, sentence: t("This also happens in the solution") }] : [];
  return [...sentences.map((sentence) => ({ line, sentence })), ...unsolved, ...untrue];
}
