/** The answers about given logs, as wasm/givenlogs returns them. core/givenlogs says what they mean. */
import { t } from "../../i18n";
import type { Phrase } from "../../pb/etcdpb/v1/etcdpb_pb";
import type { Log, Predict } from "../decisions/forecast";
import { joinSentences } from "../words/format";
import { wordSentence } from "../words/phrase";

export interface Server {
  readonly name: string;
  readonly log: Log;
  readonly down: boolean;
  readonly unknown: boolean;
  /** Its current term; 0: not given, unless inTermZero is set. */
  readonly term: number;
  readonly inTermZero: boolean;
  readonly leads: boolean;
  /** Empty, or a text for each entry. */
  readonly commands: readonly string[];
  /** What the question adds to a position in the log. It is the same for all servers. */
  readonly indexOffset: number;
}

/** A server of which only the log is given. */
export function plainServer(name: string, log: Log): Server {
  return { name, log, down: false, unknown: false, term: 0, inTermZero: false, leads: false, commands: [], indexOffset: 0 };
}

export const hasTerm = ({ term, inTermZero }: Server): boolean => term > 0 || inTermZero;

/** The question's index of the entry at a position. Places and entries have positions, which count from 1. */
export const indexAt = (servers: readonly Server[], position: number): number => position + (servers[0]?.indexOffset ?? 0);

/** One term. Servers count from 0. */
export interface Step {
  readonly leader: number;
  readonly voters: readonly number[];
  /** At its end. */
  readonly logs: readonly Log[];
  readonly text: readonly Phrase[];
}

export interface Place {
  readonly server: number;
  readonly index: number;
}

interface Candidate {
  readonly canWin: boolean;
  readonly text: Phrase;
  readonly refusals: readonly Phrase[];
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
  /** What was read, and how parts were taken or ignored. */
  readonly summary: readonly Phrase[];
  readonly remarks: readonly Phrase[];
  /** A leader without a term is taken to be the latest one, but can also lead this earlier term. */
  readonly oldLeader: { readonly server: number; readonly term: number } | null;
  /** In which the logs can arise, if they cannot in this one. */
  readonly largerCluster: { readonly size: number; readonly text: Phrase } | null;
  readonly electionNotes: readonly Phrase[];
  /** Where real stores cannot start as the question says. */
  readonly startDifferences: readonly Phrase[];
  /** The servers as a run has them. renamed: it cannot keep their names. */
  readonly stores: readonly Server[];
  readonly renamed: boolean;
  /** null: undecided. */
  readonly possible: boolean | null;
  readonly history: readonly Step[];
  readonly reason: readonly Phrase[];
  readonly marked: readonly Place[];
  /** These three are empty if the logs are impossible, or if one is unknown. */
  readonly candidates: readonly Candidate[];
  readonly entries: readonly JudgedEntry[];
  readonly futures: readonly { readonly steps: readonly Step[] }[];
}

/** Why a text cannot be read, or not in only one way. Line 0 stands for all of it. */
export interface Problem {
  readonly line: number;
  readonly cause: Phrase;
  readonly choices: readonly Choice[];
  /** A stored lesson may have this text, and then means the first choice; see migrateLesson.ts. */
  readonly isInStoredLessons?: boolean;
}

/** One thing that a text may mean, and a text that means only that. */
export interface Choice {
  readonly meaning: readonly Phrase[];
  readonly text: string;
}

export type Reading = Analysis | { readonly problem: Problem };

export interface Analyzer {
  analyze(text: string): Reading;
  /** Why logs cannot arise; empty if they can, or if that is undecided. */
  refute(servers: readonly Server[]): readonly Phrase[];
  readonly predict: Predict;
  exercise(seed: number): readonly Server[];
}

export const wordSentences = (sentences: readonly Phrase[]): string => joinSentences(sentences.map(wordSentence));

/** Why no run can start with some logs; "" if one can. */
export function refuseStart({ possible, reason, servers, largerCluster }: Analysis): string {
  if (possible === false) {
    const larger = largerCluster && t("They can arise among {count} servers.", { count: largerCluster.size });
    return joinSentences([t("These logs cannot arise, so no run starts with them."), larger ?? "", wordSentences(reason)]);
  }
  return servers.some(({ unknown }) => unknown) ? t("A run cannot start while a log is unknown.") : "";
}

/** Returns how to find an entry. A table asks for each of its cells, so that takes no search. */
export function lookUpEntries({ entries }: Analysis): (index: number, term: number) => JudgedEntry | undefined {
  const byPlace = new Map(entries.map((entry) => [`${entry.index} ${entry.term}`, entry]));
  return (index, term) => byPlace.get(`${index} ${term}`);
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

export function nameRun({ first, last }: EntryRun, servers: readonly Server[]): string {
  const values = { first: indexAt(servers, first.index), last: indexAt(servers, last.index), term: first.term };
  if (first === last) return t("entry {index} of term {term}", { index: values.first, term: first.term });
  return last.index === first.index + 1
    ? t("entries {first} and {last} of term {term}", values)
    : t("entries {first} to {last} of term {term}", values);
}
