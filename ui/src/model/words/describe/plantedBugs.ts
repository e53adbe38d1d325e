/** The bugs that can be planted in a store, with their names and effects. */
import { lazyTexts, msg, say, t, tn, type Message } from "../../../i18n";
import { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { changesARule, ruleChanges } from "../../decisions/ruleId";

export interface BugDescription {
  /** As lessons name it, in every language. */
  readonly englishName: string;
  readonly name: string;
  readonly effect: string;
}

function bug(name: Message, effect: Message): BugDescription {
  return lazyTexts({ englishName: name.text, name: () => say(name), effect: () => say(effect) });
}

export const bugDescriptions: Readonly<Record<Bug, BugDescription>> = {
  [Bug.UNSPECIFIED]: bug(msg("None"), msg("The store has no planted bug.")),

  [Bug.SEND_BEFORE_SYNC]: bug(msg("Send before sync"), msg("A store acknowledges entries and grants votes before its disk has synced them.")),
  [Bug.NO_FSYNC]: bug(msg("No fsync"), msg("A store never syncs its disk, so a crash loses what it has acknowledged.")),
  [Bug.FORGET_VOTE]: bug(msg("Forget the vote"), msg("After a restart, a store no longer knows whom it voted for and may vote twice in a term.")),
  [Bug.FORGET_TERM]: bug(msg("Forget the term"), msg("After a restart, a store takes its term from the last entry in its log instead of the saved one.")),
  [Bug.TORN_WRITE_KEPT]: bug(msg("Keep a torn write"), msg("After a restart, a store keeps a batch that a crash interrupted, although only a part of it was written.")),
  [Bug.KEEP_CONFLICTING_TAIL]: bug(msg("Keep the conflicting tail"), msg("When a leader replaces entries, later conflicting entries stay on the disk and reappear after a restart.")),
  [Bug.FORGET_APPLIED]: bug(msg("Forget what was applied"), msg("After a restart, a store treats its whole log as applied, so its data lacks the entries that were not.")),

  [Bug.WRONG_QUORUM]: bug(msg("Wrong quorum"), msg("Half of the voters count as a quorum, although a quorum needs more than half.")),
  [Bug.ANSWER_BEFORE_COMMIT]: bug(msg("Respond before commit"), msg("A client receives ok as soon as its entry is in the leader's own log.")),
  [Bug.APPLY_BEFORE_COMMIT]: bug(msg("Apply before commit"), msg("A leader applies entries as soon as they are in its own log.")),
  [Bug.TWO_CONF_CHANGES]: bug(msg("Concurrent membership changes"), msg("A second membership change can start before the first one is applied.")),
  [Bug.STALE_CONF_STATE]: bug(msg("Old members after a restart"), msg("After a restart, a store uses the members from before the last membership change.")),
  [Bug.TOMBSTONE_FORGOTTEN]: bug(msg("Forget the tombstone"), msg("A store forgets that its peer was removed, so a late message creates the peer again.")),

  [Bug.SKIP_EPOCH_CHECK]: bug(msg("Skip the epoch check"), msg("A command for an earlier key range or earlier members of the region is applied anyway.")),
  [Bug.SPLIT_KEEPS_VERSION]: bug(msg("Split without a new version"), msg("A split does not increase the region's version, so commands from before the split are not refused.")),
  [Bug.SPLIT_FORGETS_HARD_STATE]: bug(msg("Split forgets term and vote"), msg("A peer that already voted in a new region forgets its term and vote when it applies the split.")),
  [Bug.COMPACT_WITHOUT_SNAPSHOT]: bug(msg("Compact without a snapshot"), msg("A follower that needs compacted entries skips them instead of receiving a snapshot.")),
  [Bug.SNAPSHOT_APPLIED_HALF]: bug(msg("Half a snapshot"), msg("A snapshot is applied as soon as its first part has arrived.")),
  [Bug.SNAPSHOT_KEEPS_OLD_KEYS]: bug(msg("Old keys under a snapshot"), msg("A snapshot is applied on top of the old data, so deleted keys come back.")),

  [Bug.STALE_READ]: bug(msg("Stale reads"), msg("A leader responds to reads without checking that it still leads.")),
  [Bug.READ_BEFORE_APPLY]: bug(msg("Read before apply"), msg("A new leader responds to reads before it has applied everything that was committed earlier.")),
  [Bug.LEASE_WITHOUT_QUORUM]: bug(msg("Lease without a quorum"), msg("A leader renews its lease even if no other store responds.")),
  [Bug.LEASE_KEPT_AT_TRANSFER]: bug(msg("Lease kept during a transfer"), msg("A leader continues to serve lease reads while it transfers leadership.")),
  [Bug.CALLBACK_TWICE]: bug(msg("Respond twice"), msg("A command that failed when its leader stepped down gets a second response when it is applied.")),
  [Bug.RETRY_APPLIED_AGAIN]: bug(msg("Retries applied again"), msg("A store does not remember earlier requests, so a retried command is applied twice.")),
  [Bug.SNAPSHOT_FORGETS_CLIENTS]: bug(msg("Snapshot forgets the clients"), msg("A snapshot does not include which requests were applied, so a later retry is applied twice.")),
  [Bug.COMPARE_AT_PROPOSE]: bug(msg("Compare too early"), msg("Conditions are checked when a command arrives instead of when it is applied.")),

  [Bug.IGNORE_LOGS_IN_VOTES]: bug(msg("Ignore logs in votes"), msg("Voters do not compare the candidate’s log with their own.")),
  [Bug.PREFER_THE_LONGER_LOG]: bug(msg("Prefer the longer log"), msg("Voters compare only the lengths of the logs, not their last terms.")),
  [Bug.DEMAND_A_NEWER_LOG]: bug(msg("Demand a newer log"), msg("Voters refuse a candidate whose log is only as up to date as their own.")),
  [Bug.COMMIT_OLDER_TERMS]: bug(msg("Commit older terms"), msg("A leader commits any entry that a majority has, whatever its term. So that this shows, appends carry one entry each.")),
  [Bug.COMMIT_NEEDS_ALL]: bug(msg("Commit needs all"), msg("A leader commits an entry only when all voters have it.")),
  [Bug.IGNORE_PREV_LOG_TERM]: bug(msg("Ignore prevLogTerm"), msg("A follower accepts an append if it has any entry at prevLogIndex.")),
  [Bug.APPEND_CLEARS_THE_VOTE]: bug(msg("Append clears the vote"), msg("An append or a heartbeat clears votedFor, so that the store can vote again in that term.")),
  [Bug.ACCEPT_OLD_REPLIES]: bug(msg("Accept old replies"), msg("A leader also counts replies to the appends of an earlier term.")),
  [Bug.CORRUPT_NEXT_INDEX]: bug(msg("Corrupt nextIndex"), msg("When a follower lags, somebody sets its nextIndex to a random place after its matchIndex.")),
  [Bug.RAISE_MATCH_INDEX]: bug(msg("Raise matchIndex"), msg("When a follower lags, somebody sets its matchIndex to the end of the leader’s log.")),
};

/** One of the ten changes that exams ask about, as opposed to a mistake that a real store could make. */
export const isExamChange = (bug: Bug): boolean => bug >= Bug.IGNORE_LOGS_IN_VOTES;

/** As the command lines write it: "raise-match-index". */
export const bugSlug = (bug: Bug): string => Bug[bug].toLowerCase().replaceAll("_", "-");

/** Takes a slug, or a name in English or in the page's language. Only letters and digits count. "None" is Bug.UNSPECIFIED. */
export function findBug(name: string): Bug | undefined {
  const letters = (text: string): string => text.normalize("NFKC").toLowerCase().replace(/[^\p{L}\p{N}]/gu, "");
  const all = Object.keys(bugDescriptions).map((number): Bug => Number(number));
  return all.find((bug) => [bugSlug(bug), bugDescriptions[bug].englishName, bugDescriptions[bug].name].map(letters).includes(letters(name)));
}

export interface BugGroup {
  readonly title: string;
  readonly bugs: readonly Bug[];
}

function group(title: Message, bugs: readonly Bug[]): BugGroup {
  return lazyTexts({ title: () => say(title), bugs });
}

export const bugGroups: readonly BugGroup[] = [
  group(msg("What exams ask"), ruleChanges.filter(isExamChange)),
  group(msg("Durability"), [
    Bug.SEND_BEFORE_SYNC,
    Bug.NO_FSYNC,
    Bug.FORGET_VOTE,
    Bug.FORGET_TERM,
    Bug.TORN_WRITE_KEPT,
    Bug.KEEP_CONFLICTING_TAIL,
    Bug.FORGET_APPLIED,
  ]),
  group(msg("Consensus"), [
    Bug.WRONG_QUORUM,
    Bug.ANSWER_BEFORE_COMMIT,
    Bug.APPLY_BEFORE_COMMIT,
    Bug.TWO_CONF_CHANGES,
    Bug.STALE_CONF_STATE,
    Bug.TOMBSTONE_FORGOTTEN,
  ]),
  group(msg("Regions, logs, snapshots"), [
    Bug.SKIP_EPOCH_CHECK,
    Bug.SPLIT_KEEPS_VERSION,
    Bug.SPLIT_FORGETS_HARD_STATE,
    Bug.COMPACT_WITHOUT_SNAPSHOT,
    Bug.SNAPSHOT_APPLIED_HALF,
    Bug.SNAPSHOT_KEEPS_OLD_KEYS,
  ]),
  group(msg("Clients"), [
    Bug.STALE_READ,
    Bug.READ_BEFORE_APPLY,
    Bug.LEASE_WITHOUT_QUORUM,
    Bug.LEASE_KEPT_AT_TRANSFER,
    Bug.CALLBACK_TWICE,
    Bug.RETRY_APPLIED_AGAIN,
    Bug.SNAPSHOT_FORGETS_CLIENTS,
    Bug.COMPARE_AT_PROPOSE,
  ]),
];

/** "Broken Raft: No fsync", or for several "Broken Raft: 3 bugs". */
export function plantedBugsLabel(bugs: readonly Bug[]): string {
  if (bugs.every(isExamChange)) return changedRulesLabel(bugs);
  if (bugs.length === 1) return t("Broken Raft: {bug}", { bug: bugDescriptions[bugs[0]].name });
  return tn(bugs.length, "Broken Raft: {count} bug", "Broken Raft: {count} bugs");
}

/** "Changed rule: Commit needs all"; "" if none of the bugs changes a rule of Figure 2. */
export function changedRulesLabel(bugs: readonly Bug[]): string {
  const changes = bugs.filter(changesARule);
  if (changes.length === 1) return t("Changed rule: {name}", { name: bugDescriptions[changes[0]].name });
  return changes.length === 0 ? "" : tn(changes.length, "{count} change to the rules", "{count} changes to the rules");
}
