/**
 * Splits a lesson into blocks, each with its line in the file. markdown-it does the parsing. The rules here are those in which lessons
 * differ from GitHub's Markdown; docs/decisions/texts.md has the reasons.
 */
import MarkdownIt, { type Env, type StateBlock, type Token } from "markdown-it";
import { fullWidth, unspaced } from "../i18n/scripts";

export interface MarkdownLine {
  /** From 1. */
  readonly line: number;
  readonly text: string;
}

/** The text of a block is Markdown. marker: the last character of a list's bullet or number; "" for other text. */
export type MarkdownBlock = MarkdownLine &
  (
    | { readonly kind: "heading"; readonly level: number }
    | { readonly kind: "text"; readonly marker: string }
    | { readonly kind: "quote" }
    | { readonly kind: "answer"; readonly marker: string; readonly right: boolean; readonly feedback: string }
    /** info: the word after the first fence. */
    | { readonly kind: "code"; readonly info: string; readonly lines: readonly MarkdownLine[]; readonly closed: boolean }
    | { readonly kind: "rule" }
  );

export type CodeBlock = Extract<MarkdownBlock, { kind: "code" }>;
export type StepBlocks = readonly MarkdownBlock[];

/** title and promise are "" if the lesson lacks them. */
export interface LessonBlocks {
  readonly title: string;
  readonly promise: string;
  readonly steps: readonly StepBlocks[];
  readonly references: References;
}

/** The targets of links such as [paper][1], by their labels. */
export type References = NonNullable<Env["references"]>;

/** server/internal/view/lessons has the same pattern. */
const frontMatter = /^\s*---[ \t]*\n(?:#.*\n)*[\w"'][^:\n]*:[^]*?\n(?:---|\.\.\.)[ \t]*(?=\n|$)/;
const answerLine = /^\s*(?:\d{1,9}(?=[.)]))?([-*+.)])\s*\[ ?([xX]?) ?\](?![([])\s*(\S.*)$/;

/** The lines of a file. Those of front matter and comments are empty. */
export function visibleLines(source: string): string[] {
  const blank = (hidden: string): string => hidden.replace(/[^\n]/g, "");
  return source
    .replace(/\r\n?/g, "\n")
    .replace(/^\ufeff+/gm, "")
    .replace(frontMatter, blank)
    .replace(/<!--[^]*?(-->|$)/g, (comment, end: string) => (end ? blank(comment) : comment))
    .split("\n");
}

const lineOf = (state: StateBlock, at: number): string => state.src.slice(state.bMarks[at], state.eMarks[at]);

/** An answer is one line. What is indented below it is its feedback. */
function answer(state: StateBlock, first: number, end: number, silent: boolean): boolean {
  // In a quote, it is text. A list asks whether its next line is an answer.
  const isNested = state.level > 0 && !(silent && state.tokens.findLast((token) => token.level === 0)?.tag !== "blockquote");
  if (!answerLine.test(lineOf(state, first)) || isNested) return false;
  if (silent) return true;
  state.line = first + 1;
  for (let at = state.line; at < end; at++) {
    if (state.isEmpty(at)) continue;
    const indentMin = state.sCount[first] + (at === state.line ? 1 : 2);
    if (state.sCount[at] < indentMin || answerLine.test(lineOf(state, at))) break;
    state.line = at + 1;
  }
  state.push("answer", "", 0).map = [first, state.line];
  return true;
}

/** Lets a fence end a block even if something follows it on its line. The library's rule then reads the block. */
function trimClosingFence(state: StateBlock, first: number, end: number): boolean {
  const fence = state.level === 0 && /^`{3,}(?=[^`]*$)/.exec(lineOf(state, first))?.[0];
  for (let at = first + 1; fence && at < end; at++) {
    if (!state.src.startsWith(fence, state.bMarks[at] + state.tShift[at]) || state.sCount[at] > 3) continue;
    state.eMarks[at] = state.bMarks[at] + state.tShift[at] + fence.length;
    break;
  }
  return false;
}

/** Indented text is text, not code. */
const textParser = new MarkdownIt().disable(["code", "inline"]);
const lessonParser = new MarkdownIt().disable(["code", "inline"]);
lessonParser.block.ruler.before("table", "answer", answer, { alt: ["paragraph", "reference", "list"] });
lessonParser.block.ruler.before("table", "closing fence", trimClosingFence);
lessonParser.block.ruler.push("end of quote", (state, _first, _end, silent) => silent && state.parentType === "blockquote", {
  alt: ["blockquote"],
});

