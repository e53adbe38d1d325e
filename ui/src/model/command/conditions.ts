/** Help and completions for conditions, such as "two stores lead". The simulation parses and evaluates them. */
import text from "../../../../core/condition/phrases.txt?raw";
import { lazyTexts, say } from "../../i18n";
import { parsePhrases, type ConditionGroup } from "./conditionPhrases";

const groups = parsePhrases(text);

/** In the page's language: tools/gettext collects the titles and meanings from the same file. */
export const conditionGroups: readonly ConditionGroup[] = groups.map(({ title, conditions }) =>
  lazyTexts({
    title: () => say({ text: title }),
    conditions: conditions.map(({ examples, means }) => lazyTexts({ examples, means: () => say({ text: means }) })),
  }),
);

const examples = groups.flatMap((g) => g.conditions.flatMap((c) => c.examples.map((e) => e.split(" "))));

/** Words that can stand for each other. */
const kinds = [/^S\d('s)?$/i, /^\d+$/, /^(a|no|one|1)$/i, /^(all|two|three|four|five|six|seven|eight|nine|[2-9])$/i];

/** The words that can follow in a condition. The last word is the one being typed; empty if it has not begun. */
export function completeCondition(words: readonly string[], stores: readonly string[]): readonly string[] {
  const start = words.slice(0, -1).findLastIndex((w) => /^(and|or|then|not|\()$/i.test(w)) + 1;
  const before = words.slice(start, -1);
  const next = new Set<string>();
  const isStore = (word: string): boolean => stores.includes(word.replace(/'s$/, ""));
  const fits = (example: readonly string[]): boolean => before.every((w, i) => isSimilar(w, example[i]) || (isStore(w) && /^S\d/.test(example[i])));
  for (const example of examples) {
    if (example.length <= before.length || !fits(example)) continue;
    const word = example[before.length];
    if (!/^S\d/.test(word)) next.add(word);
    else for (const store of stores) next.add(word.replace(/^S\d/, store));
  }
  if (before.length > 0 && examples.some((e) => e.length === before.length && fits(e))) next.add("then").add("and").add("for");
  return [...next];
}

function isSimilar(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase() || kinds.some((kind) => kind.test(a) && kind.test(b));
}
