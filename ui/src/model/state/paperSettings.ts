/** The settings with which etcd's raft comes closest to the paper's. sim.FollowThePaper has the same. */
import type { RaftOptions } from "../../pb/sessionpb/v1/run_pb";

export const paperOptions = { preVote: false, checkQuorum: false, leaseReads: false, answerOldTerms: true } as const;

export function followsThePaper(raft: RaftOptions | undefined): boolean {
  return raft !== undefined && raft.answerOldTerms && !raft.preVote && !raft.checkQuorum;
}
