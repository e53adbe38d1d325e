/** Turns the Markdown of a lesson's text into a tree that the page can show. HTML stays text. */
import MarkdownIt, { type Token } from "markdown-it";
import { anyOf, cjkLetters } from "../i18n/scripts";
import { lineGap, type References } from "./markdown";

export type RichNode = string | RichElement;

export interface RichElement {
  /** The name of an HTML element that Markdown has a syntax for. */
  readonly tag: string;
  /** As the author wrote them: href, src, title, start, and the style that aligns a table's cell. */
  readonly attributes: Readonly<Record<string, string | undefined>>;
  readonly children: RichNode[];
}

const parser = new MarkdownIt({ linkify: true }).disable("code");
// As on GitHub, www.example.org is a link, and my-lesson.md is not.
parser.linkify.add("www.", {
  validate: (text, at) => /^[\w-]+(\.[\w-]+)+(\/[\w/.~%#?=&+-]*[\w/])?/.exec(text.slice(at))?.[0].length ?? 0,
  normalize: (match) => (match.url = `http://${match.url}`),
});

/** Chinese, Japanese and Korean put no space around emphasis, which Markdown needs if the emphasis begins or ends with punctuation. */
const unspaced = anyOf(cjkLetters);
parser.inline.State = class extends parser.inline.State {
  override scanDelims(start: number, canSplitWord: boolean): { can_open: boolean; can_close: boolean; length: number } {
    const found = super.scanDelims(start, canSplitWord);
    const [before = " ", after = " "] = [this.src[start - 1], this.src[start + found.length]];
    found.can_open ||= canSplitWord && unspaced.test(before) && after.trim() !== "";
    found.can_close ||= canSplitWord && unspaced.test(after) && before.trim() !== "";
    return found;
  }
};

/** Deeper elements are left out, and their text is kept. */
const depthMax = 40;

function toTree(tokens: readonly Token[]): RichNode[] {
  const open: RichNode[][] = [[]];
  const all = tokens.flatMap((t) => (t.type === "inline" ? (t.children ?? []) : [t]));
  const words = (from: number, to: number): string => all.slice(Math.max(0, from), to).reduce((text, { content }) => text + content, "");
  for (const [at, token] of all.entries()) {
    const siblings = open.at(-1)!;
    const element = (children: RichNode[]): RichNode[] => {
      const attributes = Object.fromEntries((token.attrs ?? []).map(([name, value]) => [name, String(value)]));
      siblings.push({ tag: token.type === "fence" ? "pre" : token.tag, attributes, children });
      return children;
    };
    if (token.hidden) continue;
    if (token.nesting < 0) open.pop();
    else if (token.nesting > 0) open.push(open.length > depthMax ? siblings : element([]));
    else if (token.type === "softbreak") siblings.push(lineGap(words(at - 3, at), words(at + 1, at + 4)));
    else if (token.type === "image") element([plainText(toTree(token.children ?? []))]);
    else if (token.tag) element(token.content ? [token.content] : []);
    else if (token.content) siblings.push(token.content);
  }
  return open[0];
}

/** Paragraphs, lists and tables. */
export const parseBlocks = (text: string, references: References = {}): RichNode[] => toTree(parser.parse(text, { references }));

/** One line, in which "1." begins no list. */
export const parseInline = (text: string, references: References = {}): RichNode[] => toTree(parser.parseInline(text, { references }));

export function plainText(nodes: readonly RichNode[]): string {
  const gap = (tag: string): string => (/^(p|li|t[dh]|h\d|br|pre)$/.test(tag) ? " " : "");
  return nodes.map((node) => (typeof node === "string" ? node : plainText(node.children) + gap(node.tag))).join("");
}
