package store

import (
	"slices"

	"go.etcd.io/raft/v3/tracker"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// A membership change is committed by the old voters, but only the new ones can undo it. So a leader
// proposes it only once it has evidence that a quorum of the new voters works. A voter
//
//   - works if it has just answered this leader, and has all that was committed when the change arrived;
//   - is inactive if the leader has not heard from it for an election timeout;
//   - is in doubt otherwise, as after an election or during a snapshot.
//
// A change that depends on a voter in doubt waits, for at most an election timeout. After that its
// client is told to try again, and the wait goes on through its retries.

const (
	// changeWaitMicrosMax lets a response arrive within the 2 s that clients allow for an attempt.
	changeWaitMicrosMax = 1_500_000
	// retryMicrosMax is how soon after that response a change counts as the retry.
	retryMicrosMax = 2_000_000
)

// postponedChange is the last change whose client was told to try again. A retry keeps its commit
// index, because a member that lags steadily would never reach a new one in time.
type postponedChange struct {
	term, confVer, committed uint64
	at                       int64
}

func (p *peer) newRequestedChange(cmd command) requestedChange {
	c := requestedChange{command: cmd, arrivedAt: p.s.cfg.Now(), committed: p.commitIndex()}
	last := p.postponed
	c.isRetry = last.term == p.term && last.confVer == p.confVer() && c.arrivedAt-last.at <= retryMicrosMax
	if c.isRetry {
		c.committed = last.committed
	}
	return c
}

// guardQuorum reports whether a change has to wait, or else returns an error response if it is refused.
func (p *peer) guardQuorum(c requestedChange) (waits bool, refusal *response) {
	before, _ := p.votersAfter(nil)
	voters, added := p.votersAfter(c.request.GetAdmin().GetChangePeers())
	keepsVoters := len(added) == 0 && slices.Equal(before, voters)
	working := 0
	var inactive, inDoubt []*metapb.Peer
	for _, member := range voters {
		switch {
		case p.isInactive(member):
			inactive = append(inactive, member)
		case keepsVoters || p.works(member, c):
			working++
		default:
			inDoubt = append(inDoubt, member)
		}
	}
	for _, newcomer := range added {
		switch {
		case len(before) > 1: // It has no data yet. Only a sole voter may grow without a learner.
		case p.s.canReach(newcomer.GetStoreId()):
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
	case p.mayWait(c, inDoubt):
		return true, nil
	}
	p.postponed = postponedChange{term: p.term, confVer: p.confVer(), committed: c.committed, at: p.s.cfg.Now()}
	return false, memberIsBehind(p.region, inDoubt[0])
}

// mayWait reports whether a change stays with the leader. A retry waits only for answers: if its
// client's deadline passed meanwhile, the client could not know that nothing has changed.
func (p *peer) mayWait(c requestedChange, inDoubt []*metapb.Peer) bool {
	if p.s.cfg.Now()-c.arrivedAt > min(p.s.electionMicros(), changeWaitMicrosMax) {
		return false
	}
	lacksOnlyAnswer := func(member *metapb.Peer) bool { return p.hasCaughtUp(member, c) }
	return !c.isRetry || slices.ContainsFunc(inDoubt, lacksOnlyAnswer)
}

// waitForMembers defers a change. The first time, it sends heartbeats, so that healthy members cost one round trip.
func (p *peer) waitForMembers(c requestedChange) {
	if !c.waitsForMembers && p.s.cfg.ProbesMembers {
		p.sendHeartbeats()
	}
	c.waitsForMembers = true
	p.proposals.deferConfChange(c)
}

// reviewWaitingChange follows each message to raft, which may be the evidence that a change waits for.
func (p *peer) reviewWaitingChange() {
	if c := p.proposals.deferred; c != nil && c.waitsForMembers {
		p.proposeDeferredConfChange()
	}
}

// answerHeartbeatsMax is how many heartbeat intervals old an answer may be, without Config.ProbesMembers.
const answerHeartbeatsMax = 2

// works reports whether a change can count on a member.
func (p *peer) works(member *metapb.Peer, c requestedChange) bool {
	if member.GetId() == p.id || p.s.oldSilenceCountsAsWorking() {
		return true
	}
	since := c.arrivedAt
	if cfg := &p.s.cfg; !cfg.ProbesMembers {
		since -= answerHeartbeatsMax * int64(cfg.HeartbeatTicks) * cfg.TickMicros
	}
	return p.hasCaughtUp(member, c) && p.hasAnsweredSince(member.GetId(), since)
}

func (p *peer) hasCaughtUp(member *metapb.Peer, c requestedChange) bool {
	progress := p.progress(member.GetId())
	return progress != nil && progress.State == tracker.StateReplicate && progress.Match >= c.committed
}

func (s *Store) canReach(storeID uint64) bool {
	return s.cfg.CanReach == nil || s.cfg.CanReach(storeID) || s.oldSilenceCountsAsWorking()
}

// votersAfter returns the members that vote after a change, and the new peers that do.
func (p *peer) votersAfter(change *raftcmdpb.ChangePeersRequest) (voters, added []*metapb.Peer) {
	var leaving []*metapb.Peer
	for _, c := range change.GetChanges() {
		member := findMember(p.region, c.GetPeer())
		switch {
		case c.GetType() != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER:
			leaving = append(leaving, member)
		case member != nil:
			voters = append(voters, member)
		default:
			added = append(added, c.GetPeer())
		}
	}
	for _, member := range p.region.GetPeers() {
		if isVoter(member) && !slices.Contains(leaving, member) {
			voters = append(voters, member)
		}
	}
	return voters, added
}
