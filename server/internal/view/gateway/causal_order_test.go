package gateway

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftplay/core/event"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const ms = int64(1_000)

// mergerTest is a merger and the events that it has emitted.
type mergerTest struct {
	t      *testing.T
	m      *merger
	events []*sessionpb.Event
	viewer *event.Cluster // the state that a viewer derives from them
}

func newMergerTest(t *testing.T, stores ...uint64) *mergerTest {
	t.Helper()
	limits := DefaultLimits()
	p := &mergerTest{t: t, m: newMerger(&limits, &idSequence{}), viewer: &event.Cluster{}}
	p.m.onEvent = func(e *sessionpb.Event, _ eventSubject, _ uint64) {
		p.events = append(p.events, e)
		p.viewer.Apply(e)
	}
	for _, id := range stores {
		p.m.addStore(id)
		p.connect(id, 1, 0)
		p.m.observe(id, stateReported(id, 0, 0), 0)
	}
	p.m.drain(0)
	p.events = nil
	return p
}

func (p *mergerTest) connect(id, incarnation uint64, now int64) {
	p.m.connected(id, &rpcpb.WatchHello{ClusterId: 7, StoreId: id, Incarnation: incarnation}, now)
}

// observe adds an event of a store and drains the merger.
func (p *mergerTest) observe(id uint64, now int64, observed *rpcpb.ObservedEvent) {
	p.m.observe(id, observed, now)
	p.m.drain(now)
}

// takeEvents describes the events emitted since the last call.
func (p *mergerTest) takeEvents() []string {
	var out []string
	for _, e := range p.events {
		out = append(out, describe(e))
	}
	p.events = nil
	return out
}

func (p *mergerTest) expect(want ...string) {
	p.t.Helper()
	if got := p.takeEvents(); !slices.Equal(got, want) {
		p.t.Errorf("got the events %q, want %q", got, want)
	}
}

func describe(e *sessionpb.Event) string {
	at := fmt.Sprintf("S%d %dms ", e.StoreId, e.TimeMicros/ms)
	switch b := e.Body.(type) {
	case *sessionpb.Event_MessageSent:
		return at + fmt.Sprintf("sent %d", b.MessageSent.Message.Id)
	case *sessionpb.Event_MessageDelivered:
		return at + fmt.Sprintf("delivered %d", b.MessageDelivered.Id)
	case *sessionpb.Event_MessageLost:
		return at + fmt.Sprintf("lost %d: %s", b.MessageLost.Id, b.MessageLost.Detail)
	case *sessionpb.Event_Ticked:
		return at + "ticked"
	case *sessionpb.Event_StoreStateReported:
		return at + fmt.Sprintf("shown up=%t: %s", b.StoreStateReported.Store.Up, b.StoreStateReported.Reason)
	case *sessionpb.Event_WriteStarted:
		return at + fmt.Sprintf("writes %d", b.WriteStarted.WriteId)
	case *sessionpb.Event_Synced:
		return at + fmt.Sprintf("synced %d", b.Synced.WriteId)
	case *sessionpb.Event_OperationStarted:
		return at + fmt.Sprintf("operation %d starts", b.OperationStarted.Operation.Id)
	case *sessionpb.Event_OperationEnded:
		return at + fmt.Sprintf("operation %d ends: %s", b.OperationEnded.Id, b.OperationEnded.Response.GetHeader().GetError().GetMessage())
	}
	return at + fmt.Sprintf("%T", e.Body)
}

func observedAt(storeMicros int64, e *sessionpb.Event) *rpcpb.ObservedEvent {
	e.TimeMicros = storeMicros
	return &rpcpb.ObservedEvent{Event: e}
}

func ticked(storeMicros int64) *rpcpb.ObservedEvent {
	return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_Ticked{Ticked: &sessionpb.Ticked{}}})
}

func messageSent(storeMicros int64, to, id uint64) *rpcpb.ObservedEvent {
	return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_MessageSent{MessageSent: &sessionpb.MessageSent{
		Message: &sessionpb.Message{Id: id, ToStore: to, RegionId: 1, Type: sessionpb.MessageType_MESSAGE_TYPE_APPEND}}}})
}

