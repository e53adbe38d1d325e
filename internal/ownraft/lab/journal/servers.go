package journal

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftplay/internal/ownraft/gobjson"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/trace"
)

// NodesMax is the size of the largest cluster that is recorded.
const NodesMax = 64

// incarnation is a server from one Make until its crash. Its goroutines may go on after that, but they are no longer the server.
type incarnation struct {
	node          int
	process       int64
	made, crashed bool
	// raft is the address of what Make has returned.
	raft int64
	// connected has an element for each receiver.
	connected []bool
	// checksum is that of what it has last saved, at savedNanos.
	checksum, savedNanos int64
	// offered is the last snapshot on its apply channel, and restored the index of the last that its service has taken.
	offered  trace.Item
	restored int
}

func (i *incarnation) alive() bool { return i != nil && !i.crashed }

// object is a Raft, an apply channel, a persister or a labrpc server.
type object struct{ process, id int64 }

type servers struct {
	// current has the last incarnation of each node.
	current []*incarnation
	owners  map[object]*incarnation
	overdue []overdueCall
	// returned has the overdue calls that did return, by when they were made.
	returned map[int64]bool
	// zombie is the last incarnation that has applied something after its successor had started, and zombieAt when.
	zombie   *incarnation
	zombieAt time.Duration
}

type overdueCall struct {
	trace.Event
	server *incarnation
	nanos  int64
}

func newServers() servers {
	return servers{owners: map[object]*incarnation{}, returned: map[int64]bool{}}
}

func (r *reader) serverRecord(record probe.Record) {
	if record.Kind == probe.Making {
		r.start(record)
		return
	}
	s := r.owners[object{record.Process, record.ID}]
	if !s.alive() {
		if s != nil && s != r.current[s.node] && (record.Kind == probe.Applied || record.Kind == probe.Offered) {
			r.zombie, r.zombieAt = s, r.now
		}
		return
	}
	index, term := int(record.A), int(record.B)
	add := func(kind trace.EventKind, item trace.Item) { r.add(trace.Event{Kind: kind, Node: s.node, Item: &item}) }
	switch record.Kind {
	case probe.Made:
		r.owners[object{record.Process, record.A}], s.made = s, true
		s.raft = record.A
	case probe.Proposed:
		r.partition = trace.None
		add(trace.Proposed, trace.Item{Index: index, Term: term, Command: command(record.Data), Unsaved: s.savedNanos < record.C})
	case probe.Reported:
		add(trace.Reported, trace.Item{Index: trace.None, Term: term, Leads: record.A != 0})
	case probe.Applied:
		if r.service.LoadsSnapshot || s.restored == 0 || index > s.restored {
			add(trace.Applied, trace.Item{Index: index, Term: trace.None, Command: command(record.Data)})
		}
	case probe.Offered, probe.Installed:
		if record.Kind == probe.Offered {
			s.offered = trace.Item{Index: index, Term: term}
		}
		if r.service.AsksToInstall == (record.Kind == probe.Installed) {
			s.restored = s.offered.Index
			add(trace.Restored, s.offered)
		}
	case probe.Compacted:
		add(trace.Compacted, trace.Item{Index: index, Term: trace.None})
	case probe.Saved:
		if record.A != s.checksum {
			s.checksum, s.savedNanos = record.A, max(s.savedNanos, record.Nanos)
			r.add(trace.Event{Kind: trace.Saved, Node: s.node, Item: r.savedItem(record.Data)})
		}
	}
}

// command returns a command as messages have it.
func command(data []byte) string {
	var text string
	if bytes.HasPrefix(data, []byte(`"`)) && json.Unmarshal(data, &text) == nil {
		return gobjson.String(text)
	}
	return string(data)
}

func (r *reader) start(record probe.Record) {
	ends := strings.Split(record.Name, "\n")
	if r.current == nil && len(ends) <= NodesMax {
		r.current = make([]*incarnation, len(ends))
		for node := range ends {
			r.Trace.Nodes = append(r.Trace.Nodes, fmt.Sprint("S", node))
		}
	}
	s := &incarnation{node: int(record.A), process: record.Process, connected: make([]bool, len(ends))}
	if len(ends) != len(r.current) || s.node < 0 || s.node >= len(ends) {
		r.closed, r.Whole = true, false
		r.note("The test has too many servers, or changes their number. Nothing was checked from there on.")
		return
	}
	if r.current[s.node] != nil {
		r.crash(s.node)
		begins := &trace.Item{Term: trace.None}
		if len(record.Data) > 0 && (!r.service.LoadsSnapshot || gob.NewDecoder(bytes.NewReader(record.Data)).Decode(&begins.Index) != nil) {
			begins = nil
		}
		r.add(trace.Event{Kind: trace.Restarted, Node: s.node, Item: begins})
	}
	r.partition = trace.None
	r.current[s.node], r.owners[object{s.process, record.ID}], r.owners[object{s.process, record.B}] = s, s, s
	for to, name := range ends {
		r.ends[name] = end{s, to}
	}
}

func (r *reader) crash(node int) {
	if s := r.current[node]; s.alive() {
		s.crashed = true
		r.add(trace.Event{Kind: trace.Killed, Node: node})
	}
}

// exited takes a record in which the test has missed a server. If that is a process of its own, it has ended.
func (r *reader) exited(s *incarnation, record probe.Record) {
	if !s.alive() || s.process == record.Process {
		return
	}
	if r.crash(s.node); r.Exited == "" {
		r.Exited = fmt.Sprintf("The process of %s had ended by itself after %v s, as it does after log.Fatal, os.Exit or a panic.", r.Trace.Nodes[s.node], r.now.Round(100*time.Millisecond).Seconds())
		r.keepLastLines()
	}
}

func (r *reader) overdueRecord(record probe.Record) {
	switch s := r.owners[object{record.Process, record.ID}]; {
	case record.Kind == probe.Goroutines:
		text := string(record.Data)
		inProcess := slices.DeleteFunc(slices.Clone(r.current), func(s *incarnation) bool { return s == nil || s.process != record.Process })
		for _, s := range inProcess {
			r.Stacks[s.node] = Stacks{Text: text, Raft: s.raft, Alone: len(inProcess) == 1}
		}
	case record.Kind == probe.OverdueDone:
		r.returned[record.A] = true
	case s != nil:
		called := trace.Event{Kind: trace.Stuck, At: max(0, r.now-time.Duration(r.nanos-record.A)), Node: s.node, Text: record.Name}
		r.overdue = append(r.overdue, overdueCall{called, s, record.A})
	}
}

// stuck returns the calls that have never returned. Nobody waits for the snapshots of a crashed server.
func (r *reader) stuck() (calls []trace.Event) {
	for _, call := range r.overdue {
		if r.Whole && !r.returned[call.nanos] && call.At <= r.Duration && (call.server.alive() || !strings.HasSuffix(call.Text, "Snapshot")) {
			calls = append(calls, call.Event)
		}
	}
	return calls
}

// noteZombies explains a failure that the trace cannot. Until 2024, the test keeps one applied index for all incarnations of a server.
func (r *reader) noteZombies() {
	if r.zombie != nil && r.Duration-r.zombieAt < time.Second && strings.Contains(r.Said, "apply") {
		r.note(fmt.Sprintf("After %s had restarted, a goroutine from before its crash still sent on applyCh. The test may have taken that for the new server.",
			r.Trace.Nodes[r.zombie.node]))
	}
}
