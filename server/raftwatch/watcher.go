package raftwatch

import (
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"time"

	"raftplay/core/event"
	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const hidden = "This program takes no commands from here. Its own clients and data are not shown"

// served is the node as an api.Store.
type served struct{ w *Watched }

// Propose implements api.Store.
func (s served) Propose(_ *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse)) {
	callback(&raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: &errorpb.Error{
		Message: "this program takes no commands from raftplay", Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED,
	}}})
}

// Describe implements api.Store.
func (s served) Describe(uint64) *rpcpb.DescribeResponse {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	d := &rpcpb.DescribeResponse{ClusterId: clusterID, StoreId: s.w.cfg.ID, Stores: s.w.addresses()}
	if len(s.w.cluster.Stores) > 0 && s.w.remembered.status != nil {
		d.Regions = []*rpcpb.RegionInfo{{Region: s.w.peer().Region, Term: s.w.peer().GetTerm()}}
		if leader := s.w.peer().GetLeader(); leader != 0 {
			d.Regions[0].Leader = &metapb.Peer{Id: leader, StoreId: leader}
		}
	}
	return d
}

// Export implements api.Store.
func (s served) Export([]byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	return func(yield func(*rpcpb.ExportResponse, error) bool) {
		yield(nil, errors.New("this program's data cannot be exported"))
	}
}

func (w *Watched) addresses() []*rpcpb.StoreAddress {
	var list []*rpcpb.StoreAddress
	for id, address := range w.cfg.Addresses {
		list = append(list, &rpcpb.StoreAddress{StoreId: id, Address: printable(address)})
	}
	return list
}

// Watch implements api.Store.
func (s served) Watch(perSecond uint32) (api.Watcher, error) {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	v := &watcher{w: s.w, ready: wait.NewSignal(), closed: make(chan struct{}), needsState: true, reason: "the viewer has just connected"}
	v.limit(perSecond, 0)
	v.hello = &rpcpb.WatchHello{ClusterId: clusterID, StoreId: s.w.cfg.ID, Incarnation: s.w.incarnation, Stores: s.w.addresses(), Hidden: hidden}
	if len(s.w.cluster.Stores) == 0 {
		s.w.cluster.SetStore(s.w.rememberedState(nil))
	}
	s.w.watchers = append(s.w.watchers, v)
	return v, nil
}

const (
	// queuedMax bounds the events that wait for a slow watcher, perSecondMax those that it gets.
	queuedMax       = 20_000
	perSecondMax    = 20_000
	responseMax     = 1_000
	metricsInterval = time.Second
)

// watcher is one connection of a server that shows the page. Its fields are guarded by the node's mutex.
type watcher struct {
	w      *Watched
	ready  wait.Signal
	closed chan struct{}

	hello *rpcpb.WatchHello
	queue []*rpcpb.ObservedEvent
	// needsState says that events are left out until the watcher gets the node's state, and reason why.
	needsState   bool
	reason       string
	leftOut      uint64
	stateRequest uint64
	// began is when the present second began, and count the events in it.
	perSecond, count uint32
	pause            time.Duration
	began            time.Time
	measured         time.Time
}

// add queues an event, or leaves it out.
func (v *watcher) add(o *rpcpb.ObservedEvent, now time.Time) {
	if now.Sub(v.began) >= max(time.Second, v.pause) {
		v.began, v.count = now, 0
	}
	switch {
	case v.needsState:
		v.leftOut++
	case v.count >= v.perSecond || len(v.queue) >= queuedMax:
		v.needsState, v.reason, v.leftOut = true, "there are too many events", 1
	default:
		v.count++
		v.queue = append(v.queue, o)
	}
	v.ready.Notify()
}

// take returns what is due, or nil.
func (v *watcher) take() *rpcpb.WatchResponse {
	v.w.mu.Lock()
	defer v.w.mu.Unlock()
	now := time.Now()
	resumes := v.needsState && len(v.queue) == 0 && (v.count < v.perSecond || now.Sub(v.began) >= max(time.Second, v.pause))
	if resumes || !v.needsState && v.stateRequest != 0 {
		reported := &sessionpb.StoreStateReported{Store: event.CopyStore(v.w.cluster.Stores[0])}
		if v.needsState {
			reported.Reason, reported.EventsLeftOut = v.reason, v.leftOut
		}
		v.queue = append(v.queue, &rpcpb.ObservedEvent{StateRequestId: v.stateRequest, Event: &sessionpb.Event{
			TimeMicros: now.UnixMicro(), Body: &sessionpb.Event_StoreStateReported{StoreStateReported: reported},
		}})
		v.needsState, v.leftOut, v.stateRequest = false, 0, 0
	}
	r := &rpcpb.WatchResponse{Hello: v.hello}
	n := min(len(v.queue), responseMax)
	r.Events, v.queue, v.hello = v.queue[:n:n], v.queue[n:], nil
	if len(v.queue) > 0 {
		v.ready.Notify()
	}
	if now.Sub(v.measured) >= metricsInterval {
		v.measured = now
		r.Metrics = &rpcpb.StoreMetrics{WallMicros: now.UnixMicro(), Applied: v.w.applied, LeaderChanges: v.w.elected, Events: v.w.events, Watchers: uint32(len(v.w.watchers))}
	}
	if r.Hello == nil && r.Metrics == nil && n == 0 {
		return nil
	}
	return r
}

// batchInterval is how long events are collected for one response.
const batchInterval = 20 * time.Millisecond

// Next implements api.Watcher.
func (v *watcher) Next(ctx context.Context) (*rpcpb.WatchResponse, error) {
	for {
		if r := v.take(); r != nil {
			return r, nil
		}
		select {
		case <-v.ready:
			select {
			case <-time.After(batchInterval):
			case <-ctx.Done():
			case <-v.closed:
			}
		case <-time.After(metricsInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-v.closed:
			return nil, io.EOF
		}
	}
}

// RequestState implements api.Watcher.
func (v *watcher) RequestState(id uint64) {
	v.w.mu.Lock()
	defer v.w.mu.Unlock()
	v.stateRequest = id
	v.ready.Notify()
}

// LimitRate implements api.Watcher.
func (v *watcher) LimitRate(perSecond uint32, pause time.Duration) {
	v.w.mu.Lock()
	defer v.w.mu.Unlock()
	v.limit(perSecond, pause)
}

func (v *watcher) limit(perSecond uint32, pause time.Duration) {
	if perSecond == 0 || perSecond > perSecondMax {
		perSecond = perSecondMax
	}
	v.perSecond, v.pause = perSecond, pause
}

// Close implements api.Watcher.
func (v *watcher) Close() {
	v.w.mu.Lock()
	defer v.w.mu.Unlock()
	v.w.watchers = slices.DeleteFunc(v.w.watchers, func(other *watcher) bool { return other == v })
	close(v.closed)
}
