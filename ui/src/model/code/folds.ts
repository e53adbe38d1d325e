/** What is folded in the function of a call, so that the branches that it has taken are in view together. */
import type { Sources } from "./sources";
import { linesRun, withLiterals, type Call } from "./trace";

/** Whole lines, from 1. */
export interface Fold {
  readonly first: number;
  readonly last: number;
}

/** Fewer lines are as quick to pass over as their fold. */
const foldedLinesMin = 4;
/** Some of raft's comments would fill the tab. This much of each stays in view. */
const commentLinesKept = 3;

export const isComment = (line: string): boolean => /^\s*\/\//.test(line);
const indentOf = (line: string): number => (line === "" ? Infinity : line.length - line.trimStart().length);

export function foldsOf(call: Call, sources: Sources): Fold[] {
  const { files, functions, statements } = sources.index;
  const { file, line: start, lastLine: end } = functions[call.goFunction];
  const text = ["", ...files[file].text.split("\n")];
  const ran = linesRun(withLiterals(call, sources), file, sources);
  const starts = statements
    .filter(([owner]) => functions[owner].file === file)
    .map(([, line]) => line)
    .sort((a, b) => a - b);
  const shown = [...ran, end].filter((line) => line >= start && line <= end).sort((a, b) => a - b);
  const folds = shown.slice(1).flatMap((before, at): Fold[] => {
    // The comment just above a line that ran belongs to that line.
    let comment = before;
    while (isComment(text[comment - 1])) comment--;
    const found: Fold[] = [];
    for (const line of starts.filter((each) => each > shown[at] && each < before)) {
      if (line <= (found.at(-1)?.last ?? 0)) continue;
      // A fold ends with its block, so that the braces around it still show which branch was taken.
      let [first, last] = [line, line];
      while (isComment(text[first - 1])) first--;
      while (last + 1 < comment && indentOf(text[last + 1]) >= indentOf(text[line])) last++;
      while (text[last] === "") last--;
      found.push({ first, last });
    }
    return [...found, { first: comment + commentLinesKept, last: before - 1 }];
  });
  return folds.filter(({ first, last }) => last - first + 1 >= foldedLinesMin);
}
