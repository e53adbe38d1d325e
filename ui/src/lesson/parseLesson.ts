/** Reads a lesson from its file. docs/lessons.md describes the format. */
import { t } from "../i18n";
import { plainCondition } from "../model/command/plainCondition";
import { formatSeries } from "../model/words/format";
import { includeSteps } from "./includeSteps";
import { panelNames, stepWithoutCluster, storeParts, type Answer, type Failure, type Lesson, type Mistake, type NamedRevision, type Note, type Panel, type Part, type Scene, type ScriptLine, type Step, type Task } from "./lesson";
import { splitMarkdown, splitSteps, type MarkdownBlock, type MarkdownLine } from "./markdown";
import { migrateOnly } from "./migrateLesson";
import { isSetting, parseRevision } from "./scene";
import { directiveOf, duration, parseScriptLine } from "./script";
import { translateBlocks } from "./translation";

export function parseLesson(source: string): Lesson {
  return parseBlocks(splitMarkdown(source));
}

/** The same lesson with the texts of the page's language, if it has a translation. */
export function parseTranslatedLesson(source: string): Lesson {
  const { blocks, references } = splitMarkdown(source);
  return parseBlocks({ blocks: translateBlocks(blocks), references });
}

function parseBlocks(markdown: ReturnType<typeof splitMarkdown>): Lesson {
  const parser = new Parser();
  const { title, promise, references, steps: parts } = includeSteps(splitSteps(markdown), (line, sentence) => parser.report(line, sentence));
  if (title === "") parser.report(1, t("A lesson begins with its title, on a line such as: # Who leads?"));
  if (promise === "") parser.report(1, t("Below the title, say in one sentence what the reader will see"));
  parser.isHomework = parts[0]?.some((b) => b.kind === "code" && b.lines.some(({ text }) => directiveOf(text).name === "homework")) ?? false;
  const steps = parts.map((p) => parser.step(p));
  const unplayable = stepWithoutCluster(steps);
  if (steps.length === 0) parser.report(1, t("The lesson has no steps"));
  else if (unplayable) parser.report(unplayable.line, t("This step needs a block that begins with ```scene and starts the cluster"));
  const { isHomework, revision, ruleWords, mistakes } = parser;
  return { title, promise, steps, references, isHomework, revision, ruleWords, mistakes };
}

class Parser {
  readonly mistakes: Mistake[] = [];
  readonly ruleWords: MarkdownLine[] = [];
  revision: NamedRevision | undefined;
  isHomework = false;
  #hasCluster = false;

  report(line: number, sentence: string): void {
    this.mistakes.push({ line, sentence });
  }

