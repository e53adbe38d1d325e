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
  /** `place` is the name of a store, and other stores have the same entry. */
  readonly isOfStore?: boolean;
  /** It is one of many, so it comes after the controls that match as well. */
  readonly isMinor?: boolean;
  readonly isCode?: boolean;
}

/** Chinese has no spaces between its words. */
const segmenter = new Intl.Segmenter(undefined, { granularity: "word" });
const wordsOf = (text: string): string[] =>
  [...segmenter.segment(text.normalize("NFKC").toLowerCase())].flatMap(({ segment, isWordLike }) => (isWordLike ? segment : []));

const fillers: ReadonlySet<string> = new Set("a an the of to in on for and or is it its i my me do how want with that".split(" "));
/** So "lessons" finds "lesson", and "slows" finds "slow". */
const singular = (word: string): string => word.replace(/(?<=\w\w[^s])s$/, "");

/** Of the entries of stores, only those of one store are found: the one that the query names, or else the first in `entries` that allows it. */
export function rankEntries<Found extends Entry>(entries: readonly Found[], query: string): Found[] {
  const words = wordsOf(query);
  const named = entries.find(({ isOfStore, place }) => isOfStore && words.includes(place.toLowerCase()))?.place;
  const ofStores = entries.filter(({ isOfStore, place }) => isOfStore && place === (named ?? place));
  const isChosen = (entry: Found): boolean => {
    const same = ofStores.filter(({ name }) => name === entry.name);
    return entry === (same.find(({ refusal }) => !refusal) ?? same.at(0));
  };
  const searched = entries.filter((entry) => !entry.isOfStore || isChosen(entry));

  const index = new MiniSearch<Entry & { id: number }>({
    fields: ["name", "keywords", "detail", "place"],
    tokenize: wordsOf,
    processTerm: (word) => (fillers.has(word) ? null : singular(word)),
  });
  index.addAll(searched.map((entry, id) => ({ ...entry, id })));
  const wholeNames = [words, words.filter((word) => word !== named?.toLowerCase())].map((some) => some.join());
  const isWholeName = ({ name }: Entry): boolean => wholeNames.includes(wordsOf(name).join());
  const weight = (entry: Entry): number => (isWholeName(entry) ? 100 : 1) * (entry.isMinor || entry.refusal ? 0.3 : entry.isCode ? 0.7 : 1);
  const results = index.search(query, {
    boost: { name: 3, keywords: 2 },
    prefix: true,
    fuzzy: (word) => (word.length > 4 ? 1 : false),
    boostDocument: (id: number) => weight(searched[id]),
  });
  return results.map(({ id }) => searched[id as number]);
}
