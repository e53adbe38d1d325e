/** Keeps tasks solvable that rely on how versions 0.2 and 0.3 read `only`. */
import { plainText } from "../model/command/typedText";
import type { ScriptLine } from "./lesson";

/** Those versions could not tell the commands of a group apart. New commands do not belong here. */
const groups = [
  "cut repair mend clog loss latency jitter duplicates reorder tail bandwidth",
  "lose hold delay duplicate filters",
  "add remove promote demote leave",
].map((group) => group.split(" "));

/** Adds the commands of the solution that are in a group with an allowed one. */
export function widenForSolution(only: readonly string[], solution: readonly ScriptLine[]): string[] {
  const used = solution.flatMap(({ text }) => {
    const line = plainText(text).toLowerCase();
    const words = line.replace(/^([@#]\S+\s+|region\s+\d+\s+)+/, "").split(/\s+/);
    return words[0] === "change" ? words : words[0];
  });
  const related = groups.filter((group) => group.some((name) => only.includes(name))).flat();
  return [...only, ...related.filter((name) => used.includes(name) && !only.includes(name))];
}
