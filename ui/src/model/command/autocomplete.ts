/** Completions for a partly typed command line. */
import type { Typing } from "./definition";
import { commandNames, definitions, findCommand } from "./definitions";
import { nextStoreId, storeWord, type CommandLimits } from "./limits";
import { plainText } from "./typedText";

/** Completions for the last word of a line. After a space, a new word begins. */
export function completeCommand(line: string, limits: CommandLimits): readonly string[] {
  const words = plainText(line).trimStart().split(/\s+/);
  const word = words[words.length - 1].toLowerCase();
  let before = words.slice(0, -1).map((w) => w.toLowerCase());
  while (before.length > 0 && /^[@#]/.test(before[0])) before = before.slice(1);
  if (before[0] === "region" && before.length > 1) before = before.slice(2);
  const fits = (all: readonly string[]) => all.filter((c) => c.toLowerCase().startsWith(word) && c.toLowerCase() !== word);
  const stores = limits.storeIds.map((id) => storeWord(id, limits.cluster));
  if (word.startsWith("@") && before.length === 0) return fits(stores.map((s) => `@${s}`));
  if (word.startsWith("#")) return fits(limits.regionIds.map((id) => `#${id}`));
  if (before.length === 0) return word === "" ? [] : fits(commandNames);
  const found = findCommand(before);
  if (!found) return [];
  const { definition, length } = found;
  if (word.startsWith("--") && definition.flags) return fits(definition.flags);
  const args = before.slice(length);
  const next = nextStoreId(limits);
  const typing: Typing = {
    args,
    last: before[before.length - 1],
    word,
    stores,
    unusedStores: stores.filter((store) => !args.includes(store.toLowerCase())),
    newStores: next > 0 ? [`S${next}`] : [],
  };
  const begun = `${before.join(" ")} `;
  const secondWords = definitions.flatMap(({ name }) => (name.startsWith(begun) ? name.slice(begun.length) : []));
  return fits([...new Set([...(definition.complete?.(typing, limits) ?? []), ...secondWords])]);
}
