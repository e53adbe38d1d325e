package diagnosis

import (
	"slices"
	"strings"
	"time"

	"raftplay/server/ownraft/internal/trace"
)

// waitMax is how long a test waits for agreement.
const waitMax = 10 * time.Second

// complaint is part of a sentence with which the course's tests fail.
type complaint string

//raftplay:untranslated
var (
	aboutAgreement complaint = "failed to reach agreement"
	aboutTerms     complaint = "term changed too often"
	aboutTime      complaint = "took longer than"
	aboutBytes     complaint = "too many RPC bytes"
	aboutLogSize   complaint = "Log size too large"
	aboutRPCs      complaint = " RPCs ("
	aboutIdleRPCs  complaint = "of idleness"
)

// cluster is what a trace shows at its end.
type cluster struct {
	*trace.Trace
	emptyIndex int
	end        *trace.Event
	// since is when the last wait began: at the last fault or repair, or when the connected servers last agreed on the latest command.
	since time.Duration
	// changed is when the test last disconnected, connected, killed or started a server.
	changed   time.Duration
	connected []int
	servers   []server
	// opaque is set if a message of the wait is not understood. Nothing then follows from the absence of a message.
	opaque bool
	// proposal is the last command that a connected server has accepted.
	proposal *trace.Event
	// zombies has the requests of the wait that have arrived from crashed servers, unless their term was over.
	zombies []*trace.Event

	// term is the highest that a connected server has sent or received. leader is nil unless one of them leads it.
	term   int
	leader *leadership
	// leaderships has those of connected servers, in order.
	leaderships []*leadership
	elections
}

// server is what a server has done since it last started.
type server struct {
	connected bool
	// term is the highest that it has sent or received.
	term    int
	applied int
	// lastApplied and lastReport may be nil.
	lastApplied, lastReport *trace.Event
	// commits has the indexes that it must know to be committed.
	commits milestones
	// snapshots has the calls of Snapshot, also those before a crash.
	snapshots milestones
}

// milestones has the events at which an index has risen.
type milestones []milestone

type milestone struct {
	index int
	*trace.Event
}

func (m milestones) top() int {
	if len(m) == 0 {
		return 0
	}
	return m[len(m)-1].index
}

func (m *milestones) reach(index int, e *trace.Event) {
	if index > m.top() {
		*m = append(*m, milestone{index, e})
	}
}

// beyond returns the first milestone above an index.
func (m milestones) beyond(index int) (milestone, bool) {
	if i := slices.IndexFunc(m, func(m milestone) bool { return m.index > index }); i >= 0 {
		return m[i], true
	}
	return milestone{}, false
}

func observe(t *trace.Trace, emptyIndex int) *cluster {
	c := &cluster{Trace: t, emptyIndex: emptyIndex, end: &t.Events[len(t.Events)-1], servers: make([]server, len(t.Nodes))}
	c.findConnected()
	c.findWait()
	c.elections = elections{campaigns: map[candidacy]*campaign{}, voted: map[candidacy]bool{}, vacancy: vacancy{from: c.since}}
	for e := range c.connectedEvents {
		switch s := &c.servers[e.Node]; e.Kind {
		case trace.Sent, trace.Delivered:
			c.observeMessage(e)
		case trace.Killed:
			s.term, s.commits, s.lastReport = 0, nil, nil
			if c.leader != nil && c.leader.node == e.Node {
				c.leader = nil
			}
		case trace.Compacted:
			s.snapshots.reach(e.Item.Index, e)
		case trace.Reported:
			s.lastReport = e
		}
	}
	c.vacancy.to = c.end.At
	return c
}

// connectedEvents yields all that has happened at the servers that are connected in the end.
func (c *cluster) connectedEvents(yield func(*trace.Event) bool) {
	for i := range c.Events {
		if e := &c.Events[i]; e.Node != trace.None && c.servers[e.Node].connected && !yield(e) {
			return
		}
	}
}

