package gateway

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// fakeCluster is a cluster whose stores report what a test tells them to.
type fakeCluster struct {
	mu            sync.Mutex
	ids           []uint64
	down          map[uint64]error
	streams       map[uint64]*fakeStream // the newest one of each store
	incarnations  map[uint64]uint64
	stateRequests int
	opened        int
	state         func(id uint64) *sessionpb.StoreState
	do            func(ctx context.Context, storeID uint64, r *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error)
	replace       func(ctx context.Context, from, to uint64, report func(client.ReplaceProgress)) (int, error)
	calls         []string
	metrics       map[uint64]*rpcpb.StoreMetrics // sent each second
	rates         map[uint64]uint64              // added to metrics.Events each second
}

func newFakeCluster(ids ...uint64) *fakeCluster {
	return &fakeCluster{
		ids: ids, down: map[uint64]error{}, streams: map[uint64]*fakeStream{}, incarnations: map[uint64]uint64{},
		metrics: map[uint64]*rpcpb.StoreMetrics{}, rates: map[uint64]uint64{},
		state: func(id uint64) *sessionpb.StoreState {
			return &sessionpb.StoreState{Id: id, Up: true, Peers: []*sessionpb.PeerState{{
				Region: &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}, PeerId: 100 + id, Term: 6,
			}}}
		},
		do: func(context.Context, uint64, *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
			return &raftcmdpb.RaftCommandResponse{}, nil
		},
	}
}

func (c *fakeCluster) Stores(context.Context) ([]*rpcpb.StoreAddress, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var list []*rpcpb.StoreAddress
	for _, id := range c.ids {
		list = append(list, &rpcpb.StoreAddress{StoreId: id, Address: "127.0.0.1:1"})
	}
	return list, nil
}

func (c *fakeCluster) Watch(_ context.Context, id uint64) (Stream, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.down[id]; err != nil {
		return nil, err
	}
	s := &fakeStream{c: c, id: id, out: make(chan *rpcpb.WatchResponse, 4_096), closed: make(chan struct{})}
	c.streams[id] = s
	c.opened++
	if c.incarnations[id] == 0 {
		c.incarnations[id] = 1
	}
	s.out <- &rpcpb.WatchResponse{
		Hello: &rpcpb.WatchHello{
			ClusterId: 7, StoreId: id, Incarnation: c.incarnations[id], Version: "0.1.0-test",
			Timing: &rpcpb.RaftTiming{BaseTickMicros: 100_000, HeartbeatTicks: 3, ElectionTicksMin: 15, PreVote: true, CheckQuorum: true},
		},
		Events: []*rpcpb.ObservedEvent{s.stateReport(0, 0)},
	}
	return s, nil
}

func (c *fakeCluster) Do(ctx context.Context, id uint64, r *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	c.mu.Lock()
	do := c.do
	c.calls = append(c.calls, "do")
	c.mu.Unlock()
	return do(ctx, id, r)
}

func (c *fakeCluster) ReplaceStore(ctx context.Context, from, to uint64, report func(client.ReplaceProgress)) (int, error) {
	return c.replace(ctx, from, to, report)
}

func (c *fakeCluster) operatorAction(what string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, what)
	return nil
}

func (c *fakeCluster) Crash(uint64) error { return c.operatorAction("crash") }

func (c *fakeCluster) Restart(uint64) error { return c.operatorAction("restart") }

func (c *fakeCluster) Cut(l []*sessionpb.Link) error { return c.operatorAction("cut") }

func (c *fakeCluster) stateRequestsMade() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stateRequests
}

func (c *fakeCluster) callsMade() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.calls)
}

// observe makes a store report events that happen now.
func (c *fakeCluster) observe(id uint64, observed ...*rpcpb.ObservedEvent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.streams[id]
	for _, each := range observed {
		each.Event.TimeMicros = time.Now().UnixMicro()
	}
	s.out <- &rpcpb.WatchResponse{Events: observed}
}

func (c *fakeCluster) measure(id uint64, m *rpcpb.StoreMetrics) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.metrics[id] = m
	c.streams[id].out <- &rpcpb.WatchResponse{Metrics: m}
}

// busy makes the stores count perSecond events from now on, in the order of their IDs.
func (c *fakeCluster) busy(perSecond ...uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, n := range perSecond {
		c.rates[c.ids[i]] = n
	}
}

// fail breaks the stream of a store. New ones fail too, until repair is called.
func (c *fakeCluster) fail(id uint64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.down[id] = err
	close(c.streams[id].out)
	delete(c.streams, id)
}

func (c *fakeCluster) repair(id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.down, id)
	c.incarnations[id]++
}

type fakeStream struct {
	c      *fakeCluster
	id     uint64
	out    chan *rpcpb.WatchResponse
	ending sync.Once
	closed chan struct{}
	limit  uint32
	pause  time.Duration
}

func (s *fakeStream) stateReport(show, leftOut uint64) *rpcpb.ObservedEvent {
	return &rpcpb.ObservedEvent{StateRequestId: show, Event: &sessionpb.Event{TimeMicros: time.Now().UnixMicro(), Body: &sessionpb.Event_StoreStateReported{
		StoreStateReported: &sessionpb.StoreStateReported{Store: s.c.state(s.id), EventsLeftOut: leftOut}}}}
}

func (s *fakeStream) Recv() (*rpcpb.WatchResponse, error) {
	select {
	case r, ok := <-s.out:
		if !ok {
			s.c.mu.Lock()
			defer s.c.mu.Unlock()
			return nil, s.c.down[s.id]
		}
		return r, nil
	case <-s.closed:
		return nil, errors.New("the stream was closed")
	}
}

