/**
 * A translation of a lesson has only its texts. Scenes, scripts, checks and the right answers are always those of the original. The
 * catalogue has the texts under a fingerprint of the original's, so a lesson that somebody has changed appears as it is written.
 */
import { catalog } from "../i18n";
import { hashText } from "./hashText";
import type { MarkdownBlock } from "./markdown";

/** The lines of a block that end with words for the reader. A translation leaves the condition out. */
const wordedLine = /^(button\s+|(?:lost|missed)\b.*?(?::\s|：)\s*)(.*)$/i;

/** The blocks with other texts. The function gets each text that a reader sees, in order, and what kind of text it is. */
function mapTexts(blocks: readonly MarkdownBlock[], change: (text: string, kind: string) => string): MarkdownBlock[] {
  return blocks.map((block) => {
    if (block.kind === "code") {
      const reword = (text: string): string =>
        text.replace(wordedLine, (_, start: string, words: string) => start + change(words, /^button/i.test(start) ? "button" : "reason"));
      return { ...block, lines: block.lines.map(({ line, text }) => ({ line, text: reword(text) })) };
    }
    if (block.kind !== "answer") return { ...block, text: change(block.text, block.kind) };
    return {
      ...block,
      text: change(block.text, block.right ? "right answer" : "wrong answer"),
      feedback: change(block.feedback, "feedback"),
    };
  });
}

export interface LessonText {
  readonly kind: string;
  readonly text: string;
}

export function textsOf(blocks: readonly MarkdownBlock[]): LessonText[] {
  const texts: LessonText[] = [];
  mapTexts(blocks, (text, kind) => (texts.push({ kind, text }), text));
  return texts;
}

export function fingerprint(texts: readonly LessonText[]): string {
  return hashText(JSON.stringify(texts));
}

/** The blocks in the page's language, or as they are if there is no translation. */
export function translateBlocks(blocks: readonly MarkdownBlock[]): MarkdownBlock[] {
  const texts = catalog().lessons[fingerprint(textsOf(blocks))];
  let at = 0;
  return mapTexts(blocks, (text) => texts?.[at++] ?? text);
}
