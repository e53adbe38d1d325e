package rules

import "raftplay/internal/ownraft/trace"

// State is what a node's messages show of it. The node may have moved on in silence.
type State struct {
	Role Role
	// Term, Vote and Leader are trace.None if no message shows them.
	Term, Vote, Leader int
	// Last is the last entry that the node has sent, acknowledged or campaigned with.
	Last trace.Position
	// Commit is the commit index that the node has sent as the leader of Term, or trace.None.
	Commit int
}

// Role is a node's role.
type Role uint8

const (
	Unseen Role = iota
	Follower
	PreCandidate
	Candidate
	Leader
)

var unseen = State{Term: none, Vote: none, Leader: none, Commit: none}

// State returns what a node has shown. It is for pictures and for aiming faults: no violation rests on it.
func (c *Checker) State(node int) State { return c.nodes[node].state }

// Leaders returns the number of terms that have had a leader.
func (c *Checker) Leaders() int { return len(c.led) }

// TermAt returns the term of an entry in the log that ends at last, or trace.None.
func (c *Checker) TermAt(last trace.Position, index int) int { return c.logs.at(last, index).Term }

// Command returns an entry's command, if it is known.
func (c *Checker) Command(p trace.Position) string { return c.logs.command(p).text }

// Match returns the index up to which a leader has received a follower's acknowledgements.
func (c *Checker) Match(leader, follower int) int {
	if s := c.State(leader); s.Role == Leader {
		f := &c.term(s.Term).members[follower]
		return min(f.reported.value, f.acked.Index)
	}
	return 0
}

// follow moves a node's state to a term. It returns nil if the node has left that term.
func (c *Checker) follow(node, number int) *State {
	s := &c.nodes[node].state
	if number == none || number < s.Term {
		return nil
	}
	if number > s.Term {
		*s = State{Role: Follower, Term: number, Vote: none, Leader: none, Commit: none, Last: s.Last}
	}
	return s
}

func (c *Checker) showCandidate(m *trace.Message) {
	if s := c.follow(m.From, m.RPC.Term); s != nil && s.Leader == none {
		s.Role, s.Vote = Candidate, m.From
		if c.exists(m.RPC.Log) {
			s.Last = m.RPC.Log
		}
	}
}

func (c *Checker) showLeader(node int, t *term) {
	if s := c.follow(node, t.number); s != nil {
		s.Role, s.Leader = Leader, node
		if t.leader.value == node {
			c.showAcknowledged(node, t.number, t.last.Position)
			if t.commit.value > 0 {
				s.Commit = t.commit.value
			}
		}
	}
}

func (c *Checker) showAcknowledged(node, number int, p trace.Position) {
	if s := c.follow(node, number); s != nil && (p.Index > s.Last.Index || c.logs.diverge(p, s.Last)) {
		s.Last = p
	}
}