func (s *fakeStream) RequestState(n uint64) error {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.c.stateRequests++
	select {
	case s.out <- &rpcpb.WatchResponse{Events: []*rpcpb.ObservedEvent{s.stateReport(n, 0)}}:
	default:
	}
	return nil
}

func (s *fakeStream) LimitRate(perSecond uint32, rest time.Duration) error {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.limit, s.pause = perSecond, rest
	return nil
}

func (s *fakeStream) Close() { s.ending.Do(func() { close(s.closed) }) }

// heartbeat makes every store send metrics once a second until the test ends, as real ones do.
func (c *fakeCluster) heartbeat(t *testing.T) {
	ctx := t.Context()
	go func() {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			c.mu.Lock()
			for id, s := range c.streams {
				if c.down[id] == nil {
					if c.metrics[id] == nil {
						c.metrics[id] = &rpcpb.StoreMetrics{}
					}
					if n := c.rates[id]; n > 0 {
						c.metrics[id] = proto.CloneOf(c.metrics[id])
						c.metrics[id].Events += n
					}
					select {
					case s.out <- &rpcpb.WatchResponse{Metrics: c.metrics[id]}:
					default:
					}
				}
			}
			c.mu.Unlock()
		}
	}()
}

// testViewer applies what it receives to a state, and checks that the protocol is followed.
type testViewer struct {
	t         *testing.T
	s         *Session
	state     *event.Cluster
	seq       uint64
	hello     *sessionpb.Hello
	events    []string
	replies   map[uint64]*sessionpb.Reply
	inFlight  map[uint64]bool
	missed    uint64
	keyframes int // received so far
	metrics   []*sessionpb.MetricsPoint
	status    *sessionpb.Status
	closed    string
	// strict says that a keyframe without a gap must match the state derived from the events before it.
	strict   bool
	compared int
}

// compare compares a keyframe with the state derived from the events before it.
func (w *testViewer) compare(k *sessionpb.Keyframe) {
	w.t.Helper()
	w.compared++
	for _, s := range k.Stores {
		if got, want := comparableStore(w.state.Store(s.Id)), comparableStore(s); !proto.Equal(got, want) {
			w.t.Errorf("the events led to S%d being\n%v\nwant\n%v", s.Id, got, want)
		}
	}
	if len(k.Messages) != len(w.inFlight) {
		w.t.Errorf("%d messages are in flight, but the keyframe has %d", len(w.inFlight), len(k.Messages))
	}
	for _, m := range k.Messages {
		if !w.inFlight[m.Id] {
			w.t.Errorf("the sending of message %d was not shown", m.Id)
		}
	}
}

func attach(t *testing.T, g *Gateway, role sessionpb.ViewerRole, of *sessionpb.EventFilter) *testViewer {
	t.Helper()
	s, err := g.Open(role, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion, EventFilter: of})
	if err != nil {
		t.Fatal(err)
	}
	return &testViewer{t: t, s: s, replies: map[uint64]*sessionpb.Reply{}}
}

// request sends a request and handles the frame.
func (w *testViewer) request(commands ...*sessionpb.Command) *sessionpb.Frame {
	w.t.Helper()
	f := decoded(w.s.Handle(w.t.Context(), &sessionpb.Request{Commands: commands}))
	w.take(f)
	return f
}

func (w *testViewer) take(f *sessionpb.Frame) {
	w.t.Helper()
	if f.Hello != nil {
		w.hello = f.Hello
	} else if w.hello == nil {
		w.t.Error("the first frame has no hello")
	}
	if k := f.Keyframe; k != nil {
		if k.Seq != w.seq {
			w.t.Errorf("a keyframe is of event %d, after event %d", k.Seq, w.seq)
		}
		w.keyframes++
		if w.strict && w.state != nil && f.Gap == nil {
			w.compare(k)
		}
		w.state, w.inFlight = &event.Cluster{}, map[uint64]bool{}
		for _, state := range k.Stores {
			w.state.SetStore(state)
		}
		for _, m := range k.Messages {
			w.inFlight[m.Id] = true
		}
	}
	w.missed += f.Gap.GetEvents()
	for _, e := range f.Events {
		if w.state == nil {
			w.t.Fatal("events come before the keyframe")
		}
		if w.seq++; e.Seq != w.seq {
			w.t.Errorf("event %d follows event %d", e.Seq, w.seq-1)
			w.seq = e.Seq
		}
		w.state.Apply(e)
		w.events = append(w.events, describe(&sessionpb.Event{StoreId: e.StoreId, Body: e.Body}))
		switch b := e.Body.(type) {
		case *sessionpb.Event_MessageSent:
			w.inFlight[b.MessageSent.Message.Id] = true
		case *sessionpb.Event_MessageDelivered:
			if !w.inFlight[b.MessageDelivered.Id] {
				w.t.Errorf("message %d arrived, but was never sent", b.MessageDelivered.Id)
			}
			delete(w.inFlight, b.MessageDelivered.Id)
		case *sessionpb.Event_MessageLost:
			delete(w.inFlight, b.MessageLost.Id)
		}
	}
	for _, r := range f.Replies {
		w.replies[r.CommandId] = r
	}
	w.metrics = append(w.metrics, f.Metrics...)
	w.status = f.Status
	w.closed = f.Closed
	if w.closed == "" && w.status.GetSeq() != w.seq {
		w.t.Errorf("the status is of event %d, not of %d", w.status.GetSeq(), w.seq)
	}
}

// requestFor sends requests for some time.
func (w *testViewer) requestFor(d time.Duration) {
	w.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end) && w.closed == ""; {
		w.request()
	}
}
