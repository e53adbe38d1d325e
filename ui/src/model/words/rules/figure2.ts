/** The rules of the paper's Figure 2 in our own words, what etcd's raft adds to them, and the properties of Figure 3. */
import { msg, type Message } from "../../../i18n";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import type { RuleId } from "../../decisions/ruleId";

export interface Rule {
  readonly id: RuleId;
  readonly statement: Message;
  /** Where the paper or the dissertation has it; absent if neither does. */
  readonly section?: Message | string;
  readonly group: RuleGroup;
}

export interface RuleGroup {
  readonly title: Message;
  /** A store follows rules and additions. A property only holds, or is lost. */
  readonly kind: "paper" | "addition" | "property";
  readonly rules: readonly Rule[];
}

type Row = readonly [id: RuleId, statement: Message, section?: Message | string];

function group(title: Message, kind: RuleGroup["kind"], rows: readonly Row[]): RuleGroup {
  const rules: Rule[] = [];
  const whole = { title, kind, rules };
  for (const [id, statement, section] of rows) rules.push({ id, statement, section, group: whole });
  return whole;
}

const figure2 = msg("Figure 2");
const dissertation = (section: string): Message => msg("dissertation, {section}", { section });
const oldTerm = msg("Refuse a request whose term is below currentTerm.");

export const ruleGroups: readonly RuleGroup[] = [
  group(msg("On RequestVote"), "paper", [
    ["vote-term", oldTerm, "§5.1"],
    ["one-vote", msg("Vote for only one candidate in a term, and keep it in votedFor."), "§5.2"],
    [
      "up-to-date",
      msg(
        "Vote only if the candidate’s log is not behind your own. Compare the terms of the last entries, and if they are equal, the lengths.",
      ),
      "§5.4.1",
    ],
  ]),
  group(msg("On AppendEntries"), "paper", [
    ["append-term", oldTerm, "§5.1"],
    ["previous-entry", msg("Refuse unless your entry at prevLogIndex has the term prevLogTerm."), "§5.3"],
    ["conflict", msg("Where a new entry and one of yours differ in their term, delete yours and all after it."), "§5.3"],
    ["append", msg("Add the entries that you do not have yet."), "§5.3"],
    ["leader-commit", msg("Raise commitIndex to leaderCommit, but no further than this message’s entries go."), figure2],
  ]),
  group(msg("Every store"), "paper", [
    ["higher-term", msg("If a message has a later term, take that term, and become a follower."), "§5.1"],
    ["persist", msg("Have currentTerm, votedFor and the log on disk before you reply."), figure2],
    ["apply", msg("Apply the entries up to commitIndex in their order, and count them in lastApplied."), "§5.3"],
  ]),
  group(msg("A follower"), "paper", [
    ["respond", msg("Reply to leaders and candidates."), "§5.2"],
    ["timeout", msg("If you neither hear from your leader nor grant a vote for an election timeout, stand for election."), "§5.2"],
  ]),
  group(msg("A candidate"), "paper", [
    ["campaign", msg("Begin the next term, vote for yourself, restart your timer, and send everybody RequestVote."), "§5.2"],
    ["win", msg("With the votes of a majority, become the leader."), "§5.2"],
    ["yield", msg("If a leader of your term or a later one sends AppendEntries, follow it."), "§5.2"],
    ["retry", msg("If your timer runs out first, begin another election."), "§5.2"],
  ]),
  group(msg("A leader"), "paper", [
    ["heartbeat", msg("Send heartbeats, so that no follower’s timer runs out."), "§5.2"],
    ["command", msg("Add a client’s command to your log, and answer once you have applied it."), "§5.3"],
    ["send", msg("Send each follower the entries from its nextIndex on."), "§5.3"],
    ["acknowledged", msg("If a follower accepts them in your term, raise its matchIndex and nextIndex."), "§5.3"],
    ["back-off", msg("If its log does not match, lower its nextIndex, and try again."), "§5.3"],
    [
      "commit",
      msg("Commit an entry of your own term once the matchIndex of a majority has reached it. That commits all entries before it."),
      "§5.4.2",
    ],
  ]),
  group(msg("Added by etcd’s raft"), "addition", [
    ["pre-vote", msg("Pre-vote: before you begin a term, ask whether you could win it."), dissertation("§9.6")],
    ["check-quorum", msg("Check quorum: as a leader, step down if no majority has replied for an election timeout."), dissertation("§6.2")],
    ["loyalty", msg("With check quorum, ignore the candidates of later terms while you hear from your leader."), "§6"],
    ["known-leader", msg("Give no vote in a term whose leader you know.")],
    ["give-up", msg("As a candidate, become a follower once you cannot get a majority.")],
    ["transfer", msg("Stand for election at once if the leader hands over to you."), dissertation("§3.10")],
    ["empty-entry", msg("As a new leader, add an empty entry, so that you have one of your own term to commit."), "§8"],
    ["silence", msg("Do not reply to a request of an old term, except to a leader’s with pre-vote or check quorum.")],
    ["keep-committed", msg("If prevLogIndex is below your commitIndex, leave your log as it is, and reply with commitIndex.")],
  ]),
  group(msg("What the rules guarantee"), "property", [
    ["election-safety", msg("Election safety: no term has two leaders."), "§5.2"],
    ["leader-append-only", msg("Leader append-only: while a store leads, its log only grows."), "§5.3"],
    ["log-matching", msg("Log matching: two logs that agree in the term of one entry are the same up to it."), "§5.3"],
    ["leader-completeness", msg("Leader completeness: a committed entry is in the log of every later term’s leader."), "§5.4"],
    ["state-machine-safety", msg("State machine safety: no two stores apply different entries at one index."), "§5.4.3"],
  ]),
];

