/** The answers about given logs, as wasm/givenlogs returns them. core/givenlogs says what they mean. */
import { catalog, fill, t } from "../../i18n";
import type { Log, Predict } from "../decisions/forecast";
import { formatList, joinSentences } from "../words/format";

export interface Server {
  readonly name: string;
  readonly log: Log;
  readonly down: boolean;
  readonly unknown: boolean;
}

/** Each placeholder has a word, or a list of them. */
export interface Sentence {
  readonly template: string;
  readonly words: Readonly<Record<string, readonly string[]>>;
}

/** One term. Servers count from 0. */
export interface Step {
  readonly leader: number;
  readonly voters: readonly number[];
  /** At its end. */
  readonly logs: readonly Log[];
  readonly text: readonly Sentence[];
}

export interface Place {
  readonly server: number;
  readonly index: number;
}

export interface Candidate {
  readonly canWin: boolean;
  readonly text: Sentence;
  readonly refusals: readonly Sentence[];
}

export type Fate = "safe" | "open" | "doomed";

export interface JudgedEntry {
  readonly index: number;
  readonly term: number;
  readonly fate: Fate;
  /** For an open one, positions in `futures`. */
  readonly committedIn: number;
  readonly lostIn: number;
}

export interface Analysis {
  readonly problem?: undefined;
  readonly servers: readonly Server[];
  /** The servers as a run has them. renamed: it cannot keep their names. */
  readonly stores: readonly Server[];
  readonly renamed: boolean;
  /** null: undecided. */
  readonly possible: boolean | null;
  readonly history: readonly Step[];
  readonly reason: readonly Sentence[];
  readonly marked: readonly Place[];
  /** These three are empty if the logs are impossible, or if one is unknown. */
  readonly candidates: readonly Candidate[];
  readonly entries: readonly JudgedEntry[];
  readonly futures: readonly { readonly steps: readonly Step[] }[];
}

/** Why a text cannot be read. Line 0 stands for all of it. */
export interface Problem {
  readonly line: number;
  readonly cause: Sentence;
}

export type Reading = Analysis | { readonly problem: Problem };

export interface Analyzer {
  analyze(text: string): Reading;
  readonly predict: Predict;
  exercise(seed: number): readonly Server[];
}

export function wordSentence({ template, words }: Sentence): string {
  const translated = catalog().core[`logs\u0004${template}`];
  const values = Object.fromEntries(Object.entries(words).map(([name, list]) => [name, formatList(list)]));
  return fill(typeof translated === "string" ? translated : template, values);
}

export const wordSentences = (sentences: readonly Sentence[]): string => joinSentences(sentences.map(wordSentence));

/** Why no run can start with some logs; "" if one can. */
export function refuseStart({ possible, reason, servers }: Analysis): string {
  if (possible === false) return joinSentences([t("These logs cannot arise, so no run starts with them."), wordSentences(reason)]);
  return servers.some(({ unknown }) => unknown) ? t("A run cannot start while a log is unknown.") : "";
}

export function findJudged({ entries }: Analysis, index: number, term: number | undefined): JudgedEntry | undefined {
  return entries.find((entry) => entry.index === index && entry.term === term);
}

/** Consecutive entries of one term and one fate. */
export interface EntryRun {
  readonly first: JudgedEntry;
  readonly last: JudgedEntry;
}

/** By term. Open entries are together only if the same two futures show them. */
export function runsOfFate({ entries }: Analysis, fate: Fate): EntryRun[] {
  const runs: EntryRun[] = [];
  for (const entry of entries.filter((of) => of.fate === fate).sort((a, b) => a.term - b.term)) {
    const first = runs.at(-1)?.first;
    const continues = first?.term === entry.term && first.committedIn === entry.committedIn && first.lostIn === entry.lostIn;
    if (continues) runs.pop();
    runs.push({ first: continues ? first : entry, last: entry });
  }
  return runs;
}

export function nameRun({ first, last }: EntryRun): string {
  const values = { first: first.index, last: last.index, term: first.term };
  if (first === last) return t("entry {index} of term {term}", { index: first.index, term: first.term });
  return last.index === first.index + 1
    ? t("entries {first} and {last} of term {term}", values)
    : t("entries {first} to {last} of term {term}", values);
}
