// Package rules checks Raft's rules on the messages of an implementation of which nothing else is known. Its members never change.
//
// A rule fires only if no correct Raft could have sent the messages. A node with threads may handle and send messages in any order, so
// only three things say that one decision came before another:
//
//   - it belongs to an earlier term;
//   - it is the request that the other answers;
//   - it was sent before the request that the other answers was delivered.
//
// What a node has and knows is therefore kept as two bounds: what it must have, because it has said so, and what it may have, because
// that was delivered to it. Each rule uses the bound that favours the node. Only grants, acknowledgements and the terms that it has led
// must survive a restart, since anything else may be sent before it is on disk.
//
// A lab also shows when a node saves (persistence.go), and what it tells its service (service.go). A write is seen before it is done, and
// everything else after the node has decided on it, perhaps much later.
package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

const none = trace.None

// Checker checks the messages of one run. History checks its operations, and Stall its progress.
type Checker struct {
	names      []string
	emptyIndex int
	lab        bool
	ignored    []*Rule
	nodes      []node
	terms      map[int]*term
	// led has the terms that have a leader, in ascending order.
	led []*term
	// firstCampaign is the lowest term with a candidate, or none. Entries of earlier terms were there from the start.
	firstCampaign int
	logs          logs
	deliveries    map[*trace.Message]*delivery
	// acks has the most that each reply to an append can tell its leader.
	acks map[*trace.Message]ack
	// grants has the terms for which each reply to a candidate can count.
	grants map[*trace.Message][]int
	// opaque is set once a message was delivered that is not understood, and opaqueEntries also if only its entries are not.
	opaque, opaqueEntries bool
	// twoInstances is set once a node may have obeyed the goroutines of a crashed one. Raft promises nothing if a node runs twice.
	twoInstances bool
	// heartbeatAccepted is set once an append without entries has succeeded. Some programs leave those replies empty.
	heartbeatAccepted bool
	// adopting has the kinds of request from which some node is known to have adopted a term.
	adopting map[trace.Kind]bool
	// persists is set once a node of a lab has saved or restarted.
	persists bool
	// committed is the highest index that a leader can have committed, or that a node has treated so. committedLog ends that leader's log.
	committed    int
	committedLog trace.Position
	service

	// seq and now are those of the current event.
	seq       int
	now       time.Duration
	violation *Violation
	coverage
}

// node is what is known of a node across terms.
type node struct {
	state State
	// term is the highest that it has shown since it started, and durableTerm the highest in which it has granted, acknowledged or led.
	term, durableTerm fact
	// answeredTerm is the highest of a request that it has answered since it started, and must have adopted.
	answeredTerm answer
	// statedTerm is the highest that it has called its own since it started, with the last event that shows it, and statedAt the time
	// of the first. Unlike term, it is never inferred from a success.
	statedTerm fact
	statedAt   time.Duration
	// restarted is the event of its last restart, or none.
	restarted int
	// newest has the last request of the highest term that was delivered, by sender and kind.
	newest map[origin]*delivery
	// lateGrant and lateAck are the last replies that were delivered after the node had left their term.
	lateGrant, lateAck *delivery
	// oldReplies has, by its term, the last reply that was delivered after the node had gone beyond that term.
	oldReplies map[int]int
	// received has all entries that were delivered. taken has only those of appends that it has not rejected, and undecided the
	// appends that are not in taken yet because their answer is still to come.
	received, taken received
	undecided       []*trace.Message
	// lastAppend is the last append or snapshot that was delivered, and lastSnapshot the last snapshot.
	lastAppend, lastSnapshot *delivery
	// toldCommit and toldIndex are the highest commit index and entry that it has sent or received. It cannot have compacted beyond either.
	toldCommit, toldIndex int
	// applied has brought its service to where it is, and compacted is the last snapshot that either has given the other.
	applied, compacted exchange
	disk
}

type origin struct {
	from int
	kind trace.Kind
}

// term is what is known of one term.
type term struct {
	number int
	// leader is the first node that has sent an append.
	leader fact
	// last is the highest entry that the leader has sent or named, and commit the highest index that it has called committed.
	last   held
	commit fact
	// proposal is the last command that the leader has accepted.
	proposal exchange
	members  []member
}

// member is what is known of one node in one term.
type member struct {
	ballot
	follower
	// heard has a bit for each kind of message with this term that was delivered.
	heard uint16
}

// fact is a number, and the event that shows it.
type fact struct{ value, seq int }

// answer is the term of a request, the event that answers it, and its kind.
type answer struct {
	fact
	kind trace.Kind
}

// held is an entry in a node's log, and the events that show it.
type held struct {
	trace.Position
	seq int
	// request is the delivery of the append that was acknowledged, if it is known.
	request *delivery
}

// delivery is the first arrival of a message, with what its receiver had shown by then.
type delivery struct {
	*trace.Message
	seq              int
	term, statedTerm fact
	answeredTerm     answer
	// owed is set if a correct node cannot reject this append, and shorter is then what may have made it drop the entry, or nil.
	owed    *held
	shorter *delivery
}

// New returns a Checker for a cluster of these nodes. emptyIndex is the program's index of an empty log.
func New(nodes []string, emptyIndex int) *Checker {
	c := &Checker{
		names: nodes, emptyIndex: emptyIndex, firstCampaign: none, terms: map[int]*term{}, logs: newLogs(), coverage: newCoverage(),
		adopting:   map[trace.Kind]bool{},
		deliveries: map[*trace.Message]*delivery{}, acks: map[*trace.Message]ack{}, grants: map[*trace.Message][]int{},
		service: service{proposals: map[int][]exchange{}, firstApplied: map[int]exchange{}},
	}
	for range nodes {
		c.nodes = append(c.nodes, node{
			state: unseen, restarted: none, newest: map[origin]*delivery{}, oldReplies: map[int]int{},
			received: newReceived(), taken: newReceived(),
			disk: disk{votedFor: none, unsaved: map[trace.Position]*delivery{}},
		})
	}
	return c
}

