package gateway

import (
	"context"
	"fmt"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
)

// addStore starts a store, and returns when viewers see it. The caller holds g.operating, as for the other actions below.
func (g *Gateway) addStore(ctx context.Context, w *watch) error {
	id, err := g.cfg.Host.AddStore(ctx)
	if err != nil {
		return err
	}
	for !slices.Contains(w.storeIDs(), id) && wait.Sleep(ctx, advanceInterval) {
		// Without the new store in the list, this is repeated.
		stores, _ := g.cfg.Cluster.Stores(ctx)
		w.mu.Lock()
		w.addStores(stores)
		w.mu.Unlock()
	}
	return w.awaitShownAsUp(ctx, id)
}

// awaitShownAsUp waits for the state of a store that runs.
func (w *watch) awaitShownAsUp(ctx context.Context, storeID uint64) error {
	for {
		w.mu.Lock()
		isUp := w.merger.state.Store(storeID).GetUp() && w.connections[storeID].hello != nil
		w.mu.Unlock()
		if isUp {
			return nil
		}
		if !wait.Sleep(ctx, advanceInterval) {
			return fmt.Errorf("S%d runs, but has not reported its state yet", storeID)
		}
	}
}

// pause suspends a store. That then reports nothing, so the watch needs its state before.
func (g *Gateway) pause(ctx context.Context, w *watch, storeID uint64) error {
	if err := g.cfg.Host.CheckRuns(storeID); err != nil {
		return err
	}
	if err := w.awaitShownAsUp(ctx, storeID); err != nil {
		return err
	}
	if err := g.cfg.Host.Pause(storeID); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.setPaused(storeID, true)
	w.metrics.forget(storeID)
	w.endWaitFor(storeID)
	w.emitOwnEvent(storeID, &sessionpb.Event{Body: &sessionpb.Event_StorePaused{StorePaused: &sessionpb.StorePaused{}}})
	return nil
}

func (g *Gateway) resume(w *watch, storeID uint64) error {
	if err := g.cfg.Host.Resume(storeID); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.setPaused(storeID, false)
	w.connections[storeID].resumedAt = g.cfg.Now()
	w.emitOwnEvent(storeID, &sessionpb.Event{Body: &sessionpb.Event_StoreResumed{StoreResumed: &sessionpb.StoreResumed{}}})
	return nil
}

// crash also ends a pause.
func (g *Gateway) crash(w *watch, storeID uint64) error {
	if err := g.cfg.Operator.Crash(storeID); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.merger.paused[storeID] {
		w.setPaused(storeID, false)
	}
	return nil
}

// setPaused records whether a known store is paused. The caller holds the mutex.
func (w *watch) setPaused(storeID uint64, paused bool) {
	w.merger.state.Store(storeID).Paused = paused
	w.g.memory.setPaused(storeID, paused)
	if paused {
		w.merger.paused[storeID] = true
	} else {
		delete(w.merger.paused, storeID)
	}
}

// excusesSilence reports whether a pause explains that a store has sent nothing for SilenceMax.
func (w *watch) excusesSilence(storeID uint64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.merger.paused[storeID] || w.g.cfg.Now().Sub(w.connections[storeID].resumedAt) < w.g.limits.SilenceMax
}

// isNeededByActions reports whether a watch has to continue without viewers: to stop the load, to keep the state of a paused store, or for
// an action in progress.
func (w *watch) isNeededByActions() bool {
	if !w.g.operating.TryLock() {
		return true
	}
	defer w.g.operating.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.g.hasLoad() || len(w.merger.paused) > 0
}
