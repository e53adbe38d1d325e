/** Reads core/condition/phrases.txt, the list of conditions. */

interface ConditionHelp {
  readonly examples: readonly string[];
  readonly means: string;
}

export interface ConditionGroup {
  readonly title: string;
  readonly conditions: readonly ConditionHelp[];
}

export function parsePhrases(text: string): ConditionGroup[] {
  const groups = text.trim().split("\n\n");
  return groups.map((group) => {
    const [title, ...lines] = group.split("\n");
    const conditions = lines.map((line) => {
      const [examples, ...means] = line.split(": ");
      return { examples: examples.split(" | "), means: means.join(": ") };
    });
    return { title: title.replace("# ", ""), conditions };
  });
}
