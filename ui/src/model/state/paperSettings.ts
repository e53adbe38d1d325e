/** The settings with which etcd's raft comes closest to the paper's. sim.FollowThePaper has the same. */
import type { Config, RaftOptions } from "../../pb/sessionpb/v1/run_pb";

export const paperOptions = { preVote: false, checkQuorum: false, leaseReads: false, answerOldTerms: true } as const;

export function followsThePaper(raft: RaftOptions | undefined): boolean {
  return raft !== undefined && raft.answerOldTerms && !raft.preVote && !raft.checkQuorum;
}

/** Reports whether a leader of an old term gets no reply. A source that does not know its settings has no election timeout in them. */
export function ignoresOldLeaders(config: Config | null): boolean {
  const raft = config?.raft;
  return raft !== undefined && raft.electionTicksMin > 0 && !raft.answerOldTerms && !raft.preVote && !raft.checkQuorum;
}
