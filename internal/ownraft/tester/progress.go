package tester

import (
	"cmp"
	"slices"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

const (
	// A connected majority must complete a write within patienceMin or patienceTimeouts election timeouts, whichever is longer. It gets
	// twice that while the timeout is unknown, and electionTimeoutsMax while it holds elections, which can fail by chance.
	patienceMin         = 15 * time.Second
	patienceTimeouts    = 10
	electionTimeoutsMax = 45
	// recoveryTimeouts is how long a test without clients waits for a leader at its end.
	recoveryTimeouts = 15
)

// mustServe waits until a connected majority has completed a write, to a key if that is not nil. If it does not, the test ends.
func (n *nemesis) mustServe(group []int, k *key) bool {
	if n.done {
		return false
	}
	if !n.clients.reachAll() {
		n.progressUnchecked = "not every node has a client"
		if n.config.NoClients {
			n.progressUnchecked = "there were no clients"
		}
		return n.shouldElect(group)
	}
	defer func(loaded bool) { n.clients.loaded = loaded }(n.clients.loaded)
	var probes []*request
	served := func() bool { return slices.ContainsFunc(probes, func(r *request) bool { return r.succeeded }) }
	since, start, writes, term := len(n.analysis.trace.Events), n.awake, n.clients.writes, n.Status().Term
	for turn := 0; !n.over(); turn++ {
		// The other nodes get a turn too, in case the leader is mistaken or unknown.
		leader := n.leader(group)
		node := leader
		if node == none || turn%2 == 1 {
			node = group[turn/2%len(group)]
		}
		if k == nil || k.requests >= requestsPerKeyMax {
			k = n.clients.newKey()
		}
		if r := n.request(node, trace.Write, k); r != nil {
			probes = append(probes, r)
		}
		if n.await(min(n.timeout(), time.Second)/2, func() bool { return served() || n.leader(group) != leader }); served() {
			n.progressUnchecked = ""
			return true
		}
		// The load must not be what keeps a slow program from recovering.
		waited := n.awake - start
		n.clients.loaded = n.clients.loaded && waited < patienceMin/5
		if waited < n.patience(n.Status().Term > term+2) || len(probes) < 2*len(group) || n.over() {
			continue
		}
		if 10*n.config.Latency > n.timeout() && n.Status().Term != term {
			n.progressUnchecked = "the latency is too high for the program's election timeout"
			return false
		}
		if v := rules.Stall(n.analysis.trace, since, group); v != nil && n.clients.writes == writes {
			n.giveUp(n.analysis.trace.Events[since].At, group)
			n.report(v)
			return false
		} else if n.end == forever && n.now > n.config.TimeLimit+LongestTime {
			n.progressUnchecked = "the nodes were still catching up when the test ended"
			return false
		}
		since, start, writes, term = len(n.analysis.trace.Events)-1, n.awake, n.clients.writes, n.Status().Term
	}
	return false
}

// shouldElect waits for a leader where no write can be asked for. Having none breaks no rule, so it is not worth a long wait.
func (n *nemesis) shouldElect(group []int) bool {
	began, start, patience := n.now, n.awake, n.patience(false)
	if n.end == forever {
		patience = recoveryTimeouts * n.timeout()
	}
	if n.await(patience, func() bool { return n.hasCurrentLeader(group) }) {
		return true
	}
	// The time limit may have cut the wait short.
	if n.awake-start >= patienceTimeouts*n.timeout() {
		n.giveUp(began, group)
	}
	return false
}

// hasCurrentLeader reports whether a node of the group leads the highest term that any of them has shown.
func (n *nemesis) hasCurrentLeader(group []int) bool {
	leader := n.leader(group)
	return leader != none && !slices.ContainsFunc(group, func(node int) bool { return n.state(node).Term > n.state(leader).Term })
}

// giveUp records a wait in vain. The remaining scenarios would only wait again, so the test no longer runs over its time for them.
func (n *nemesis) giveUp(began time.Duration, group []int) {
	if n.vainWait == nil {
		n.vainWait = &diagnosis.Wait{
			Began: began, Ended: n.now, To: len(n.analysis.trace.Events) - 1,
			Connected: group, ElectionTimeout: n.timeout(),
		}
	}
	n.end = min(n.end, n.plannedEnd)
}

// report ends the test with a lack of progress, unless that rule is ignored.
func (n *nemesis) report(v *rules.Violation) {
	if !n.analysis.ignores(rules.Progress) {
		n.analysis.found, n.progressUnchecked, n.done = cmp.Or(n.analysis.found, v), "", true
	}
}

// mustKeepLeader watches a cluster that has changed its leader without a fault, for as long as that goes on.
func (n *nemesis) mustKeepLeader() {
	n.clients.loaded = false
	defer func() { n.clients.loaded = true }()
	since := len(n.analysis.trace.Events)
	for range 15 {
		if term := n.Status().Term; !n.await(4*max(n.timeout(), n.timeouts().first), func() bool { return n.Status().Term > term }) {
			return
		}
		if v := rules.NeedlessElections(n.analysis.trace, since); v != nil {
			n.report(v)
			return
		}
	}
	n.note("The nodes held one election after another before any fault. Unless the machine was busy, heartbeats are too rare or do not reset the election timer.")
}

func (n *nemesis) patience(electing bool) time.Duration {
	patience := max(patienceMin, patienceTimeouts*n.timeout(), 3*n.timeouts().longest(), 2*n.clients.timeout())
	if electing {
		return max(patience, electionTimeoutsMax*n.timeout())
	}
	if n.timeouts().longest() == 0 {
		return 2 * patience
	}
	return patience
}
