/** Replaces each ```include block by the steps of the lesson that it names. All that is included has the line of that block. */
import { t } from "../i18n";
import { linkedLesson } from "./lessonAddress";
import { splitMarkdown, splitSteps, type CodeBlock, type LessonBlocks, type MarkdownBlock, type StepBlocks } from "./markdown";
import { directiveOf, stepBackTo } from "./script";

/** Lessons that include each other several times could otherwise grow without end. */
const stepsMax = 1000;

/** The lessons that loadIncluded has read, by name. For one that could not be read, it has the reason, or "" if there is no such file. */
const loaded = new Map<string, { readonly text: string } | string>();

const isCode = (block: MarkdownBlock, ...infos: string[]): block is CodeBlock => block.kind === "code" && infos.includes(block.info);
const linesIn = (step: StepBlocks, info: string): string[] =>
  step.flatMap((block) => (isCode(block, info) ? block.lines.map(({ text }) => text) : []));

function parseInclude(text: string): { name: string; file: string; first: number; last: number } | null {
  const [, file = "", first, last = first] = /^(.+?)(?:,?\s+steps?\s+(\d+)(?:\s*(?:to|-|–)\s*(\d+))?)?$/i.exec(text) ?? [];
  const lesson = linkedLesson(file);
  return lesson && { name: lesson.name, file, first: Number(first ?? (lesson.step || 1)), last: Number(last ?? (lesson.step || Infinity)) };
}

/** The names of the lessons that a text includes directly. */
export function includedNames(text: string): string[] {
  const lines = text.includes("include") ? linesIn(splitMarkdown(text).blocks, "include") : [];
  return lines.flatMap((line) => parseInclude(line)?.name ?? []);
}

/** Reads all that a lesson includes, so that it can be parsed. Resolves with whether any of that is new. */
export async function loadIncluded(text: string, read: (name: string) => Promise<{ readonly text: string } | string>): Promise<boolean> {
  const seen = new Set<string>();
  let isNew = false;
  const load = async (name: string): Promise<void> => {
    if (seen.has(name)) return;
    seen.add(name);
    const lesson = await read(name);
    isNew ||= JSON.stringify(lesson) !== JSON.stringify(loaded.get(name));
    loaded.set(name, lesson);
    if (typeof lesson !== "string") await Promise.all(includedNames(lesson.text).map(load));
  };
  await Promise.all(includedNames(text).map(load));
  return isNew;
}

/** The shortest way to where a step ends. Steps that end at the same instant have the same object. */
export interface Path {
  /** The blocks that start the cluster. */
  readonly scene: readonly CodeBlock[];
  readonly script: readonly string[];
}

const sceneOf = (step: StepBlocks): CodeBlock[] => step.filter((block) => isCode(block, "scene", "logs"));
const scriptOf = (step: StepBlocks): string[] => linesIn(step, "").filter((line) => !directiveOf(line).name);
const directivesOf = (step: StepBlocks, name: string): string[] => linesIn(step, "").filter((line) => directiveOf(line).name === name);

/** The index is the number of the step, from 1. */
export function pathsOf(steps: readonly StepBlocks[]): Path[] {
  const paths: Path[] = [{ scene: [], script: [] }];
  for (const step of steps) {
    let path = sceneOf(step).length > 0 ? { scene: sceneOf(step), script: [] } : paths.at(-1)!;
    for (const line of scriptOf(step)) {
      const back = stepBackTo(line);
      path = back ? (paths[back] ?? path) : { ...path, script: [...path.script, line] };
    }
    paths.push(path);
  }
  return paths;
}

interface Source extends LessonBlocks {
  readonly paths: readonly Path[];
}

/** Puts together the steps of one lesson. */
class Includer {
  readonly steps: StepBlocks[] = [];
  /** The step that ends with each path, from 1. */
  readonly #ends = new Map<Path, number>();
  /** Where the latest step ends; null if that is nowhere in an included lesson. */
  #path: Path | null = null;