func messageDelivered(storeMicros int64, from, incarnation, id uint64) *rpcpb.ObservedEvent {
	s := observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_MessageDelivered{MessageDelivered: &sessionpb.MessageDelivered{Id: id}}})
	s.FromStore, s.FromIncarnation = from, incarnation
	return s
}

func stateReported(id uint64, storeMicros int64, leftOut uint64) *rpcpb.ObservedEvent {
	return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_StoreStateReported{StoreStateReported: &sessionpb.StoreStateReported{
		Store: &sessionpb.StoreState{Id: id, Up: true}, EventsLeftOut: leftOut}}})
}

func TestAMessageIsDeliveredOnlyAfterItWasSent(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	p.observe(2, 1*ms, messageDelivered(1*ms, 1, 1, 41))
	p.observe(2, 2*ms, ticked(2*ms))
	p.m.drain(249 * ms)
	p.expect()
	p.observe(1, 249*ms, messageSent(0, 2, 41))
	p.m.drain(500 * ms)
	p.expect("S1 0ms sent 1", "S2 1ms delivered 1", "S2 2ms ticked")
}

func TestAStoreWaitsForUnreportedSendersOnlyOnce(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	for i := range int64(10) {
		p.observe(2, i*ms, messageDelivered(i*ms, 1, 1, 41+uint64(i)))
	}
	p.observe(2, 10*ms, ticked(10*ms))
	p.m.drain(250 * ms)
	p.expect()
	// The wait is measured from the receipt of each message. The waits do not add up.
	p.m.drain(260 * ms)
	p.expect("S2 10ms ticked")
}

func TestADeliveryDoesNotWaitForASendingThatWasLeftOut(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	p.observe(1, 0, messageSent(0, 2, 1))
	p.observe(1, 1*ms, stateReported(1, 1*ms, 12))
	p.observe(1, 2*ms, messageSent(2*ms, 2, 9))
	p.observe(2, 3*ms, messageDelivered(3*ms, 1, 1, 8))
	p.observe(2, 3*ms, messageDelivered(3*ms, 1, 1, 9))
	p.m.drain(3*ms + DefaultLimits().OrderWait.Microseconds())
	p.expect("S1 0ms sent 1", "S1 1ms shown up=true: ", "S1 2ms sent 2", "S2 3ms delivered 2")
}

func TestMessagesOfARestartedStoreAreDistinguishedByIncarnation(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	p.observe(1, 0, messageSent(0, 2, 1))
	p.m.disconnected(1, "it stopped", 1*ms, 0)
	p.connect(1, 2, 20*ms)
	p.observe(1, 20*ms, stateReported(1, 900*ms, 0)) // its clock has changed
	p.observe(1, 21*ms, messageSent(901*ms, 2, 1))
	p.observe(2, 22*ms, messageDelivered(22*ms, 1, 2, 1))
	p.observe(2, 23*ms, messageDelivered(23*ms, 1, 1, 1))
	p.m.drain(300 * ms)
	p.expect("S1 0ms sent 1", "S1 0ms shown up=false: it stopped", "S1 20ms shown up=true: it is reachable again", "S1 21ms sent 2",
		"S2 22ms delivered 2", "S2 23ms delivered 1")
}