/** Markdown knows only spaces and tabs, but keyboards also produce no-break and ideographic spaces. */
function withPlainSpaces(line: string, at: number, lines: readonly string[]): string {
  if (line.trim() === "") return "";
  // Only a rule can be written like this. With dashes, it could also underline a heading.
  if (/^-{3,}\s*$|^\*{3,}\s*$/.test(line)) return "***";
  // Chinese and Japanese paragraphs begin with ideographic spaces.
  const text = lines[at - 1]?.trim() === "" ? line.replace(/^\u3000+(?![\s#>*`-])/, "") : line;
  return text.replace(/^(?:\s+|#+\s|[-*]\s)/, (start) => start.replace(/[^\S\t]/g, " "));
}

/** The outermost blocks: the token that opens each, the one after it, and its lines. */
function outerBlocks(tokens: readonly Token[], lines: readonly string[]): { token: Token; inner: Token; own: string[] }[] {
  return tokens.flatMap((token, at) =>
    token.level === 0 && token.map ? [{ token, inner: tokens[at + 1], own: lines.slice(...token.map) }] : [],
  );
}

const quote = "[“”‘’…—]*";
const needsNoSpace = new RegExp(`[${fullWidth}]${quote}\n|\n${quote}[${fullWidth}]|[${unspaced}]${quote}\n${quote}[${unspaced}]`, "u");

/** What stands between two lines of a paragraph: a space, but nothing within Chinese or Japanese. */
export function lineGap(before: string, after: string): string {
  return needsNoSpace.test(`${before.trimEnd().slice(-8)}\n${after.trimStart().slice(0, 8)}`.replace(/[*_~[\]]/g, "")) ? "" : " ";
}

/** A paragraph becomes one line, except at its hard line breaks. */
function textOf(token: Token, lines: readonly string[]): string {
  if (token.type !== "paragraph_open") return lines.join("\n").trimEnd();
  const end = (line: string, next: string): string => (line.endsWith("  ") ? "  \n" : /(^|\s|[.,:;!?])\\$/.test(line) ? "\n" : lineGap(line, next));
  return lines.map((line, at) => line.trim() + (at + 1 < lines.length ? end(line, lines[at + 1]) : "")).join("");
}

/** The text of a hint or of feedback. */
function nestedText(indented: readonly string[]): string {
  const indent = new RegExp(`^\\s{0,${indented.find((line) => line.trim())?.search(/\S/) ?? 0}}`);
  const lines = indented.map((line) => line.replace(indent, ""));
  const blocks = outerBlocks(textParser.parse(lines.join("\n"), {}), lines);
  return blocks.map(({ token, own }) => textOf(token, own)).join("\n\n");
}

export function splitMarkdown(source: string): { blocks: MarkdownBlock[]; references: References } {
  const written = visibleLines(source);
  const lines = written.map(withPlainSpaces);
  const env: Env = {};
  const blocks: MarkdownBlock[] = [];
  /** The line after the last text, at which a list or a table continues that text. */
  let textEnd = 0;
  for (const { token, inner, own } of outerBlocks(lessonParser.parse(`${lines.join("\n")}\n`, env), lines)) {
    const line = token.map![0] + 1;
    const level = token.type === "heading_open" ? Number(token.tag.slice(1)) : 0;
    if (token.type === "hr") blocks.push({ kind: "rule", line, text: "" });
    else if (token.type === "fence") {
      const count = token.content.split("\n").length - 1;
      const inside = written.slice(line, line + count).map((text, i) => ({ line: line + i + 1, text: text.trim() }));
      const closed = own.length > count + 1;
      blocks.push({ kind: "code", line, text: "", info: token.info.trim(), lines: inside.filter((l) => l.text !== ""), closed });
    } else if (token.type === "answer") {
      const [, marker, mark, text] = answerLine.exec(own[0])!;
      blocks.push({ kind: "answer", line, text: text.trim(), marker, right: mark !== "", feedback: nestedText(own.slice(1)) });
    } else if (token.type === "blockquote_open") {
      blocks.push({ kind: "quote", line, text: nestedText(own.map((text) => text.replace(/^\s*>/, ""))) });
    } else if (level > 0 && level < 3 && inner.content && (token.markup.startsWith("#") || blocks.length === 0)) {
      blocks.push({ kind: "heading", line, level, text: inner.content.trim() });
    } else {
      const before = line === textEnd ? blocks.pop() : undefined;
      const text = (before ? `${before.text}\n\n` : "") + textOf(token, own);
      blocks.push({ kind: "text", line: before?.line ?? line, text, marker: token.type.includes("list") ? token.markup : "" });
      textEnd = token.markup.startsWith("#") ? 0 : line + own.findLastIndex((text) => text !== "") + 1;
    }
  }
  return { blocks, references: env.references ?? {} };
}

export function splitSteps({ blocks: all, references }: ReturnType<typeof splitMarkdown>): LessonBlocks {
  const blocks = [...all];
  const title = blocks[0]?.kind === "heading" && blocks[0].level === 1 ? blocks.shift()!.text : "";
  const promise = blocks[0]?.kind === "text" ? blocks.shift()!.text : "";
  const steps: MarkdownBlock[][] = [[]];
  for (const block of blocks) {
    if (block.kind === "rule") steps.push([]);
    else steps.at(-1)!.push(block);
  }
  return { title, promise, steps: steps.filter((step) => step.length > 0), references };
}
