/** The questions and tasks of a lesson, which homework gives points for. */
import { t } from "../../i18n";
import { taskKey } from "../handIn/taskFingerprint";
import type { Lesson } from "../lesson";
import { parseBlocks, parseInline, plainText } from "../richText";

export interface Exercise {
  /** choice and text are questions. */
  readonly kind: "choice" | "text" | "task";
  /** From 0. */
  readonly step: number;
  /** Among the questions, or among the tasks, from 1. */
  readonly number: number;
  /** It is the same in the teacher's lesson and in the students' version, and no other exercise has it. */
  readonly key: string;
  /** What it asks, as plain text. */
  readonly words: string;
  readonly points: number;
}

export const titleOf = ({ title, references }: Lesson): string => plainText(parseInline(title, references)).trim();

export function exercisesOf(lesson: Lesson): Exercise[] {
  const exercises: Exercise[] = [];
  const keys = new Map<string, number>();
  const counts = { tasks: 0, questions: 0 };
  for (const [step, { question, prompt, task, text, points }] of lesson.steps.entries()) {
    const add = (kind: Exercise["kind"], key: string, markdown: string): void => {
      const before = keys.get(key) ?? 0;
      keys.set(key, before + 1);
      const words = plainText(parseBlocks(markdown, lesson.references)).trim();
      const number = kind === "task" ? ++counts.tasks : ++counts.questions;
      exercises.push({ kind, step, number, key: before > 0 ? `${key}\n${before}` : key, words, points });
    };
    const asked = question ?? prompt;
    if (asked) add(question ? "choice" : "text", asked.text, asked.text);
    if (task) add("task", taskKey(lesson, step), text);
  }
  return exercises;
}

export function exerciseName({ kind, number }: Exercise): string {
  return kind === "task" ? t("Task {number}", { number }) : t("Question {number}", { number });
}

/** Hundredths are the smallest part of a point. */
export const sumPoints = (points: readonly number[]): number => points.reduce((sum, each) => sum + Math.round(each * 100), 0) / 100;
