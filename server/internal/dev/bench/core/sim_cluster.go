package main

import (
	"fmt"
	"time"

	"raftplay/core/check"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

const (
	electionMicrosMax = 30_000_000
	commandMicrosMax  = 10_000_000
	minuteMicros      = 60_000_000
	// recordBytesMax limits the recording, which then starts over. Its memory is allocated before the measurement, because real
	// recordings and frames do not copy earlier events to grow.
	recordBytesMax = 8 << 20
)

// put returns a small write to one of a thousand keys.
func put(n uint64) *sessionpb.Action {
	request := command(sim.Put(fmt.Appendf(nil, "key-%d", n%1000), fmt.Appendf(nil, "value-%d", n)))
	return &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: request}}}
}

// simCluster is a simulated cluster under load.
type simCluster struct {
	world    *sim.World
	puts     uint64
	recorder recorder
}

// configuration returns the page's configuration with the fastest network and disk, so that a command takes no ticks, as in
// rawCluster.
func configuration() *sessionpb.Config {
	cfg := sim.DefaultConfig()
	cfg.Network = &sessionpb.Network{LatencyMicros: sim.Limits().GetLatencyMicrosMin()}
	cfg.Disk = &sessionpb.Disk{}
	return cfg
}

// newSimCluster returns a cluster that has a leader. With observed, every event is checked, encoded and recorded.
func newSimCluster(observed bool) *simCluster {
	w := &simCluster{}
	var observers []sim.Observer
	if observed {
		checks := check.New(func(v *sessionpb.Violation) { w.world.Report(v) })
		w.recorder.bytes = make([]byte, 0, recordBytesMax+recordBytesMax/8)
		observers = []sim.Observer{checks, &w.recorder}
	}
	w.world = mustGet(sim.New(configuration(), observers...))
	if !w.world.RunWhile(electionMicrosMax, func() bool { return w.world.Leader() == 0 }) {
		failf("no leader after %d s", electionMicrosMax/1_000_000)
	}
	return w
}

// propose sends one put and waits for the response.
func (w *simCluster) propose() {
	w.puts++
	before := w.world.Counts().OperationsEnded
	mustGet(w.world.Act(put(w.puts)))
	deadline := w.world.Now() + commandMicrosMax
	if !w.world.RunWhile(deadline, func() bool { return w.world.Counts().OperationsEnded == before }) {
		failf("put %d had no answer", w.puts)
	}
}

// measure returns the messages per second.
func (w *simCluster) measure(length time.Duration) float64 {
	speed := messagesPerSecond(length, w.propose, func() uint64 { return w.world.Counts().MessagesSent })
	must(w.checkApplied())
	return speed
}

// checkApplied returns an error unless every put was applied without violations.
func (w *simCluster) checkApplied() error {
	if view, _ := w.world.Store(w.world.Leader()).PeerStatus(1); view.Applied < w.puts {
		return fmt.Errorf("%d puts, but only %d entries applied", w.puts, view.Applied)
	}
	if w.recorder.violations > 0 {
		return fmt.Errorf("the checks found %d violations", w.recorder.violations)
	}
	return nil
}

// recorder is an observer that encodes every event, as recordings and the page's frames do.
type recorder struct {
	bytes      []byte
	violations int
}

// Event implements sim.Observer.
func (r *recorder) Event(e *sessionpb.Event) {
	if len(r.bytes) > recordBytesMax {
		r.bytes = r.bytes[:0]
	}
	r.bytes = sessionpb.AppendFrameEvent(r.bytes, e)
	if e.GetViolation() != nil {
		r.violations++
	}
}

// idleMinute runs an idle cluster for a virtual minute.
func (w *simCluster) idleMinute() {
	w.world.RunUntil(w.world.Now() + minuteMicros)
}
