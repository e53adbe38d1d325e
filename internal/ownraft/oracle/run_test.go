package oracle

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

// run is a test with its truth.
type run struct {
	*trace.Trace
	diagnosis.Diagnosis
	options testraft.Options
	// emptyIndex is the program's true index of an empty log.
	emptyIndex int
	// states has each node's true states, and messages what each message truly was.
	states   [][]state
	messages map[*trace.Message]testraft.Message
	// responses has what the nodes have truly decided to answer, without what they have passed on.
	responses []response
	warnings  []string
	// The test has waited from one event to another, for the connected nodes.
	waitFrom, waitTo           int
	connected                  []int
	waitEnded, electionTimeout time.Duration
}

type response struct {
	testraft.Response
	node int
}

// state begins before the event with this number.
type state struct {
	testraft.State
	seq int
}

func newRun(size int, options testraft.Options) *run {
	return &run{options: options, states: make([][]state, size), messages: map[*trace.Message]testraft.Message{}}
}

func (r *run) stepped(node int, n *testraft.Node, seq int) {
	if n == nil {
		return
	}
	now := n.State()
	if states := r.states[node]; len(states) > 0 {
		before := states[len(states)-1]
		sameLog := before.Base == now.Base && len(before.Log) == len(now.Log) && (len(now.Log) == 0 || &before.Log[0] == &now.Log[0])
		if sameLog && before.Term == now.Term && before.Vote == now.Vote && before.Commit == now.Commit && before.Leads == now.Leads {
			return
		}
	}
	r.states[node] = append(r.states[node], state{now, seq})
}

// optionsOf plants a mistake in Figure 2 for even seeds, and in another correct variant for odd ones.
func optionsOf(mistake testraft.Mistake, seed uint64) testraft.Options {
	options := testraft.Options{}
	if seed%2 == 1 || mistake == "" {
		options = testraft.Variant(seed)
	}
	options.Mistake = mistake
	return options
}

func runTest(mistake testraft.Mistake, seed uint64) (*run, error) {
	config := tester.Config{Seed: seed, Faults: tester.DefaultFaults}
	for i := range []int{5, 3, 5, 4}[seed/2%4] {
		config.Nodes = append(config.Nodes, fmt.Sprint("n", i))
	}
	if mistake == testraft.PersistsNothing || seed%7 == 6 {
		config.Faults |= tester.Kill | tester.Pause
	}
	config.NoClients = seed%11 == 10
	options, dialect := optionsOf(mistake, seed), testraft.Dialects[seed/2%uint64(len(testraft.Dialects))]
	// If votes and appends number an empty log differently, only correct campaigns show how the votes number the other logs.
	if mistake == testraft.UnderstatesLog {
		dialect.EmptyVoteIndex = dialect.EmptyIndex
	}
	options.ElectionTimeout = []time.Duration{150, 150, 300, 75, 2000}[seed%5] * time.Millisecond
	return runConfig(config, options, dialect)
}

func runConfig(config tester.Config, options testraft.Options, dialect testraft.Dialect) (*run, error) {
	r, cluster := newRun(len(config.Nodes), options), testraft.NewCluster(len(config.Nodes), config.Seed, options, dialect)
	r.emptyIndex, r.electionTimeout = dialect.EmptyIndex, options.ElectionTimeout
	var writing *testraft.Message
	events := 0
	cluster.Writing = func(line testraft.Line) {
		if writing = line.Message; line.Response != nil {
			r.responses = append(r.responses, response{*line.Response, line.Node})
		}
	}
	cluster.Stepped = func(node int) { r.stepped(node, cluster.Programs[node].Node(), events) }
	config.Observe = func(e trace.Event) {
		if events++; e.Kind == trace.Sent && writing != nil {
			r.messages[e.Message] = *writing
		}
	}
	test := tester.New(config, cluster)
	if err := cluster.Run(test); err != nil {
		return nil, err
	}
	result := test.Finish()
	r.warnings = result.Warnings
	if r.Trace = result.Trace; result.Wait != nil {
		r.waitFrom, r.waitTo = r.at(result.Wait.Began), result.Wait.To
		r.connected, r.waitEnded = result.Wait.Connected, result.Wait.Ended
	}
	r.Diagnosis = diagnosis.Diagnose(result.Run())
	return r, nil
}

