/** What a store waits for: a candidate for votes, and a leader for confirmations of an entry or of a read. All three look alike. */
import { t, tn } from "../../../i18n";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import type { Bug } from "../../../pb/sessionpb/v1/fault_pb";
import { countConfirmations, findAwaited, type Confirmations } from "../../decisions/confirmations";
import { isQuorumKnown } from "../../decisions/ruleId";
import { findEffect } from "../../eventLog/reaction";
import type { Recent } from "../../eventLog/recent";
import { hasQuorum, majorities, type Majority } from "../../state/members";
import { findEntry, findPeerOn } from "../../state/regions";
import type { Cluster, Peer } from "../../state/state";
import { joinFacts } from "../format";
import { bareChip, entryChip, labelText, type Line, type Piece, type Wordings } from "./label";

/** "2 of 5 votes". Here and wherever else the page counts, "of" is followed by the number of all voters. */
export function describeVoteCount({ got, stores }: Majority, pre: boolean): string {
  const votes = got.length;
  return pre
    ? tn(stores.length, "{votes} of {count} pre-vote", "{votes} of {count} pre-votes", { votes })
    : tn(stores.length, "{votes} of {count} vote", "{votes} of {count} votes", { votes });
}

const describeConfirmed = ({ got, stores }: Majority): string => t("{got} of {total} confirmed", { got: got.length, total: stores.length });
const describeNeeded = ({ needed }: Majority): string => t("needs {needed}", { needed });

const describeNothing = (): string => "";

interface Count {
  /** What is confirmed, and the same for little room. */
  readonly subject?: readonly [Piece, Piece];
  readonly tallies: readonly Majority[];
  readonly count: (tally: Majority) => string;
  readonly needs: (tally: Majority) => string;
  /** Without it, the count would mislead. */
  readonly remark?: string;
}

function labelCount({ subject, tallies, count, needs, remark }: Count): Wordings {
  const [long, short]: readonly Line[] = subject ? subject.map((piece) => [piece]) : [[], []];
  const whole = (tally: Majority): string => joinFacts([count(tally), needs(tally)]);
  const ofHalves = (say: Count["count"]): Line[] => tallies.map((tally) => [tally.half === "old" ? t("old:") : t("new:"), say(tally)]);
  const [only] = tallies;
  const labels: Wordings =
    tallies.length > 1
      ? [
          [long, ...ofHalves(whole)],
          [short, ...ofHalves(count)],
        ]
      : [
          [[...long, only, whole(only)]],
          [[...long, only], [whole(only)]],
          [[...long, only], [count(only)], [needs(only)]],
          [[...short, only], [count(only)]],
          [[...short, count(only)]],
          [short, [count(only)]],
          [[...short, only]],
        ];
  return labels.map((label) => [...label, [remark ?? ""]].filter((line) => line.some(Boolean)));
}

/** For a candidate, or a leader that has just won. */
export function labelVotes({ region, votes, role }: Peer, bugs: readonly Bug[] = []): Wordings {
  const count = (tally: Majority): string => describeVoteCount(tally, role === Role.PRE_CANDIDATE);
  const needs = role !== Role.LEADER && isQuorumKnown(bugs) ? describeNeeded : describeNothing;
  return labelCount({ tallies: majorities(region, votes), count, needs });
}

function labelConfirmations({ entry, tallies, needs }: Confirmations, isCommitted: boolean): Wordings {
  const describeNeeds = (tally: Majority): string => {
    if (isCommitted) return "";
    if (needs === "all") return t("needs all");
    return needs === "majority" ? describeNeeded(tally) : "";
  };
  const wordings = labelCount({
    subject: [
      { ...entryChip(entry), isCommitted },
      { ...bareChip(entry), isCommitted },
    ],
    tallies,
    count: describeConfirmed,
    needs: describeNeeds,
    remark: needs === "own term" ? t("older term: must wait") : undefined,
  });
  // Without these words, a majority would seem to be enough.
  return needs === "all" && !isCommitted ? wordings.filter((label) => labelText(label).includes(t("needs all"))) : wordings;
}

/** Each count of a leader, the most important first. The count that has committed an entry in the last step stays. */
export function labelLeaderCounts({ config }: Cluster, leader: Peer, recent: Recent): Wordings[] {
  // Without the leader's view of the others, as in a replay, nothing can be counted.
  if (leader.progress.length === 0 && leader.region.members.length > 1) return [];
  const bugs = config?.bugs ?? [];
  const newMatches = recent.newMatches(leader.storeId);
  const step = recent.steps.find(({ storeId }) => storeId === leader.storeId);
  // A membership change was committed by other voters than the leader has now.
  const hasSameVoters = step && findPeerOn(step.before, leader.storeId, leader.regionId)?.region.confVer === leader.region.confVer;
  const entry = hasSameVoters && findEffect(step, "commits") ? findEntry(leader, leader.commit) : undefined;
  const reached = entry && countConfirmations(leader, entry, bugs, newMatches);
  // The count of an older entry is only worth its room once it seems to be enough.
  const awaited = findAwaited(leader, bugs, newMatches).filter(({ tallies }, at) => at === 0 || hasQuorum(tallies));
  const labels = awaited.map((confirmations) => labelConfirmations(confirmations, false));
  if (reached?.isEnough || reached?.needs === "unknown") labels.unshift(labelConfirmations(reached, true));

  const confirmers = recent.readRound(leader);
  if (!confirmers) return labels;
  const subject = [t("still leader?"), t("still leader?")] as const;
  const needs = isQuorumKnown(bugs) ? describeNeeded : describeNothing;
  return [labelCount({ subject, tallies: majorities(leader.region, confirmers), count: describeConfirmed, needs }), ...labels];
}
