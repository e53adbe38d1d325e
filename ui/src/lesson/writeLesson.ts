/** Turns the blocks of a lesson into Markdown again. Comments and front matter are no blocks, so they are left out. */
import { includedNames, includeSteps } from "./includeSteps";
import { splitMarkdown, splitSteps, type LessonBlocks, type MarkdownBlock } from "./markdown";

function writeBlock(block: MarkdownBlock): string {
  switch (block.kind) {
    case "heading":
      return `${"#".repeat(block.level)} ${block.text}`;
    case "quote":
      return block.text.replace(/^/gm, "> ");
    case "answer":
      return `- [${block.right ? "x" : " "}] ${block.text}${block.feedback && `\n${block.feedback.replace(/^(?=.)/gm, "  ")}`}`;
    case "code":
      return block.lines.length > 0 || block.info ? ["```" + block.info, ...block.lines.map(({ text }) => text), "```"].join("\n") : "";
    default:
      return block.text;
  }
}

export function writeLesson({ title, promise, steps, references }: LessonBlocks): string {
  const body = steps.map((blocks) => blocks.map(writeBlock).filter(Boolean).join("\n\n")).join("\n\n---\n\n");
  const text = `# ${title}\n\n${promise}\n\n${body}\n`;
  const used = Object.entries(references).filter(([label]) => text.replace(/\s+/g, " ").toUpperCase().includes(`[${label}]`));
  return text + used.map(([label, target]) => `\n[${label}]: <${target.href}> ${JSON.stringify(target.title)}\n`).join("");
}

/** The lesson as a text that needs no other. If it includes nothing, or cannot, that is its own text. */
export function withIncluded(text: string): string {
  if (includedNames(text).length === 0) return text;
  let isWhole = true;
  const lesson = includeSteps(splitSteps(splitMarkdown(text)), () => (isWhole = false));
  return isWhole ? writeLesson(lesson) : text;
}
