package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// ErrWatchersMax is returned by Watch when the store has as many watchers as it may.
var ErrWatchersMax = errors.New("the store has too many watchers")

// Watcher receives a store's state, then its events. One goroutine calls Next; the other methods may be called from any. What
// Next returns is read only, and shared with other watchers.
type Watcher struct {
	n *Node
	// See LimitRate.
	perSecond   atomic.Uint32
	pauseMicros atomic.Int64
	// stateRequest is the id of the last RequestState without an answer, or 0.
	stateRequest atomic.Uint64
	closed       atomic.Bool
	nextSelected atomic.Pointer[regionSet]
	// ready and full each have room for one signal: that something is queued, and that it fills a response.
	ready, full wait.Signal
	responded   time.Time // when Next last returned a response

	mu        sync.Mutex
	hello     *rpcpb.WatchHello
	queue     []builtEvent
	head      int
	bytes     int
	metrics   *rpcpb.StoreMetrics
	endReason string // until Next returns it
	ended     bool
	// replicas is nil once sentReplicas, which Next has returned, are the same.
	replicas, sentReplicas replicaReports

	// These belong to the loop. unselected counts the events of other regions since these were selected.
	gap        watcherGap
	selected   *regionSet
	unselected uint64
	// isUnlimited says that only the size of the queue limits its events at present.
	isUnlimited bool
}

// responsePeriod is the least time between two responses, unless one is full: each is sent by itself and wakes its receiver.
const responsePeriod = 20 * time.Millisecond

const (
	responseEventsMax = 1_024
	responseBytesMax  = 1 << 20
)

// Watch adds a watcher that wants at most so many events a second. 0, or more than Limits.EventsPerSecond, stands for that limit.
func (n *Node) Watch(eventsPerSecondMax uint32) (*Watcher, error) {
	if n.watchers.Add(1) > int64(n.cfg.Limits.WatchersMax) {
		n.watchers.Add(-1)
		return nil, fmt.Errorf("%w: the limit is %d", ErrWatchersMax, n.cfg.Limits.WatchersMax)
	}
	w := &Watcher{n: n, ready: wait.NewSignal(), full: wait.NewSignal(), hello: n.hello(), sentReplicas: replicaReports{}}
	w.gap = watcherGap{open: true, first: true, reason: "the viewer has just connected"}
	w.LimitRate(eventsPerSecondMax, 0)
	if !n.runOnLoop(func(l *loop) { l.addWatcher(w) }) {
		n.watchers.Add(-1)
		return nil, ErrStopped
	}
	return w, nil
}

func (n *Node) hello() *rpcpb.WatchHello {
	cfg := &n.cfg.Store
	return &rpcpb.WatchHello{
		ClusterId: n.cfg.ClusterID, StoreId: cfg.StoreID, Incarnation: cfg.Incarnation, Version: n.cfg.Version,
		Stores: n.addresses(), DiskId: n.cfg.DiskID,
		Timing: &rpcpb.RaftTiming{
			BaseTickMicros: cfg.TickMicros, HeartbeatTicks: uint32(cfg.HeartbeatTicks),
			ElectionTicksMin: uint32(cfg.ElectionTicksMin), PreVote: cfg.PreVote, CheckQuorum: cfg.CheckQuorum,
			LeaseReads: cfg.LeaseReads,
		},
	}
}

