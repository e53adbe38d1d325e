/** What this browser has of homework: a student's answers, and a teacher's gradings. An entry may come from a file, so each is checked. */
import type { Entry } from "../../source/work/database";
import { listEntries, type Item } from "../../source/work/work";
import type { Received } from "./findHandIns";

/** Something that the reader has typed or chosen. Of two tabs, the later one counts. */
export interface Answer {
  readonly texts: readonly string[];
  readonly millis: number;
  /** It was given when its question had other words. */
  readonly isCarriedOver?: boolean;
}

/** The answers to the lessons with one title, so they outlast a corrected version. */
export interface Answers {
  readonly title: string;
  /** The latest version, if it is homework. */
  readonly text: string;
  /** By the key of the exercise. The student's name has the key "". */
  readonly answers: readonly (readonly [string, Answer])[];
}

/** Its body lists what the teacher has received. */
export interface StoredGrading {
  readonly title: string;
  /** The teacher's lesson. */
  readonly text: string;
  /** The teacher's own points, by the id of the cell. */
  readonly marks: readonly (readonly [string, number])[];
  /** See Findings.confirmed. */
  readonly confirmed?: readonly string[];
}

export type GradingItem = Item<StoredGrading, readonly Received[]>;

const isReceived = (value: Partial<Received> | null): boolean =>
  [value?.id, value?.path, value?.sender, value?.senderId, value?.link || value?.problem?.text].every((text) => typeof text === "string");

export const receivedIn = ({ body }: GradingItem): Received[] => (Array.isArray(body) ? (body as Received[]).filter(isReceived) : []);

/** Adds those that are new. */
export const withReceived = (own: readonly Received[], more: readonly Received[]): Received[] => [
  ...own,
  ...more.filter(({ id }) => !own.some((other) => other.id === id)),
];

type Lessons = Partial<Answers & StoredGrading> | null;

function isListOf(list: unknown, isValue: (value: never) => boolean): boolean {
  return Array.isArray(list) && list.every((pair) => Array.isArray(pair) && typeof pair[0] === "string" && isValue(pair[1] as never));
}

async function listValid<Value>(kind: "answers" | "grading", isValid: (value: NonNullable<Lessons>) => boolean): Promise<Entry<Value>[]> {
  const entries = await listEntries<Lessons>(kind);
  const isWhole = (value: Lessons): boolean => typeof value?.title === "string" && typeof value.text === "string" && isValid(value);
  return entries.filter(({ isWork, value }) => isWork && isWhole(value)) as Entry<Value>[];
}

const isAnswer = (answer: Answer | null): boolean => Array.isArray(answer?.texts) && answer.texts.every((text) => typeof text === "string");

/** Both list the newest first. */
export const listAnswers = (): Promise<Entry<Answers>[]> => listValid("answers", ({ answers }) => isListOf(answers, isAnswer));
export const listGradings = (): Promise<Entry<StoredGrading>[]> =>
  listValid("grading", ({ marks, confirmed = [] }) => isListOf(marks, Number.isFinite) && Array.isArray(confirmed));
