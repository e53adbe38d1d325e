package store

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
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
// client is told to try again.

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
	case p.s.cfg.Now()-c.arrivedAt > p.s.electionMicros():
		return false, memberIsBehind(p.region, inDoubt[0])
	}
	return true, nil
}

// waitForMembers defers a change. The first time, it sends heartbeats, so that healthy members cost one round trip.
func (p *peer) waitForMembers(c requestedChange) {
	if !c.waitsForMembers && p.s.cfg.ProbesMembers {
		// Raft takes a local message only with one of its own threads as the sender.
		_ = p.rn.Step(&raftpb.Message{Type: raftpb.MsgBeat.Enum(), From: new(raft.LocalAppendThread)})
		p.afterStep()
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
	progress := p.progress(member.GetId())
	hasCaughtUp := progress != nil && progress.State == tracker.StateReplicate && progress.Match >= c.committed
	return hasCaughtUp && p.hasAnsweredSince(member.GetId(), since)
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
