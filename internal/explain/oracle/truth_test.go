package oracle

import (
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/internal/explain"
)

// Times are microseconds since the start of a run, scaled so that the election timeout is one second.
const (
	second  = int64(1_000_000)
	timeout = second
	never   = int64(math.MaxInt64 / 2)
)

// period includes both of its ends.
type period struct{ first, last int64 }

func (p period) has(at int64) bool          { return p.first <= at && at <= p.last }
func (p period) overlaps(other period) bool { return p.first <= other.last && other.first <= p.last }

// truth is what has happened in a run.
type truth struct {
	seed                 uint64
	checkQuorum, preVote bool
	peers                map[uint64]*peer
	regions              map[uint64]*region
	machines             map[uint64]*machine
	lines                []*line
}

type region struct {
	id          uint64
	peers       []*peer
	leaderships []*leadership
}

// machine has the faults of a store. In a period of badNetwork, a message from or to it was lost or slow.
type machine struct {
	id                                 uint64
	down, paused, slowDisk, badNetwork []period
}

type peer struct {
	id      uint64
	region  *region
	machine *machine
	// steps are those that have logged a line, changed the state, or received a message about votes. The end of a process is one, too.
	steps []*step
}

// state is zero for a peer that is not running.
type state struct {
	isUp               bool
	role               raft.StateType
	term, vote, leader uint64
}

func (s state) leads() bool       { return s.role == raft.StateLeader }
func (s state) hasNoLeader() bool { return s.isUp && s.leader == 0 }
func (s state) campaigns() bool {
	return s.role == raft.StateCandidate || s.role == raft.StatePreCandidate
}

func (s state) String() string {
	if !s.isUp {
		return "down"
	}
	return fmt.Sprintf("%v of term %d (vote %d, leader %d)", s.role, s.term, s.vote, s.leader)
}

// entry is the term and the index of a log's last entry.
type entry [2]uint64

// message is zero for a step that no other peer has caused.
type message struct {
	kind       raftpb.MessageType
	from, term uint64
	last       entry
	rejects    bool
}

func (m message) isRequest() bool { return m.kind == raftpb.MsgVote || m.kind == raftpb.MsgPreVote }
func (m message) isAnswer() bool {
	return m.kind == raftpb.MsgVoteResp || m.kind == raftpb.MsgPreVoteResp
}
func (m message) isPreVote() bool {
	return m.kind == raftpb.MsgPreVote || m.kind == raftpb.MsgPreVoteResp
}
func (m message) isFromLeader() bool {
	return slices.Contains([]raftpb.MessageType{raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap, raftpb.MsgTimeoutNow}, m.kind)
}

// action is what raft has decided in a step.
type action string

const (
	campaigned   action = "is starting a new election"
	granted      action = "] cast "
	refused      action = "] rejected "
	ignored      action = "lease is not expired"
	steppedDown  action = "quorum is not active"
	transferring action = "starts to transfer"
)

// step is one call into the raft of a peer.
type step struct {
	peer          *peer
	at            int64
	index         int // in peer.steps
	got           message
	did           action
	before, after state
	voters        []uint64
	last          entry  // if it asks for votes, or is asked
	transferee    uint64 // of a leader
	round         int    // how many campaigns the peer has begun
}

func (s *step) timesOut() bool { return s.did == campaigned && s.got.kind != raftpb.MsgTimeoutNow }
func (s *step) stands() bool {
	return s.after.role == raft.StateCandidate && s.after.term > s.before.term
}
func (s *step) asks() bool      { return s.did == campaigned || s.stands() }
func (s *step) passes() bool    { return s.stands() && s.before.role == raft.StatePreCandidate }
func (s *step) wins() bool      { return s.after.leads() && !s.before.leads() }
func (s *step) campaigns() bool { return s.before.campaigns() || s.after.campaigns() }
func (s *step) isRaised() bool  { return s.after.term > s.before.term && s.got.from != 0 && !s.stands() }
func (s *step) hasNewerLog() bool {
	return s.got.isRequest() && slices.Compare(s.last[:], s.got.last[:]) > 0
}

// lasts returns for how long the state after a step holds.
func (s *step) lasts() period {
	if s.index+1 == len(s.peer.steps) {
		return period{s.at, never}
	}
	return period{s.at, s.peer.steps[s.index+1].at}
}

