/** A lesson as its file describes it: see docs/lessons.md. */
import type { MarkdownLine, References } from "./markdown";

/** Of a lesson's file, and of its text in UTF-8. */
export const lessonBytesMax = 1 << 20;

export interface Lesson {
  readonly title: string;
  /** What the reader will see, in a sentence. */
  readonly promise: string;
  readonly steps: readonly Step[];
  readonly references: References;
  /** It is the version for students: it has no solutions and no right answers, and its reader hands it in. */
  readonly isHomework: boolean;
  /** The one that it was written for. In any other, the reader is told that it may go differently. */
  readonly revision?: NamedRevision;
  /** Each word after an `only` or a `without`, with its line. */
  readonly ruleWords: readonly MarkdownLine[];
  /** Mistakes in the file. What they concern is left out. */
  readonly mistakes: readonly Mistake[];
}

export interface NamedRevision {
  readonly line: number;
  readonly value: number | "latest";
}

export interface Mistake {
  readonly line: number;
  readonly sentence: string;
  /** A task lacks its solution, which the editor is about to record. */
  readonly isUnfinished?: boolean;
}

export interface Step {
  readonly line: number;
  /** Markdown, like all text that the reader sees. */
  readonly text: string;
  readonly notes: readonly Note[];
  /** The step begins with a new cluster. Nothing happens before the first one. */
  readonly scene: Scene | null;
  readonly script: readonly ScriptLine[];
  /** The parts of the stage that the step is about; empty: everything. */
  readonly pointsAt: readonly Part[];
  /** The panels that are shown from this step on. */
  readonly shows: readonly Panel[];
  readonly question: Question | null;
  /** A question that the reader answers in their own words. */
  readonly prompt: MarkdownLine | null;
  readonly task: Task | null;
  /** What its question is worth in homework, and so is its task. */
  readonly points: number;
  /** It is about its words alone, so it needs no stage. */
  readonly isSlide: boolean;
  /** The words on the button that leads on; empty: "Next". */
  readonly button: string;
  /** A command that is already typed in for the reader; empty: none. */
  readonly typed: string;
}

/** The first step that needs a cluster before a scene has started one. */
export function stepWithoutCluster(steps: readonly Step[]): Step | undefined {
  const first = steps.find(({ scene, script, task, typed, pointsAt }) => scene || script.length + pointsAt.length > 0 || task || typed);
  return first?.scene ? undefined : first;
}

/** A note in small type: "Read on", "For teachers". */
export interface Note {
  readonly label: string;
  readonly text: string;
}

/** Ask this of the original's note, not of a translation. */
export function isForTeachers({ label }: Note): boolean {
  return /teacher|教师|老师/i.test(label);
}

export interface Scene {
  /** The scene repeats what has happened up to the end of a step, with other settings, and the page shows both. */
  readonly repeats: Repeat | null;
  readonly settings: readonly MarkdownLine[];
  /** The logs with which the stores start, and the line of their block. Without them, all are empty. */
  readonly logs?: { readonly line: number; readonly lines: readonly MarkdownLine[] };
  readonly script: readonly ScriptLine[];
}

interface Repeat {
  readonly line: number;
  /** Counts from 1. */
  readonly step: number;
  /** An earlier step of the same cluster. The scene begins where that has ended, and the later actions happen as time passes. */
  readonly from?: number;
  /** The commands that are left out. */
  readonly without: readonly string[];
}

/** hidden: the page does not show it. */
export type ScriptLine = { readonly line: number; readonly text: string } & (
  | { readonly kind: "command" }
  | { readonly kind: "until"; readonly condition: string; readonly microsMax: number; readonly hidden: boolean }
  | { readonly kind: "wait"; readonly micros: number; readonly hidden: boolean }
  /** Goes back to the end of a step, which counts from 1. */
  | { readonly kind: "back"; readonly step: number }
);

export interface Question {
  readonly line: number;
  readonly text: string;
  readonly answers: readonly Answer[];
  /** The reader can choose several answers, however many are right. */
  readonly allowsSeveral?: boolean;
}

/** The indexes of a question's right answers. */
export function rightAnswers({ answers }: Question): number[] {
  return answers.flatMap(({ right }, index) => (right ? index : []));
}

/** The reader can then choose several answers, and is right only with exactly these. */
export function hasSeveralRight(question: Question): boolean {
  return question.allowsSeveral || rightAnswers(question).length > 1;
}

/** The reader's answers after a press on one. It replaces the others, unless several can be chosen. */
export function answersAfterPress(chosen: readonly number[], answer: number, isOfSeveral: boolean): number[] {
  if (!isOfSeveral) return [answer];
  return chosen.includes(answer) ? chosen.filter((other) => other !== answer) : [...chosen, answer];
}

export interface Answer {
  readonly text: string;
  readonly right: boolean;
  /** Shown to those who choose it. */
  readonly feedback: string;
}

export interface Task {
  readonly check: MarkdownLine;
  readonly hints: readonly string[];
  readonly solution: readonly ScriptLine[];
  /** Attempts that do not solve it, for tests. */
  readonly wrong: readonly (readonly ScriptLine[])[];
  readonly rules: TaskRules;
  /** Commands that get buttons beside those of the solution; empty: those of the wrong attempts. */
  readonly offers: readonly string[];
  readonly failures: readonly Failure[];
  /** In homework, it stands for the time that the solution waits after its last command. */
  readonly outcomeMicros?: number;
}

/** A way in which an attempt goes wrong. */
export interface Failure {
  readonly line: number;
  readonly condition: string;
  /** What the reader is told, as plain text. */
  readonly reason: string;
  /** The attempt is lost. Otherwise, more commands can still solve the task. */
  readonly isFinal: boolean;
}

/** Lets time pass. Only the reader of a task has this command. */
export const waitCommand = "wait";

/** The words are names of commands, or flags. */
export interface TaskRules {
  readonly without: readonly string[];
  /** Empty: all commands are allowed. */
  readonly only: readonly string[];
  /** 0: any number. */
  readonly commandsMax: number;
}

export const storeParts = ["crown", "ring", "term", "log", "disk", "clock", "keys", "votes", "inputs", "peers", "ready", "network", "apply", "advance", "callbacks"] as const;
type StorePart = (typeof storeParts)[number];

/** A part of the page that a step points at. */
export type Part =
  | { readonly kind: "store"; readonly storeId: number; readonly part: StorePart | null }
  /** storeId 0: on all stores. */
  | { readonly kind: "entry"; readonly index: number; readonly storeId: number }
  | { readonly kind: "link"; readonly from: number; readonly to: number }
  /** A function's last call, in the tab Code; with isCallSite, the line that has made it. storeId 0: on any store. */
  | { readonly kind: "function"; readonly name: string; readonly storeId: number; readonly isCallSite: boolean }
  | { readonly kind: "messages" }
  | { readonly kind: "answer" }
  | { readonly kind: "panel"; readonly panel: PanelName };

/** Something in the picture that a step's text names. */
export type Named = Extract<Part, { kind: "store" | "entry" }> | { readonly kind: "value"; readonly text: string };

export const panelNames = ["timeline", "events", "checks", "details", "keys", "clients", "logs", "inside", "stage", "progress", "map", "code"] as const;
export type PanelName = (typeof panelNames)[number];

export interface Panel {
  readonly name: PanelName;
  /** Of the details and the inside: the store they are about. */
  readonly storeId: number;
}
