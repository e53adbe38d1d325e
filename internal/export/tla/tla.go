// Package tla writes what raft does as traces for etcd's own specification of it, Traceetcdraft.tla in etcd-io/raft.
package tla

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"go.etcd.io/raft/v3"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Available is whether this program is built with the tag with_tla. Otherwise raft reports nothing.
const Available = raft.StateTraceDeployed

// Tracer writes one trace for each region. It is a sim.RaftTracer.
type Tracer struct {
	open    func(regionID uint64) (io.Writer, error)
	regions map[uint64]*trace
	err     error
}

// New returns a tracer that gets the output of each region from open.
func New(open func(regionID uint64) (io.Writer, error)) *Tracer {
	return &Tracer{open: open, regions: map[uint64]*trace{}}
}

// Event implements sim.Observer.
func (t *Tracer) Event(*sessionpb.Event) {}

// TraceRaft writes a transition of raft.
func (t *Tracer) TraceRaft(regionID uint64, e *raft.TracingEvent) {
	if t.err != nil {
		return
	}
	of := t.regions[regionID]
	if of == nil {
		out, err := t.open(regionID)
		if err != nil {
			t.err = err
			return
		}
		of = &trace{out: bufio.NewWriter(out), started: map[string]bool{}, restarting: map[string]bool{}}
		t.regions[regionID] = of
	}
	t.err = of.add(e)
}

// Close writes the rest and returns the first error.
func (t *Tracer) Close() error {
	for _, of := range t.regions {
		t.err = errors.Join(t.err, of.out.Flush())
	}
	return t.err
}

// trace is the trace of one region.
type trace struct {
	out   *bufio.Writer
	lines int
	// started has the peers that have been running, by ID, and restarting those that are about to run again.
	started, restarting map[string]bool
}

// line is what the specification reads. validate.sh sorts the lines by the third field between colons, which is the time.
type line struct {
	Tag   string                     `json:"tag"`
	Time  string                     `json:"ts"`
	Event map[string]json.RawMessage `json:"event"`
}

// add writes an event. A peer that restarts reports InitState before it has read its state, then its configuration, and then that it
// is a follower. The specification knows a restart as a single InitState with everything that was read.
func (t *trace) add(e *raft.TracingEvent) error {
	text, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("encode an event of raft: %w", err)
	}
	event := map[string]json.RawMessage{}
	if err := json.Unmarshal(text, &event); err != nil {
		return fmt.Errorf("decode an event of raft: %w", err)
	}
	peer := string(event["nid"])
	switch name := string(event["name"]); {
	case name == `"InitState"` && t.started[peer]:
		t.restarting[peer] = true
		return nil
	case t.restarting[peer] && name != `"BecomeFollower"`:
		return nil
	case t.restarting[peer]:
		event["name"] = json.RawMessage(`"InitState"`)
		delete(t.restarting, peer)
	}
	t.started[peer] = true
	t.lines++
	return json.NewEncoder(t.out).Encode(line{"trace", fmt.Sprintf("%09d", t.lines), event})
}