const rulesById = new Map<string, Rule>(ruleGroups.flatMap(({ rules }) => rules.map((rule) => [rule.id, rule] as const)));

export const ruleOf = (id: RuleId): Rule => rulesById.get(id)!;

/** For a name that a user or a check has given: "up-to-date", "log matching". */
export const findRule = (name: string): Rule | undefined => rulesById.get(name.trim().toLowerCase().replace(/\s+/g, "-"));

/** The lesson that shows what a change breaks. */
export const lessonsOfChanges: Readonly<Partial<Record<Bug, string>>> = {
  [Bug.IGNORE_LOGS_IN_VOTES]: "rule-01-ignore-logs",
  [Bug.PREFER_THE_LONGER_LOG]: "rule-02-longer-log",
  [Bug.DEMAND_A_NEWER_LOG]: "rule-03-newer-log",
  [Bug.COMMIT_OLDER_TERMS]: "rule-04-older-terms",
  [Bug.COMMIT_NEEDS_ALL]: "rule-05-needs-all",
  [Bug.IGNORE_PREV_LOG_TERM]: "rule-06-prev-log-term",
  [Bug.APPEND_CLEARS_THE_VOTE]: "rule-07-cleared-vote",
  [Bug.ACCEPT_OLD_REPLIES]: "rule-08-old-replies",
  [Bug.CORRUPT_NEXT_INDEX]: "rule-09-next-index",
  [Bug.RAISE_MATCH_INDEX]: "rule-10-match-index",
  [Bug.FORGET_VOTE]: "14-forgotten-vote",
};

/** By the names in internal/ownraft/rules/catalog.go. Linearizability, progress and snapshots are in neither figure. */
export const rulesOfFindings: Readonly<Partial<Record<string, readonly RuleId[]>>> = {
  "one-vote-per-term": ["one-vote"],
  "leader-needs-majority": ["win"],
  "one-leader-per-term": ["election-safety"],
  "election-restriction": ["up-to-date"],
  "reject-old-term": ["vote-term", "append-term"],
  "adopt-new-term": ["higher-term"],
  "term-never-decreases": ["higher-term"],
  "consistency-check": ["previous-entry"],
  "keep-acknowledged": ["conflict"],
  "commit-needs-majority": ["commit"],
  "commit-own-term": ["commit"],
  "log-matching": ["log-matching"],
  "leader-completeness": ["leader-completeness"],
  "persist-before-reply": ["persist"],
  "survive-restart": ["persist"],
  "apply-in-order": ["apply"],
  "apply-only-committed": ["apply"],
  "state-machine-safety": ["state-machine-safety"],
};