// during returns the steps of a period.
func (p *peer) during(when period) []*step {
	from := func(at int64) int {
		i, _ := slices.BinarySearchFunc(p.steps, at, func(s *step, at int64) int { return int(max(-1, min(1, s.at-at))) })
		return i
	}
	return p.steps[from(when.first):from(max(when.first, when.last+1))]
}

func (p *peer) did(when period, fits func(*step) bool) bool { return some(p.during(when), fits) }

// was reports whether the state has fitted at some time in a period.
func (p *peer) was(when period, fits func(state) bool) bool {
	return some(p.steps, func(s *step) bool { return fits(s.after) && s.lasts().overlaps(when) })
}

// latest returns the last step up to this one that fits, or nil.
func (s *step) latest(fits func(*step) bool) *step {
	for _, earlier := range slices.Backward(s.peer.steps[:s.index+1]) {
		if fits(earlier) {
			return earlier
		}
	}
	return nil
}

// leadership is a term that had a leader.
type leadership struct {
	leader       *peer
	term         uint64
	won, end     *step // end is empty and at never if it has outlasted the run
	hasCommitted bool
	// served has the times up to which a majority has answered the leader.
	served []int64
}

// leadershipOf returns nil unless the peer has won a term.
func (p *peer) leadershipOf(term uint64) *leadership {
	for _, l := range p.region.leaderships {
		if l.term == term && l.leader == p {
			return l
		}
	}
	return nil
}

func (l *leadership) hasCrashed() bool { return l.end.at != never && !l.end.after.isUp }

// lostAt returns when the leader gave up its role or another one was elected, whichever came first.
func (l *leadership) lostAt() int64 {
	at := l.end.at
	for _, next := range l.leader.region.leaderships {
		if next.term > l.term {
			at = min(at, next.won.at)
		}
	}
	return at
}

// precedes reports whether no other leader has committed anything between two.
func (l *leadership) precedes(next *leadership) bool {
	return !some(l.leader.region.leaderships, func(between *leadership) bool {
		return l.term < between.term && between.term < next.term && between.hasCommitted && between.leader != l.leader
	})
}

// wasHandedOver reports whether a peer has stood on the leader's order.
func (l *leadership) wasHandedOver() bool {
	return some(l.leader.region.peers, func(p *peer) bool {
		return some(p.steps, func(s *step) bool {
			return s.got.kind == raftpb.MsgTimeoutNow && s.got.term == l.term && s.stands()
		})
	})
}

// causes returns all that has contributed to the end of a leadership.
func (l *leadership) causes() (causes []explain.Cause) {
	lost, own := l.lostAt(), l.leader.machine
	shortlyBefore := period{lost - 3*timeout, lost}.overlaps
	voters := filter(l.leader.region.peers, func(p *peer) bool { return slices.Contains(l.end.voters, p.id) })
	away := filter(voters, func(p *peer) bool {
		return some(p.machine.down, shortlyBefore) || some(p.machine.paused, shortlyBefore)
	})
	for cause, holds := range map[explain.Cause]bool{
		explain.Killed:      l.end.at == lost && l.hasCrashed(),
		explain.Transferred: l.wasHandedOver(),
		explain.Removed:     l.end.after.isUp && !slices.Contains(voters, l.leader),
		explain.Frozen:      some(own.paused, shortlyBefore),
		explain.Disk:        some(voters, func(p *peer) bool { return some(p.machine.slowDisk, shortlyBefore) }),
		explain.Network:     some(own.badNetwork, shortlyBefore),
		explain.QuorumLost:  len(away) > 0 && l.end.did == steppedDown,
		explain.Disturbed:   l.end.at == lost && l.end.isRaised() && !(l.wasHandedOver() && l.end.after.vote == l.end.got.from),
	} {
		if holds {
			causes = append(causes, cause)
		}
	}
	slices.Sort(causes)
	return causes
}

// servedUntil returns the last time up to another at which a leader of a term below some could serve.
func (r *region) servedUntil(at int64, term uint64) (until int64) {
	for _, l := range r.leaderships {
		if i, _ := slices.BinarySearch(l.served, at+1); i > 0 && l.term < term {
			until = max(until, l.served[i-1])
		}
	}
	return until
}

func some[T any](all []T, fits func(T) bool) bool { return slices.ContainsFunc(all, fits) }

func every[T any](all []T, fits func(T) bool) bool {
	return !some(all, func(one T) bool { return !fits(one) })
}

func filter[T any](all []T, fits func(T) bool) (kept []T) {
	for _, one := range all {
		if fits(one) {
			kept = append(kept, one)
		}
	}
	return kept
}