// Next waits for events or metrics. The first response has the hello, the first event is the store's state, and the last response
// has the reason why the store stopped. After that, and after Close, the error is io.EOF. When ctx ends, the error is ctx's, and
// nothing is lost.
func (w *Watcher) Next(ctx context.Context) (*rpcpb.WatchResponse, error) {
	if err := w.waitForBatch(ctx); err != nil {
		return nil, err
	}
	for {
		switch response := w.take(); {
		case response != nil:
			w.responded = time.Now()
			return response, nil
		case w.closed.Load() || w.hasEnded():
			return nil, io.EOF
		}
		select {
		case <-w.ready:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// waitForBatch waits until the next response is full or due.
func (w *Watcher) waitForBatch(ctx context.Context) error {
	pause := responsePeriod - time.Since(w.responded)
	if pause <= 0 {
		return nil
	}
	for due := time.After(pause); ; {
		w.mu.Lock()
		full := len(w.queue)-w.head >= responseEventsMax || w.ended
		w.mu.Unlock()
		if full || w.closed.Load() {
			return nil
		}
		select {
		case <-due:
			return nil
		case <-w.full:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// take returns what is queued, as far as it fits into one response, or nil.
func (w *Watcher) take() *rpcpb.WatchResponse {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := &rpcpb.WatchResponse{Hello: w.hello, Metrics: w.metrics}
	w.hello, w.metrics = nil, nil
	if w.replicas != nil {
		var complete bool
		if r.Replicas, complete = w.sentReplicas.update(w.replicas); complete {
			w.replicas = nil
		}
	}
	for bytes := 0; w.head < len(w.queue) && len(r.Events) < responseEventsMax; w.head++ {
		next := &w.queue[w.head]
		if bytes += next.bytes; bytes > responseBytesMax && len(r.Events) > 0 {
			break
		}
		r.Events = append(r.Events, next.observed)
		w.bytes -= next.bytes
		*next = builtEvent{}
	}
	switch {
	case w.head == len(w.queue):
		w.queue, w.head = w.queue[:0], 0
		r.EndReason, w.endReason = w.endReason, ""
	case w.head > w.n.cfg.Limits.WatcherEventsMax:
		// A watcher that is always a little behind never empties the queue.
		w.queue, w.head = append(w.queue[:0], w.queue[w.head:]...), 0
	}
	if r.Hello == nil && r.Metrics == nil && r.Replicas == nil && len(r.Events) == 0 && r.EndReason == "" {
		return nil
	}
	return r
}

func (w *Watcher) hasEnded() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ended && w.endReason == ""
}

// RequestState requests the store's state. The store_state_reported that answers has this id; a later request replaces one without an
// answer. 0 requests nothing.
func (w *Watcher) RequestState(id uint64) {
	if id != 0 {
		w.stateRequest.Store(id)
		w.n.wake()
	}
}

// LimitRate sets how many events the watcher wants; see Watch. It takes them from the beginning of a second on, and then none until
// it has paused for so long since that beginning, or requests a state. Without a pause, the limit is kept in tenths of a second.
func (w *Watcher) LimitRate(eventsPerSecondMax uint32, pause time.Duration) {
	most := uint32(w.n.cfg.Limits.EventsPerSecond)
	if eventsPerSecondMax == 0 || eventsPerSecondMax > most {
		eventsPerSecondMax = most
	}
	w.perSecond.Store(eventsPerSecondMax)
	w.pauseMicros.Store(pause.Microseconds())
}

// Close removes the watcher from the store.
func (w *Watcher) Close() {
	w.closed.Store(true)
	w.ready.Notify()
	w.full.Notify()
	w.n.wake()
}

// setMetrics queues metrics in the place of those that Next has not returned.
func (w *Watcher) setMetrics(metrics *rpcpb.StoreMetrics) {
	w.mu.Lock()
	w.metrics = metrics
	w.mu.Unlock()
	w.ready.Notify()
}

// setReplicas has the next response report how the replicas have changed.
func (w *Watcher) setReplicas(replicas replicaReports) {
	w.mu.Lock()
	w.replicas = replicas
	w.mu.Unlock()
}

// end queues the reason why the store stopped.
func (w *Watcher) end(reason string) {
	w.mu.Lock()
	w.endReason, w.ended = reason, true
	w.mu.Unlock()
	w.ready.Notify()
	w.full.Notify()
}

// watcherGap is the loop's account of the events that a watcher does not receive.
type watcherGap struct {
	// open: events are left out until the watcher gets the store's state, which it does once the queue is empty if drain is set.
	// first: it never had one, so that nothing is missing.
	open, first, drain bool

	reason  string
	leftOut uint64
	// windowEvents are the events since windowStart, on the node's clock.
	windowEvents int
	windowStart  int64
}

// A limit on events a second is kept in windows, which are longer for a watcher that pauses between them.
const (
	windowMicros          = 100_000
	windowMicrosWithPause = 1_000_000
)

// window returns how long a window is, and how many events the watcher wants in it.
func (w *Watcher) window() (micros int64, eventsMax int) {
	perSecond := int(w.perSecond.Load())
	if w.pauseMicros.Load() > 0 {
		return windowMicrosWithPause, max(perSecond, 1)
	}
	return windowMicros, max(perSecond/10, 1)
}

// addEvents queues the first of an iteration's events that fit, and returns how many of all are left out. There were count events,
// which are not built if no watcher wants them.
func (w *Watcher) addEvents(events []builtEvent, count int, now int64) (leftOut uint64) {
	selected := w.selectedOf(events)
	events, count = selected, count-len(events)+len(selected)
	if count == 0 || w.gap.first {
		return 0
	}
	if !w.gap.open {
		micros, eventsMax := w.window()
		if now-w.gap.windowStart >= micros {
			w.gap.windowEvents, w.gap.windowStart = 0, now
		}
		if w.isUnlimited {
			eventsMax = w.gap.windowEvents + count
		}
		added, full := w.enqueue(events, eventsMax-w.gap.windowEvents)
		w.gap.windowEvents += added
		if count -= added; count == 0 {
			return 0
		}
		w.gap.open, w.gap.drain = true, full
		w.gap.reason = fmt.Sprintf("more than %d events a second", w.perSecond.Load())
		if full {
			w.gap.reason = "the viewer was too slow"
		}
	}
	w.gap.leftOut += uint64(count)
	return uint64(count)
}

// enqueue adds up to eventsMax events, and reports whether the queue was full before that.
func (w *Watcher) enqueue(events []builtEvent, eventsMax int) (added int, full bool) {
	l := &w.n.cfg.Limits
	w.mu.Lock()
	for ; added < min(len(events), eventsMax); added++ {
		if full = len(w.queue)-w.head >= l.WatcherEventsMax || w.bytes+events[added].bytes > l.WatcherBytesMax; full {
			break
		}
		w.bytes += events[added].bytes
		w.queue = append(w.queue, events[added])
	}
	fillsResponse := len(w.queue)-w.head >= responseEventsMax
	w.mu.Unlock()
	if added > 0 {
		w.ready.Notify()
	}
	if fillsResponse {
		w.full.Notify()
	}
	return added, full
}

// wantsState reports whether the watcher is to get the store's state now.
func (w *Watcher) wantsState(now int64) bool {
	if !w.gap.open {
		return w.stateRequest.Load() != 0
	}
	if w.gap.drain {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.head == len(w.queue)
	}
	micros, _ := w.window()
	pause := w.pauseMicros.Load()
	return w.gap.first || w.isUnlimited || now-w.gap.windowStart >= max(micros, pause) || pause > 0 && w.stateRequest.Load() != 0
}

// addState queues the store's state, which ends a gap. incomplete says what the state leaves out, if anything.
func (w *Watcher) addState(state *sessionpb.StoreState, bytes int, incomplete string, wall, now int64) {
	reason := w.gap.reason
	if reason != "" && incomplete != "" {
		reason += "; "
	}
	observed := &rpcpb.ObservedEvent{
		Event: &sessionpb.Event{TimeMicros: wall, Body: &sessionpb.Event_StoreStateReported{StoreStateReported: &sessionpb.StoreStateReported{
			Store: state, EventsLeftOut: w.gap.leftOut, Reason: reason + incomplete}}},
		StateRequestId: w.stateRequest.Swap(0),
	}
	w.mu.Lock()
	w.queue = append(w.queue, builtEvent{observed, bytes, anyRegion})
	w.bytes += bytes
	w.mu.Unlock()
	switch {
	case w.gap.open:
		w.gap = watcherGap{windowStart: now}
	case observed.StateRequestId != 0 && w.pauseMicros.Load() > 0:
		w.gap.windowEvents, w.gap.windowStart = 0, now
	}
	w.ready.Notify()
}