// findConnected finds the largest group of running servers that reach each other, and since when they do.
func (c *cluster) findConnected() {
	var cut []trace.Link
	down := make([]bool, len(c.Nodes))
	for i := range c.Events {
		switch e := &c.Events[i]; e.Kind {
		case trace.Partitioned:
			cut, c.changed = e.Cut, e.At
		case trace.Killed, trace.Restarted:
			down[e.Node], c.changed = e.Kind == trace.Killed, e.At
		}
	}
	for first := range c.Nodes {
		var group []int
		for node := first; node < len(c.Nodes); node++ {
			separates := func(l trace.Link) bool {
				return l.From == node && slices.Contains(group, l.To) || l.To == node && slices.Contains(group, l.From)
			}
			if !down[node] && !slices.ContainsFunc(cut, separates) {
				group = append(group, node)
			}
		}
		if len(group) > max(1, len(c.connected)) {
			c.connected = group
		}
	}
	for _, node := range c.connected {
		c.servers[node].connected = true
	}
}

// findWait follows the commands, and moves the beginning of the wait past the last agreement.
func (c *cluster) findWait() {
	for e := range c.connectedEvents {
		switch s := &c.servers[e.Node]; e.Kind {
		case trace.Proposed:
			if e.Item.Index != trace.None {
				c.proposal = e
			}
		case trace.Restarted:
			if s.applied, s.lastApplied = 0, nil; e.Item != nil {
				s.applied = max(0, e.Item.Index)
			}
		case trace.Applied, trace.Restored:
			s.applied, s.lastApplied = e.Item.Index, e
			if c.agreed() && e.Item.Command == c.proposal.Item.Command && !c.complains(aboutTerms) {
				c.since = max(c.since, e.At)
			}
		}
	}
	c.since = max(c.since, c.changed, c.end.At-waitMax)
}

// agreed reports whether all connected servers have applied the index of the last command.
func (c *cluster) agreed() bool {
	return c.proposal != nil && !slices.ContainsFunc(c.connected, func(node int) bool { return c.servers[node].applied < c.proposal.Item.Index })
}

func (c *cluster) observeMessage(e *trace.Event) {
	m, s := e.Message, &c.servers[e.Node]
	if m.Zombie && e.Kind == trace.Sent {
		return
	} else if m.Zombie && e.At >= c.since && m.RPC.Term >= s.term {
		c.zombies = append(c.zombies, e)
	}
	switch m.RPC.Kind {
	case trace.Unknown, trace.Other:
		c.opaque = c.opaque || e.At >= c.since
		return
	case trace.PreVote, trace.PreVoteReply:
		if m.Request == nil && e.Kind == trace.Sent {
			c.preVote = e
		}
		return
	}
	s.term = max(s.term, m.RPC.Term)
	if s.term > c.term {
		if l := c.leader; l != nil && e.Kind == trace.Sent && m.RPC.Kind == trace.Vote && !c.wasCutOff(l, e.Node) {
			l.challenge = e
		}
		c.term, c.leader = s.term, nil
	}
	switch kind := m.RPC.Kind; {
	case m.From == m.To:
	case kind == trace.Vote && e.Kind == trace.Sent:
		c.voteRequested(e)
	case kind == trace.VoteReply && e.Kind == trace.Delivered:
		c.voteReceived(e)
	case kind == trace.VoteReply && m.RPC.Answer != trace.No:
		c.voted[candidacy{e.Node, m.Request.RPC.Term}] = true
	case kind == trace.Append || kind == trace.Snapshot:
		c.observeAppend(e)
	case kind == trace.AppendReply || kind == trace.SnapshotReply:
		c.observeAppendReply(e)
	}
}

// wasCutOff reports whether the test may have kept a leader's appends from a server, which is then right to campaign.
func (c *cluster) wasCutOff(l *leadership, node int) bool {
	to := l.followers[node]
	return l.first.At < c.changed && (to.heard == nil || to.heard.Message != to.sent.Message || l.last.At < c.changed)
}

func (c *cluster) complains(about complaint) bool { return strings.Contains(c.end.Text, string(about)) }

func (c *cluster) majority() int { return len(c.Nodes)/2 + 1 }

// expectsProgress reports whether a majority is connected, and all that it does is understood.
func (c *cluster) expectsProgress() bool { return len(c.connected) >= c.majority() && !c.opaque }

// waited returns how much of the wait came after an event, or all of it for nil.
func (c *cluster) waited(e *trace.Event) time.Duration {
	if e == nil {
		return c.end.At - c.since
	}
	return c.end.At - max(c.since, e.At)
}
