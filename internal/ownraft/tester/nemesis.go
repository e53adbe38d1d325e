package tester

import (
	"cmp"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// nemesis runs the course of a test. It is a coroutine, so that a scenario reads from top to bottom.
type nemesis struct {
	*Test
	all    []int
	chance *rand.Rand
	doing  string
	// end is when faults and load end. From then on, nothing is waited for.
	end               time.Duration
	progressUnchecked string
	// vainWait is the first wait that has failed, or nil. plannedEnd is when the test ends at the earliest.
	vainWait   *diagnosis.Wait
	plannedEnd time.Duration

	// The coroutine yields the condition that it waits for.
	yield   func(func() bool) bool
	resume  func() (func() bool, bool)
	stop    func()
	waiting func() bool
}

const (
	// A default test lasts at least UsualTime, and until it has tried every scenario. Its faults end after LongestTime.
	UsualTime   = 30 * time.Second
	LongestTime = 5 * time.Minute

	// zeroWaitMax is how long faults are put off for a read of the value 0, which a program without reads never serves.
	zeroWaitMax = 5 * time.Second

	forever = time.Duration(math.MaxInt64 / 2)
)

func newNemesis(t *Test) *nemesis {
	n := &nemesis{Test: t, end: forever, doing: "starting", progressUnchecked: "the test ended before the first write"}
	for i := range t.nodes {
		n.all = append(n.all, i)
	}
	n.resume, n.stop = iter.Pull(func(yield func(func() bool) bool) {
		n.yield = yield
		n.run()
	})
	return n
}

// advance continues the test if it can, and reports whether anything is left to do.
func (n *nemesis) advance() (more bool) {
	if n.waiting != nil && !n.waiting() {
		return true
	}
	n.waiting, more = n.resume()
	return more
}

func (n *nemesis) run() {
	for node := range n.nodes {
		n.sendInit(node)
	}
	n.awaitReady()
	start, length := n.now, cmp.Or(n.config.TimeLimit, UsualTime)
	n.end, n.clients.due = start+cmp.Or(n.config.TimeLimit, LongestTime), start
	n.plannedEnd = start + length
	n.announce("calm")
	n.clients.loaded = true
	if n.mustServe(n.all, nil) && n.leader(n.all) != none && n.config.Rate == 0 {
		// Appends with several entries tell the fields of a dialect apart.
		n.extendLog(n.leader(n.all), 4)
	}
	term := n.Status().Term
	if n.sleep(cmp.Or(n.config.FaultInterval, max(min(length, UsualTime)/15, min(length/6, 2*n.timeout())))); n.Status().Term > term {
		n.mustKeepLeader()
	}
	// At a low rate, the scenarios would use up the requests before any has read a 0.
	if n.clients.writes > 0 {
		n.await(zeroWaitMax, func() bool { return n.clients.readZero })
	}

	possible := slices.DeleteFunc(slices.Clone(scenarios), func(s scenario) bool { return !s.possible(&n.config) })
	if len(possible) == 0 {
		n.await(forever, func() bool { return n.now >= n.plannedEnd })
	}
	for i := 0; !n.over() && (i < len(possible) || n.now < n.plannedEnd); i++ {
		n.chance = n.random('s', i)
		n.play(possible[i%len(possible)], i/len(possible))
	}
	// As in Maelstrom, the time limit does not include recovery.
	n.end, n.clients.loaded = forever, false
	n.announce("recovery")
	n.awaitReady()
	// A cluster that has already been waited for in vain has nothing to recover.
	if n.vainWait == nil {
		n.mustServe(n.all, nil)
	}
}

// play runs a scenario on a cluster that has settled, and heals it.
func (n *nemesis) play(s scenario, round int) {
	if s.aimed {
		n.clients.loaded = false
	}
	c := cast{round: round, key: n.clients.newKey()}
	n.mustServe(n.all, c.key)
	if c.leader = n.leader(n.all); c.leader == none {
		c.leader = n.chance.IntN(len(n.all))
		if s.aimed {
			s, n.clients.loaded = blind, true
		}
	}
	c.term, c.followers = n.state(c.leader).Term, without(n.chance.Perm(len(n.all)), c.leader)
	if s.aimed {
		n.awaitCopies(c.leader, c.followers...)
	}
	if n.over() {
		return
	}
	n.announce(s.name)
	s.run(n, c)
	if n.done {
		return
	}
	n.network.heal()
	n.announce("calm")
	n.awaitReady()
	n.clients.loaded = true
	n.sleep(cmp.Or(n.config.FaultInterval, timeoutMin))
	if n.config.Rate > 0 {
		n.await(n.timeout(), func() bool { return n.clients.due > n.now })
	}
}

func (n *nemesis) announce(doing string) {
	if !n.over() {
		n.doing = doing
		n.record(trace.Event{Kind: trace.Announced, Node: none, Text: doing})
	}
}

func (n *nemesis) over() bool { return n.done || n.now >= n.end }

// await waits for a condition, and reports whether it came true in time.
func (n *nemesis) await(limit time.Duration, condition func() bool) bool {
	deadline := n.awake + limit
	if !n.over() && !condition() {
		n.yield(func() bool { return condition() || n.awake >= deadline || n.over() })
	}
	return !n.over() && condition()
}

func (n *nemesis) sleep(d time.Duration) { n.await(d, func() bool { return false }) }

func (n *nemesis) awaitReady() {
	n.await(forever, func() bool { return !slices.ContainsFunc(n.nodes, func(n node) bool { return !n.ready && !n.down }) })
}

// awaitSent returns the next such message, or nil after some election timeouts.
func (n *nemesis) awaitSent(timeouts time.Duration, matches matcher) (found *trace.Message) {
	next := len(n.analysis.trace.Events)
	n.await(timeouts*n.timeout(), func() bool {
		for events := n.analysis.trace.Events; found == nil && next < len(events); next++ {
			if e := &events[next]; e.Kind == trace.Sent && matches(e.Message) {
				found = e.Message
			}
		}
		return found != nil
	})
	return found
}

// awaitLeader returns the leader that a group elects after a term, or none. Its first append has not been delivered yet.
func (n *nemesis) awaitLeader(group []int, after int) int {
	if !n.await(8*n.timeout(), func() bool { leader := n.leader(group); return leader != none && n.state(leader).Term > after }) {
		return none
	}
	return n.leader(group)
}

// awaitCopies waits until some followers have acknowledged all that a leader has sent.
func (n *nemesis) awaitCopies(leader int, followers ...int) bool {
	return n.await(2*n.timeout(), func() bool {
		return !slices.ContainsFunc(followers, func(f int) bool { return n.state(f).Last != n.state(leader).Last })
	})
}

// awaitReaction gives a leader the time to act on what it was sent, and waits until it shows the result.
func (n *nemesis) awaitReaction(leader int) {
	n.sleep(n.moment())
	n.awaitSent(1, func(m *trace.Message) bool { return isAppend(m) && m.From == leader })
}

// request sends a request once a client is free. It returns nil if none is.
func (n *nemesis) request(node int, function trace.Function, k *key) *request {
	if n.config.NoClients || !n.await(n.clients.timeout(), func() bool { return n.clients.canSend(node) }) {
		return nil
	}
	return n.clients.send(node, function, k)
}

// extendLog sends a leader some writes, and waits until it has begun to pass them on.
func (n *nemesis) extendLog(leader, entries int) {
	last := n.state(leader).Last.Index
	for i := 0; i < entries && (i == 0 || n.clients.canSend(leader)); i++ {
		n.request(leader, trace.Write, n.clients.key())
	}
	n.await(n.timeout(), func() bool { return n.state(leader).Last.Index > last })
	n.await(n.moment(), func() bool { return n.state(leader).Last.Index >= last+entries })
}

func (n *nemesis) state(node int) rules.State { return n.analysis.checker.State(node) }

// leader returns the running node of a group that leads the highest term, or none.
func (n *nemesis) leader(group []int) int {
	leader := none
	for _, node := range group {
		if s := n.state(node); s.Role == rules.Leader && !n.nodes[node].down && (leader == none || s.Term > n.state(leader).Term) {
			leader = node
		}
	}
	return leader
}

func (n *nemesis) timeouts() *timeouts { return &n.analysis.timeouts }

// timeout is the program's election timeout, the unit of all waiting.
func (n *nemesis) timeout() time.Duration { return n.timeouts().typical() }

// moment is long enough for a message and its reply, and too short for an election.
func (n *nemesis) moment() time.Duration { return n.timeout()/8 + 2*n.config.Latency }

func (n *nemesis) majority() int { return len(n.all)/2 + 1 }

func without(nodes []int, others ...int) []int {
	return slices.DeleteFunc(slices.Clone(nodes), func(node int) bool { return slices.Contains(others, node) })
}

func with(nodes []int, others ...int) []int { return slices.Concat(nodes, others) }
