// Package tracer repeats a run, and measures what runs in its steps. That needs the instrumented build; see wasm/code/instrument.
//
// Here, a step includes the actions that follow it, because their events have its number. Step 0 is the start of the world.
package tracer

import (
	"raftplay/core/check"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/session"
	"raftplay/core/sim"
	"raftplay/core/store"
	"raftplay/wasm/code/probe"
)

// Tracer stands between two steps of a run. To go back, it repeats the run from its start.
type Tracer struct {
	run *sessionpb.Run
	// copy is nil before step 0.
	copy *session.Copy
	// isObserving is set while the copy builds events.
	isObserving bool
	// turns and events are those of the step that is traced, and origins those of its messages, by id.
	turns   []Turn
	events  []Event
	origins map[uint64]*probe.Origin
}

// Step is what ran in a step. Positions are those of the trace.
type Step struct {
	probe.Trace
	// Turns has the step itself, and then each action.
	Turns  []Turn
	Events []Event
}

// Turn is a step of the world, or an action.
type Turn struct {
	Position int
	Micros   int64
}

// Event is an event of a step, without violations.
type Event struct {
	*sessionpb.Event
	Position, Turn int
	// Origin is set for a message that is sent, if it is known where that was made.
	Origin *probe.Origin
}

// Load sets the run, which a session must have accepted. The tracer stays where it is if that has the same past.
func (t *Tracer) Load(run *sessionpb.Run) {
	if t.run = run; t.copy != nil && !t.copy.Follow(run) {
		t.copy = nil
	}
}

// NextStep returns the first step that the tracer can reach without going back.
func (t *Tracer) NextStep() uint64 {
	if t.copy == nil {
		return 0
	}
	return t.copy.World().Steps() + 1
}

// SkipTo goes to just before a step, or as far as the run goes. It builds no events on the way.
func (t *Tracer) SkipTo(step uint64) {
	if step < t.NextStep() {
		t.copy = nil
	}
	if step == 0 {
		return
	}
	if t.copy == nil {
		t.start()
	}
	for next, _, ok := t.copy.Due(); ok && next < step; next, _, ok = t.copy.Due() {
		if t.isObserving {
			t.copy.World().Observe()
			t.isObserving = false
		}
		t.playTurn(next)
	}
	if !t.isObserving {
		t.copy.World().Observe(t)
		t.isObserving = true
	}
}

func (t *Tracer) start() {
	probe.BeginStep(0)
	started, err := session.NewCopy(t.run, t)
	if err != nil {
		panic(err) // A session has started the same run.
	}
	t.copy, t.isObserving = started, true
}

func (t *Tracer) playTurn(step uint64) {
	if step == t.NextStep() {
		probe.BeginStep(step)
	}
	t.copy.Next()
}

// Trace returns what runs in a step. It has no turns if the run ends before. The result is valid until the next call.
func (t *Tracer) Trace(step uint64) Step {
	t.SkipTo(step)
	t.turns, t.events, t.origins = nil, nil, map[uint64]*probe.Origin{}
	probe.Start()
	if step == 0 {
		t.turns = append(t.turns, Turn{})
		t.start()
	}
	for next, micros, ok := t.copy.Due(); ok && next == step; next, micros, ok = t.copy.Due() {
		t.turns = append(t.turns, Turn{Position: probe.Position(), Micros: micros})
		t.playTurn(step)
	}
	trace := probe.Stop()
	for i, e := range t.events {
		t.events[i].Position = trace.Emitted[e.Event]
	}
	return Step{Trace: trace, Turns: t.turns, Events: t.events}
}

// Event implements sim.Observer.
func (t *Tracer) Event(e *sessionpb.Event) {
	if probe.On && e.GetViolation() == nil {
		origin := t.origins[e.GetMessageSent().GetMessage().GetId()]
		t.events = append(t.events, Event{Event: e, Turn: len(t.turns) - 1, Origin: origin})
	}
}

// Sending implements sim.MessageObserver. The message is about to get the next id.
func (t *Tracer) Sending(m *store.Message) {
	if !probe.On || t.copy == nil {
		return
	}
	var message any = m.Extra
	if m.Raft != nil {
		message = m.Raft
	}
	if origin, ok := probe.OriginOf(message); ok {
		t.origins[t.copy.World().Counts().MessagesSent+1] = &origin
	}
}

// Search describes the steps in which a line or a function runs.
type Search struct {
	// Words are those of its probes.
	Words []uint32
	// StoreID is 0 for any store.
	StoreID uint64
	// FromStep, ThroughStep and UntilMicros limit the search.
	FromStep, ThroughStep uint64
	UntilMicros           int64
	// WantsLast asks for the last such step, instead of the first.
	WantsLast bool
}

// Find returns a step in which the line runs, and the time of the last step that it has searched.
func (t *Tracer) Find(s Search) (step uint64, isFound bool, reachedMicros int64) {
	for at := s.FromStep; at <= s.ThroughStep && (s.WantsLast || !isFound); at++ {
		traced := t.Trace(at)
		if len(traced.Turns) == 0 || traced.Turns[0].Micros > s.UntilMicros {
			break
		}
		reachedMicros = traced.Turns[0].Micros
		if traced.Ran(s.Words, s.StoreID) {
			step, isFound = at, true
		}
	}
	return step, isFound, reachedMicros
}

// Hash plays a run up to its position with all checks and all probes, and returns its hash.
func Hash(run *sessionpb.Run) (string, error) {
	defer probe.Stop()
	probe.Start()
	var player *sim.Player
	checks := check.New(func(v *sessionpb.Violation) { player.World.Report(v) })
	hasher := sim.NewHasher()
	player, err := sim.NewPlayer(run, checks, hasher)
	for more := true; err == nil && more; {
		probe.Start()
		more, err = player.Next()
	}
	if err != nil {
		return "", err
	}
	return hasher.Sum(player.World), nil
}
