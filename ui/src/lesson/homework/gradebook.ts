/** Lays what students have handed in beside the teacher's lesson, a row for each hand-in. Only that lesson decides about points. */
import { sayError, t, type Wording } from "../../i18n";
import { groupBy } from "../../model/collections/groupBy";
import { shorten } from "../../model/state/bytes";
import { describeProblem } from "../../source/files/fileProblem";
import { stepsThatLeadTo, writeRun, type Attempt } from "../attempt";
import type { TaskWithAttempt } from "../handIn/judgeHandIn";
import { decodeSolution, type SingleSolution } from "../handIn/solutionLink";
import { taskKey } from "../handIn/taskFingerprint";
import type { Lesson } from "../lesson";
import { splitMarkdown, splitSteps, type StepBlocks } from "../markdown";
import { parseLesson } from "../parseLesson";
import { exercisesOf, titleOf, type Exercise } from "./exercises";
import type { Received } from "./findHandIns";
import { decodeHomework, type HomeworkHandIn } from "./homeworkLink";
import { matchExercises } from "./matchExercises";
import { studentVersion } from "./studentVersion";

const titleLengthMax = 80;

/** The teacher's lesson. */
export class AnswerKey {
  readonly lesson: Lesson;
  /** What the students have got, made again. Its tasks judge their attempts. */
  readonly homework: Lesson;
  readonly title: string;
  /** The words of each step with its notes, in the order in which they are written. */
  readonly written: readonly string[];
  readonly exercises: readonly Exercise[];
  /** A task can begin where the student has left an earlier one. */
  readonly hasChainedTasks: boolean;

  constructor(text: string) {
    this.lesson = parseLesson(text);
    this.homework = parseLesson(studentVersion(text).text);
    this.title = titleOf(this.lesson);
    const wordsOf = (step: StepBlocks): string => step.flatMap(({ kind, text }) => (kind === "text" ? text : [])).join("\n\n");
    this.written = splitSteps(splitMarkdown(text)).steps.map(wordsOf);
    this.exercises = exercisesOf(this.homework);
    this.hasChainedTasks = this.exercises.some(({ kind, step }) => kind === "task" && stepsThatLeadTo(this.homework, step).length > 0);
  }
}

/** An attempt with the task that judges it. */
export interface GivenAttempt extends TaskWithAttempt {
  /** Equal attempts at one task have the same, and so the same verdict. */
  readonly id: string;
  /** The same, but whenever the attempt ends. */
  readonly commandsId: string;
}

/** What a student has given for one exercise. A cell with neither texts nor attempts is empty. */
export interface Cell {
  /** Under which the teacher's own points for it are saved. It outlasts changes to the lesson. */
  readonly id: string;
  readonly texts: readonly string[];
  readonly attempts: readonly GivenAttempt[];
  /** It has all answers that fit no question of the lesson, each after the question that the student had. */
  readonly isGuessed?: boolean;
  /** The wording that the student has answered, if the teacher's differs. Each new wording needs a confirmation of its own. */
  readonly asked?: { readonly question: string; readonly confirmationId: string };
}

export interface Row {
  readonly received: readonly Received[];
  readonly name: string;
  readonly madeMillis: number;
  /** One for each exercise; none if the hand-in cannot be graded. */
  readonly cells: readonly Cell[];
  readonly notes: readonly Wording[];
}

export type Decoded = HomeworkHandIn | SingleSolution | Error | null;

/** Reads a hand-in for homework, or a single solution. Never rejects. */
export function decodeLink(link: string): Promise<NonNullable<Decoded>> {
  return (link.startsWith("#handin=") ? decodeHomework(link) : decodeSolution(link)).catch((error: Error) => error);
}

/** Resolves with null for a file without a link. */
export const decodeReceived = async ({ link }: Received): Promise<Decoded> => (link ? decodeLink(link) : null);

function givenAttempt(lesson: Lesson, step: number, attempt: Attempt): GivenAttempt {
  const { run, start } = attempt;
  const commandsId = `${step} ${writeRun({ ...run, steps: 0n, nowMicros: 0n })}`;
  const id = [commandsId, lesson.isHomework, run.steps, run.nowMicros, start.steps, start.nowMicros, start.actionsDone].join(" ");
  return { lesson, step, attempt, id, commandsId };
}

const otherVersion: Wording = () => t("It was made with another version of the lesson. Only yours has judged it.");
const otherLanguage: Wording = () => t("If you have given this lesson out in another language too, that has its own grading under Learn.");
const foreign = (title: string): Wording => {
  return () => t("It is for another lesson, “{title}”.", { title: shorten(title, titleLengthMax) });
};

