/** Lets a condition use the names on the stage. The simulation knows stores only as S1, S2 and so on. */
import phrases from "../../../../core/condition/phrases.txt?raw";
import type { Cluster } from "../state/state";
import { parseStoreNumber } from "./limits";

const vocabulary = new Set(phrases.toLowerCase().match(/[a-z]+(?:-[a-z]+)*/g));
/** By these, a store that is called "a" differs from the article. */
const wordsAfterStore = new Set(["'s", "’s", ",", ")", "a", "or", "then", "for", ...phrases.match(/(?<=\bS\d )[a-z]+/g)!]);

/** A quoted text, a possessive, a word, or any other sign. */
const token = /"[^"]*"|(?<![\p{L}\p{N}])'[^']*'|['’]s\b|[\p{L}\p{N}_./-]+|\S/gu;

/** Reports whether a name stays a word of conditions, as "leader" does. */
export const isConditionWord = (name: string): boolean => name.toLowerCase() !== "a" && vocabulary.has(name.toLowerCase());

/** "b follows top" becomes "S3 follows S1". */
export function withStoreNumbers(condition: string, cluster: Cluster | undefined): string {
  const words = condition.match(token)?.map((word) => word.toLowerCase()) ?? [];
  let at = 0;
  return condition.replace(token, (word) => {
    const id = mayBeName(words, at++) ? parseStoreNumber(word, { cluster }) : 0;
    return id > 0 ? `S${id}` : word;
  });
}

function mayBeName(words: readonly string[], at: number): boolean {
  const [before = "", word, after] = [words[at - 1], words[at], words.at(at + 1)];
  const isKeyOrValue = after === "=" || before === "=" || (words[at - 2] === "answer" && before === "is");
  const isNumberOrUnit = /^s?\d+$/.test(word) || /^\d/.test(before);
  const isArticle = word === "a" && after !== undefined && !wordsAfterStore.has(after);
  return !isKeyOrValue && !isNumberOrUnit && !isArticle && !isConditionWord(word);
}
