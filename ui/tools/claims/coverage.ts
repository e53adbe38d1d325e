/** Counts the rare situations that the runs have reached. A check proves nothing about a situation that never occurs. */
import type { Peer } from "../../src/model/state/state";
import { Bug } from "../../src/pb/sessionpb/v1/fault_pb";
import type { Situation } from "./situation";
import { hasVotedForOther, isCandidateBehind, type Ballot } from "./storeFacts";

const peersOf = ({ truth }: Situation): Peer[] => truth.now.stores.flatMap((store) => store.peers);
const hasGivenLogs = ({ truth }: Situation): boolean => truth.now.config!.givenLogs.length > 0;
const hasSnapshot = (situation: Situation): boolean => peersOf(situation).some((peer) => peer.regionId === 1 && peer.firstIndex > 1);
const hasNewMembers = (situation: Situation): boolean => peersOf(situation).some((peer) => peer.region.confVer > 1);
const isOnlySnapshot = (peer: Peer): boolean => peer.lastIndex > 0 && peer.firstIndex > peer.lastIndex;

/** The votes that the viewer has seen since the last instant. */
function newVotes({ frame, truth }: Situation): Ballot[] {
  const firstStep = Number(frame.events.at(0)?.step ?? Infinity);
  return truth.facts.ballots.filter((ballot) => ballot.step >= firstStep && ballot.isGranted && !ballot.isPreVote);
}

function hasForgottenCommit(situation: Situation): boolean {
  const last = situation.truth.facts.commits.at(-1);
  return last !== undefined && peersOf(situation).every((peer) => peer.regionId !== last.region || peer.commit < last.index);
}

const wanted: Readonly<Record<string, (situation: Situation) => boolean>> = {
  "a log that is only a snapshot": (s) => peersOf(s).some(isOnlySnapshot),
  "a commit that every store has forgotten": hasForgottenCommit,
  "a second vote in one term": (s) => newVotes(s).some(hasVotedForOther),
  "a vote for a log that is behind": (s) => newVotes(s).some(isCandidateBehind),
  "a commit that needs all voters": (s) => s.truth.follows(Bug.COMMIT_NEEDS_ALL) && s.frame.events.some((e) => e.body.case === "committed"),
  "given logs with a changed rule": (s) => hasGivenLogs(s) && s.truth.hasChangedRule,
  "given logs with a snapshot": (s) => hasGivenLogs(s) && hasSnapshot(s),
  "a membership change with a snapshot and a changed rule": (s) => hasNewMembers(s) && hasSnapshot(s) && s.truth.hasChangedRule,
};

export class Coverage {
  readonly #counts = new Map(Object.keys(wanted).map((name) => [name, 0]));

  add(situation: Situation): void {
    for (const [name, count] of this.#counts) {
      if (wanted[name](situation)) this.#counts.set(name, count + 1);
    }
  }

  /** Prints the counts. Returns whether every situation was reached. */
  report(): boolean {
    console.log("\ninstants with");
    for (const [name, count] of this.#counts) console.log(String(count || "never").padStart(9), name);
    return [...this.#counts.values()].every((count) => count > 0);
  }
}
