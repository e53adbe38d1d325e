package clienttest

import (
	"context"
	"io"
	"strings"
	"sync"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// watcher receives an event without a body for each tick, numbered by the tick. What does not fit into its queue is dropped.
type watcher struct {
	ts   *testStore
	wake wait.Signal

	mu     sync.Mutex
	queue  []*rpcpb.WatchResponse
	shows  []uint64
	limit  uint32
	closed bool
}

const watcherQueueMax = 16

// Watch implements api.Store.
func (ts *testStore) Watch(eventsPerSecondMax uint32) (api.Watcher, error) {
	w := &watcher{ts: ts, wake: wait.NewSignal(), limit: eventsPerSecondMax}
	w.queue = append(w.queue, &rpcpb.WatchResponse{Hello: &rpcpb.WatchHello{
		ClusterId: ts.c.options.ClusterID, StoreId: ts.id, Incarnation: ts.incarnation}})
	ts.do(func(*store.Store) { ts.watchers[w] = true })
	return w, nil
}

// Watchers returns the number of watchers of a store.
func (c *Cluster) Watchers(storeID uint64) (n int) {
	ts := c.stores[storeID-1]
	ts.do(func(*store.Store) { n = len(ts.watchers) })
	return n
}

// notifyWatchers sends the current tick to every watcher.
func (ts *testStore) notifyWatchers() {
	for w := range ts.watchers {
		w.push(&rpcpb.WatchResponse{Events: []*rpcpb.ObservedEvent{{Event: &sessionpb.Event{Seq: ts.ticks}}}})
	}
}

func (w *watcher) push(response *rpcpb.WatchResponse) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) < watcherQueueMax {
		w.queue = append(w.queue, response)
	}
	w.wake.Notify()
}

// Next implements api.Watcher.
func (w *watcher) Next(ctx context.Context) (*rpcpb.WatchResponse, error) {
	for {
		w.mu.Lock()
		var next *rpcpb.WatchResponse
		switch {
		case len(w.queue) > 0:
			next, w.queue = w.queue[0], w.queue[1:]
		case len(w.shows) > 0:
			next = &rpcpb.WatchResponse{Events: []*rpcpb.ObservedEvent{{Event: &sessionpb.Event{}, StateRequestId: w.shows[0]}}}
			w.shows = w.shows[1:]
		}
		closed := w.closed
		w.mu.Unlock()
		switch {
		case next != nil:
			return next, nil
		case closed:
			return nil, io.EOF
		}
		select {
		case <-w.wake:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// RequestState implements api.Watcher.
func (w *watcher) RequestState(number uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.shows = append(w.shows, number)
	w.wake.Notify()
}

// LimitRate implements api.Watcher.
func (w *watcher) LimitRate(perSecond uint32, _ time.Duration) {
	w.mu.Lock()
	w.limit = perSecond
	w.mu.Unlock()
}

// WatchersLimits returns the current limits of a store's watchers, in events per second.
func (c *Cluster) WatchersLimits(storeID uint64) (limits []uint32) {
	ts := c.stores[storeID-1]
	ts.do(func(*store.Store) {
		for w := range ts.watchers {
			w.mu.Lock()
			limits = append(limits, w.limit)
			w.mu.Unlock()
		}
	})
	return limits
}

// Close implements api.Watcher.
func (w *watcher) Close() {
	w.ts.do(func(*store.Store) { delete(w.ts.watchers, w) })
	w.end()
}

func (w *watcher) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	w.wake.Notify()
}

// Flood sends so many events of so many bytes to the store's watchers at once.
func (c *Cluster) Flood(storeID uint64, eventBytes, events int) {
	ts := c.stores[storeID-1]
	event := &sessionpb.Event{Body: &sessionpb.Event_MessageLost{MessageLost: &sessionpb.MessageLost{Detail: strings.Repeat("x", eventBytes)}}}
	for range events {
		ts.do(func(*store.Store) {
			for w := range ts.watchers {
				w.push(&rpcpb.WatchResponse{Events: []*rpcpb.ObservedEvent{{Event: event}}})
			}
		})
	}
}
