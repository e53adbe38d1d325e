/** Writes the answer about logs as Markdown for a bug report. Nothing from the logs becomes markup, a link or a mention on GitHub. */
import { t, tc } from "../../i18n";
import { closing, han, opening } from "../../i18n/scripts";
import type { Answer, Evidence, Finding } from "../../pb/etcdpb/v1/etcdpb_pb";
import { textParts } from "./adviceText";

export function answerMarkdown({ findings, notes }: Answer): string {
  const blocks = [`### ${t("What the logs show, according to raftplay")}`, ...findings.flatMap(findingBlocks)];
  if (notes.length > 0) blocks.push(`**${tc("about logs", "Notes")}**`, list(notes, false));
  return `${blocks.join("\n\n")}\n`;
}

function findingBlocks({ text, evidence, advice }: Finding, at: number): string[] {
  const blocks = [`**${at + 1}.** ${words(oneLine(text))}`];
  if (evidence.length > 0) {
    const lines = evidence.map(evidenceLine).join("\n");
    const fence = backticksAround(lines, 3);
    blocks.push(`${fence}text\n${lines}\n${fence}`);
  }
  return advice.length > 0 ? [...blocks, t("What to do next:"), list(advice, true)] : blocks;
}

/** "m1.log:12". */
export const placeOf = ({ file, line }: Evidence): string => (line > 0n ? `${file}:${line}` : file);

const evidenceLine = (line: Evidence): string => oneLine([line.time, placeOf(line), line.text].filter(Boolean).join("  "));

const oneLine = (text: string): string => text.replace(/[\p{Cc}\u2028\u2029]/gu, " ").trim();

function list(items: readonly string[], hasLinks: boolean): string {
  const item = (text: string): string =>
    textParts(oneLine(text), hasLinks)
      .map(({ kind, text: part }) => (kind === "code" ? code(part) : kind === "link" ? part : words(part)))
      // Two spans of code that touch would have one run of backticks.
      .reduce((all, part) => all + (all.endsWith("`") && part.startsWith("`") ? " " : "") + part, "");
  return items.map((text) => `- ${item(text)}`).join("\n");
}

/** GitHub finds mentions, issues and addresses even after a backslash, so a word that may mean something becomes code. */
function words(text: string): string {
  const isMarkup = /[\\`*[\]<>@#&|~$]|(?<![a-z\d])_|_(?![a-z\d])|:\/\/|www\.|:[a-z+-][\w-]*:|(?<!\d):\d+:|gh-\d/i;
  const beginsList = /^([-+]+|\d+[.)])$/;
  return text.replace(new RegExp(`[^\\s${han}${opening}${closing}”]+`, "gu"), (word, at: number) =>
    isMarkup.test(word) || (at === 0 && beginsList.test(word)) ? code(word) : word,
  );
}

function code(text: string): string {
  const fence = backticksAround(text, 1);
  return fence.length > 1 ? `${fence} ${text} ${fence}` : fence + text + fence;
}

/** More backticks than any run of them in a text. */
function backticksAround(text: string, countMin: number): string {
  return "`".repeat([...text.matchAll(/`+/g)].reduce((count, [run]) => Math.max(count, run.length + 1), countMin));
}
