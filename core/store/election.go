package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// election is raft's term and role as the peer has last seen them. It equals raft's own state except between a call into raft and
// afterStep, which finds what has changed by comparing the two.
type election struct {
	term       uint64 // never decreases
	role       raft.StateType
	vote, lead uint64 // peer ids; 0 for none
	// votes are the peers that have granted a (pre-)candidate their vote, itself first. Other roles have none.
	votes []uint64
	// observedCommit is the commit index that the Observer knows. It is kept up only while there is one.
	observedCommit uint64
}

func (p *peer) openElection() {
	p.drawElectionTimeout()
	p.term, p.vote, p.lead, p.role = *p.internals.term, *p.internals.vote, *p.internals.lead, *p.internals.state
	p.observeCommitsFromHere()
}

func (p *peer) observeCommitsFromHere() { p.observedCommit = p.commitIndex() }

// followRaft brings election up to date after a call into raft.
func (p *peer) followRaft() {
	term, role := *p.internals.term, *p.internals.state
	// These are exactly the cases in which raft draws a new timeout; see docs/decisions/election-timer.md.
	if (term != p.term || role != p.role) && role != raft.StatePreCandidate {
		p.drawElectionTimeout()
	}
	if term != p.term || role != p.role || *p.internals.lead != p.lead || *p.internals.vote != p.vote {
		p.roleChanged(term, role)
	}
	if o := p.s.cfg.Observer; o != nil {
		if before, commit := p.observedCommit, p.commitIndex(); commit != before {
			p.observedCommit = commit
			o.Committed(p.region.GetId(), before, commit)
		}
	}
}

// roleChanged records a new term, vote, leader or role. A peer that stops leading fails all commands that wait.
func (p *peer) roleChanged(term uint64, role raft.StateType) {
	change := RoleChange{
		RegionID: p.region.GetId(), Role: role, RoleBefore: p.role, Term: term, TermBefore: p.term,
		Vote: *p.internals.vote, Leader: *p.internals.lead, Timer: p.electionTimer(),
	}
	deposed := p.role == raft.StateLeader && (role != raft.StateLeader || term != p.term)
	if role != p.role || term != p.term {
		switch role {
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
	p.term, p.vote, p.lead, p.role = term, change.Vote, change.Leader, role
	if deposed {
		p.failPending(p.notLeader)
		p.s.cancelSnapshots(p, "the sender no longer leads the region", anySnapshot)
	}
	for _, o := range p.s.observers {
		o.RoleChanged(change)
	}
}

// onBecomeLeader forgets what belonged to an earlier leadership.
func (p *peer) onBecomeLeader() {
	p.reads.forgetRounds()
	p.lease.expire()
	p.compaction.forgetProposal()
	p.activity.forget()
	p.resetActivity()
	p.size.invalidate()
}

// appliedOwnTerm reports whether a leader has applied an entry of its own term. That entry follows all that earlier leaders have
// committed, so only then does it know the newest keys and members (Raft dissertation, 6.4).
func (p *peer) appliedOwnTerm() bool { return p.applied.term == p.term }

// countVote records who granted a (pre-)candidate its vote, which raft does not expose.
func (p *peer) countVote(m *raftpb.Message) {
	granted := !m.GetReject() &&
		(p.role == raft.StateCandidate && m.GetType() == raftpb.MsgVoteResp && m.GetTerm() == p.term ||
			p.role == raft.StatePreCandidate && m.GetType() == raftpb.MsgPreVoteResp && m.GetTerm() == p.term+1)
	if granted && !slices.Contains(p.votes, m.GetFrom()) {
		p.votes = append(p.votes, m.GetFrom())
	}
}

// drawElectionTimeout replaces the timeout that raft has drawn by the driver's, so that a simulated run repeats.
func (p *peer) drawElectionTimeout() {
	if p.s.cfg.DrawElectionTicks != nil {
		*p.internals.timeout = p.s.cfg.DrawElectionTicks(p.region.GetId())
	}
}

func (p *peer) electionTimer() ElectionTimer {
	return ElectionTimer{Elapsed: *p.internals.elapsed, Timeout: *p.internals.timeout}
}

// peerWithElectionTimer returns the peer of a region if its election timer is running, and otherwise an error with the
// reason.
func (s *Store) peerWithElectionTimer(regionID uint64) (*peer, error) {
	p := s.peers[regionID]
	switch {
	case p == nil:
		return nil, fmt.Errorf("S%d has no peer of region %d", s.cfg.StoreID, regionID)
	case !p.initialized():
		return nil, fmt.Errorf("S%d cannot campaign before it has received a snapshot of region %d", s.cfg.StoreID, regionID)
	case p.role == raft.StateLeader:
		return nil, fmt.Errorf("S%d is the leader of region %d, and a leader has no election timer", s.cfg.StoreID, regionID)
	}
	return p, nil
}

// Campaign makes the election timer of a region's peer fire now, even if its leader's lease relies on it.
func (s *Store) Campaign(regionID uint64) error {
	p, err := s.peerWithElectionTimer(regionID)
	if err != nil {
		return err
	}
	if p.isLearner() {
		return fmt.Errorf("S%d is a learner of region %d, and learners do not campaign", s.cfg.StoreID, regionID)
	}
	p.wake()
	p.breakPromise()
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
