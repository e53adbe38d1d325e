// Package journal turns what the probe has recorded in one test, and what the test has printed, into a trace.
package journal

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/gobjson"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/trace"
)

// Service is how the course's test treats snapshots.
type Service struct {
	// AsksToInstall is set if it takes a snapshot only when CondInstallSnapshot agrees.
	AsksToInstall bool
	// LoadsSnapshot is set if it begins with the saved snapshot, which has its index first. The one of 2021 does not, and skips commands
	// that a snapshot has overtaken.
	LoadsSnapshot bool
}

// Exit is how a test's process has ended.
type Exit struct {
	// Failure is a sentence, and empty after a pass. It stands in if the test has given no reason of its own.
	Failure string
	// Forced is set if the test did not end by itself.
	Forced bool
}

// Run is one run of a test.
type Run struct {
	// Trace is not decoded. Whole is set unless a limit has cut it short.
	Trace *trace.Trace
	Whole bool
	// Duration is the time until the test gave up or ended.
	Duration time.Duration
	// Said is why it has failed.
	Said    string
	Skipped bool
	// Crash is the first panic, or else the first data race, as Go has printed it.
	Crash []string
	// Exited is a sentence on the first server whose process has ended by itself. LastLines were printed before that, or before a panic.
	Exited    string
	LastLines []string
	// Stacks has, by node, the goroutines of its process when a call last took too long.
	Stacks map[int]Stacks
	Notes  []string
}

// Stacks are the goroutines of a server's process, as Go prints them.
type Stacks struct {
	Text string
	// Raft is the address of the server's Raft, or 0 until Make has returned. Alone is set if the process has no other server.
	Raft  int64
	Alone bool
}

// reader collects events. It numbers them at the end, when it knows which are true.
type reader struct {
	Run
	statesRead int
	service    Service
	events     trace.Trace
	// nanos is the last reading of the clock, and now the time since the first.
	nanos int64
	now   time.Duration
	// closed is set once the servers' doings no longer count.
	closed bool

	servers
	network
	output
	decoder gobjson.Decoder
}

// Read reads the journal of a test that has ended.
func Read(journal Journal, service Service, exit Exit) (*Run, error) {
	r := &reader{Run: Run{Trace: &trace.Trace{Lab: true}, Whole: true, Stacks: map[int]Stacks{}}, service: service, servers: newServers(), network: newNetwork()}
	if err := journal.scan(r.record, r); err != nil {
		return nil, err
	}
	r.line(string(r.partial))
	r.finish(exit)
	run := r.Run // The rest of the reader can be freed.
	return &run, nil
}

func (r *reader) add(e trace.Event) {
	e.At = r.now
	r.events.Add(e)
}

func (r *reader) note(sentence string) {
	if !slices.Contains(r.Notes, sentence) {
		r.Notes = append(r.Notes, sentence)
	}
}

func (r *reader) record(record probe.Record) {
	// Records are written a little after they have read the clock. A long step back means that it was set.
	if step := time.Duration(record.Nanos - cmp.Or(r.nanos, record.Nanos)); step >= 0 || step < -time.Second {
		r.nanos, r.now = record.Nanos, r.now+max(0, step)
	}
	switch kind := record.Kind; {
	case !r.closed && (kind == probe.Full || r.bodyBytes > probe.BytesMax):
		r.closed, r.Whole = true, false
		r.note(fmt.Sprintf("The test has sent too much to record, so only its first %v s were checked.", int(r.now.Seconds())))
	case kind == probe.Finished:
		r.closed = true
	case kind == probe.Overdue, kind == probe.OverdueDone, kind == probe.Goroutines:
		r.overdueRecord(record)
	case kind == probe.Making && r.closed && r.Whole:
		r.Whole = false
		r.note("The test has started several clusters, and only the first was checked.")
	case r.closed:
	case kind >= probe.Making:
		r.serverRecord(record)
	default:
		r.networkRecord(record)
	}
}

func (r *reader) finish(exit Exit) {
	events := r.events.Events
	if r.Duration = r.now; exit.Failure != "" {
		reason := r.reason(exit)
		r.Said, r.Duration = reason.text, reason.at
		events = events[:after(events, reason.at)]
		r.noteZombies()
	}
	for _, call := range r.stuck() {
		events = slices.Insert(events, after(events, call.At), call)
	}
	// The trace takes the place of the events, as it is never longer.
	r.Trace.Events = events[:0]
	var cut []trace.Link
	for _, e := range events {
		switch {
		case e.Kind == withdrawn, e.Kind == trace.Partitioned && slices.Equal(e.Cut, cut):
			continue
		case e.Kind == trace.Partitioned:
			cut = e.Cut
		case e.Kind == trace.Sent:
			e.Message.Seq = len(r.Trace.Events)
		}
		r.Trace.Add(e)
	}
	if exit.Failure != "" {
		r.Trace.Add(trace.Event{Kind: trace.GaveUp, At: r.Duration, Node: trace.None, Text: r.Said})
	}
}

// withdrawn is the kind of an event that is left out of the trace.
const withdrawn trace.EventKind = 0

// after returns the position of the first event after a time.
func after(events []trace.Event, at time.Duration) int {
	i, _ := slices.BinarySearchFunc(events, at+1, func(e trace.Event, at time.Duration) int { return cmp.Compare(e.At, at) })
	return i
}
