/** What the editor's buttons do to the text of a lesson. Each returns the new text. */
import { t } from "../../i18n";
import type { Lesson, Step } from "../lesson";
import { splitMarkdown, type CodeBlock, type MarkdownBlock } from "../markdown";
import { parseLesson } from "../parseLesson";

export interface Edit {
  readonly text: string;
  /** The line, from 1, that the author will want to change next, and the words to select in it. */
  readonly line: number;
  readonly selected: string;
}

/** The first and the last line, from 1. */
export interface LineRange {
  readonly first: number;
  readonly last: number;
}

const fence = "```";
const stepBreak = ["", "---", ""];

/** The step, from 0, that a line belongs to. The title counts for the first one. */
export function stepAtLine({ steps }: Lesson, line: number): number {
  return Math.max(0, steps.filter((step) => step.line <= line).length - 1);
}

/** The lines of a step, without the rule and the empty lines after it. */
export function linesOfStep(lines: readonly string[], { steps }: Lesson, index: number): LineRange {
  const first = steps[index].line;
  const isGap = (text: string): boolean => /^[\s*_-]*$/.test(text);
  let last = (steps.find(({ line }) => line > first)?.line ?? lines.length + 1) - 1;
  while (last > first && isGap(lines[last - 1] ?? "")) last--;
  return { first, last };
}

/** A step of a lesson's text. */
class StepText {
  readonly lines: string[];
  readonly lesson: Lesson;
  readonly step: Step;
  readonly range: LineRange;
  readonly blocks: readonly MarkdownBlock[];

  constructor(
    text: string,
    readonly index: number,
  ) {
    this.lines = text.split("\n");
    this.lesson = parseLesson(text);
    this.step = this.lesson.steps[index];
    this.range = linesOfStep(this.lines, this.lesson, index);
    const { first, last } = this.range;
    this.blocks = splitMarkdown(text).blocks.filter(({ line }) => line >= first && line <= last);
  }

  /** info: the word after the fence. */
  code(...infos: string[]): CodeBlock[] {
    return this.blocks.filter((block): block is CodeBlock => block.kind === "code" && infos.includes(block.info));
  }

  /** With its fences. */
  rangeOf({ line, lines }: CodeBlock): LineRange {
    const lastInside = lines.at(-1)?.line ?? line;
    const closing = this.lines.findIndex((text, at) => at >= lastInside && text.trim() !== "");
    return { first: line, last: closing < 0 ? lastInside : closing + 1 };
  }

  /** Adds lines at the step's end. selected: words in one of them. */
  append(added: readonly string[], selected: string): Edit {
    const { last } = this.range;
    const text = this.lines.toSpliced(last, 0, ...added).join("\n");
    return { text, line: last + 1 + added.findIndex((line) => line.includes(selected)), selected };
  }
}

/** Corrects lines such as "back to step 4" for a step that comes or goes. Steps count from 1. */
function renumberSteps(text: string, renumber: (step: number) => number): string {
  const lines = text.split("\n");
  const inCode = splitMarkdown(text).blocks.flatMap((block) => (block.kind === "code" ? block.lines : []));
  for (const { line } of inCode.filter((inside) => /^(same as|back to) step /i.test(inside.text))) {
    lines[line - 1] = lines[line - 1].replace(/(?<=\bstep )\d+/gi, (step) => String(renumber(Number(step))));
  }
  return lines.join("\n");
}

function insertStep(text: string, index: number, lines: readonly string[], selected: string): Edit {
  // The steps that one block includes stay together.
  const { steps } = parseLesson(text);
  const after = steps.findLastIndex(({ line }) => line === steps[index].line);
  const renumbered = renumberSteps(text, (step) => (step > after + 1 ? step + 1 : step));
  return new StepText(renumbered, after).append([...stepBreak, ...lines], selected);
}

export function addStep(text: string, after: number): Edit {
  const words = t("Say what the class should look at.");
  return insertStep(text, after, [words], words);
}

/** It is asked once the step has played, so it is about what happens next. */
export function addQuestion(text: string, index: number): Edit {
  const question = t("What will happen next?");
  const right = [`- [x] ${t("A right answer")}`, `  ${t("Say why it is right.")}`];
  const wrong = [`- [ ] ${t("A wrong answer")}`, `  ${t("Say why it is wrong.")}`];
  return ask(text, index, question, [...right, ...wrong], t("Make a prediction."));
}

export function addFreeText(text: string, index: number): Edit {
  return ask(text, index, t("Why does this happen?"), [fence, "free text", "1 point", fence], t("Answer in your own words."));
}

/** lead: the text of a new step, if the current one asks something already. */
function ask(text: string, index: number, question: string, below: readonly string[], lead: string): Edit {
  const lines = [`## ${question}`, "", ...below];
  const current = new StepText(text, index);
  const isTaken = current.step.question || current.step.prompt || current.step.task;
  return isTaken ? insertStep(text, index, [lead, "", ...lines], question) : current.append(["", ...lines], question);
}

