package gateway

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/testing/skip"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func cloneObserved(s *rpcpb.ObservedEvent) *rpcpb.ObservedEvent {
	return proto.Clone(s).(*rpcpb.ObservedEvent)
}

// simCluster is a simulated cluster whose stores report their events to a merger, each with its own clock and delay. The
// merged state can be compared with the simulated one.
type simCluster struct {
	p      *mergerTest
	chance *rand.Rand
	skew   map[uint64]int64
	from   map[uint64]uint64 // sender, by message
	now    int64
	// unreceived holds events that the merger has not received yet.
	unreceived     map[uint64][]*rpcpb.ObservedEvent
	receivedMicros map[uint64]int64 // when events of a store were last received
}

func (s *simCluster) Event(e *sessionpb.Event) {
	e = proto.Clone(e).(*sessionpb.Event)
	s.now = e.TimeMicros
	for _, id := range slices.Sorted(maps.Keys(s.unreceived)) {
		if late := s.now - s.receivedMicros[id]; late > 20*ms && s.chance.IntN(3) == 0 || late > 100*ms {
			s.deliver(id, s.unreceived[id])
		}
	}
	switch b := e.Body.(type) {
	case *sessionpb.Event_RunStarted:
		for _, state := range b.RunStarted.Stores {
			s.addStore(state)
		}
		return
	case *sessionpb.Event_StoreAdded:
		s.addStore(b.StoreAdded.Store)
		return
	case *sessionpb.Event_MessageSent:
		s.from[b.MessageSent.Message.Id] = e.StoreId
	}
	if e.StoreId == 0 {
		return
	}
	observed := observedAt(e.TimeMicros+s.skew[e.StoreId], e)
	id := uint64(0)
	switch b := e.Body.(type) {
	case *sessionpb.Event_MessageDelivered:
		id = b.MessageDelivered.Id
	case *sessionpb.Event_MessageLost:
		id = b.MessageLost.Id
	case *sessionpb.Event_OperationStarted, *sessionpb.Event_OperationEnded:
		return // The simulation's clients report these, not its stores.
	}
	if id != 0 {
		observed.FromStore, observed.FromIncarnation = s.from[id], 1
	}
	s.unreceived[e.StoreId] = append(s.unreceived[e.StoreId], observed)
}

func (s *simCluster) addStore(state *sessionpb.StoreState) {
	id := state.Id
	s.skew[id] = (s.chance.Int64N(2_000) - 1_000) * 86_400 * ms
	s.unreceived[id] = nil
	s.p.m.addStore(id)
	s.p.connect(id, 1, s.now)
	observed := stateReported(id, s.now+s.skew[id], 0)
	observed.Event.GetStoreStateReported().Store = proto.Clone(state).(*sessionpb.StoreState)
	s.p.observe(id, s.now, observed)
}

func (s *simCluster) deliver(id uint64, waiting []*rpcpb.ObservedEvent) {
	s.unreceived[id], s.receivedMicros[id] = nil, s.now
	for _, observed := range waiting {
		s.p.m.observe(id, observed, s.now)
	}
	s.p.m.drain(s.now)
}

func TestMergedEventsOfASimulationLeadToItsState(t *testing.T) {
	skip.UnderRace(t)
	for seed := uint64(1); seed <= 3; seed++ {
		for name, run := range map[string]*sessionpb.Run{"exercise": generate.Busy.Run(seed), "regions": generate.Regions.Run(seed)} {
			if what := checkMergedRun(t, run, seed); what != "" {
				t.Fatalf("%s %d: %s", name, seed, what)
			}
		}
	}
}

func checkMergedRun(t *testing.T, run *sessionpb.Run, seed uint64) string {
	p := newMergerTest(t)
	s := &simCluster{
		p: p, chance: rand.New(rand.NewPCG(seed, 2)), skew: map[uint64]int64{}, from: map[uint64]uint64{},
		unreceived: map[uint64][]*rpcpb.ObservedEvent{}, receivedMicros: map[uint64]int64{},
	}
	player, err := sim.NewPlayer(run, s)
	if err != nil {
		t.Fatal(err)
	}
	for steps := 1; ; steps++ {
		more, err := player.Next()
		if err != nil {
			t.Fatal(err)
		}
		if steps%500 == 0 || !more {
			// The merger receives everything and gets enough time to put it in order.
			for _, id := range slices.Sorted(maps.Keys(s.unreceived)) {
				s.deliver(id, s.unreceived[id])
			}
			p.m.drain(s.now + 60*ms)
			if what := difference(p, player.World.Keyframe()); what != "" {
				return fmt.Sprintf("after step %d: %s", steps, what)
			}
		}
		if !more {
			return ""
		}
	}
}

// difference compares the state of the merger, and the state that a viewer derives from its events, with the simulated state.
func difference(p *mergerTest, k *sessionpb.Keyframe) string {
	for _, want := range k.Stores {
		for whose, f := range map[string]*event.Cluster{"the gateway": p.m.state, "a viewer": p.viewer} {
			got, want := comparableStore(f.Store(want.Id)), comparableStore(want)
			if !proto.Equal(got, want) {
				return fmt.Sprintf("%s has S%d as\n%v\nwant\n%v", whose, want.Id, got, want)
			}
		}
	}
	under := map[uint64]bool{}
	for _, m := range k.Messages {
		under[m.Id] = true
	}
	for key := range p.m.inFlight.byKey {
		if !under[key.id] {
			return fmt.Sprintf("message %d is no longer in flight", key.id)
		}
	}
	return ""
}

// comparableStore removes what events do not report, and the IDs that the merger assigns.
func comparableStore(s *sessionpb.StoreState) *sessionpb.StoreState {
	s = event.WithoutUnreportedState(s)
	s.Paused, s.DiskFault, s.CrashMoment, s.CrashDurability, s.LocalMicros = false, 0, 0, 0, 0
	for _, w := range s.Writes {
		w.WriteId, w.WrittenDueMicros, w.SyncedDueMicros = 0, 0, 0
	}
	for i := range s.WrittenIds {
		s.WrittenIds[i] = 0
	}
	return s
}
