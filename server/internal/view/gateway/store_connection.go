package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"raftplay/internal/text/errtext"
	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// storeConnection is the connection to one store.
type storeConnection struct {
	address string
	// hello is nil while the store is not connected.
	hello *rpcpb.WatchHello
	// version and diskID are the last ones that the store has reported.
	version string
	diskID  uint64
	// silentSince is the time of day of its last response, or 0 if that is unknown.
	silentSince int64
	// resumedAt is when its last pause ended.
	resumedAt time.Time
	// failure is why the store is unreachable. It is empty while the store is connected and before the first attempt has ended.
	failure string
	cause   error // of the failure
	// answeredAt is when its last response came.
	answeredAt time.Time
	// reachedAt is since when other stores say that they reach it, although it is unreachable. It is zero otherwise.
	reachedAt time.Time
	// soughtAt is when the watch last asked for its address because of that.
	soughtAt time.Time
	// missedAt is since when a region of the store has lacked it, or has lacked a leader. It is zero otherwise.
	missedAt time.Time
	// stateRequestID is the number of the state report to request next, or 0; rate is the event rate to request. wake has a
	// buffer of one and tells sendRequests that one of them has changed.
	stateRequestID uint64
	rate           storeRate
	wake           wait.Signal
}

// keepConnected reconnects to a store until the watch ends.
func (w *watch) keepConnected(storeID uint64) {
	backoff := wait.Backoff{Min: w.g.limits.BackoffMin, Max: w.g.limits.BackoffMax}
	for {
		began := time.Now()
		err := w.runStream(storeID)
		if w.ctx.Err() != nil {
			return
		}
		w.onDisconnect(storeID, err)
		if !wait.Sleep(w.ctx, backoff.Next(time.Since(began))) {
			return
		}
	}
}

// runStream reads a store's event stream to its end, and returns why it ended.
func (w *watch) runStream(storeID uint64) error {
	ctx, cancel := context.WithCancelCause(w.ctx)
	defer cancel(nil)
	silent := errtext.New(fmt.Sprintf("it has sent nothing for %v", w.g.limits.SilenceMax), context.DeadlineExceeded)
	silence := time.NewTimer(w.g.limits.SilenceMax)
	go func() {
		if w.awaitSilence(ctx, storeID, silence) {
			cancel(silent)
		}
	}()
	because := func(err error) error {
		if errors.Is(context.Cause(ctx), silent) {
			return silent
		}
		if errors.Is(err, io.EOF) {
			return errors.New("it closed the connection")
		}
		return err
	}
	stream, err := w.g.cfg.Cluster.Watch(ctx, storeID)
	if err != nil {
		return because(err)
	}
	// This makes Recv return even if the stream itself ignores ctx.
	stop := context.AfterFunc(ctx, stream.Close)
	defer func() {
		if stop() {
			stream.Close()
		}
	}()
	response, err := stream.Recv()
	if err != nil {
		return because(err)
	}
	if err := w.onHello(storeID, response.GetHello()); err != nil {
		return err
	}
	var asking sync.WaitGroup
	asking.Go(func() { w.sendRequests(ctx, storeID, stream) })
	defer asking.Wait()
	defer cancel(nil)
	for {
		w.onResponse(storeID, response)
		if reason := response.GetEndReason(); reason != "" {
			return errors.New(reason)
		}
		silence.Reset(w.g.limits.SilenceMax)
		if response, err = stream.Recv(); err != nil {
			return because(err)
		}
	}
}

// awaitSilence reports whether the timer fires, without a pause as the reason, before ctx ends.
func (w *watch) awaitSilence(ctx context.Context, storeID uint64, silence *time.Timer) bool {
	defer silence.Stop()
	for {
		select {
		case <-ctx.Done():
			return false
		case <-silence.C:
		}
		if !w.excusesSilence(storeID) {
			return true
		}
		silence.Reset(w.g.limits.SilenceMax)
	}
}

// sendRequests sends the event rates, the selected regions and the requests for state reports. If sending fails, Recv fails too and reports it.
func (w *watch) sendRequests(ctx context.Context, storeID uint64, stream Stream) {
	w.mu.Lock()
	c := w.connections[storeID]
	w.mu.Unlock()
	sent := storeRate{}
	selector, selects := stream.(regionSelector)
	var selected *rpcpb.RegionSelection
	for {
		w.mu.Lock()
		show, wanted, selection := c.stateRequestID, c.rate, w.selection
		c.stateRequestID = 0
		w.mu.Unlock()
		if sent != wanted && stream.LimitRate(wanted.perSecond, wanted.pause) != nil {
			return
		}
		if selects && selected != selection && selector.SelectRegions(selection) != nil {
			return
		}
		sent, selected = wanted, selection
		if show != 0 && stream.RequestState(show) != nil {
			return
		}
		select {
		case <-c.wake:
		case <-ctx.Done():
			return
		}
	}
}

// onHello checks that the right store has answered, and starts its stream.
func (w *watch) onHello(storeID uint64, hello *rpcpb.WatchHello) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch known := w.hello.GetLive().GetClusterId(); {
	case hello == nil:
		return errors.New("it did not say which store it is")
	case hello.GetStoreId() != storeID:
		return fmt.Errorf("S%d answered at its address", hello.GetStoreId())
	case known != 0 && hello.GetClusterId() != known:
		return fmt.Errorf("it belongs to cluster %d, not to %d", hello.GetClusterId(), known)
	}
	c := w.connections[storeID]
	c.stateRequestID = 0 // Left over from an earlier stream.
	c.hello = hello
	c.version, c.diskID = hello.GetVersion(), hello.GetDiskId()
	c.failure, c.cause = "", nil
	w.merger.connected(storeID, hello, w.g.micros())
	w.addStores(hello.GetStores())
	w.updateHello()
	w.notifyAll()
	return nil
}

func (w *watch) onResponse(storeID uint64, response *rpcpb.WatchResponse) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.g.micros()
	w.connections[storeID].silentSince = w.g.wallMicros(now)
	w.connections[storeID].answeredAt = time.Now()
	w.overview.update(storeID, response)
	w.observer.compareReplicas(storeID, response.GetReplicas())
	if response.GetReplicas() != nil && w.selection == nil {
		w.updateSelection()
	}
	for _, observed := range response.GetEvents() {
		w.keepSelected(observed.GetEvent())
		w.merger.observe(storeID, observed, now)
	}
	if m := response.GetMetrics(); m != nil && !w.merger.paused[storeID] {
		w.metrics.update(storeID, m, now)
		w.merger.alive(storeID, m.GetWallMicros())
	}
	w.advance()
}

// onDisconnect records that a store is unreachable.
func (w *watch) onDisconnect(storeID uint64, err error) {
	reason := strings.ToValidUTF8(err.Error(), "?")
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.connections[storeID]
	if c.failure != reason {
		w.g.log.Info("store unreachable", "store", storeID, "reason", reason)
	}
	if c.hello != nil {
		w.merger.disconnected(storeID, reason, w.g.micros(), c.silentSince)
		w.metrics.forget(storeID)
		w.overview.forget(storeID)
	}
	c.hello, c.failure, c.cause = nil, reason, err
	if w.history != nil {
		w.dateSilences(w.history.whole)
	}
	w.endWaitFor(storeID)
	w.advance()
	w.notifyAll()
}
