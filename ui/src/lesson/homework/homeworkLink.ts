/** What a student hands in for homework: #handin= with their name, answers and attempts. It has neither the lesson nor a verdict. */
import { TooLargeError } from "../../source/files/readStream";
import { readAttempt, writeAttempt, type Attempt, type WrittenAttempt } from "../attempt";
import { damagedLink, packText, unpackText } from "../lessonLink";

const handInBytesMax = 2 << 20;
/** Of each task. Those that have solved it come first. */
export const attemptsMax = 100;
export const nameLengthMax = 200;
export const answerLengthMax = 20_000;
const exercisesMax = 2000;

export interface GivenAnswer {
  /** That of the exercise, as the student had it. */
  readonly key: string;
  readonly kind: "choice" | "text";
  /** The text that the student has written, or that of each chosen answer. */
  readonly texts: readonly string[];
}

export interface GivenTask {
  readonly key: string;
  readonly attempts: readonly Attempt[];
}

/** It lists all questions and tasks in their order, also those without an answer. */
export interface HomeworkHandIn {
  readonly title: string;
  readonly name: string;
  /** By the student's clock; 0 if it is not known. */
  readonly madeMillis: number;
  readonly questions: readonly GivenAnswer[];
  readonly tasks: readonly GivenTask[];
}

/** Rejects with a TooLargeError if it could not be opened. */
export async function encodeHomework(handIn: HomeworkHandIn): Promise<string> {
  const tasks = handIn.tasks.map(({ key, attempts }) => ({ key, attempts: attempts.slice(0, attemptsMax).map(writeAttempt) }));
  const json = JSON.stringify({ ...handIn, tasks });
  if (new Blob([json]).size > handInBytesMax) throw new TooLargeError();
  return `#handin=${await packText(json)}`;
}

/** Rejects with a WordedError if the link is damaged or too large. */
export async function decodeHomework(link: string): Promise<HomeworkHandIn> {
  const json = await unpackText(link, handInBytesMax);
  const fail = (): never => {
    throw damagedLink();
  };
  const text = (value: unknown, lengthMax = Infinity): string => (typeof value === "string" && value.length <= lengthMax ? value : fail());
  const list = <Item>(value: readonly Item[], lengthMax: number): readonly Item[] => (value.length <= lengthMax ? value : fail());
  try {
    const { title, name, madeMillis, questions, tasks } = JSON.parse(json) as Omit<HomeworkHandIn, "tasks"> & {
      tasks: { key: string; attempts: WrittenAttempt[] }[];
    };
    return {
      title: text(title),
      name: text(name, nameLengthMax),
      madeMillis: new Date(madeMillis).getTime() || 0,
      questions: list(questions, exercisesMax).map(({ key, kind, texts }) => ({
        key: text(key),
        kind: kind === "text" ? kind : "choice",
        texts: list(texts, exercisesMax).map((each) => text(each, answerLengthMax)),
      })),
      tasks: list(tasks, exercisesMax).map(({ key, attempts }) => ({
        key: text(key),
        attempts: list(attempts, attemptsMax).map((attempt) => readAttempt(attempt) ?? fail()),
      })),
    };
  } catch {
    return fail();
  }
}
