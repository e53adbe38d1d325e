package sim_test

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/testing/skip"
)

// replayedState is the state that a run's events add up to. It must equal the keyframe, except for what events do not report.
type replayedState struct {
	cluster    event.Cluster
	messages   map[uint64]*sessionpb.Message
	operations map[uint64]*sessionpb.Operation
	ended      []uint64
	config     *sessionpb.Config
	violated   []string
	clocks     map[uint64]*replayedClock
	kinds      map[string]int // of events
}

func newReplayedState() *replayedState {
	return &replayedState{
		messages: map[uint64]*sessionpb.Message{}, operations: map[uint64]*sessionpb.Operation{}, kinds: map[string]int{},
		clocks: map[uint64]*replayedClock{},
	}
}

func (f *replayedState) Event(e *sessionpb.Event) {
	f.kinds[fmt.Sprintf("%T", e.Body)]++
	switch b := e.Body.(type) {
	case *sessionpb.Event_RunStarted:
		f.config = proto.Clone(b.RunStarted.Config).(*sessionpb.Config)
		for _, s := range b.RunStarted.Stores {
			f.cluster.SetStore(s)
		}
		for _, own := range f.config.Clocks {
			f.clocks[own.StoreId] = &replayedClock{rate: int64(own.Clock.RatePpm)}
		}
	case *sessionpb.Event_MessageSent:
		f.messages[b.MessageSent.Message.Id] = b.MessageSent.Message
	case *sessionpb.Event_MessageDelivered:
		delete(f.messages, b.MessageDelivered.Id)
	case *sessionpb.Event_MessageLost:
		delete(f.messages, b.MessageLost.Id)
	case *sessionpb.Event_MessageHeld:
		f.message(b.MessageHeld.Id).Held = b.MessageHeld.Reason
	case *sessionpb.Event_MessageRescheduled:
		m := f.message(b.MessageRescheduled.Id)
		m.Held, m.DueMicros = sessionpb.HoldReason_HOLD_REASON_UNSPECIFIED, b.MessageRescheduled.DueMicros
	case *sessionpb.Event_OperationStarted:
		f.operations[b.OperationStarted.Operation.Id] = b.OperationStarted.Operation
	case *sessionpb.Event_OperationSent:
		op := proto.Clone(f.operations[b.OperationSent.Id]).(*sessionpb.Operation)
		op.ToStore = b.OperationSent.ToStore
		f.operations[b.OperationSent.Id] = op
	case *sessionpb.Event_OperationEnded:
		op := proto.Clone(f.operations[b.OperationEnded.Id]).(*sessionpb.Operation)
		op.Response, op.EndedMicros = b.OperationEnded.Response, e.TimeMicros
		f.operations[op.Id] = op
		if f.ended = append(f.ended, op.Id); len(f.ended) > 100 {
			delete(f.operations, f.ended[0])
			f.ended = f.ended[1:]
		}
	case *sessionpb.Event_SettingsChanged:
		now := b.SettingsChanged
		f.config.Network, f.config.Links, f.config.Filters = now.Network, now.Links, now.Filters
		f.config.Disk, f.config.Disks, f.config.Workloads = now.Disk, now.Disks, now.Workloads
	default:
		if !f.applyFault(e) {
			f.cluster.Apply(e)
		}
	}
}

// message returns a message in flight to change: a copy, because the event keeps its own.
func (f *replayedState) message(id uint64) *sessionpb.Message {
	m := proto.Clone(f.messages[id]).(*sessionpb.Message)
	f.messages[id] = m
	return m
}

// difference returns the first difference from a keyframe, or "".
func (f *replayedState) difference(k *sessionpb.Keyframe) string {
	if f.cluster.Unmatched > 0 {
		return "an event is about a peer or a write that does not exist"
	}
	if !proto.Equal(f.config, k.Config) {
		return fmt.Sprintf("configuration %v, want %v", f.config, k.Config)
	}
	if !slices.Equal(f.violated, k.ViolatedAssumptions) {
		return fmt.Sprintf("violated assumptions %q, want %q", f.violated, k.ViolatedAssumptions)
	}
	if len(f.messages) != len(k.Messages) || len(f.operations) != len(k.Operations) {
		return fmt.Sprintf("%d messages and %d operations, want %d and %d",
			len(f.messages), len(f.operations), len(k.Messages), len(k.Operations))
	}
	for _, m := range k.Messages {
		if !proto.Equal(m, f.messages[m.Id]) {
			return fmt.Sprintf("message %v, want %v", f.messages[m.Id], m)
		}
	}
	for _, op := range k.Operations {
		if !proto.Equal(op, f.operations[op.Id]) {
			return fmt.Sprintf("operation %v, want %v", f.operations[op.Id], op)
		}
	}
	for i, want := range k.Stores {
		got, want := event.WithoutUnreportedState(f.cluster.Stores[i]), event.WithoutUnreportedState(want)
		got.LocalMicros = f.clocks[want.Id].localTime(k.TimeMicros)
		if !proto.Equal(got, want) {
			return fmt.Sprintf("S%d is\n%v\nwant\n%v", want.Id, got, want)
		}
	}
	return ""
}

func TestEventsAddUpToTheKeyframe(t *testing.T) {
	for seed := uint64(20); seed < 20+seedsOf(5); seed++ {
		compareWithKeyframes(t, fmt.Sprintf("exercise %d", seed), generate.Busy.Run(seed))
	}
}

// compareWithKeyframes plays a run and compares what its events add up to with keyframes on the way. It returns the number of
// events of each kind.
func compareWithKeyframes(t *testing.T, name string, run *sessionpb.Run) map[string]int {
	t.Helper()
	f := newReplayedState()
	p, err := sim.NewPlayer(run, f)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	for i := 0; ; i++ {
		more, err := p.Next()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if i%17 == 0 || !more {
			if what := f.difference(p.World.Keyframe()); what != "" {
				t.Fatalf("%s after step %d: %s", name, p.World.Steps(), what)
			}
		}
		if !more {
			return f.kinds
		}
	}
}

func TestKeyframeIsTheSameWithAndWithoutObservers(t *testing.T) {
	compareWithUnobserved(t, generate.Busy.Run(9))
}

func compareWithUnobserved(t *testing.T, run *sessionpb.Run) {
	t.Helper()
	observed, err := sim.Play(run, &recording{})
	if err != nil {
		t.Fatal(err)
	}
	unobserved, err := sim.Play(run)
	if err != nil {
		t.Fatal(err)
	}
	unobserved.SetSeq(observed.Seq())
	if a, b := observed.Keyframe(), unobserved.Keyframe(); !proto.Equal(a, b) {
		t.Errorf("observed\n%v\nunobserved\n%v", a, b)
	}
}

// seedsOf is how many seeds a long test takes: a few where it is only to be short.
func seedsOf(all uint64) uint64 {
	if testing.Short() {
		return min(all, 2)
	}
	return all
}

func TestEventsOfRegionRunsReplayToTheKeyframe(t *testing.T) {
	skip.Long(t)
	for seed := range seedsOf(10) {
		compareWithKeyframes(t, fmt.Sprintf("region run %d", seed), generate.Regions.Run(seed))
	}
}

func TestKeyframeOfRegionRunsIsTheSameWithAndWithoutObservers(t *testing.T) {
	for seed := uint64(10); seed < 20; seed++ {
		compareWithUnobserved(t, generate.Regions.Run(seed))
	}
}
