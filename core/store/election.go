package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// peerWithElectionTimer returns the peer of a region if its election timer is running, and otherwise an error with the
// reason.
func (s *Store) peerWithElectionTimer(regionID uint64) (*peer, error) {
	p := s.peers[regionID]
	switch {
	case p == nil:
		return nil, fmt.Errorf("S%d has no peer of region %d", s.cfg.StoreID, regionID)
	case !p.initialized:
		return nil, fmt.Errorf("S%d cannot campaign before it has received a snapshot of region %d", s.cfg.StoreID, regionID)
	case p.state == raft.StateLeader:
		return nil, fmt.Errorf("S%d is the leader of region %d, and a leader has no election timer", s.cfg.StoreID, regionID)
	}
	return p, nil
}

// Campaign makes the election timer of a region's peer fire now.
func (s *Store) Campaign(regionID uint64) error {
	p, err := s.peerWithElectionTimer(regionID)
	if err != nil {
		return err
	}
	if p.isLearner() {
		return fmt.Errorf("S%d is a learner of region %d, and learners do not campaign", s.cfg.StoreID, regionID)
	}
	p.wake()
	err = p.rn.Campaign()
	p.afterStep()
	return err
}

const electionTicksMax = 10_000

// SetElectionTimeout sets the current election timeout of a region's peer, in ticks. It holds until raft draws the next
// one.
func (s *Store) SetElectionTimeout(regionID uint64, ticks int) error {
	p, err := s.peerWithElectionTimer(regionID)
	switch {
	case err != nil:
		return err
	case ticks < 1 || ticks > electionTicksMax:
		return fmt.Errorf("an election timeout must be from 1 to %d ticks, not %d", electionTicksMax, ticks)
	}
	*p.internals.timeout = ticks
	return nil
}

// roleChanged records a new term, vote, leader or role.
func (p *peer) roleChanged(term uint64, state raft.StateType) {
	change := RoleChange{
		RegionID: p.region.GetId(), Role: state, RoleBefore: p.state, Term: term, TermBefore: p.term,
		Vote: *p.internals.vote, Leader: *p.internals.lead, Timer: p.electionTimer(),
	}
	left := p.state == raft.StateLeader && (state != raft.StateLeader || term != p.term)
	if state != p.state || term != p.term {
		switch state {
		case raft.StatePreCandidate:
			p.votes = []uint64{p.id}
		case raft.StateCandidate:
			change.Votes, p.votes = p.votes, []uint64{p.id}
		case raft.StateLeader:
			change.Votes, p.votes = p.votes, nil
			p.onBecomeLeader()
		default:
			p.votes = nil
		}
	}
	p.term, p.vote, p.lead, p.state = term, change.Vote, change.Leader, state
	if left {
		p.failPending(p.notLeader)
		p.s.cancelSnapshots(p, "the sender no longer leads the region", anySnapshot)
	}
	if p.s.cfg.Observer != nil {
		p.s.cfg.Observer.RoleChanged(change)
	}
}

// onBecomeLeader resets what belongs to a leadership: it starts without ReadIndex rounds or a lease, and with every member
// considered active.
func (p *peer) onBecomeLeader() {
	p.readRounds = readIndexRounds{}
	p.lease.expire()
	p.compactionProposed = false
	p.activity = p.activity[:0]
	p.resetActivity()
	p.size.stale = true
}

// countVote records who granted a (pre-)candidate its vote, which raft does not expose.
func (p *peer) countVote(m *raftpb.Message) {
	granted := !m.GetReject() &&
		(p.state == raft.StateCandidate && m.GetType() == raftpb.MsgVoteResp && m.GetTerm() == p.term ||
			p.state == raft.StatePreCandidate && m.GetType() == raftpb.MsgPreVoteResp && m.GetTerm() == p.term+1)
	if granted && !slices.Contains(p.votes, m.GetFrom()) {
		p.votes = append(p.votes, m.GetFrom())
	}
}

func (p *peer) electionTimer() ElectionTimer {
	return ElectionTimer{Elapsed: *p.internals.elapsed, Timeout: *p.internals.timeout}
}

func (p *peer) drawElectionTimeout() {
	if p.s.cfg.DrawElectionTicks != nil {
		*p.internals.timeout = p.s.cfg.DrawElectionTicks(p.region.GetId())
	}
}
