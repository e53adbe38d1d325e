package store

import (
	"slices"

	"go.etcd.io/raft/v3/tracker"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// quorumGuard keeps a membership change from costing a region its quorum. Suppose that S3 is down, and a client removes S2. S1 and S2
// commit that. The new voters are S1 and S3, which can commit nothing, not even the change that would undo it.
//
// So a leader proposes a change only once it has evidence that a quorum of the new voters works. A voter
//
//   - works if it has just answered this leader, and has all that was committed when the change arrived;
//   - is inactive if the leader has not heard from it for an election timeout;
//   - is in doubt otherwise, as after an election or during a snapshot.
//
// A change that depends on a voter in doubt waits, for at most an election timeout. After that its
// client is told to try again, and the wait goes on through its retries.
type quorumGuard struct {
	p *peer
	// postponed is the last change whose client was told to try again. A retry keeps its commit
	// index, because a member that lags steadily would never reach a new one in time.
	postponed postponedChange
}

type postponedChange struct {
	term, confVer, committed uint64
	at                       int64
}

const (
	// changeWaitMicrosMax lets a response arrive within the 2 s that clients allow for an attempt.
	changeWaitMicrosMax = 1_500_000
	// retryMicrosMax is how soon after that response a change counts as the retry.
	retryMicrosMax = 2_000_000
	// answerHeartbeatsMax is how many heartbeat intervals old an answer may be, without Config.ProbesMembers.
	answerHeartbeatsMax = 2
)

// receive notes when a change has arrived.
func (g *quorumGuard) receive(cmd command) requestedChange {
	p, last := g.p, g.postponed
	c := requestedChange{command: cmd, arrivedAt: p.cfg.Now(), committed: p.raft.commitIndex()}
	c.isRetry = last.term == p.term && last.confVer == p.confVer() && c.arrivedAt-last.at <= retryMicrosMax
	if c.isRetry {
		c.committed = last.committed
	}
	return c
}

// check reports whether a change has to wait, or else returns an error response if it is refused.
func (g *quorumGuard) check(c requestedChange) (waits bool, refusal *response) {
	p := g.p
	before, _ := votersAfter(p.region, nil)
	voters, added := votersAfter(p.region, c.request.GetAdmin().GetChangePeers())
	keepsVoters := len(added) == 0 && slices.Equal(before, voters)
	working := 0
	var inactive, inDoubt []*metapb.Peer
	for _, member := range voters {
		switch {
		case p.activity.isInactive(member):
			inactive = append(inactive, member)
		case keepsVoters || g.works(member, c):
			working++
		default:
			inDoubt = append(inDoubt, member)
		}
	}
	for _, newcomer := range added {
		switch {
		case len(before) > 1: // It has no data yet. Only a sole voter may grow without a learner.
		case p.cfg.CanReach == nil || p.cfg.CanReach(newcomer.GetStoreId()):
			working++
		default:
			inDoubt = append(inDoubt, newcomer)
		}
	}
	total := len(voters) + len(added)
	switch quorum := total/2 + 1; {
	case working >= quorum:
		return false, nil
	case working+len(inDoubt) < quorum:
		return false, quorumAtRisk(p.region, total, working, inactive)
	case g.mayWait(c, inDoubt):
		return true, nil
	}
	g.postponed = postponedChange{term: p.term, confVer: p.confVer(), committed: c.committed, at: p.cfg.Now()}
	return false, memberIsBehind(p.region, inDoubt[0])
}

// mayWait reports whether a change stays with the leader. A retry waits only for answers: if its
// client's deadline passed meanwhile, the client could not know that nothing has changed.
func (g *quorumGuard) mayWait(c requestedChange, inDoubt []*metapb.Peer) bool {
	if cfg := g.p.cfg; cfg.Now()-c.arrivedAt > min(cfg.electionMicros(), changeWaitMicrosMax) {
		return false
	}
	lacksOnlyAnswer := func(member *metapb.Peer) bool { return g.hasCaughtUp(member, c) }
	return !c.isRetry || slices.ContainsFunc(inDoubt, lacksOnlyAnswer)
}

// works reports whether a change can count on a member.
func (g *quorumGuard) works(member *metapb.Peer, c requestedChange) bool {
	if member.GetId() == g.p.id {
		return true
	}
	since := c.arrivedAt
	if cfg := g.p.cfg; !cfg.ProbesMembers {
		since -= answerHeartbeatsMax * int64(cfg.HeartbeatTicks) * cfg.TickMicros
	}
	return g.hasCaughtUp(member, c) && g.p.activity.hasAnsweredSince(member.GetId(), since)
}

func (g *quorumGuard) hasCaughtUp(member *metapb.Peer, c requestedChange) bool {
	progress, _ := g.p.raft.progress(member.GetId())
	return progress.State == tracker.StateReplicate && progress.Match >= c.committed
}

// votersAfter returns the members of a region that vote after a change, and the new peers that do.
func votersAfter(r *metapb.Region, change *raftcmdpb.ChangePeersRequest) (voters, added []*metapb.Peer) {
	var leaving []*metapb.Peer
	for _, c := range change.GetChanges() {
		member := findMember(r, c.GetPeer())
		switch {
		case c.GetType() != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER:
			leaving = append(leaving, member)
		case member != nil:
			voters = append(voters, member)
		default:
			added = append(added, c.GetPeer())
		}
	}
	for _, member := range r.GetPeers() {
		if isVoter(member) && !slices.Contains(leaving, member) {
			voters = append(voters, member)
		}
	}
	return voters, added
}