function homeworkRow(key: AnswerKey, received: Received, { title, name, madeMillis, questions, tasks }: HomeworkHandIn): Row {
  const { exercises } = key;
  const row = { received: [received], name: name.trim() || received.sender, madeMillis };
  const givenKeys = new Set([...questions, ...tasks].map((given) => given.key));
  const known = exercises.filter((exercise) => givenKeys.has(exercise.key)).length;
  if (title !== key.title && 2 * known <= exercises.length)
    return { ...row, cells: [], notes: [foreign(title), ...(known > 0 ? [otherLanguage] : [])] };

  const all = [
    ...questions.map((question) => ({ ...question, attempts: [] })),
    ...tasks.map((task) => ({ ...task, kind: "task" as const, texts: [] })),
  ];
  const matched = matchExercises(exercises, all);
  // What fits no exercise may belong to any that has got nothing.
  const stray = all.filter((given) => !matched.includes(given));
  const strayTexts = stray.flatMap((given) => given.texts.map((text) => `${given.key} → ${text}`));
  const strayAttempts = stray.flatMap((given) => given.attempts);
  const cells = exercises.map(({ kind, step, key: ownKey }, at): Cell => {
    const given = matched[at] ?? { key: ownKey, texts: kind === "task" ? [] : strayTexts, attempts: kind === "task" ? strayAttempts : [] };
    const id = `${received.id} ${given.key}`;
    return {
      id,
      asked: kind !== "task" && given.key !== ownKey ? { question: given.key, confirmationId: `${id}\n${ownKey}` } : undefined,
      isGuessed: !matched[at],
      texts: given.texts.filter((text) => text.trim()),
      attempts: given.attempts.map((attempt) => givenAttempt(key.homework, step, attempt)),
    };
  });
  return { ...row, cells, notes: known === exercises.length && known === givenKeys.size ? [] : [otherVersion] };
}

/** A link with the solution of one task has no name, and was made with the lesson itself. */
function solutionRow(key: AnswerKey, received: Received, { lesson, step, attempt }: SingleSolution): Row {
  const row = { received: [received], name: received.sender, madeMillis: 0 };
  const given = exercisesOf(lesson).findLast((exercise) => exercise.step === step)!;
  const tasks = key.exercises.filter(({ kind }) => kind === "task");
  const same = tasks.find((own) => taskKey(key.lesson, own.step) === given.key);
  const task = same ?? (titleOf(lesson) === key.title ? tasks[given.number - 1] : undefined);
  if (!task) return { ...row, cells: [], notes: [foreign(titleOf(lesson))] };
  const attemptsAt = (exercise: Exercise): GivenAttempt[] => (exercise === task ? [givenAttempt(key.lesson, task.step, attempt)] : []);
  const cells = key.exercises.map((exercise) => ({ id: received.id, texts: [], attempts: attemptsAt(exercise) }));
  return { ...row, cells, notes: same ? [] : [otherVersion] };
}

function rowOf(key: AnswerKey, received: Received, decoded: Decoded): Row {
  if (decoded && !(decoded instanceof Error))
    return "name" in decoded ? homeworkRow(key, received, decoded) : solutionRow(key, received, decoded);
  const note = (): string => (decoded ? sayError(decoded) : describeProblem(received.path.replace(/.*\//s, ""), received.problem!));
  return { received: [received], name: received.sender, madeMillis: 0, cells: [], notes: [note] };
}

function joinRows(first: Row, second: Row): Row {
  const join = (cell: Cell, other: Cell): Cell =>
    cell.attempts.length > 0 ? { ...cell, attempts: [...cell.attempts, ...other.attempts] } : other;
  const cells = first.cells.map((cell, at) => join(cell, second.cells[at]));
  return { ...first, received: [...first.received, ...second.received], cells, notes: [...new Set([...first.notes, ...second.notes])] };
}

/** Says in each row which of several hand-ins with one name, or from one sender, it is. The rows must be in the order of their times. */
function noteRepeats(rows: readonly Row[]): Row[] {
  const graded = rows.filter(({ cells }) => cells.length > 0);
  const nameOf = ({ name }: Row): string => name.normalize("NFKC").toLowerCase().replace(/\s+/g, " ");
  const senderOf = ({ received }: Row): string => received[0].senderId;
  const [byName, bySender] = [groupBy(graded, nameOf), groupBy(graded, senderOf)];
  return rows.map((row) => {
    const named = (nameOf(row) && byName.get(nameOf(row))) || [];
    const sent = (senderOf(row) && bySender.get(senderOf(row))) || [];
    const [number, count] = named.length > 1 ? [named.indexOf(row) + 1, named.length] : [sent.indexOf(row) + 1, sent.length];
    if (number === 0 || count < 2) return row;
    const note: Wording = () =>
      named.length > 1
        ? t("Hand-in {number} of {count} with this name.", { number, count })
        : t("Hand-in {number} of {count} from this sender.", { number, count });
    return { ...row, notes: [note, ...row.notes] };
  });
}

/** Sorted by name. The solution links of one sender share a row. */
export function rowsOf(key: AnswerKey, all: readonly { readonly received: Received; readonly decoded: Decoded }[]): Row[] {
  const rows = new Map<string, Row>();
  for (const { received, decoded } of all) {
    const row = rowOf(key, received, decoded);
    const id = (row.cells.length > 0 && received.link.startsWith("#solution=") && received.senderId) || received.id;
    rows.set(id, rows.has(id) ? joinRows(rows.get(id)!, row) : row);
  }
  const { compare } = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });
  const inTime = [...rows.values()].sort((a, b) => a.madeMillis - b.madeMillis);
  return noteRepeats(inTime).sort((a, b) => compare(a.name || a.received[0].path, b.name || b.received[0].path));
}
