package gateway

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
)

// storeReplacer replaces one store at a time. It continues when the viewer who started it has left, until the gateway is
// closed. What is left then can be continued by starting it again, here or with `raftplay ctl replace`.
type storeReplacer struct {
	cluster Cluster
	ctx     context.Context // ends with close
	end     context.CancelFunc
	work    sync.WaitGroup

	// progress is the replacement in progress, or else the last one, or nil. It is replaced, never changed.
	progress atomic.Pointer[sessionpb.Replacement]
	now      func() time.Time
	endedAt  atomic.Pointer[time.Time] // of the last replacement; set before progress says that it has ended

	mu     sync.Mutex
	cancel context.CancelFunc // of the replacement in progress, or nil
}

// successShownFor is how long viewers see that a replacement was finished. They see a failure until it is dismissed.
const successShownFor = time.Minute

func newStoreReplacer(cluster Cluster, now func() time.Time) *storeReplacer {
	r := &storeReplacer{cluster: cluster, now: now}
	r.ctx, r.end = context.WithCancel(context.Background())
	return r
}

func (r *storeReplacer) close() {
	r.mu.Lock()
	r.end()
	r.mu.Unlock()
	r.work.Wait()
}

// shown returns what viewers see.
func (r *storeReplacer) shown() *sessionpb.Replacement {
	p := r.progress.Load()
	if p.GetEnded() && p.GetProblem() == "" && r.now().Sub(*r.endedAt.Load()) > successShownFor {
		return nil
	}
	return p
}

// start starts a replacement and waits for its first step. An error means that nothing has been changed.
func (r *storeReplacer) start(ctx context.Context, from, with uint64) error {
	first := make(chan error, 1)
	if err := r.run(from, with, first); err != nil {
		return err
	}
	select {
	case err := <-first:
		return err
	case <-ctx.Done():
		return nil // it is slow, and continues
	}
}

// run starts a replacement. Its first progress sends nil to first, or its end if there was none, with the error.
func (r *storeReplacer) run(from, with uint64, first chan<- error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		return ErrClosed
	}
	if current := r.progress.Load(); r.cancel != nil {
		return fmt.Errorf("S%d is being replaced with S%d: wait until that is finished, or stop it", current.GetStoreId(), current.GetWithStoreId())
	}
	ctx, cancel := context.WithCancel(r.ctx)
	r.cancel = cancel
	r.progress.Store(&sessionpb.Replacement{StoreId: from, WithStoreId: with})
	r.work.Go(func() {
		begun := false
		problems := map[uint64]string{} // by region: the progress of one does not hide why another waits
		moved, err := r.cluster.ReplaceStore(ctx, from, with, func(p client.ReplaceProgress) {
			progress := &sessionpb.Replacement{
				StoreId: from, WithStoreId: with, RegionsMoved: uint32(p.Moved), Regions: uint32(p.Total), BytesDone: p.BytesDone, BytesLeft: p.BytesLeft,
			}
			delete(problems, 0)
			delete(problems, p.RegionID)
			if p.Waiting {
				problems[p.RegionID] = p.String()
			}
			if len(problems) > 0 {
				progress.Problem = problems[slices.Min(slices.Collect(maps.Keys(problems)))]
			}
			r.progress.Store(progress)
			if !begun {
				begun = true
				first <- nil
			}
		})
		r.mu.Lock()
		defer r.mu.Unlock()
		var result *sessionpb.Replacement
		switch {
		case !begun || ctx.Err() != nil: // the reply says so, or somebody has stopped it
		case err != nil:
			result = event.ShallowCopy(r.progress.Load())
			result.Problem, result.Ended = err.Error(), true
		case moved > 0:
			result = &sessionpb.Replacement{StoreId: from, WithStoreId: with, RegionsMoved: uint32(moved), Regions: uint32(moved), Ended: true}
		}
		r.endedAt.Store(new(r.now()))
		r.progress.Store(result)
		r.cancel = nil
		cancel()
		if !begun {
			first <- err
		}
	})
	return nil
}

// stop stops the replacement of a store, or dismisses its result.
func (r *storeReplacer) stop(from uint64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.progress.Load().GetStoreId() != from:
		return fmt.Errorf("S%d is not being replaced", from)
	case r.cancel != nil:
		r.cancel()
	default:
		r.progress.Store(nil)
	}
	return nil
}
