// Package tester is the network, the clients and the faults around nodes that speak Maelstrom's lin-kv protocol. Like the store, it has
// no clock and does no I/O, so the same test runs on real processes and on virtual time.
//
//	maelstrom.go, services.go    the protocol
//	form.go                      what Maelstrom would refuse, although it is no mistake in Raft
//	network.go, clients.go       what carries messages, and what sends requests
//	answers.go                   who gave an answer that was passed on, and answers that contradict each other
//	edge_cases.go                requests on missing keys, and with zeros
//	analysis.go                  keeps the dialect and the checks up to date
//	nemesis.go, scenarios.go     the course of a test, and the faults that aim at one mistake each
//	progress.go                  how long a cluster may take
package tester

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/words"
)

// Limits of a trace. A test ends at the first two, and keeps no more of the nodes' logs at the others.
const (
	MessagesMax     = 500_000
	MessageBytesMax = 512 << 20
	LogLinesMax     = 1_000_000
	LogBytesMax     = 256 << 20
)

const (
	none = trace.None
	// tick is the longest time between two calls of Advance. What exceeds lateMax is the machine's doing, and is not held against a node.
	tick    = 10 * time.Millisecond
	lateMax = 100 * time.Millisecond
)

// Test is one test. It is not safe for concurrent use.
type Test struct {
	config  Config
	cluster Cluster
	// now is the driver's time, and awake the part of it in which the driver was running.
	now, awake time.Duration
	nodes      []node
	form       form
	services   *services
	network    *network
	clients    *clients
	answers    *answers
	analysis   *analysis
	nemesis    *nemesis

	// lines numbers the lines that nodes get.
	lines                            int
	messageBytes, logLines, logBytes int
	notes                            []string
	done                             bool
}

type node struct {
	// ready is set once it has answered the init from initClient, which is due at initDue.
	ready, down bool
	initClient  int
	initDue     time.Duration
	bytes       int
}

// New begins a test of nodes that are running.
func New(config Config, cluster Cluster) *Test {
	t := &Test{config: config, cluster: cluster, nodes: make([]node, len(config.Nodes)), analysis: newAnalysis(config)}
	t.form.nodes = config.Nodes
	t.services, t.answers = newServices(t), newAnswers()
	t.network, t.clients, t.nemesis = newNetwork(t), newClients(t), newNemesis(t)
	return t
}

// random returns one of the seed's independent streams.
func (t *Test) random(purpose rune, number int) *rand.Rand {
	return rand.New(rand.NewPCG(t.config.Seed, uint64(purpose)<<32|uint64(number)))
}

func (t *Test) setTime(now time.Duration) {
	if now > t.now {
		t.now, t.awake = now, t.awake+min(now-t.now, lateMax)
	}
}

func (t *Test) record(e trace.Event) {
	e.At = t.now
	e = t.analysis.add(e)
	t.answers.event(e)
	if t.config.Observe != nil {
		t.config.Observe(e)
	}
}

// nextSeq returns the number that the next event gets.
func (t *Test) nextSeq() int { return len(t.analysis.trace.Events) }

func (t *Test) note(text string) {
	if !slices.Contains(t.notes, text) {
		t.notes = append(t.notes, text)
	}
}

// Output takes a line of a node's standard output.
func (t *Test) Output(now time.Duration, node int, line string) error {
	if t.done {
		return nil
	}
	t.setTime(now)
	t.messageBytes += len(line)
	t.nodes[node].bytes += len(line)
	if problem := t.route(node, line); problem != "" {
		return &NodeError{node, problem}
	}
	return t.checkSize()
}

// checkSize ends a test whose trace is full. If that happens before any write has succeeded, the nodes are flooding it.
func (t *Test) checkSize() error {
	if t.analysis.messages+t.clients.requests < MessagesMax && t.messageBytes < MessageBytesMax {
		return nil
	}
	t.done = true
	if t.clients.writes > 0 {
		t.note(fmt.Sprintf("The test ended early, at its limit of %d messages or %v.", MessagesMax, words.Size(MessageBytesMax)))
		return nil
	}
	loudest := slices.Index(t.nodes, slices.MaxFunc(t.nodes, func(a, b node) int { return a.bytes - b.bytes }))
	return &NodeError{loudest, fmt.Sprintf("floods its standard output: the nodes reached the limit of %d messages or %v before the first write succeeded",
		MessagesMax, words.Size(MessageBytesMax))}
}

// Log takes a line of a node's standard error.
func (t *Test) Log(now time.Duration, node int, line string) {
	t.setTime(now)
	if t.logLines, t.logBytes = t.logLines+1, t.logBytes+len(line); t.logLines > LogLinesMax || t.logBytes > LogBytesMax {
		t.note(fmt.Sprintf("Only the first %d lines or %v of the nodes' standard error were kept.", LogLinesMax, words.Size(LogBytesMax)))
		return
	}
	t.record(trace.Event{Kind: trace.Printed, Node: node, Text: line})
}

// Advance does what is due, and returns when to call it again. Call it first, and also after Output.
func (t *Test) Advance(now time.Duration) (next time.Duration, err error) {
	t.setTime(now)
	// The nemesis sees a message before it is delivered, so that it can still stop it.
	if t.done || t.analysis.advance(t.now) || !t.nemesis.advance() {
		t.done = true
		return t.now, nil
	}
	for i, n := range t.nodes {
		if !n.ready && !n.down && t.awake > n.initDue {
			return t.now, &NodeError{i, fmt.Sprintf("did not answer init with init_ok within %d s", int(InitTimeout.Seconds()))}
		}
	}
	next = t.services.advance(t.now + tick)
	return t.clients.advance(t.network.advance(next)), t.checkSize()
}

// Done reports whether the test is over.
func (t *Test) Done() bool { return t.done }

// Status returns how far the test is.
func (t *Test) Status() Status {
	s := Status{Doing: t.nemesis.doing, Leader: t.nemesis.leader(t.nemesis.all), Messages: t.analysis.messages, Requests: t.clients.requests, Served: t.clients.served}
	for i := range t.nodes {
		s.Term = max(s.Term, t.analysis.checker.State(i).Term)
	}
	return s
}

// Finish ends the test, whether or not it is done.
func (t *Test) Finish() *Result {
	t.done = true
	t.nemesis.stop()
	a := t.analysis
	a.conclude()
	r := &Result{Status: t.Status(), Duration: t.now, Trace: a.trace, Dialect: a.dialect, Violation: a.violation(), Coverage: a.checker.Coverage(), Notes: t.notes}
	if r.Violation == nil {
		t.form.conclude()
	}
	r.Warnings = t.form.warnings
	t.answers.conclude(r)
	r.Wait = t.nemesis.vainWait
	r.Coverage.Add(rules.Linearizability, a.whyOff(rules.Linearizability, a.history.Unchecked()))
	r.Coverage.Add(rules.Progress, a.whyOff(rules.Progress, t.nemesis.progressUnchecked))
	return r
}

func (t *Test) kill(node int) {
	t.cluster.Kill(node)
	t.nodes[node].down = true
	t.record(trace.Event{Kind: trace.Killed, Node: node})
}

func (t *Test) restart(node int) {
	t.cluster.Restart(node)
	t.record(trace.Event{Kind: trace.Restarted, Node: node})
	t.sendInit(node)
}
