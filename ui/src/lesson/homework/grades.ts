/** The points of a cell and of a row, and all of them as a file for a spreadsheet. */
import { t } from "../../i18n";
import { groupBy } from "../../model/collections/groupBy";
import { joinSentences } from "../../model/words/format";
import { toCsv } from "../../source/files/csv";
import type { Judgement } from "../handIn/judgeHandIn";
import { parseInline, plainText } from "../richText";
import { exerciseName, sumPoints, type Exercise } from "./exercises";
import type { AnswerKey, Cell, Row, GivenAttempt } from "./gradebook";

/** What is known beyond the hand-ins themselves. */
export interface Findings {
  /** By the id of an attempt. It has an error if that could not be played to its end. */
  readonly verdicts: ReadonlyMap<string, Judgement | Error>;
  /** The points that the teacher has given, by the id of a cell. */
  readonly marks: ReadonlyMap<string, number>;
  /** The answers that count although their question has changed, because the teacher has confirmed them; see Cell.asked. */
  readonly confirmed: ReadonlySet<string>;
}

export interface Grade {
  /** open: only the teacher can decide. */
  readonly state: "right" | "wrong" | "missing" | "judging" | "open" | "marked";
  /** null while that is not decided. */
  readonly points: number | null;
  /** The one that has solved the task, or else the first. */
  readonly attempt?: GivenAttempt;
  /** It has solved the task from where the student has left an earlier one. */
  readonly hasOwnStart?: boolean;
}

export const isSolution = (verdict: Judgement | Error | undefined): verdict is Judgement =>
  verdict !== undefined && !(verdict instanceof Error) && !verdict.flaw;

function stateOfChoice({ lesson }: AnswerKey, { step }: Exercise, { texts }: Cell): Grade["state"] {
  const { answers } = lesson.steps[step].question!;
  // The teacher has reworded the answer since, or the student has.
  if (!texts.every((chosen) => answers.some(({ text }) => text === chosen))) return "open";
  return answers.every(({ text, right }) => right === texts.includes(text)) ? "right" : "wrong";
}

function stateOfTask({ attempts }: Cell, { verdicts }: Findings): Grade["state"] {
  const found = attempts.map(({ id }) => verdicts.get(id));
  if (found.some(isSolution)) return "right";
  return found.includes(undefined) ? "judging" : found.some((verdict) => verdict instanceof Error) ? "open" : "wrong";
}

/** A changed question may ask something else, so its answer gets no points until the teacher confirms it. */
export const isUnconfirmed = ({ asked }: Cell, { confirmed }: Findings): boolean =>
  asked !== undefined && !confirmed.has(asked.confirmationId);

export function gradeOf(key: AnswerKey, exercise: Exercise, cell: Cell, findings: Findings): Grade {
  if (cell.texts.length + cell.attempts.length === 0) return { state: "missing", points: 0 };
  const solution = cell.attempts.find(({ id }) => isSolution(findings.verdicts.get(id)));
  const verdict = solution && findings.verdicts.get(solution.id);
  const shown = { attempt: solution ?? cell.attempts.at(0), hasOwnStart: isSolution(verdict) && verdict.hasOwnStart };
  if (isUnconfirmed(cell, findings)) return { state: "open", points: null };
  const mark = findings.marks.get(cell.id);
  // The teacher has made the exercise worth less since.
  if (mark !== undefined && mark > exercise.points) return { state: "open", points: null, ...shown };
  if (mark !== undefined) return { state: "marked", points: mark, ...shown };
  const { kind } = exercise;
  const state =
    kind === "task" ? stateOfTask(cell, findings) : kind === "choice" && !cell.isGuessed ? stateOfChoice(key, exercise, cell) : "open";
  return { state, points: state === "right" ? exercise.points : state === "wrong" ? 0 : null, ...shown };
}

export const gradesOf = (key: AnswerKey, { cells }: Row, findings: Findings): Grade[] =>
  cells.map((cell, at) => gradeOf(key, key.exercises[at], cell, findings));

export const totalOf = (grades: readonly Grade[]): number => sumPoints(grades.map(({ points }) => points ?? 0));

const answerId = ({ step }: Exercise, { texts }: Cell): string => `${step} ${texts.join("\n").trim()}`;

/** Returns a function that says how many other rows have the same free text, or the same commands at the same times. */
export function countIdentical({ exercises }: AnswerKey, rows: readonly Row[]): (at: number, cell: Cell, grade: Grade) => number {
  const idsOf = (cell: Cell, at: number): string[] =>
    exercises[at].kind === "text" && cell.texts.length > 0
      ? [answerId(exercises[at], cell)]
      : cell.attempts.map(({ commandsId }) => commandsId);
  const groups = groupBy(
    rows.flatMap(({ cells }) => [...new Set(cells.flatMap(idsOf))]),
    (id) => id,
  );
  return (at, cell, { attempt }) => (groups.get(attempt?.commandsId ?? idsOf(cell, at)[0])?.length ?? 1) - 1;
}

/** A chosen answer is Markdown of the lesson, and free text stays as it was typed. */
export const answerText = ({ kind }: Exercise, { texts }: Cell): string =>
  texts.map((text) => (kind === "choice" ? plainText(parseInline(text)) : text)).join("; ");

/** Points that are not decided stay empty, and so does their total. */
export function gradesCsv(key: AnswerKey, rows: readonly Row[], findings: Findings): string {
  const { exercises } = key;
  const identical = countIdentical(key, rows);
  const questions = exercises.filter(({ kind }) => kind !== "task");
  const withPoints = (name: string, points: number): string => `${name} (${points})`;
  const head = [
    ...[t("Name"), t("Sender"), t("File"), t("Handed in")],
    ...exercises.map((exercise) => withPoints(exerciseName(exercise), exercise.points)),
    withPoints(t("Total"), sumPoints(exercises.map(({ points }) => points))),
    t("Notes"),
    ...questions.map((question) => `${exerciseName(question)}: ${question.words}`),
  ];
  const lines = rows.map((row) => {
    const { name, received, madeMillis, cells } = row;
    const grades = gradesOf(key, row, findings);
    const remarks = grades.flatMap((grade, at) => {
      const exercise = exerciseName(exercises[at]);
      const count = identical(at, cells[at], grade);
      return [
        grade.points === null && t("{exercise} has no points yet.", { exercise }),
        grade.hasOwnStart === true && t("{exercise} begins where the student has left an earlier task.", { exercise }),
        count > 0 && t("{exercise} is identical in {count} hand-ins.", { exercise, count: count + 1 }),
      ];
    });
    const isDecided = grades.length > 0 && grades.every(({ points }) => points !== null);
    return [
      ...[name, received[0].sender, received[0].path, madeMillis ? new Date(madeMillis).toISOString() : ""],
      ...exercises.map((_, at) => grades.at(at)?.points ?? ""),
      isDecided ? totalOf(grades) : "",
      joinSentences([...row.notes.map((note) => note()), ...remarks]),
      ...questions.map((question) => (cells.length > 0 ? answerText(question, cells[exercises.indexOf(question)]) : "")),
    ];
  });
  return toCsv([head, ...lines]);
}
