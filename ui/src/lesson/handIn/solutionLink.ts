/** The link that a student hands in: #solution= with the lesson up to the task, and the attempt. */
import { TooLargeError } from "../../source/files/readStream";
import { readAttempt, writeAttempt, type Attempt, type WrittenAttempt } from "../attempt";
import { lessonBytesMax, stepWithoutCluster, type Lesson } from "../lesson";
import { damagedLink, packText, unpackText } from "../lessonLink";
import { parseLesson } from "../parseLesson";

/** A lesson of the largest size, escaped for JSON, and a run. */
const solutionBytesMax = 4 << 20;

/** It has no verdict. Whoever opens the link judges the attempt again. */
export interface SingleSolution {
  /** The text of the lesson. */
  readonly source: string;
  readonly lesson: Lesson;
  /** The step with the task, from 0. */
  readonly step: number;
  readonly attempt: Attempt;
}

interface WrittenSolution extends WrittenAttempt {
  readonly lesson: string;
  readonly step: number;
}

/** Later steps and the data of images would only make the link longer. Rejects with a TooLargeError if it could not be opened. */
export async function encodeSolution({ source, lesson, step, attempt }: SingleSolution): Promise<string> {
  const linesKept = (lesson.steps[step + 1]?.line ?? Infinity) - 1;
  const lines = source.split(/\r\n?|\n/).slice(0, linesKept);
  const text = lines.join("\n").replace(/data:image\/\w+;base64,[\w+/=]+/gi, "data:");
  const written: WrittenSolution = { lesson: text, step, ...writeAttempt(attempt) };
  const json = JSON.stringify(written);
  if (new Blob([json]).size > solutionBytesMax) throw new TooLargeError();
  return `#solution=${await packText(json)}`;
}

/** Rejects with a WordedError if the link is damaged or too large. */
export async function decodeSolution(link: string): Promise<SingleSolution> {
  const written = parseJson(await unpackText(link, solutionBytesMax));
  const { lesson: source, step } = written;
  if (typeof source !== "string" || source.length > lessonBytesMax || typeof step !== "number") throw damagedLink();
  const lesson = parseLesson(source);
  const attempt = readAttempt(written);
  if (!attempt || !lesson.steps[step]?.task || stepWithoutCluster(lesson.steps)) throw damagedLink();
  return { source, lesson, step, attempt };
}

function parseJson(text: string): Partial<WrittenSolution> {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}