func runLab(mistake testraft.Mistake, seed uint64) (*run, error) {
	options := optionsOf(mistake, seed)
	if seed%2 == 1 {
		options.Habits = testraft.Habits{HidesNoOps: seed&2 > 0, RepeatsSnapshot: seed&4 > 0, RejectsCompacted: seed&8 > 0, RejectsOvertaken: seed&16 > 0}
		// The count of hidden entries would go wrong as well, which is a second mistake.
		options.HidesNoOps = options.HidesNoOps && mistake != testraft.AppliesTwice
		// A leader that backs up would send such a node only short appends, for ever.
		options.RejectsOvertaken = options.RejectsOvertaken && options.BatchMax == 0
	} else {
		options.FastBackup, options.SnapshotEvery, options.BatchMax = true, int(seed&2)*5, int(seed&4)/4
	}
	// In a lab, every call gets its reply.
	options.SilentHeartbeats, options.OwnTermAnswers = false, true
	lab := testraft.NewLab(seed, options)
	r, checker := newRun(len(lab.Nodes), options), rules.NewFor(&lab.Trace, 0)
	r.Trace, r.electionTimeout = &lab.Trace, testraft.LabElectionTimeout
	lab.Stepped = func(node int) { r.stepped(node, lab.Nodes[node], len(lab.Trace.Events)) }
	lab.Observe = func(e trace.Event, truth testraft.Message) {
		if checker.Event(e); e.Kind == trace.Sent {
			r.messages[e.Message] = truth
		}
	}
	found := func() bool { return checker.Violation() != nil }
	lab.Disturb(found)
	r.waitFrom = len(r.Events)
	lab.Agree(found)
	r.waitTo = len(r.Events) - 1
	r.Diagnosis = diagnosis.Diagnose(diagnosis.Run{Trace: r.Trace, Violation: checker.Violation()})
	return r, nil
}

// during returns a node's states from one event to another.
func (r *run) during(node, from, to int) []state {
	states := r.states[node]
	after := func(seq int) int {
		i, _ := slices.BinarySearchFunc(states, seq+1, func(s state, seq int) int { return s.seq - seq })
		return i
	}
	return states[max(0, after(from)-1):after(to)]
}

// was reports whether something was ever true of a node up to an event. A thread may show a state long after it has ended.
func (r *run) was(node, seq int, is func(state) bool) bool {
	return slices.ContainsFunc(r.during(node, 0, seq), is)
}

// happened reports whether a message from one event to another was truly like this.
func (r *run) happened(kind trace.EventKind, from, to int, is func(testraft.Message) bool) bool {
	return r.count(kind, from, to, is) > 0
}

func (r *run) count(kind trace.EventKind, from, to int, is func(testraft.Message) bool) (count int) {
	for _, e := range r.Events[from : to+1] {
		if truth, isRaft := r.messages[e.Message]; e.Kind == kind && isRaft && is(truth) {
			count++
		}
	}
	return count
}

// at returns the first event of a time or later.
func (r *run) at(when time.Duration) int {
	i, _ := slices.BinarySearchFunc(r.Events, when, func(e trace.Event, when time.Duration) int { return int(e.At - when) })
	return min(i, len(r.Events)-1)
}

func has(s testraft.State, p trace.Position) bool {
	i := p.Index - s.Base.Index - 1
	return i < 0 || i < len(s.Log) && s.Log[i].Term == p.Term
}

func lastOf(s testraft.State) trace.Position {
	if len(s.Log) == 0 {
		return s.Base
	}
	return trace.Position{Index: s.Base.Index + len(s.Log), Term: s.Log[len(s.Log)-1].Term}
}

func endOf(m testraft.Message) trace.Position {
	rpc := m.RPC()
	return rpc.End()
}
