/** What is different between two runs at the same time, for a reader who sees both. */
import { fromCore, t, tc, tn } from "../../i18n";
import { CommittedLog } from "../decisions/commit";
import type { LoggedEvent } from "../eventLog/loggedEvent";
import { countAllClients } from "../actions/workloadSettings";
import { eventSentence } from "../words/describe/events";
import { formatCount, formatDuration, formatList, formatSeconds, formatSize } from "../words/format";
import { operationOutcome } from "../state/operationOutcome";
import { listPeers, listRegions } from "../state/regions";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import type { Cluster, Operation, Peer } from "../state/state";
import { storeName } from "../words/describe/names";
import { bugDescriptions, changedRulesLabel, isExamChange } from "../words/describe/plantedBugs";

/** What one of the two runs has come to. */
export interface Outcome {
  readonly leader: Peer | undefined;
  /** The highest term of any peer. */
  readonly term: number;
  readonly committed: number;
  /** How many requests have succeeded since both runs are known. */
  readonly succeeded: number;
  /** The names of the checks that have failed. */
  readonly violations: readonly string[];
}

/** operations: those of the run that have started since both runs are known, as they are now. */
export function outcomeOf(cluster: Cluster, regionId: number, operations: readonly Operation[]): Outcome {
  const peers = listPeers(cluster, regionId);
  return {
    leader: listRegions(cluster).find((r) => r.id === regionId)?.leader,
    term: Math.max(0, ...peers.map((p) => p.term)),
    committed: new CommittedLog(cluster, regionId).index,
    succeeded: operations.filter((o) => operationOutcome(o) === "ok").length,
    violations: [...new Set(cluster.violations.map((v) => v.check))],
  };
}

/** The most important difference, in a sentence; "" if there is none worth mentioning. */
export function describeOutcomes(here: Outcome, there: Outcome): string {
  const broken = (a: Outcome, b: Outcome) => a.violations.find((check) => !b.violations.includes(check));
  const [brokenHere, brokenThere] = [broken(here, there), broken(there, here)];
  if (brokenHere) {
    const check = fromCore(brokenHere);
    return there.violations.length === 0 ? t("This run violates {check}, and the other one does not.", { check }) : t("This run violates {check}.", { check });
  }
  if (brokenThere) {
    const check = fromCore(brokenThere);
    return here.violations.length === 0 ? t("The other run violates {check}, and this one does not.", { check }) : t("The other run violates {check}.", { check });
  }
  const served = describeSucceeded(here, there);
  const [a, b] = [here.leader, there.leader];
  const values = { store: storeName(a?.storeId ?? 0), otherStore: storeName(b?.storeId ?? 0), term: a?.term ?? here.term, otherTerm: b?.term ?? there.term };
  if (a && b && a.storeId === b.storeId) {
    if (a.term === b.term) return served || describeCommitted(here, there);
    return t("{store} leads in both, but in term {term} here and in term {otherTerm} in the other run.", values);
  }
  if (a && b) return t("{store} leads here, and {otherStore} in the other run.", values);
  if (a) return t("{store} leads here, and no store in the other run.", values);
  if (b) return t("No store leads here, and {otherStore} in the other run.", values);
  return served || (here.term === there.term ? "" : t("No store leads, but the terms differ: {term} here, and {otherTerm} in the other run.", values));
}

function describeSucceeded({ succeeded: here }: Outcome, { succeeded: there }: Outcome): string {
  if (here === there) return "";
  const otherCount = formatCount(there);
  if (here === 0) return t("No request has succeeded here, and {otherCount} in the other run.", { otherCount });
  if (there === 0) return tn(here, "{count} request has succeeded here, and none in the other run.", "{count} requests have succeeded here, and none in the other run.");
  return tn(here, "{count} request has succeeded here, and {otherCount} in the other run.", "{count} requests have succeeded here, and {otherCount} in the other run.", { otherCount });
}

function describeCommitted({ committed: index }: Outcome, { committed: otherIndex }: Outcome): string {
  return index === otherIndex ? "" : t("Entry {index} is the last committed one here, and entry {otherIndex} in the other run.", { index, otherIndex });
}

/** The first event that only one of the runs has. If they go different ways at the same time, both are given. */
export function describeFirstDifference(here: LoggedEvent | undefined, there: LoggedEvent | undefined): string {
  const first = !there || (here && here.timeMicros <= there.timeMicros) ? here : there;
  if (!first) return "";
  const values = { time: formatSeconds(first.timeMicros), event: eventSentence(first) };
  if (here?.timeMicros === there?.timeMicros) return t("First difference, at {time}: {event}. In the other run: {otherEvent}.", { ...values, otherEvent: eventSentence(there!) });
  return first === here ? t("First difference, at {time}, in this run: {event}.", values) : t("First difference, at {time}, in the other run: {event}.", values);
}

function describeBugs({ bugs }: Config, other: Config): string {
  const changes = [...bugs, ...other.bugs];
  const isOneChange = changes.length === 1 && isExamChange(changes[0]);
  if (isOneChange) return bugs.length > 0 ? changedRulesLabel(bugs) : t("rule intact");
  return bugs.length === 0 ? t("no planted bug") : formatList(bugs.map((b) => tc("quotation marks", '"{name}"', { name: bugDescriptions[b].name })));
}

/** Each setting of a run in a few words. */
const settings: readonly ((config: Config, other: Config) => string)[] = [
  (c) => t("seed {seed}", { seed: c.seed }),
  (c) => tn(c.stores, "{count} store", "{count} stores"),
  (c) => tn(c.members || c.stores, "{count} initial member", "{count} initial members"),
  (c) => (c.raft?.preVote ? t("pre-vote on") : t("pre-vote off")),
  (c) => (c.raft?.checkQuorum ? t("quorum check on") : t("quorum check off")),
  (c) => (c.raft?.leaseReads ? t("lease reads on") : t("lease reads off")),
  (c) => t("election timeout of at least {duration}", { duration: formatDuration(Number(c.raft?.electionTicksMin) * Number(c.raft?.baseTickMicros)) }),
  (c) => t("heartbeats every {duration}", { duration: formatDuration(Number(c.raft?.heartbeatTicks) * Number(c.raft?.baseTickMicros)) }),
  (c) => (c.raft?.answerOldTerms ? t("replies to old terms") : t("etcd’s handling of old terms")),
  (c) => t("latency {duration}", { duration: formatDuration(Number(c.network?.latencyMicros)) }),
  describeBugs,
  (c) => (countAllClients(c.workloads) === 0 ? t("no workload") : tn(countAllClients(c.workloads), "{count} workload client", "{count} workload clients")),
  (c) => (c.raft?.regionBytesMax ? t("regions up to {size}", { size: formatSize(Number(c.raft.regionBytesMax)) }) : t("no splits by size")),
  (c) => (c.raft?.logEntriesMax ? tn(c.raft.logEntriesMax, "logs up to {count} entry", "logs up to {count} entries") : t("no automatic compaction")),
  (c) => t("snapshot chunks of {size}", { size: formatSize(c.raft?.snapshotChunkBytesMax ?? 0) }),
];

/** The settings that a run does not share with another one, such as "pre-vote off"; "" if they only differ in details. */
export function describeOwnSettings(config: Config, other: Config): string {
  return formatList(settings.filter((label) => label(config, other) !== label(other, config)).map((label) => label(config, other)));
}
