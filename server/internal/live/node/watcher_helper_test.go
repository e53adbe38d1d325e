package node

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/event"
)

// testWatcher is a watcher that checks that the events it receives add up to the states.
type testWatcher struct {
	t *testing.T
	w *Watcher

	cluster event.Cluster // of this store alone
	// states and events count what was received, leftOut the events that states report as missing.
	states, events, leftOut int
	kinds                   map[string]int // of events
	// wrong is the first contradiction.
	wrong          string
	timeMicros     int64
	stateRequestID uint64 // of the last state

	// sent are the messages sent, by id, and delivered those that arrived, by sender.
	sent      map[uint64]bool
	delivered map[uint64][]uint64
	// anyIncarnation: the senders may have been restarted.
	anyIncarnation bool
	hellos         []*rpcpb.WatchHello
	metrics        []*rpcpb.StoreMetrics
}

func newTestWatcher(t *testing.T, n *Node, perSecond uint32) *testWatcher {
	t.Helper()
	w, err := n.Watch(perSecond)
	if err != nil {
		t.Fatal(err)
	}
	return &testWatcher{t: t, w: w, kinds: map[string]int{}, sent: map[uint64]bool{}, delivered: map[uint64][]uint64{}}
}

// receiveQueued receives what is queued, without waiting.
func (o *testWatcher) receiveQueued() {
	for r := o.w.take(); r != nil; r = o.w.take() {
		o.receive(r)
	}
}

func (o *testWatcher) receive(r *rpcpb.WatchResponse) {
	if r.GetHello() != nil {
		o.hellos = append(o.hellos, r.GetHello())
	}
	if r.GetMetrics() != nil {
		o.metrics = append(o.metrics, r.GetMetrics())
	}
	for _, observed := range r.GetEvents() {
		e := observed.GetEvent()
		if e.GetTimeMicros() < o.timeMicros {
			o.fail("time goes back from %d to %d", o.timeMicros, e.GetTimeMicros())
		}
		o.timeMicros = e.GetTimeMicros()
		if reported := e.GetStoreStateReported(); reported != nil {
			o.receiveState(reported)
			o.stateRequestID = observed.GetStateRequestId()
			continue
		}
		o.receiveEvent(observed)
	}
}

func (o *testWatcher) fail(format string, args ...any) {
	if o.wrong == "" {
		o.wrong = fmt.Sprintf(format, args...)
	}
}

func (o *testWatcher) receiveEvent(observed *rpcpb.ObservedEvent) {
	e := observed.GetEvent()
	o.events++
	o.kinds[fmt.Sprintf("%T", e.GetBody())]++
	if o.states == 0 {
		o.fail("%v comes before the first state", e)
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		o.sent[b.MessageSent.GetMessage().GetId()] = true
	case *sessionpb.Event_MessageDelivered:
		o.delivered[observed.GetFromStore()] = append(o.delivered[observed.GetFromStore()], b.MessageDelivered.GetId())
		if !o.anyIncarnation && observed.GetFromIncarnation() != 1 {
			o.t.Errorf("a message is from incarnation %d of S%d", observed.GetFromIncarnation(), observed.GetFromStore())
		}
	}
	o.cluster.Apply(&sessionpb.Event{StoreId: o.store().GetId(), Body: e.GetBody()})
	if o.cluster.Unmatched > 0 {
		o.fail("%v is about a peer or a write that the store does not have", e)
	}
}

func (o *testWatcher) receiveState(reported *sessionpb.StoreStateReported) {
	o.states++
	o.leftOut += int(reported.GetEventsLeftOut())
	if o.states > 1 && reported.GetEventsLeftOut() == 0 {
		got, want := event.WithoutUnreportedState(o.store()), event.WithoutUnreportedState(reported.GetStore())
		if !proto.Equal(got, want) {
			o.fail("state %d: the events add up to\n%v\nbut the store is\n%v", o.states, got, want)
		}
	}
	o.cluster.SetStore(reported.GetStore())
}

// store returns the store as events describe it, or nil before the first state.
func (o *testWatcher) store() *sessionpb.StoreState {
	if len(o.cluster.Stores) == 0 {
		return nil
	}
	return o.cluster.Stores[0]
}

// requestState requests a state and compares it with what the events add up to.
func (o *testWatcher) requestState(id uint64) {
	o.t.Helper()
	o.w.RequestState(id)
	o.receiveUntilState(id)
}

func (o *testWatcher) receiveUntilState(id uint64) {
	o.t.Helper()
	for o.stateRequestID != id {
		r, err := o.w.Next(context.Background())
		if err != nil {
			o.t.Fatal(err)
		}
		o.receive(r)
	}
	if o.wrong != "" {
		o.t.Fatal(o.wrong)
	}
}

// requestSameState has all of a store's watchers get the same state.
func requestSameState(n *Node, id uint64, all ...*testWatcher) {
	n.runOnLoop(func(*loop) {
		for _, o := range all {
			o.w.stateRequest.Store(id)
		}
	})
	for _, o := range all {
		o.receiveUntilState(id)
	}
}

// unlimited lets watchers receive every event.
func unlimited(cfg *Config) {
	cfg.Limits.EventsPerSecond, cfg.Limits.WatcherEventsMax, cfg.Limits.WatcherBytesMax = 10_000_000, 1_000_000, 1<<30
}

// checkDeliveries checks that each message that arrived was sent, and arrived once.
func checkDeliveries(t *testing.T, all []*testWatcher) {
	t.Helper()
	delivered := 0
	for i, o := range all {
		for from, ids := range o.delivered {
			seen := map[uint64]bool{}
			for _, id := range ids {
				if all[from-1].sent[id] {
					delivered++
				} else if len(all[from-1].sent) == 0 { // or else it was sent before the first state
					t.Errorf("message %d of S%d arrives at S%d, and no event says that it was sent", id, from, i+1)
				}
				if seen[id] {
					t.Errorf("message %d of S%d arrives at S%d twice", id, from, i+1)
				}
				seen[id] = true
			}
		}
	}
	if delivered < 100 {
		t.Errorf("only %d messages arrived that were reported as sent", delivered)
	}
}

// putMany puts keys with values of 50 bytes, many at a time.
func putMany(c *cluster, prefix string, keys int) {
	n := c.nodes[c.leader()]
	answers := make(chan *raftcmdpb.RaftCommandResponse, keys)
	for i := range keys {
		n.Propose(put(fmt.Sprintf("%s%03d", prefix, i), strings.Repeat("v", 50)), func(r *raftcmdpb.RaftCommandResponse) { answers <- r })
		if i%20 == 19 {
			time.Sleep(5 * time.Millisecond)
		}
	}
	for range keys {
		if e := (<-answers).GetHeader().GetError(); e != nil {
			c.t.Fatal(e)
		}
	}
}

func split(t *testing.T, c *cluster, leader uint64) {
	t.Helper()
	region := c.nodes[leader].Describe(0).GetRegions()[0].GetRegion()
	req := &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: region.GetRegionEpoch()},
		Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{
			SplitKey: []byte("a015"), NewRegionId: 2, NewPeerIds: []uint64{201, 202, 203}}}},
	}
	if e := propose(c.nodes[leader], req).GetHeader().GetError(); e != nil {
		t.Fatal(e)
	}
}
