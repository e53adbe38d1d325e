package tester

import (
	"cmp"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// scenario brings about a situation in which a mistake shows. Where the program does not go along, it gives up after a few timeouts.
type scenario struct {
	name string
	// It needs all faults of one of these sets.
	needs    []Faults
	nodesMin int
	// An aimed scenario needs to know the leader. It sends its own requests, because any other would add an entry to the log.
	aimed bool
	run   func(*nemesis, cast)
}

// cast is the cluster when a scenario begins.
type cast struct {
	leader, term int
	// followers are in random order.
	followers []int
	// key has a value on all nodes.
	key *key
	// round counts how often the scenario was tried before.
	round int
}

// blind replaces an aimed scenario if the messages show no leader.
var blind = scenario{name: "random faults", run: (*nemesis).randomFaults}

var scenarios = []scenario{
	{"a bad network", []Faults{Delay, Loss}, 2, false, (*nemesis).badNetwork},
	{"acknowledgements arrive after the log has grown", []Faults{Delay | Loss}, 2, true, (*nemesis).slowAcknowledgements},
	{"an append is overtaken", []Faults{Delay | Loss}, 2, true, (*nemesis).overtake},
	{"two candidates ask in one term", []Faults{Delay | Loss}, 3, true, (*nemesis).twoCandidates},
	{"votes arrive a term late", []Faults{Delay | Loss}, 3, true, (*nemesis).lateVotes},
	{"the leader is cut off", []Faults{Partition}, 3, true, (*nemesis).deposeLeader},
	{"a follower misses entries, and campaigns", []Faults{Partition}, 3, true, (*nemesis).leaveBehind},
	{"a new leader inherits entries that only a minority has (Figure 8)", []Faults{Partition}, 3, true, (*nemesis).figure8},
	{"a new leader's entries are lost", []Faults{DefaultFaults}, 3, true, (*nemesis).freshLeader},
	{"acknowledgements arrive two terms late", []Faults{DefaultFaults}, 5, true, (*nemesis).lateAcknowledgements},
	{"old requests are repeated; their replies and the leader's messages are lost", []Faults{Delay | Loss}, 3, true, (*nemesis).repeatOldRequests},
	{"nodes are killed", []Faults{Kill}, 1, false, (*nemesis).killNodes},
	{"voters restart between two candidates", []Faults{Kill}, 3, true, (*nemesis).restartVoters},
	{"the leader is paused", []Faults{Pause}, 1, false, (*nemesis).pauseLeader},
	{blind.name, []Faults{Partition}, 2, false, blind.run},
}

func (s scenario) possible(config *Config) bool {
	return len(config.Nodes) >= s.nodesMin && slices.ContainsFunc(s.needs, func(f Faults) bool { return config.Faults&f == f })
}

func isAppend(m *trace.Message) bool {
	return m.RPC.Kind == trace.Append || m.RPC.Kind == trace.Snapshot
}

func isAppendReply(m *trace.Message) bool { return m.RPC.Kind == trace.AppendReply }

func isVote(m *trace.Message) bool { return m.RPC.Kind == trace.Vote }

func isVoteReply(m *trace.Message) bool { return m.RPC.Kind == trace.VoteReply }

func isGrant(m *trace.Message) bool { return isVoteReply(m) && m.RPC.Answer == trace.Yes }

func isCampaign(m *trace.Message) bool { return isVote(m) || m.RPC.Kind == trace.PreVote }

// fromLeader matches the appends of the leader that the scenario began with.
func (c cast) fromLeader(m *trace.Message) bool { return isAppend(m) && m.RPC.Term <= c.term }

func (n *nemesis) badNetwork(c cast) {
	n.network.roughness = n.timeout()
	n.sleep(cmp.Or(n.config.FaultInterval, min(cmp.Or(n.config.TimeLimit, UsualTime), UsualTime)/10))
}

// randomFaults finds what no scenario has thought of.
func (n *nemesis) randomFaults(c cast) {
	if n.chance.IntN(2) == 0 {
		n.network.roughness = n.timeout()
	}
	for range 3 {
		order, size, shape := n.chance.Perm(len(n.all)), 1+n.chance.IntN(len(n.all)/2), n.chance.IntN(4)
		if leader := n.leader(n.all); leader != none {
			order = with([]int{leader}, without(order, leader)...)
		}
		few, bridge := order[:size], order[size]
		n.network.cutLinks(func(from, to int) bool {
			switch {
			case n.config.Faults&Partition == 0, shape == 0 && slices.Contains(few, to), shape == 1 && (from == bridge || to == bridge):
				return false
			}
			return slices.Contains(few, from) != slices.Contains(few, to)
		})
		if n.sleep(cmp.Or(n.config.FaultInterval, 2*n.timeout())); n.config.FaultInterval > 0 || n.over() {
			return
		}
	}
}

// killNodes kills all nodes, the leader or a follower, in turn.
func (n *nemesis) killNodes(c cast) {
	victims := [][]int{n.all, {c.leader}, with(c.followers, c.leader)[:1]}[c.round%3]
	for _, node := range victims {
		n.kill(node)
	}
	n.sleep(cmp.Or(n.config.FaultInterval, 2*n.timeout()))
	n.restartAll()
}

func (n *nemesis) restartAll() {
	for i, node := range n.nodes {
		if node.down && !n.done {
			n.restart(i)
		}
	}
	n.awaitReady()
}

// pauseLeader catches a leader that wakes up and answers a read before it learns that it was deposed.
func (n *nemesis) pauseLeader(c cast) {
	n.cluster.Pause(c.leader)
	n.record(trace.Event{Kind: trace.Paused, Node: c.leader})
	n.network.hold = func(m *trace.Message) bool { return m.To == c.leader }
	n.sleep(cmp.Or(n.config.FaultInterval, n.timeout()))
	if len(c.followers) >= n.majority() && n.mustServe(c.followers, c.key) {
		n.request(c.leader, trace.Read, c.key)
	}
	if !n.done {
		n.cluster.Resume(c.leader)
		n.record(trace.Event{Kind: trace.Resumed, Node: c.leader})
		n.network.release(anyMessage, false)
	}
}
