/**
 * Makes the version of a lesson that students get as homework. It is written anew from the blocks that they need, so what is left out
 * cannot be recovered from it.
 */
import { t } from "../../i18n";
import { plainText } from "../../model/command/typedText";
import { hashText } from "../hashText";
import { includeSteps, pathsOf, type Path } from "../includeSteps";
import { hasSeveralRight, isForTeachers, type Mistake, type ScriptLine, type Step, type Task } from "../lesson";
import { splitMarkdown, splitSteps, type LessonBlocks, type MarkdownBlock, type StepBlocks } from "../markdown";
import { parseLesson, parseNote } from "../parseLesson";
import { directiveOf, parseScriptLine } from "../script";
import { solutionMicrosAtEnd } from "../taskAttempt";
import { translateBlocks } from "../translation";
import { writeLesson } from "../writeLesson";

export interface StudentVersion {
  readonly text: string;
  /** How many hints are left out, because they name a command of the solution. */
  readonly hintsLeftOut: number;
  /** The steps and lines that would still show a solution, or a note for teachers. */
  readonly mistakes: readonly Mistake[];
}

const minuteMicros = 60_000_000;
const solutionLabel =
  /^((model|sample|right|correct|expected) )?(solution|answer|answer key|explanation|rubric|(grading|marking)( scheme| guide| note)?)s?( \d+)?[:：]?$|^(参考|标准)?(答案|解答|解析|评分标准)[:：]?$/i;
const teachers = "(teacher|instructor|lecturer|grader|tutor|TA)s?";
const teachersNote = `(notes? (for|to)|for) (the )?${teachers}|(${teachers}(['’]s?)?|teaching) notes?|(教师|老师|助教)备注`;
const teachersLabel = new RegExp(`^(${teachersNote}|(to (the )?)?${teachers}|教师|老师|助教)$`, "i");
const labelInLine = new RegExp(`(?<![a-z])(${teachersNote})(?=[*_\\s]*([:：(–—]|- ))`, "i");

const isPrivateLabel = (words: string): boolean => solutionLabel.test(words) || teachersLabel.test(words);

