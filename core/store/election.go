package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// Raft runs an election. The store gives it time, makes its votes durable, and reacts to the result:
//
//  1. S2 hears no leader for its election timeout, and a tick makes it campaign (tickRaft). With PreVote, it first asks whether it
//     could win, which changes nobody's term.
//  2. S2 raises its term and votes for itself. Its Ready has both in the batch, and the vote requests in MessagesAfterSync (ready.go).
//  3. S3 refuses the request while it has promised a leader not to vote (promise.go). Otherwise its raft compares terms and logs.
//     A granted vote is also synced before it is sent, so S3 cannot forget it in a crash and vote twice.
//  4. With a quorum of votes, S2's raft becomes the leader and appends an empty entry. followRaft notices the new role.
//  5. S2 takes writes at once. Until that entry is applied (appliedOwnTerm), reads wait and membership changes are refused.
//
// The old leader steps down when it sees the new term or, with CheckQuorum, has heard from no quorum for an election timeout. It
// then fails all commands that wait (endLeadership).

// electionState is raft's part in elections.
type electionState struct {
	term       uint64 // never decreases
	role       raft.StateType
	vote, lead uint64 // peer ids; 0 for none
}

// election is raft's electionState as the peer has last seen it. The two differ only between a call into raft and afterStep, which
// finds what has happened by comparing them.
type election struct {
	electionState
	// votes are the peers that have granted a (pre-)candidate their vote, itself first. Only viewers need them: raft counts for itself.
	votes []uint64
}

func (e *election) isLeader() bool { return e.role == raft.StateLeader }

// recordVote takes a response to a request for a vote or a pre-vote.
func (e *election) recordVote(m *raftpb.Message) {
	isVote := e.role == raft.StateCandidate && m.GetType() == raftpb.MsgVoteResp && m.GetTerm() == e.term
	isPreVote := e.role == raft.StatePreCandidate && m.GetType() == raftpb.MsgPreVoteResp && m.GetTerm() == e.term+1
	if (isVote || isPreVote) && !m.GetReject() && !slices.Contains(e.votes, m.GetFrom()) {
		e.votes = append(e.votes, m.GetFrom())
	}
}

// moveTo records raft's new state. For a new candidate or leader, it returns the votes that have made it one.
func (e *election) moveTo(now electionState, self uint64) (won []uint64) {
	keepsTermAndRole := now.term == e.term && now.role == e.role
	e.electionState = now
	if keepsTermAndRole {
		return nil
	}
	if now.role == raft.StateCandidate || now.role == raft.StateLeader {
		won = e.votes
	}
	e.votes = nil
	if now.role == raft.StateCandidate || now.role == raft.StatePreCandidate {
		e.votes = []uint64{self}
	}
	return won
}

// tickRaft ticks raft, unless this tick would make the peer vote for itself in spite of its promise.
func (p *peer) tickRaft() {
	timer := p.raft.electionTimer()
	campaigns := !p.isLeader() && timer.Elapsed+1 >= timer.Timeout
	if campaigns && p.promise.delaysCampaign(timer) {
		return
	}
	p.raft.Tick()
}

// followRaft brings election up to date after a call into raft, and reacts to a new term, vote, leader or role.
func (p *peer) followRaft() {
	now := p.raft.electionState()
	if now == p.electionState {
		return
	}
	// These are exactly the cases in which raft draws a new timeout; see docs/decisions/election-timer.md.
	if (now.term != p.term || now.role != p.role) && now.role != raft.StatePreCandidate {
		p.drawElectionTimeout()
	}
	before := p.electionState
	won := p.election.moveTo(now, p.id)
	switch wasLeader := before.role == raft.StateLeader; {
	case wasLeader && !p.isLeader():
		p.endLeadership()
	case !wasLeader && p.isLeader():
		p.beginLeadership()
	}
	p.observed.roleChanged(before, won)
}

// beginLeadership forgets what belonged to an earlier leadership of this peer.
func (p *peer) beginLeadership() {
	p.reads.forgetRounds()
	p.lease.expire()
	p.compaction.forgetProposal()
	p.activity.reset()
	p.size.invalidate()
}

// endLeadership gives up all that only a leader can finish. The lease is of no use from here on, because only a leader takes reads.
func (p *peer) endLeadership() {
	p.failPending(p.notLeader)
	p.s.senders.cancel(p, "the sender no longer leads the region", anySnapshot)
}

// appliedOwnTerm reports whether a leader has applied an entry of its own term. That entry follows all that earlier leaders have
// committed, so only then does it know the newest keys and members (Raft dissertation, 6.4).
func (p *peer) appliedOwnTerm() bool { return p.applied.term == p.term }

// raftWithholdsVote reports whether raft, with CheckQuorum, ignores candidates because it has heard from a leader lately.
func (p *peer) raftWithholdsVote() bool {
	return p.lead != raft.None && p.raft.electionTimer().Elapsed < p.cfg.ElectionTicksMin
}

// drawElectionTimeout replaces the timeout that raft has drawn by the driver's, so that a simulated run repeats.
func (p *peer) drawElectionTimeout() {
	if p.cfg.DrawElectionTicks != nil {
		p.raft.setElectionTimeout(p.cfg.DrawElectionTicks(p.region.GetId()))
	}
}

// electionMicros returns the shortest election timeout.
func (c *Config) electionMicros() int64 { return int64(c.ElectionTicksMin) * c.TickMicros }

// Campaign makes the election timer of a region's peer fire now, even if its leader's lease relies on it.
func (s *Store) Campaign(regionID uint64) error {
	p, err := s.peerWithElectionTimer(regionID)
	if err != nil {
		return err
	}
	if p.isLearner() {
		return fmt.Errorf("S%d is a learner of region %d, and learners do not campaign", s.cfg.StoreID, regionID)
	}
	p.idle.wake()
	p.promise.abandon()
	err = p.raft.Campaign()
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
	p.raft.setElectionTimeout(ticks)
	return nil
}

// peerWithElectionTimer returns the peer of a region if its election timer is running, and otherwise an error with the
// reason.
func (s *Store) peerWithElectionTimer(regionID uint64) (*peer, error) {
	p := s.peers.get(regionID)
	switch {
	case p == nil:
		return nil, fmt.Errorf("S%d has no peer of region %d", s.cfg.StoreID, regionID)
	case !p.initialized():
		return nil, fmt.Errorf("S%d cannot campaign before it has received a snapshot of region %d", s.cfg.StoreID, regionID)
	case p.isLeader():
		return nil, fmt.Errorf("S%d is the leader of region %d, and a leader has no election timer", s.cfg.StoreID, regionID)
	}
	return p, nil
}