func TestAStoreWithAWrongClockIsAlignedByItsMessages(t *testing.T) {
	for _, skew := range []int64{-400 * ms, -3_600_000 * ms, 400 * ms, 3_600_000 * ms} {
		p := newMergerTest(t, 1, 2)
		// S2's clock jumps. Then messages go back and forth, each in 2 ms.
		for i := range int64(20) {
			at, id := 100*ms+i*10*ms, uint64(i+1)
			p.observe(1, at, messageSent(at, 2, id))
			p.observe(2, at+2*ms, messageDelivered(at+2*ms+skew, 1, 1, id))
			p.observe(2, at+2*ms, messageSent(at+2*ms+skew, 1, id))
			p.observe(1, at+4*ms, messageDelivered(at+4*ms, 2, 1, id))
		}
		p.m.drain(1_000 * ms)
		last := p.m.lastMicros
		sent := map[uint64]int64{}
		for _, e := range p.events {
			switch b := e.Body.(type) {
			case *sessionpb.Event_MessageSent:
				sent[b.MessageSent.Message.Id] = e.TimeMicros
			case *sessionpb.Event_MessageDelivered:
				if flight := e.TimeMicros - sent[b.MessageDelivered.Id]; flight < 0 {
					t.Errorf("clock off by %d ms: message %d arrives %d µs early", skew/ms, b.MessageDelivered.Id, -flight)
				}
			}
		}
		if len(p.events) != 80 || last > 300*ms+skewMicrosMax {
			t.Errorf("clock off by %d ms: %d events until %d ms", skew/ms, len(p.events), last/ms)
		}
	}
}

// Messages go back and forth within 125 µs. Events of a third store are received at once, those of these two later, as on a
// busy machine.
func TestTwoStoresDoNotPushEachOthersClocksAhead(t *testing.T) {
	p := newMergerTest(t, 1, 2, 3)
	chance := rand.New(rand.NewPCG(1, 2))
	offsets := map[uint64]int64{1: 0, 2: 90 * ms}
	waiting, due := map[uint64][]*rpcpb.ObservedEvent{}, map[uint64]int64{1: 0, 2: 90 * ms}
	for i := range int64(4_000) {
		now := i * ms / 4
		from, to := uint64(i%2+1), uint64((i+1)%2+1)
		waiting[from] = append(waiting[from], messageSent(now+offsets[from], to, uint64(i+1)))
		waiting[to] = append(waiting[to], messageDelivered(now+ms/8+offsets[to], from, 1, uint64(i+1)))
		p.m.observe(3, ticked(now), now)
		for id := range uint64(2) {
			if id++; now < due[id] {
				continue
			}
			due[id] = now + 5*ms + chance.Int64N(40)*ms
			for _, observed := range waiting[id] {
				if observed.Event.TimeMicros <= now+offsets[id] {
					p.m.observe(id, observed, now)
				}
			}
			waiting[id] = slices.DeleteFunc(waiting[id], func(observed *rpcpb.ObservedEvent) bool { return observed.Event.TimeMicros <= now+offsets[id] })
		}
		p.m.drain(now)
		if p.m.lastMicros > now {
			t.Fatalf("at %d ms an event is said to be of %d ms", now/ms, p.m.lastMicros/ms)
		}
	}
	// By now the merger knows the stores' clocks.
	settled := p.events[len(p.events)/2:]
	still, longest := 0, 0
	for i, e := range settled[1:] {
		if still++; e.TimeMicros != settled[i].TimeMicros {
			still = 0
		}
		longest = max(longest, still)
	}
	if longest > 5 {
		t.Errorf("%d events in a row have the same time", longest)
	}
}

func TestAMessageCountsAsLostIfNoStoreReportsItsArrival(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	p.observe(1, 1*ms, messageSent(1*ms, 2, 5))
	p.m.drain(3_000 * ms)
	p.expect("S1 1ms sent 1")
	p.m.drain(3_052 * ms)
	p.expect("S2 2752ms lost 1: no store has reported its arrival")
	p.observe(2, 3_100*ms, messageDelivered(3_100*ms, 1, 1, 5))
	p.m.drain(3_500 * ms)
	p.expect()
	if p.m.inFlight.oldest() != nil {
		t.Error("the message is still in flight")
	}
}

func TestTheOldestMessagesCountAsLostIfTooManyAreInFlight(t *testing.T) {
	p := newMergerTest(t, 1)
	p.m.inFlight.max = 10
	for i := range uint64(15) {
		p.observe(1, 0, messageSent(0, 2, i+1))
	}
	p.m.drain(100 * ms)
	if n := len(p.m.inFlight.byKey); n != 10 {
		t.Errorf("%d messages are in flight", n)
	}
	if got := p.takeEvents(); got[len(got)-1] != "S2 0ms lost 5: more than 10 messages are in flight" {
		t.Errorf("got the events %q", got)
	}
}

