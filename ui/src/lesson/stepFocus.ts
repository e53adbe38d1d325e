/** What the page shows at a step of a lesson: its panels, and the things that its words name. None of this needs a browser. */
import type { Cluster } from "../model/state/state";
import { joinSentences, withDetail } from "../model/words/format";
import { hasSeveralRight, type Answer, type Lesson, type Named, type PanelName, type Part, type Question, type Step } from "./lesson";
import { linkedWords, linkMentions, writtenBy, type Written } from "./mentions";
import { nameOf } from "./named";
import { parseBlocks, plainText } from "./richText";
import { isClientRequest } from "./script";

/** How far the reader is within a step; LessonPlayer has these fields. */
export interface Reading {
  readonly stepIndex: number;
  /** null: none yet. */
  readonly chosen: readonly number[] | null;
  readonly hints: number;
}

/** What the lesson's own commands write, in any step. */
export function writtenInLesson({ steps }: Lesson): Written[] {
  const lines = steps.flatMap(({ scene, script, task }) => [...(scene?.script ?? []), ...script, ...(task?.solution ?? [])]);
  return [...lines.map(({ text }) => text), ...steps.map(({ typed }) => typed)].flatMap(writtenBy);
}

/** What the reader and the lesson have written so far, without the clients of a workload. */
export function writtenInRun({ operations }: Cluster): Written[] {
  const decoder = new TextDecoder();
  return operations
    .flatMap(({ workloadClient, request }) => (workloadClient === 0 ? request.requests : []))
    .flatMap(({ request }) =>
      request.case === "put" ? [{ key: decoder.decode(request.value.key), value: decoder.decode(request.value.value) }] : [],
    );
}

/** Each thing once, in the order of the texts. */
export function namedIn(texts: readonly string[], { references }: Lesson, written: readonly Written[]): Named[] {
  const things = texts.flatMap((text) => linkedWords(linkMentions(parseBlocks(text, references), written))).flatMap((w) => w.things);
  return [...new Map(things.map((thing) => [nameOf(thing), thing])).values()];
}

function textsAtFirst({ text, question }: Step): string[] {
  return [text, ...(question ? [question.text, ...question.answers.map((answer) => answer.text)] : [])];
}

/**
 * The answers whose feedback the reader gets: the chosen one, or of several right ones, those that
 * were ticked or left out by mistake. Those who made no mistake, or only ask, get the right ones.
 */
export function explainedAnswers(question: Question, chosen: readonly number[]): Answer[] {
  const isMistake = ({ right }: Answer, index: number): boolean => (chosen.includes(index) ? !right : right && hasSeveralRight(question));
  const mistakes = question.answers.filter(isMistake);
  return mistakes.length > 0 ? mistakes : question.answers.filter(({ right }) => right);
}

export function feedbackTo({ question }: Step, chosen: Reading["chosen"]): string {
  const explained = question && chosen ? explainedAnswers(question, chosen) : [];
  // Among several, an explanation must say which answer it is about.
  const isOfSeveral = question !== null && hasSeveralRight(question);
  return joinSentences(explained.map(({ text, feedback }) => (isOfSeveral && feedback ? withDetail(`**${text}**`, feedback) : feedback)));
}

/** What the words name that the reader sees. Feedback and hints count only once they are shown. */
export function namedAt(lesson: Lesson, { stepIndex, chosen, hints }: Reading, written = writtenInLesson(lesson)): Named[] {
  const step = lesson.steps[stepIndex];
  return namedIn([...textsAtFirst(step), feedbackTo(step, chosen), ...(step.task?.hints.slice(0, hints) ?? [])], lesson, written);
}

/** Reports whether a question is open that the reader could answer by looking up whether an entry is committed. */
export function asksAboutCommit({ question }: Step, chosen: Reading["chosen"]): boolean {
  return question !== null && chosen === null && /\b(commit|applied|majority)|提交|多数/i.test(question.text);
}

export function isInLogs(part: Part | Named): boolean {
  if (part.kind === "store") return part.part === "log" || part.part === "disk";
  return part.kind === "entry" || (part.kind === "panel" && part.panel === "logs");
}

/** In feedback and hints, only an entry with a number counts: a disk that they mention in passing needs no table. */
function isAboutLogs(step: Step, lesson: Lesson): boolean {
  const later = [...(step.question?.answers.map(({ feedback }) => feedback) ?? []), ...(step.task?.hints ?? [])];
  const words = textsAtFirst(step).map((text) => plainText(parseBlocks(text, lesson.references)));
  return (
    [...step.pointsAt, ...namedIn(later, lesson, [])].some(isInLogs) ||
    /\b(entry|entries|logs?|disks?)\b|条目|日志|磁盘/i.test(words.join(" "))
  );
}

/** The panels that the lesson has introduced up to a step. */
export function panelsAt(lesson: Lesson, stepIndex: number): Set<PanelName | "commands"> {
  const steps = lesson.steps.slice(0, stepIndex + 1);
  const panels = new Set<PanelName | "commands">();
  // An opened store shows its own entries, and needs the room.
  const isOpened = openedAt(lesson, stepIndex) > 0;
  for (const step of steps) {
    const { shows, script, scene, task, typed } = step;
    for (const { name } of shows) panels.add(name);
    if (step.pointsAt.some((part) => part.kind === "panel" && part.panel === "map")) panels.add("map");
    if (step.pointsAt.some((part) => part.kind === "function")) panels.add("code");
    if (panels.has("progress")) panels.add("logs");
    if (task || typed || [...script, ...(scene?.script ?? [])].some(isClientRequest)) panels.add("commands");
    if (!isOpened && !panels.has("logs") && isAboutLogs(step, lesson)) panels.add("logs");
  }
  return panels;
}

/** The store whose inside takes the place of the stage; 0: none. */
export function openedAt({ steps }: Lesson, stepIndex: number): number {
  const shown = steps.slice(0, stepIndex + 1).flatMap(({ shows }) => shows);
  const picture = shown.findLast(({ name }) => name === "inside" || name === "stage");
  return picture?.name === "inside" ? picture.storeId || 1 : 0;
}