/** Adds a last step, which begins where the lesson ends, or where its last task begins. named: the condition with the names on the stage. */
export function addTask(text: string, condition: string, named = condition): Edit {
  const words = t("Your turn. Make this true: {condition}.", { condition: `\`${named}\`` });
  const { steps } = parseLesson(text);
  const lines = [...commonStart(steps), `check ${condition}`];
  return insertStep(text, steps.length - 1, [words, "", fence, ...lines, fence], words);
}

/** After a task, each reader's cluster is where that reader has left it. This line brings all of them back to where that task began. */
function commonStart(steps: readonly Step[]): string[] {
  const lastPlayed = steps.findLastIndex(({ scene, script }) => scene || script.length > 0);
  const firstTask = steps.findIndex(({ task }, at) => task && at >= lastPlayed);
  return firstTask < 0 ? [] : [`back to step ${firstTask + 1}`];
}

/** Replaces the solution of a step's task, or gives it one. */
export function setSolution(text: string, index: number, solution: readonly string[]): Edit {
  const current = new StepText(text, index);
  const block = [`${fence}solution`, ...solution, fence];
  const before = current.code("solution").at(-1);
  if (!before) return { ...current.append(["", ...block], block[0]), selected: "" };
  const { first, last } = current.rangeOf(before);
  return { text: current.lines.toSpliced(first - 1, last - first + 1, ...block).join("\n"), line: first, selected: "" };
}

/**
 * Removes a step's words, question and task. What happens in it moves to the beginning of the
 * next step, so that the rest of the lesson plays as before. The lesson must have another step.
 */
export function removeStep(text: string, index: number): Edit {
  const removed = new StepText(text, index);
  const { lines, lesson, range } = removed;
  const isLast = index === lesson.steps.length - 1;
  if (isLast) {
    const before = linesOfStep(lines, lesson, index - 1);
    return { text: [...lines.slice(0, before.last), ""].join("\n"), line: before.first, selected: "" };
  }

  const next = new StepText(text, index + 1);
  const rest = next.step.scene ? lines.slice(next.range.first - 1) : takeOver(next, removed);
  const joined = [...lines.slice(0, range.first - 1), ...rest].join("\n");
  // A line that names the removed step now names the one before it, or else the first one.
  return { text: renumberSteps(joined, (step) => (step > index ? Math.max(1, step - 1) : step)), line: range.first, selected: "" };
}

/** The lines from a step to the lesson's end, with the scene and the script of the step before it. */
function takeOver(next: StepText, removed: StepText): string[] {
  const scene = removed.code("scene", "logs").flatMap((block) => {
    const { first, last } = removed.rangeOf(block);
    return [...removed.lines.slice(first - 1, last), ""];
  });
  // A panel stays from the step on that shows it.
  const lasts = ({ line, text }: CodeBlock["lines"][number]): boolean =>
    removed.step.script.some((played) => played.line === line) || /^show\s/i.test(text);
  const moved = removed.code("").flatMap((block) => block.lines.filter(lasts).map(({ text }) => text));
  const [ownBlock] = next.code("");
  const lines = [...next.lines];
  if (ownBlock) lines.splice(ownBlock.line, 0, ...moved);
  else if (moved.length > 0) lines.splice(next.range.last, 0, "", fence, ...moved, fence);
  return [...scene, ...lines.slice(next.range.first - 1)];
}

/** Equal for two versions of a lesson that differ only in their words. */
export function whatPlays({ steps, revision }: Lesson): string {
  const played = steps.map(({ scene, script, task }) => {
    const failures = task?.failures.map(({ condition, isFinal }) => [condition, isFinal]);
    return [scene, script, task && [task.check, task.rules, task.solution, failures]];
  });
  return JSON.stringify([revision?.value, played], (key, value) => (key === "line" ? undefined : value));
}

/** Names this revision in a lesson that names none, or only "latest". */
export function nameRevision(text: string, revision: number): string {
  const lesson = parseLesson(text);
  const firstScene = lesson.steps.findIndex(({ scene }) => scene);
  if (firstScene < 0 || typeof lesson.revision?.value === "number") return text;
  const named = `revision ${revision}`;
  if (lesson.revision) return text.replace(/^[^\S\n]*revision\s+latest[^\S\n]*$/gim, named);
  const first = new StepText(text, firstScene);
  const scene = first.code("scene").at(-1);
  if (scene) return first.lines.toSpliced(scene.line, 0, named).join("\n");
  const [logs] = first.code("logs");
  // The scene is that of an included lesson.
  if (!logs) return text;
  return first.lines.toSpliced(logs.line - 1, 0, `${fence}scene`, named, fence, "").join("\n");
}
