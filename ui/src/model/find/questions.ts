/** The questions that can be clicked under "Can this happen?". To the search, each is only a condition and a configuration. */
import { clone } from "@bufbuild/protobuf";
import { msg, say, type Message } from "../../i18n";
import { Bug } from "../../pb/sessionpb/v1/fault_pb";
import { ConfigSchema, type Config } from "../../pb/sessionpb/v1/run_pb";
import type { RuleId } from "../decisions/ruleId";
import { paperOptions } from "../state/paperSettings";

export interface Question {
  readonly title: Message;
  readonly condition: string;
  /** Of the five stores that the page starts with, if not all. */
  readonly stores?: number;
  /** Set if Raft rules it out: the property of Figure 3 that does, and a change after which it can happen. */
  readonly ruledOut?: { readonly property: RuleId; readonly change: Bug };
}

export const questions: readonly Question[] = [
  { title: msg("Can three stores lead at once?"), condition: "three stores lead" },
  {
    title: msg("Can one term have two leaders?"),
    condition: "two stores lead in the same term",
    ruledOut: { property: "election-safety", change: Bug.APPEND_CLEARS_THE_VOTE },
  },
  { title: msg("Can a term end without a leader?"), condition: "a term ended without a leader" },
  { title: msg("Can the store with the longest log be refused a vote?"), condition: "the store with the longest log is refused" },
  {
    title: msg("Can an entry that is on a majority be lost?"),
    // Otherwise a membership change could make three disks less than a majority.
    condition: "an entry was on three disks and is now on none and five stores are voters",
  },
  {
    title: msg("Can a new leader lack a committed entry?"),
    condition: "a check fails",
    ruledOut: { property: "leader-completeness", change: Bug.PREFER_THE_LONGER_LOG },
  },
  {
    title: msg("Can two stores apply different entries at one index?"),
    condition: "a check fails",
    ruledOut: { property: "state-machine-safety", change: Bug.IGNORE_PREV_LOG_TERM },
  },
  {
    title: msg("Can an entry be on every disk, and stay uncommitted?"),
    condition: "an uncommitted entry is on all disks and three stores are voters for 1 s",
    stores: 3,
  },
  {
    title: msg("Can a leader commit an entry that is not on its own disk yet?"),
    condition: "a leader has committed an entry before its own sync",
    stores: 3,
  },
  {
    title: msg("Can a write take effect although it was never confirmed?"),
    condition: "city = Kyoto and not a put succeeds and not the client waits",
    stores: 3,
  },
  { title: msg("Can a read return an outdated value?"), condition: "the answer is outdated", stores: 3 },
  {
    title: msg("Can a cluster stay without a leader although every store is up?"),
    condition: "no store leads and all stores are up and no store is paused for 10 s",
    stores: 3,
  },
];

const lettersOf = (text: string): string =>
  text
    .normalize("NFKC")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, "");

/** The question with exactly these words, in English or in the page's language. Case and punctuation do not matter. */
export function findQuestion(typed: string): Question | undefined {
  return questions.find(({ title }) => [title.text, say(title)].map(lettersOf).includes(lettersOf(typed)));
}

/** All questions follow the paper, because that is the Raft about which people ask them. */
export function configFor({ stores }: Question, defaults: Config, seed: bigint, change?: Bug): Config {
  const config = clone(ConfigSchema, defaults);
  config.seed = seed;
  config.stores = stores ?? config.stores;
  config.bugs = change === undefined ? [] : [change];
  Object.assign(config.raft!, paperOptions);
  return config;
}