/** The label of a note may lack its bold type. */
const labelBeforeColon = (line: string): string => /^[#*_\s]*([^:：*_]{1,30}?)[*_\s]*[:：]/.exec(line)?.[1] ?? "";

/** Reports whether a block begins something that is only for the teacher: a note, a heading such as "Solution", or folded HTML. */
function beginsPrivatePart({ kind, text }: MarkdownBlock): boolean {
  if (kind !== "text" && kind !== "heading") return false;
  const [firstLine] = text.split("\n");
  const note = parseNote(text);
  const label = note?.label ?? firstLine.replace(/^[#*_\s]+|[*_\s]+$/g, "");
  return (note !== null && isForTeachers(note)) || [label, labelBeforeColon(firstLine)].some(isPrivateLabel) || /^<details/i.test(text);
}

/** The label of a private part anywhere in a line: before a colon, or in bold type. */
function labelIn(line: string): string | undefined {
  // The lines of a paragraph are joined, so each sentence and each bold part may have begun one.
  const starts = line.split(/[.?!。？！|(]| [-–—] |(?=\*\*\p{Lu})/u).map((words) => labelBeforeColon(words.replace(/^\P{L}+/u, "")));
  const bold = [...line.matchAll(/(?:\*\*|__)(\p{Lu}[^*_]*?)\.?(?:\*\*|__)/gu)].map(([, words]) => words);
  return labelInLine.exec(line)?.[0] ?? [...starts, ...bold].find(isPrivateLabel);
}

/** The notes that begin no paragraph, as in a list or a hint. Nothing says where such a note ends, so it cannot be left out. */
function findShownNotes(written: readonly StepBlocks[]): Mistake[] {
  const sentenceFor = (label: string): string =>
    t(
      "“{label}” may begin a note for teachers, but students would see it. Reword it, or make the note a paragraph of its own that begins with “For teachers:”",
      { label },
    );
  return written.flat().flatMap(({ kind, text, line }) => {
    const lines = kind === "text" || kind === "quote" ? text.replace(/<\/?\w+>/g, "").split("\n") : [];
    return lines.map(labelIn).flatMap((label, at) => (label ? { line: line + at, sentence: sentenceFor(label) } : []));
  });
}

/** A private part goes on to the step's question or its end, because a model answer can have several paragraphs, lists and headings. */
function withoutPrivateParts(blocks: StepBlocks, question: string | undefined): MarkdownBlock[] {
  let isPrivate = false;
  return blocks.filter((block, at) => {
    // Feedback that lacks its indentation is a text.
    const isFeedback = block.kind === "text" && blocks[at - 1]?.kind === "answer" && block.line === blocks[at - 1].line + 1;
    isPrivate = beginsPrivatePart(block) || (isPrivate && !(block.kind === "heading" && block.text === question));
    return !isFeedback && (!isPrivate || (block.kind !== "text" && block.kind !== "heading"));
  });
}

/** The lesson in the page's language, with the steps that it includes. */
function wholeLesson(text: string): LessonBlocks {
  const { blocks, references } = splitMarkdown(text);
  return includeSteps(splitSteps({ blocks: translateBlocks(blocks), references }), () => {});
}

/** The text from which the students' version is made, and against which their hand-ins are graded. */
export const teacherVersion = (text: string): string => writeLesson(wholeLesson(text));

const spelling = (command: string): string => plainText(command).toLowerCase().replace(/\s+/g, " ");
const commandsOf = (script: readonly ScriptLine[]): string[] =>
  script.flatMap(({ kind, text }) => (kind === "command" ? spelling(text) : []));
const nameOf = (command: string): string => command.replace(/^@\S+ /, "").split(" ")[0];

/** Reports whether a text has a command of the solution, or the name of one in backquotes. */
function tellsSolution(text: string, { solution }: Task): boolean {
  const quoted = [...text.matchAll(/`([^`]+)`/g)].map(([, code]) => nameOf(spelling(code)));
  return commandsOf(solution).some(
    (command) => quoted.includes(nameOf(command)) || (command.includes(" ") && spelling(text).includes(command)),
  );
}

/** Reports whether all that a step does is to go back to an earlier task and to play the solutions from there on. */
function onlyRepeatsSolutions(steps: readonly Step[], index: number): boolean {
  const [back, ...rest] = steps[index].script;
  if (back?.kind !== "back" || steps[index].scene) return false;
  const solutions = steps.slice(back.step - 1, index).flatMap(({ task }) => task?.solution ?? []);
  const textOf = (script: readonly ScriptLine[]): string => script.map(({ text }) => spelling(text)).join("\n");
  return solutions.length > 0 && textOf(rest) === textOf(solutions);
}

function taskLines(task: Task): string[] {
  const { only, commandsMax } = task.rules;
  // The exact time would say something about the solution.
  const minutes = Math.max(1, Math.ceil(solutionMicrosAtEnd(task) / minuteMicros));
  const failures = task.failures.map(({ condition, reason, isFinal }) => {
    return `${isFinal ? "lost" : "missed"} when ${condition}: ${tellsSolution(reason, task) ? t("That does not solve the task.") : reason}`;
  });
  return [
    ...(only.length > 0 ? [`only ${only.join(", ")}`] : []),
    ...(commandsMax > 0 ? [`outcome within ${minutes} min`] : []),
    ...failures,
  ];
}

/** keepsScript: otherwise, the step continues from the student's own solution. */
function studentStep(blocks: StepBlocks, step: Step, keepsScript: boolean, isFirst: boolean): MarkdownBlock[] {
  const { task, question, prompt } = step;
  const isAsking = task || question || prompt;
  const isKept = (line: string): boolean => {
    const { name } = directiveOf(line);
    if (name === "") return keepsScript;
    return (
      ["point at", "show", "check", "without", "at most", "points", "free text"].includes(name) ||
      (!isAsking && /^(type|button)$/.test(name))
    );
  };
  const lines = [
    ...(isFirst ? ["homework"] : []),
    ...blocks.flatMap((block) => (block.kind === "code" && block.info === "" ? block.lines.map(({ text }) => text).filter(isKept) : [])),
    ...(question && hasSeveralRight(question) ? ["choose several"] : []),
    ...(task ? taskLines(task) : []),
  ];
  // Authors tend to list the right answer first.
  const answers = blocks.filter((block) => block.kind === "answer").sort((a, b) => hashText(a.text).localeCompare(hashText(b.text)));
  const kept = withoutPrivateParts(blocks, (question ?? prompt)?.text).flatMap((block): MarkdownBlock[] => {
    if (block.kind === "answer") return [{ ...answers.shift()!, right: false, feedback: "" }];
    if (block.kind === "code") return block.info === "scene" || block.info === "logs" ? [block] : [];
    if (block.kind === "quote") return task && !tellsSolution(block.text, task) ? [block] : [];
    return [block];
  });
  // Every step stays, so that it has the same number for the teacher.
  const hasWords = kept.some(({ kind }) => kind === "text" || kind === "heading");
  if (!hasWords) kept.unshift({ kind: "text", line: step.line, text: t("Your teacher has left this step out."), marker: "" });
  return [
    ...kept,
    { kind: "code", line: step.line, text: "", info: "", closed: true, lines: lines.map((text) => ({ line: step.line, text })) },
  ];
}

/** The settings and the commands that lead somewhere. */
function commandsOnPath({ scene, script }: Path): string[] {
  const lines = [...scene.flatMap((block) => block.lines), ...script.map((text) => ({ line: 0, text }))];
  return commandsOf(lines.map(parseScriptLine)).filter((line) => !line.startsWith("revision "));
}

/** The steps that start like an earlier task, and then give the commands of its solution. */
function findShownSolutions(steps: readonly Step[], written: readonly StepBlocks[]): Mistake[] {
  const commands = pathsOf(written).slice(1).map(commandsOnPath);
  return steps.flatMap(({ task }, at) => {
    const solved = [...commands[at], ...commandsOf(task?.solution ?? [])];
    const isShown = (other: readonly string[], later: number): boolean => later > at && solved.every((command, i) => other[i] === command);
    const shown = solved.length > commands[at].length ? commands.findIndex(isShown) : -1;
    const sentence = t("This step plays the solution of the task in step {step}, so students would see it. Remove those commands", {
      step: at + 1,
    });
    return shown < 0 ? [] : { line: steps[shown].line, sentence };
  });
}

/** The lesson must have no mistakes. */
export function studentVersion(text: string): StudentVersion {
  const whole = wholeLesson(text);
  const { steps } = parseLesson(writeLesson(whole));
  const written = whole.steps.map((blocks, at) => studentStep(blocks, steps[at], !onlyRepeatsSolutions(steps, at), at === 0));
  const countHints = (all: readonly StepBlocks[]): number => all.flat().filter(({ kind }) => kind === "quote").length;
  return {
    text: writeLesson({ ...whole, steps: written }),
    hintsLeftOut: countHints(whole.steps) - countHints(written),
    mistakes: [...findShownSolutions(parseLesson(text).steps, written), ...findShownNotes(written)],
  };
}