  addOwn(step: StepBlocks): void {
    if (sceneOf(step).length + scriptOf(step).length > 0) this.#path = null;
    this.steps.push(step);
    if (this.#path) this.#ends.set(this.#path, this.steps.length);
  }

  /** first and last count from 1. own: the other blocks of the step that includes them. */
  include(source: Source, first: number, last: number, own: StepBlocks, line: number): void {
    const code = (info: string, lines: readonly string[]): CodeBlock => {
      return { kind: "code", line, text: "", info, closed: true, lines: lines.map((text) => ({ line, text })) };
    };
    const add = (from: number, to: number, blocks: StepBlocks, directives: readonly string[], after: StepBlocks): void => {
      const { scene, script } = this.#play(source, from, to);
      const starts = scene.map((block) => code(block.info, linesIn([block], block.info).map(this.#renumberRepeat(source))));
      this.steps.push([...blocks, ...starts, code("", [...script, ...directives]), ...after]);
      this.#path = sceneOf(after).length + scriptOf(after).length > 0 ? null : source.paths[to];
      if (this.#path) this.#ends.set(this.#path, this.steps.length);
    };
    const shows = (from: number, to: number): string[] => source.steps.slice(from - 1, to).flatMap((step) => directivesOf(step, "show"));

    if (own.some(({ kind }) => kind === "text")) {
      const pointers = directivesOf(own, "point at").length > 0 ? [] : directivesOf(source.steps[last - 1], "point at");
      const [before, after] = [own.filter((block) => block.kind !== "code"), own.filter((block) => block.kind === "code")];
      return add(first, last, before, [...shows(1, last), ...pointers], after);
    }
    for (let number = first; number <= last; number++) {
      const step = source.steps[number - 1];
      const kept = step.filter((block): boolean => !isCode(block, "", "scene", "logs"));
      const blocks = kept.map((block) => (block.kind === "code" ? code(block.info, linesIn([block], block.info)) : { ...block, line }));
      const directives = linesIn(step, "").filter((text) => directiveOf(text).name);
      add(number, number, blocks, [...(number === first ? shows(1, first - 1) : []), ...directives], number === last ? own : []);
    }
  }

  /** What happens in some steps. If the cluster is not where they begin, it first goes there unseen. */
  #play({ steps, paths }: Source, first: number, last: number): Path {
    const unseen = ({ scene, script }: Path): Path => ({
      scene,
      script: script.map((line) => line.replace(/^(?=until\s|[\d.,]+\s*\p{L})/iu, "skip ")),
    });
    let played: Path = this.#path === paths[first - 1] ? { scene: [], script: [] } : unseen(paths[first - 1]);
    for (const step of steps.slice(first - 1, last)) {
      if (sceneOf(step).length > 0) played = { scene: sceneOf(step), script: [] };
      for (const line of scriptOf(step)) {
        const back = stepBackTo(line);
        const target = back ? paths[back] : undefined;
        const own = target && this.#ends.get(target);
        if (target) played = own ? { scene: [], script: [`back to step ${own}`] } : unseen(target);
        else played = { ...played, script: [...played.script, line] };
      }
    }
    return played;
  }

  #renumberRepeat({ paths }: Source): (line: string) => string {
    const renumber = (step: string): string => {
      const own = this.#ends.get(paths[Number(step)]);
      if (!own) throw new Error(t("These steps repeat step {step} of their lesson, so include that before them", { step }));
      return String(own);
    };
    return (line) => (/^same as step /i.test(line) ? line.replace(/(?<=\bstep )\d+/gi, renumber) : line);
  }
}

type Report = (line: number, sentence: string) => void;

/** sources: the lessons that have been put together so far; null while one is. */
export function includeSteps(lesson: LessonBlocks, report: Report, sources = new Map<string, Source | null>()): LessonBlocks {
  const includer = new Includer();
  let { references } = lesson;
  const open = (name: string, file: string): Source => {
    const found = loaded.get(name) ?? "";
    if (typeof found === "string") throw new Error(found || t("There is no lesson {file} to include", { file }));
    if (sources.get(name) === null) throw new Error(t("{file} includes itself", { file }));
    if (!sources.has(name)) {
      sources.set(name, null);
      const fail: Report = (_, sentence) => {
        sources.delete(name);
        throw new Error(sentence);
      };
      const whole = includeSteps(splitSteps(splitMarkdown(found.text)), fail, sources);
      sources.set(name, { ...whole, paths: pathsOf(whole.steps) });
    }
    return sources.get(name)!;
  };
  const include = (block: CodeBlock, own: StepBlocks): void => {
    const lines = linesIn([block, ...own], "include");
    const named = lines.length === 1 && parseInclude(lines[0]);
    if (!named) throw new Error(t("A step can include one lesson, with a line such as: 12-figure-8.md steps 1 to 3"));
    const { name, file, first } = named;
    const source = open(name, file);
    const count = source.steps.length;
    const last = named.last === Infinity ? count : named.last;
    if (first < 1 || first > last || last > count) throw new Error(t("{file} has the steps 1 to {count}", { file, count }));
    if (includer.steps.length + last - first >= stepsMax)
      throw new Error(t("With these, the lesson has more than {count} steps", { count: stepsMax }));
    references = { ...source.references, ...references };
    includer.include(source, first, last, own, block.line);
  };
  for (const step of lesson.steps) {
    const block = step.find((each) => isCode(each, "include"));
    const own = step.filter((each) => each !== block);
    try {
      if (block) include(block, own);
      else includer.addOwn(step);
    } catch (error) {
      report(block!.line, (error as Error).message);
      if (own.length > 0) includer.addOwn(own.filter((each) => !isCode(each, "include")));
    }
  }
  return { ...lesson, steps: includer.steps.filter((step) => step.length > 0), references };
}