// NewFor returns a Checker for the events of a trace, which may be a lab's. The ignored rules are never reported.
func NewFor(t *trace.Trace, emptyIndex int, ignored ...*Rule) *Checker {
	c := New(t.Nodes, emptyIndex)
	c.lab, c.ignored = t.Lab, ignored
	return c
}

// Violation returns the first violation, or nil. Later ones mean nothing, as they may follow from it.
func (c *Checker) Violation() *Violation { return c.violation }

// Event checks the next event, whose message has been decoded.
func (c *Checker) Event(e trace.Event) {
	c.seq, c.now = e.Seq, e.At
	switch {
	case e.Kind == trace.Restarted:
		c.restarted(e)
	case e.Kind == trace.Saved:
		c.saved(e)
	case e.Item != nil:
		c.exchanged(e)
	case e.Kind == trace.Called:
		if s := c.State(e.Node); e.Operation.Function == trace.Read && s.Leader == e.Node && s.Term < c.led[len(c.led)-1].number {
			c.arose[OldLeaderRead] = true
		}
	case e.Message == nil || e.Message.From == e.Message.To:
		// A node always counts itself, whatever it tells itself.
	case e.Message.Zombie:
		c.twoInstances = c.twoInstances || e.Kind == trace.Delivered && (e.Message.RPC.Term == none || e.Message.RPC.Term >= c.nodes[e.Node].term.value)
	case e.Message.Request != nil && e.Message.Request.Zombie:
	case e.Kind == trace.Sent:
		c.sent(e.Message)
	case e.Kind == trace.Delivered:
		c.delivered(e.Message)
	}
}

func (c *Checker) sent(m *trace.Message) {
	switch m.RPC.Kind {
	case trace.PreVote:
		c.nodes[m.From].state.Role = PreCandidate
	case trace.Vote:
		c.noteAdopted(m.From, m.RPC.Term-1)
		c.stateTerm(m.From, m.RPC.Term)
		c.campaigned(m)
	case trace.Append, trace.Snapshot:
		c.stateTerm(m.From, m.RPC.Term)
		c.appendSent(m)
	case trace.VoteReply:
		c.voteAnswered(c.answered(m, trace.Vote))
	case trace.AppendReply:
		c.appendAnswered(c.answered(m, trace.Append))
	case trace.SnapshotReply:
		c.appendAnswered(c.answered(m, trace.Snapshot))
	}
}

func (c *Checker) delivered(m *trace.Message) {
	n := &c.nodes[m.To]
	d := &delivery{Message: m, seq: c.seq, term: n.term, answeredTerm: n.answeredTerm, statedTerm: n.statedTerm}
	c.noteTerm(d)
	switch m.RPC.Kind {
	case trace.Unknown:
		c.opaque, c.opaqueEntries = true, true
	case trace.Vote:
		c.voteDelivered(c.requested(d))
	case trace.Append, trace.Snapshot:
		c.appendDelivered(c.requested(d))
	case trace.VoteReply:
		c.grantDelivered(d)
	case trace.AppendReply, trace.SnapshotReply:
		c.ackDelivered(d)
	}
}

func (c *Checker) term(number int) *term {
	t := c.terms[number]
	if t == nil {
		t = &term{number: number, leader: fact{value: none}, members: make([]member, len(c.nodes))}
		c.terms[number] = t
	}
	return t
}

// ledBefore returns the terms before this one that have a leader.
func (c *Checker) ledBefore(number int) []*term {
	i, _ := slices.BinarySearchFunc(c.led, number, func(t *term, number int) int { return cmp.Compare(t.number, number) })
	return c.led[:i]
}

func (c *Checker) majority() int { return len(c.nodes)/2 + 1 }

// entry names an entry as the program counts.
func (c *Checker) entry(p trace.Position) string {
	return fmt.Sprintf("entry %d of term %d", p.Index+c.emptyIndex, p.Term)
}

// log names the log that ends at p.
func (c *Checker) log(p trace.Position) string {
	if p.Index == 0 {
		return "an empty log"
	}
	return fmt.Sprintf("a log that ends with %s", c.entry(p))
}

// report records a violation that the current event completes. If the node has restarted in between, that joins the evidence.
func (c *Checker) report(v Violation) {
	if c.violation != nil || c.whyOff(v.Rule) != "" {
		return
	}
	restarted := c.nodes[v.Node].restarted
	// These two compare events of different nodes.
	if v.Rule != ApplyCommitted && v.Rule != StateMachineSafety && slices.ContainsFunc(v.Evidence, func(e Evidence) bool { return e.Seq < restarted }) {
		v.Evidence = append(v.Evidence, Evidence{restarted, fmt.Sprintf("%s restarts, and must read its term, vote and log from disk", c.names[v.Node])})
	}
	v.Seq, v.Evidence = c.seq, InOrder(v.Evidence)
	c.violation = &v
}

// InOrder sorts evidence, and keeps the first note on each event.
func InOrder(evidence []Evidence) []Evidence {
	slices.SortStableFunc(evidence, func(a, b Evidence) int { return cmp.Compare(a.Seq, b.Seq) })
	return slices.CompactFunc(evidence, func(a, b Evidence) bool { return a.Seq == b.Seq })
}
