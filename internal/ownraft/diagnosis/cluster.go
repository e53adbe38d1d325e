package diagnosis

import (
	"slices"
	"strings"
	"time"

	"raftplay/internal/ownraft/trace"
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

// pace is what counts as long. It suits the timers of a lab, or those of a program if they are slower.
type pace struct {
	// patience is far longer than a working server needs for any one step, and half of the shortest wait of a test.
	patience time.Duration
	// electionTimeMax is longer than any election timeout, and heartbeatGapMax than the usual time between heartbeats.
	electionTimeMax, heartbeatGapMax time.Duration
}

func newPace(electionTimeout time.Duration) pace {
	return pace{
		patience:        max(time.Second, 2*electionTimeout),
		electionTimeMax: max(2*time.Second, 3*electionTimeout),
		heartbeatGapMax: max(250*time.Millisecond, electionTimeout),
	}
}

// cluster is what a trace shows at its end.
type cluster struct {
	*trace.Trace
	pace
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
	// unpaired is set if a current reply's request is unknown. Nothing then follows from the absence of a reply.
	unpaired bool
	// proposal is the last command that a connected server has accepted.
	proposal *trace.Event
	// proposalApplied is set once any connected server has applied it.
	proposalApplied bool
	// lastWrite is a client's last in the wait, and lastRefusal the last request that a connected server has refused.
	lastWrite, lastRefusal *trace.Event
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
	connected, restarted bool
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

func observe(run Run) *cluster {
	t := *run.Trace
	if run.Wait != nil {
		t.Events = t.Events[:run.Wait.To+1]
	}
	c := &cluster{Trace: &t, emptyIndex: run.EmptyIndex, end: &t.Events[len(t.Events)-1], servers: make([]server, len(t.Nodes))}
	c.findConnected()
	if w := run.Wait; w != nil {
		c.pace, c.since = newPace(w.ElectionTimeout), w.Began
		c.end = &trace.Event{Seq: w.To, At: w.Ended, Node: trace.None}
		c.connect(slices.Sorted(slices.Values(w.Connected)))
	} else {
		c.pace = newPace(0)
		c.connect(c.connected)
		c.findWait()
	}
	c.elections = newElections(len(t.Nodes), c.since)
	for e := range c.connectedEvents {
		switch s := &c.servers[e.Node]; e.Kind {
		case trace.Sent, trace.Delivered:
			c.observeMessage(e)
		case trace.Killed:
			s.restarted = true
			s.term, s.commits, s.lastReport = 0, nil, nil
			if c.leader != nil && c.leader.node == e.Node {
				c.leader = nil
			}
		case trace.Called:
			c.observeCall(e)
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
}

func (c *cluster) connect(nodes []int) {
	c.connected = nodes
	for _, node := range nodes {
		c.servers[node].connected = true
	}
}

// findWait follows the commands, and moves the beginning of the wait past the last agreement.
func (c *cluster) findWait() {
	for e := range c.connectedEvents {
		switch s := &c.servers[e.Node]; e.Kind {
		case trace.Proposed:
			if e.Item.Index != trace.None {
				c.proposal, c.proposalApplied = e, false
			}
		case trace.Restarted:
			if s.applied, s.lastApplied = 0, nil; e.Item != nil {
				s.applied = max(0, e.Item.Index)
			}
		case trace.Applied, trace.Restored:
			s.applied, s.lastApplied = e.Item.Index, e
			if p := c.proposal; p != nil && e.Item.Index == p.Item.Index && e.Item.Command == p.Item.Command {
				c.proposalApplied = true
			}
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
		// Between processes, the others are mostly the requests of clients, which a follower passes on.
		c.opaque = c.opaque || e.At >= c.since && (c.Lab || m.RPC.Kind == trace.Unknown)
		return
	case trace.PreVote, trace.PreVoteReply:
		if sends(e, trace.PreVote) {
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
	if e.Kind == trace.Sent && m.RPC.Answer == trace.No {
		c.lastRefusal = e
	}
	switch kind := m.RPC.Kind; {
	case m.From == m.To:
	case kind.IsReply() && requestOf(m) == nil:
		c.unpaired = c.unpaired || e.At >= c.since && m.RPC.Term >= c.term
	case kind == trace.Vote && e.Kind == trace.Sent:
		c.voteRequested(e)
	case kind == trace.VoteReply && e.Kind == trace.Delivered:
		c.voteReceived(e)
	case kind == trace.VoteReply && m.RPC.Answer != trace.No:
		c.voteCast(e.Node, requestOf(m))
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

func (c *cluster) complains(about complaint) bool {
	return c.Lab && strings.Contains(c.end.Text, string(about))
}

func (c *cluster) majority() int { return len(c.Nodes)/2 + 1 }

// visible reports whether the messages show what the nodes do. A single node has nobody to send them to.
func (c *cluster) visible() bool { return len(c.Nodes) > 1 && !c.opaque }

// expectsProgress reports whether a majority is connected, and all that it does can be seen.
func (c *cluster) expectsProgress() bool { return len(c.connected) >= c.majority() && c.visible() }

// waited returns how much of the wait came after an event, or all of it for nil.
func (c *cluster) waited(e *trace.Event) time.Duration {
	if e == nil {
		return c.end.At - c.since
	}
	return c.end.At - max(c.since, e.At)
}