  step(blocks: readonly MarkdownBlock[]): Step {
    const text: string[] = [];
    const notes: Step["notes"][number][] = [];
    const hints: string[] = [];
    const wrong: (readonly ScriptLine[])[] = [];
    const answers: Answer[] = [];
    const lines: MarkdownLine[] = [];
    let scene: Scene | null = null;
    let logs: Scene["logs"];
    let solution: readonly ScriptLine[] = [];
    let question: MarkdownLine | null = null;
    const blockWith = (name: string): number => blocks.findIndex((b) => b.kind === "code" && b.lines.some((l) => directiveOf(l.text).name === name));
    const isFreeText = blockWith("free text") >= 0;
    // Of several headings, the last one before the answers or `free text` is the question. Without either, it needs a question mark.
    const firstAnswer = blocks.findIndex(({ kind }) => kind === "answer");
    const headings = [...blocks.keys()].filter((at) => blocks[at].kind === "heading");
    const askedAt = headings.findLast((at) => at < (isFreeText ? blockWith("free text") : firstAnswer)) ?? headings.at(-1) ?? -1;
    const hasQuestionMark = (at: number): boolean => /[?？]$/.test(blocks[at]?.text ?? "");
    const isAsked = firstAnswer >= 0 || isFreeText || hasQuestionMark(askedAt);
    const isTitle = (at: number): boolean => !isAsked || at < askedAt || (isFreeText && at > askedAt && !hasQuestionMark(at));
    for (const [at, block] of blocks.entries()) {
      const note = block.kind === "text" ? parseNote(block.text) : null;
      const isAmongAnswers = block.kind === "text" && [blocks[at - 1], blocks[at + 1]].some((b) => b?.kind === "answer" && b.marker === block.marker);
      if (note) notes.push(note);
      else if (isAmongAnswers && question) this.report(block.line, t("Begin each answer with - [ ], and the right one with - [x]"));
      else if (block.kind === "text") text.push(block.text);
      else if (block.kind === "quote") hints.push(block.text);
      else if (block.kind === "heading" && block.level === 2 && isTitle(at)) text.push(`## ${block.text}`);
      else if (block.kind === "heading" && block.level === 2) {
        if (question) this.report(block.line, t("A step can have one question: begin a new step with --- above this one"));
        question = block;
      } else if (block.kind === "heading") this.report(block.line, t("A question begins with ##"));
      else if (block.kind === "answer" && question) answers.push({ text: block.text, right: block.right, feedback: block.feedback });
      else if (block.kind === "answer") this.report(block.line, t("An answer needs a question: put that above the answers, after ##"));
      else if (block.kind === "code") {
        if (!block.closed) this.report(block.line, t("The ``` that ends this block is missing"));
        switch (block.info) {
          case "":
            for (const line of block.lines) lines.push(line);
            break;
          case "scene":
            scene = this.#scene(block.lines);
            break;
          case "logs":
            logs = { line: block.line, lines: block.lines };
            break;
          case "solution":
            solution = this.#script(block.lines);
            break;
          case "wrong":
            wrong.push(this.#script(block.lines));
            break;
          default:
            this.report(block.line, t("There is no block \"{info}\": a block is a scene, logs, an include, a solution, wrong or, without a word, what happens in the step", { info: block.info }));
        }
      }
    }
    if (logs) scene = { ...(scene ?? this.#scene([])), logs };
    const line = blocks.reduce((first, block) => Math.min(first, block.line), Infinity);
    // What looks like a note is the text of a step that has no other.
    const lead = blocks.find((b) => b.kind === "text");
    if (text.length === 0 && lead && notes.length > 0 && !knownLabel.test(notes[0].label)) {
      text.push(lead.text);
      notes.shift();
    }
    if (text.length === 0 && !question) this.report(line, t("The step has no text"));
    if (isFreeText && (!question || answers.length > 0)) this.report(line, t("Free text needs a question after ##, without answers"));
    else if (question && !isFreeText && answers.length === 0) {
      this.report(question.line, t("List the answers, and mark each right one with [x]. To ask for free text, add a block with the line: free text"));
    } else if (question && !isFreeText && !this.isHomework && !answers.some((a) => a.right)) this.report(question.line, t("Mark each right answer with [x]"));
    const { task, ...directives } = this.#directives(lines, hints, solution, wrong);
    if (!task && (hints.length > 0 || solution.length > 0 || wrong.length > 0)) {
      this.report(line, t("Hints and solutions belong to a task, which needs a line such as: check two stores lead"));
    }
    const words = text.join("\n\n");
    const asked = question && { line: question.line, text: question.text };
    const isStill = !scene && !task && !directives.typed && directives.script.length + directives.pointsAt.length + directives.shows.length === 0;
    this.#hasCluster ||= scene !== null;
    const isSlide = isStill && (!this.#hasCluster || slideBlock.test(words) || !(question || namesPicture.test(words)));
    const prompt = isFreeText ? asked : null;
    const choice = asked && !isFreeText ? { ...asked, answers, ...(blockWith("choose several") >= 0 && { allowsSeveral: true }) } : null;
    return { line, text: words, notes, scene, ...directives, question: choice, prompt, task, isSlide };
  }

  #revision({ line, text }: MarkdownLine): void {
    const value = this.#try(line, () => parseRevision(text.replace(revisionWord, "")));
    if (value === null) return;
    this.revision ??= { line, value };
    if (this.revision.value !== value) this.report(line, t("A lesson has one revision, and line {line} names another", { line: this.revision.line }));
  }

  #scene(block: readonly MarkdownLine[]): Scene {
    for (const line of block) if (revisionWord.test(line.text)) this.#revision(line);
    const lines = block.filter(({ text }) => !revisionWord.test(text));
    const [, step, from, commands = ""] = /^same as step (\d{1,3})(?: from step (\d{1,3}))?(?: without (.+))?$/i.exec(lines[0]?.text ?? "") ?? [];
    const repeats = step ? { line: lines[0].line, step: Number(step), without: this.#rule(lines[0].line, commands), ...(from && { from: Number(from) }) } : null;
    const rest = repeats ? lines.slice(1) : lines;
    return { repeats, settings: rest.filter((l) => isSetting(l.text)), script: this.#script(rest.filter((l) => !isSetting(l.text))) };
  }

  /** Separates what the page does (point at, show, check) from what happens in the cluster. */
  #directives(lines: readonly MarkdownLine[], hints: readonly string[], solution: readonly ScriptLine[], wrong: Task["wrong"]): Pick<Step, "task" | "script" | "pointsAt" | "shows" | "button" | "typed" | "points"> {
    const pointsAt: Part[] = [];
    const shows: Panel[] = [];
    const script: MarkdownLine[] = [];
    let check: MarkdownLine | null = null;
    const offers: string[] = [];
    const failures: Failure[] = [];
    let button = "";
    let typed = "";
    let points = 1;
    let outcomeMicros: number | null = null;
    const rules = { without: [] as string[], only: [] as string[], commandsMax: 0 };
    for (const { line, text } of lines) {
      const { name: directive, rest } = directiveOf(text);
      const items = splitList(rest);
      switch (directive) {
        case "point at":
          for (const item of items) pointsAt.push(...(this.#try(line, () => parseParts(item)) ?? []));
          break;
        case "show":
          for (const item of items) shows.push(...(this.#try(line, () => [parsePanel(item)]) ?? []));
          break;
        case "check":
          check = { line, text: this.#try(line, () => plainCondition(rest)) ?? rest };
          break;
        case "button":
          button = rest;
          break;
        case "type":
          typed = rest.endsWith("…") ? `${rest.slice(0, -1).trimEnd()} ` : rest;
          break;
        case "offer":
          offers.push(...items);
          break;
        case "lost when":
        case "missed when":
          this.#try(line, () => failures.push({ line, ...parseFailure(rest), isFinal: /^lost/i.test(directive) }));
          break;
        case "without":
        case "only":
          rules[directive].push(...this.#rule(line, rest));
          break;
        case "at most":
          rules.commandsMax = Number(/^(\d+) commands?$/i.exec(rest)?.[1] ?? 0);
          if (rules.commandsMax === 0) this.report(line, t("Write, for example: at most 3 commands"));
          break;
        case "points":
          points = Number(rest);
          break;
        case "outcome within":
          outcomeMicros = this.#try(line, () => duration(rest));
          break;
        case "":
          script.push({ line, text });
      }
    }
    if (!check && offers.length + failures.length > 0) this.report(lines[0].line, t("This block belongs to a task, which needs a line such as: check two stores lead"));
    rules.only = migrateOnly(rules.only, solution);
    return { task: check && { check, hints, solution, wrong, rules, offers, failures, ...(outcomeMicros && { outcomeMicros }) }, script: this.#script(script), pointsAt, shows, button, typed, points };
  }

  #rule(line: number, list: string): string[] {
    const words = splitList(list.toLowerCase());
    for (const text of words) this.ruleWords.push({ line, text });
    return words;
  }

  #script(lines: readonly MarkdownLine[]): readonly ScriptLine[] {
    return lines.flatMap((line) => this.#try(line.line, () => [parseScriptLine(line)]) ?? []);
  }

  #try<T>(line: number, parse: () => T): T | null {
    try {
      return parse();
    } catch (error) {
      this.report(line, error instanceof Error ? error.message : String(error));
      return null;
    }
  }
}

const revisionWord = /^revision(\s+|$)/i;
/** A heading, a list, a table or an image. */
const slideBlock = /^(#+|[-*+]|\d+[.)]) |^[ :|-]*-[ :|-]*\|[ :|-]*$|!\[/m;
const namesPicture = /\bS[1-9]\b|\bentr(y|ies) \d|条目 ?\d/i;
const knownLabel = /teacher|^(read on|tip|note|hint|warning)$/i;

/** "**Read on:** …" is a note. "**Raft** elects a leader" is a sentence that begins with a bold word. */
export function parseNote(paragraph: string): Note | null {
  const [, , label, inner, outer, space, text] = /^(\*{2,3}|_{2,3})(.+?)([:：]?)\1([:：]?)(\s*)([^]*)$/.exec(paragraph) ?? [];
  const isNote = label && (inner || outer || knownLabel.test(label) || (space && !/^\p{Ll}/u.test(text)));
  return isNote ? { label, text } : null;
}

function parseFailure(text: string): Pick<Failure, "condition" | "reason"> {
  const [, condition, reason] = /^(.+?)(?::\s|：)\s*(.+)$/.exec(text) ?? [];
  if (!reason) throw new Error(t("Give the reason after a colon, as in: lost when S1 is down: S1 had to stay up"));
  return { condition: plainCondition(condition), reason };
}

function splitList(text: string): string[] {
  return text.split(/,|\sand\s/).map((item) => item.trim()).filter((item) => item !== "");
}

/** "S1's log", "S1 S2", "entry 3 of S2", "the link S1 S2", "the messages", "the answer", "timeline", "peer.apply() on S1". */
function parseParts(text: string): readonly Part[] {
  const [, callSite, name, storeId = "0"] = /^((?:the\s+)?call\s+of\s+)?([\w.]+)\(\)(?:\s+(?:of|on|in)\s+s(\d))?$/i.exec(text) ?? [];
  if (name) return [{ kind: "function", name, storeId: Number(storeId), isCallSite: callSite !== undefined }];
  const words = text.replace(/^the\s+/i, "").toLowerCase();
  const stores = /^s\d(\s+s\d)*$/.test(words) ? words.split(/\s+/).map((s) => Number(s.slice(1))) : [];
  if (stores.length > 0) return stores.map((storeId) => ({ kind: "store", storeId, part: null }));
  const [, store, part] = /^s(\d)['’]s?\s+(\w+)$/.exec(words) ?? [];
  const known = storeParts.find((p) => p === part);
  if (known) return [{ kind: "store", storeId: Number(store), part: known }];
  const entry = /^(?:entry|entries)\s+(\d+)(?:\s+(?:of|on)\s+s(\d))?$/.exec(words);
  if (entry) return [{ kind: "entry", index: Number(entry[1]), storeId: Number(entry[2] ?? 0) }];
  const link = /^link\s+s(\d)\s+s(\d)$/.exec(words);
  if (link) return [{ kind: "link", from: Number(link[1]), to: Number(link[2]) }];
  if (words === "messages" || words === "answer") return [{ kind: words }];
  const panel = panelNames.find((p) => p === words);
  if (panel) return [{ kind: "panel", panel }];
  throw new Error(t(`The page has no part "{text}": point at S1, S1's log (or {parts}), entry 3 of S2, the link S1 S2, the messages, the answer, a function as in peer.apply(), or a panel`, { text, parts: formatSeries(storeParts.filter((p) => p !== "log")) }));
}

function parsePanel(text: string): Panel {
  const [, name = "", store = "0"] = /^(?:the\s+)?(\w+)(?:\s+of\s+s(\d))?$/i.exec(text) ?? [];
  const known = panelNames.find((p) => p === name.toLowerCase());
  if (!known) throw new Error(t("There is no panel \"{text}\": the panels are {panels}", { text, panels: formatSeries(panelNames) }));
  return { name: known, storeId: Number(store) };
}