func TestAnEventWaitsForEarlierEventsOfOtherStores(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	p.observe(1, 20*ms, ticked(5*ms))
	p.observe(1, 20*ms, ticked(15*ms))
	p.expect()
	p.observe(2, 21*ms, ticked(3*ms))
	p.observe(2, 21*ms, ticked(10*ms))
	p.expect("S2 3ms ticked", "S1 5ms ticked", "S2 10ms ticked")
	p.m.drain(71 * ms)
	p.expect("S1 15ms ticked")
}

func TestADisconnectedStoreDoesNotDelayTheOthers(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	p.m.disconnected(2, "gone", 1*ms, 0)
	p.observe(1, 10*ms, ticked(10*ms))
	p.expect("S2 0ms shown up=false: gone", "S1 10ms ticked")
}

func TestWritesAndOperationsGetIDsThatAreUniqueInTheSession(t *testing.T) {
	p := newMergerTest(t, 1, 2)
	write := func(storeMicros int64, id uint64) *rpcpb.ObservedEvent {
		return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_WriteStarted{WriteStarted: &sessionpb.WriteStarted{WriteId: id, MustSync: true}}})
	}
	synced := func(storeMicros int64, id uint64) *rpcpb.ObservedEvent {
		return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_Synced{Synced: &sessionpb.Synced{WriteId: id}}})
	}
	asked := func(storeMicros int64, id uint64) *rpcpb.ObservedEvent {
		return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
			Operation: &sessionpb.Operation{Id: id}}}})
	}
	answered := func(storeMicros int64, id uint64) *rpcpb.ObservedEvent {
		return observedAt(storeMicros, &sessionpb.Event{Body: &sessionpb.Event_OperationEnded{OperationEnded: &sessionpb.OperationEnded{Id: id}}})
	}
	for i, observed := range []*rpcpb.ObservedEvent{write(1*ms, 9), asked(1*ms, 9), synced(1*ms, 9), synced(1*ms, 9), answered(1*ms, 9), answered(1*ms, 9)} {
		p.m.observe(1, observed, 2*ms+int64(i))
		p.m.observe(2, observedAt(2*ms, cloneObserved(observed).Event), 2*ms+int64(i))
	}
	p.m.drain(60 * ms)
	p.expect("S1 1ms writes 1", "S1 1ms operation 1 starts", "S1 1ms synced 1", "S1 1ms operation 1 ends: ",
		"S2 2ms writes 2", "S2 2ms operation 2 starts", "S2 2ms synced 2", "S2 2ms operation 2 ends: ")
}

func TestTheNumbersOfWorkloadClientsTellConcurrentOperationsApart(t *testing.T) {
	p := newMergerTest(t, 1)
	at := int64(0)
	start := func(id uint64, interactive bool) uint32 {
		at += ms
		p.observe(1, at, observedAt(at, &sessionpb.Event{Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
			Operation: &sessionpb.Operation{Id: id, Request: &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{Interactive: interactive}}}}}}))
		return p.events[len(p.events)-1].GetOperationStarted().GetOperation().GetWorkloadClient()
	}
	got := []uint32{start(1, false), start(2, true), start(3, false), start(4, false)}
	at += ms
	p.observe(1, at, observedAt(at, &sessionpb.Event{Body: &sessionpb.Event_OperationEnded{OperationEnded: &sessionpb.OperationEnded{Id: 3}}}))
	got = append(got, start(5, false), start(6, false))
	if want := []uint32{1, 0, 2, 3, 2, 4}; !slices.Equal(got, want) {
		t.Errorf("the workload clients are %v, want %v", got, want)
	}
}

