package tester

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/dialect"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// Config describes a test. With only Nodes and Faults, it is the default test.
type Config struct {
	Nodes  []string
	Seed   uint64
	Faults Faults
	// TimeLimit is when faults and load end. With 0, it depends on the program's timers.
	TimeLimit time.Duration
	// FaultInterval is how long a random fault lasts, and the calm after it. With 0, it depends on the program's timers.
	FaultInterval time.Duration
	// Rate is the number of requests a second, and Concurrency that of clients. With 0, the test chooses.
	Rate        float64
	Concurrency int
	NoClients   bool
	// FirstClient is the lowest number of a client with requests. With 0, they follow the clients of init, as in Maelstrom.
	FirstClient int
	// Latency is the mean time of a message between nodes, apart from faults.
	Latency      time.Duration
	Distribution Distribution
	// Corrections overrule what is inferred. They may be nil.
	Corrections *dialect.Corrections
	// Ignored rules are never reported.
	Ignored []*rules.Rule
	// Observe, if set, gets each event.
	Observe func(trace.Event)
}

// Faults is a set of kinds of fault.
type Faults uint8

const (
	Delay Faults = 1 << iota // which also reorders
	Loss
	Partition
	Kill
	Pause

	DefaultFaults = Delay | Loss | Partition
)

// Distribution is that of latencies.
type Distribution uint8

const (
	Constant Distribution = iota
	Uniform
	Exponential
)

// Cluster is the running nodes. No method waits for a node, or calls the Test.
type Cluster interface {
	// Send gives a node a line, which has no line break.
	Send(node int, line string)
	// Kill ends a node at once. No more of its lines may reach the Test.
	Kill(node int)
	Restart(node int)
	Pause(node int)
	Resume(node int)
}

// NodeError means that a node does not keep to the protocol.
type NodeError struct {
	Node int
	// Problem follows the node's name in a sentence.
	Problem string
}

func (e *NodeError) Error() string { return e.Problem }

// Status is how far a test is.
type Status struct {
	// Doing is a short phrase. Leader may be trace.None.
	Doing        string
	Leader, Term int
	// Messages counts those between nodes. Served counts the Requests that have a result.
	Messages, Requests, Served int
}

// Result is what a test has found.
type Result struct {
	Status
	Duration time.Duration
	Trace    *trace.Trace
	Dialect  *dialect.Dialect
	// Violation is the first, or nil.
	Violation *rules.Violation
	// Wait is the first time that the test has waited in vain, or nil.
	Wait     *diagnosis.Wait
	Coverage rules.Coverage
	// Notes are sentences on what has limited the test.
	Notes []string
	// Warnings are sentences on answers that contradict each other, and on what Maelstrom would refuse.
	Warnings []string
	// Crash is a traceback or panic of CrashNode that may explain why the cluster has stalled or a node has failed, or nil.
	Crash     []string
	CrashNode int
}

// NoteTraceback adds a note on one of count tracebacks. It claims no effect, since a correct program may log what it has caught.
func (r *Result) NoteTraceback(node int, cause string, count int) {
	name, cause := r.Trace.Nodes[node], fmt.Sprintf("%.200s", cause)
	note := fmt.Sprintf("%v has printed a traceback or panic on its standard error: %v", name, cause)
	if count > 1 {
		note = fmt.Sprintf("The nodes have printed %d tracebacks or panics on their standard error, such as this one of %v: %v", count, name, cause)
	}
	r.Notes = slices.Insert(r.Notes, 0, note)
}

// Run returns what there is to diagnose.
func (r *Result) Run() diagnosis.Run {
	return diagnosis.Run{Trace: r.Trace, EmptyIndex: r.Dialect.EmptyIndex(), Violation: r.Violation, Wait: r.Wait}
}
