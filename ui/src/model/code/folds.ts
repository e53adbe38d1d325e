/** What is folded in the function of a call, so that the branches that it has taken are in view together. */
import type { Sources } from "./sources";
import { linesRun, type Call } from "./trace";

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
/** Braces and the keyword else show which branch was taken. */
const isPunctuation = (line: string): boolean => /^\s*(\}( else \{)?)?$/.test(line);

const descendantsOf = ({ children }: Call): Call[] => children.flatMap((child) => [child, ...descendantsOf(child)]);

export function foldsOf(call: Call, sources: Sources): Fold[] {
  const { files, functions, statements } = sources.index;
  const { file, line: start, lastLine: end } = functions[call.goFunction];
  const text = ["", ...files[file].text.split("\n")];
  // A function literal runs in a call of its own.
  const ran = linesRun([call, ...descendantsOf(call).filter(({ name }) => name.endsWith(".func"))], file, sources);
  const starts = statements.flatMap(([owner, line]) => (functions[owner].file === file ? [line] : []));
  const shown = [...ran, end].filter((line) => line >= start && line <= end).sort((a, b) => a - b);
  const folds = shown.slice(1).flatMap((before, at): Fold[] => {
    const skipped = starts.filter((line) => line > shown[at] && line < before);
    // The comment just above a line that ran belongs to that line.
    let comment = before;
    while (isComment(text[comment - 1])) comment--;
    const ofComment = { first: comment + commentLinesKept, last: before - 1 };
    if (skipped.length === 0) return [ofComment];
    let [first, last] = [Math.min(...skipped), comment - 1];
    while (isComment(text[first - 1])) first--;
    while (isPunctuation(text[last])) last--;
    return [{ first, last }, ofComment];
  });
  return folds.filter(({ first, last }) => last - first + 1 >= foldedLinesMin);
}
