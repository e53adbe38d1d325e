/** Finds what a few typed words mean. People describe what they want, so not every word has to match. */
import MiniSearch from "minisearch";

export interface Entry {
  readonly name: string;
  readonly detail: string;
  /** Where the page has it, or what kind of thing it is. */
  readonly place: string;
  /** Other words for it. */
  readonly keywords?: string;
  /** Why it is not possible now; empty if it is. */
  readonly refusal: string;
  /** Set if `place` is a store, and other stores have the same entry: the word for its role. */
  readonly role?: string;
  /** It is one of many, so it comes after the controls that match as well. */
  readonly isMinor?: boolean;
  readonly isCode?: boolean;
}

/** Chinese has no spaces between its words. */
const segmenter = new Intl.Segmenter(undefined, { granularity: "word" });
const wordsOf = (text: string): string[] =>
  [...segmenter.segment(text.normalize("NFKC").toLowerCase())].flatMap(({ segment, isWordLike }) => (isWordLike ? segment : []));

/** "pre-vote" is also the one word "prevote". */
const termsOf = (text: string): string[] => [
  ...wordsOf(text),
  ...(text.toLowerCase().match(/[a-z]+-[a-z]+/g) ?? []).map((pair) => pair.replace("-", "")),
];

const fillers: ReadonlySet<string> = new Set("a an the of to in on for and or is it its i my me do how want with that".split(" "));
/** So "lessons" finds "lesson", and "linearizable" finds "linearizability". */
const stem = (word: string): string => word.replace(/(?<=\w\w[^s])s$/, "").slice(0, 8);

/** Of the entries of stores, only those of one store are found: the one that the query names by its name or role, or else the first in `entries` that allows it. */
export function rankEntries<Found extends Entry>(entries: readonly Found[], query: string): Found[] {
  const words = wordsOf(query);
  const stores = entries.filter(({ role }) => role !== undefined);
  const isTyped = (word = ""): boolean => words.includes(word.toLowerCase());
  const named = stores.find(({ place }) => isTyped(place)) ?? stores.find(({ role }) => isTyped(role));
  const ofStores = stores.filter(({ place }) => place === (named?.place ?? place));
  const isChosen = (entry: Found): boolean => {
    const same = ofStores.filter(({ name }) => name === entry.name);
    return entry === (same.find(({ refusal }) => !refusal) ?? same.at(0));
  };
  const searched = entries.filter((entry) => entry.role === undefined || isChosen(entry));

  const index = new MiniSearch<Entry & { id: number }>({
    fields: ["name", "keywords", "detail", "place"],
    tokenize: termsOf,
    processTerm: (word) => (fillers.has(word) ? null : stem(word)),
  });
  index.addAll(searched.map((entry, id) => ({ ...entry, id })));
  const aboutStore = [named?.place.toLowerCase(), named?.role?.toLowerCase()];
  const isWholeName = ({ name, role }: Entry): boolean =>
    wordsOf(name).join() === words.filter((word) => role === undefined || !(aboutStore.includes(word) || fillers.has(word))).join();
  const weight = (entry: Entry): number => (isWholeName(entry) ? 100 : 1) * (entry.isMinor || entry.refusal ? 0.3 : entry.isCode ? 0.7 : 1);
  const results = index.search(query, {
    boost: { name: 3, keywords: 2 },
    prefix: true,
    fuzzy: (word) => (word.length > 4 ? 1 : false),
    boostDocument: (id: number) => weight(searched[id]),
  });
  return results.map(({ id }) => searched[id as number]);
}