func TestAnOperationWhoseEndWasLeftOutEndsWithAnUnknownOutcome(t *testing.T) {
	p := newMergerTest(t, 1)
	p.observe(1, 0, observedAt(0, &sessionpb.Event{Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
		Operation: &sessionpb.Operation{Id: 3}}}}))
	p.m.drain(60_000 * ms)
	p.expect("S1 0ms operation 1 starts")
	p.observe(1, 60_001*ms, stateReported(1, 60_001*ms, 4))
	p.m.drain(65_000 * ms)
	p.expect("S1 60001ms shown up=true: ")
	p.m.drain(65_100 * ms)
	p.expect("S1 64800ms operation 1 ends: the response is unknown because events of the store were left out")
}

// For random streams, the order of each store is kept, nothing arrives before it is sent, time never goes back, and IDs are
// unique.
func TestRandomStreamsAreMergedInCausalOrder(t *testing.T) {
	for seed := range uint64(60) {
		if what := mergeRandom(t, seed); what != "" {
			t.Fatalf("%s; go test ./server/internal/view/gateway -run TestRandomStreamsAreMergedInCausalOrder (seed %d)", what, seed)
		}
	}
}

func mergeRandom(t *testing.T, seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 1))
	p := newMergerTest(t, 1, 2, 3)
	skew := []int64{0, r.Int64N(2_000) * ms, -r.Int64N(2_000) * ms, r.Int64N(20) * ms}
	type sentEvent struct {
		at, lag  int64
		observed *rpcpb.ObservedEvent
	}
	streams := make([][]sentEvent, 4)
	next := make([]uint64, 4)
	lag := []int64{0, r.Int64N(60) * ms, r.Int64N(60) * ms, r.Int64N(200) * ms}
	for now := int64(1); now < 400*ms; now += 1 + r.Int64N(3*ms) {
		from := 1 + r.Uint64N(3)
		to := 1 + (from+r.Uint64N(2))%3
		next[from]++
		flight := 50 + r.Int64N(2*ms)
		streams[from] = append(streams[from], sentEvent{now, lag[from], messageSent(now+skew[from], to, next[from])})
		if r.IntN(10) > 0 {
			streams[to] = append(streams[to], sentEvent{now + flight, lag[to], messageDelivered(now+flight+skew[to], from, 1, next[from])})
		}
	}
	type receivedEvent struct {
		at       int64
		id       uint64
		observed *rpcpb.ObservedEvent
	}
	var all []receivedEvent
	for id := range streams {
		slices.SortStableFunc(streams[id], func(a, b sentEvent) int { return int(a.at - b.at) })
		for _, s := range streams[id] {
			all = append(all, receivedEvent{s.at/(20*ms)*(20*ms) + 20*ms + s.lag, uint64(id), s.observed}) // received in batches
		}
	}
	slices.SortStableFunc(all, func(a, b receivedEvent) int { return int(a.at - b.at) })
	order := map[uint64][]*sessionpb.Event{}
	for _, h := range all {
		order[h.id] = append(order[h.id], h.observed.Event)
		p.observe(h.id, h.at, h.observed)
	}
	p.m.drain(2_000 * ms)
	var last int64
	flying := map[uint64]bool{}
	for _, e := range p.events {
		if e.TimeMicros < last {
			return fmt.Sprintf("%s comes after %d µs", describe(e), last)
		}
		last = e.TimeMicros
		if order[e.StoreId][0] != e {
			return fmt.Sprintf("%s is not the next of its store", describe(e))
		}
		order[e.StoreId] = order[e.StoreId][1:]
		switch b := e.Body.(type) {
		case *sessionpb.Event_MessageSent:
			if _, twice := flying[b.MessageSent.Message.Id]; twice {
				return fmt.Sprintf("%s: the number is taken", describe(e))
			}
			flying[b.MessageSent.Message.Id] = true
		case *sessionpb.Event_MessageDelivered:
			if !flying[b.MessageDelivered.Id] {
				return fmt.Sprintf("%s is not in flight", describe(e))
			}
			flying[b.MessageDelivered.Id] = false
		}
	}
	for id, rest := range order {
		if len(rest) > 0 {
			return fmt.Sprintf("%d events of S%d are missing, the first is %s", len(rest), id, describe(rest[0]))
		}
	}
	return ""
}
