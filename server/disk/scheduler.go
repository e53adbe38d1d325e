package disk

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/server/internal/wait"
)

// scheduler starts as many compactions as Pebble's own would, but none that may not fit on the disk. One that runs out of space stops the
// store, which could have gone on reading and deleting.
type scheduler struct {
	dir dataDir
	// garbageBytes is what the reclaimer has measured in the tables that it is compacting.
	garbageBytes atomic.Uint64
	// stalled is set while writes wait for compactions. The store is then of no use until they have been tried.
	stalled atomic.Bool

	db      pebble.DBForCompaction
	running atomic.Int64
	changed wait.Signal
	stop    func()
}

var _ pebble.CompactionScheduler = (*scheduler)(nil)

// scheduleInterval is how often a compaction that waits is considered again.
const scheduleInterval = 250 * time.Millisecond

func newScheduler(dir dataDir) *scheduler {
	return &scheduler{dir: dir, changed: wait.NewSignal(), stop: func() {}}
}

// Register implements pebble.CompactionScheduler.
func (s *scheduler) Register(_ int, db pebble.DBForCompaction) {
	ctx, cancel := context.WithCancel(context.Background())
	var granting sync.WaitGroup
	s.db = db
	s.stop = func() {
		cancel()
		granting.Wait()
	}
	granting.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-s.changed:
			case <-time.After(scheduleInterval):
			}
			s.grantWaiting()
		}
	})
}

// Unregister implements pebble.CompactionScheduler.
func (s *scheduler) Unregister() { s.stop() }

// TrySchedule implements pebble.CompactionScheduler.
func (s *scheduler) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	withinLimit := s.running.Add(1) <= int64(s.db.GetAllowedWithoutPermission())
	if withinLimit && (s.stalled.Load() || s.dir.fitsCompaction(s.garbageBytes.Load(), 0)) {
		return true, s
	}
	s.running.Add(-1)
	return false, nil
}

// grantWaiting starts the compactions that TrySchedule has refused, as far as it allows them now.
func (s *scheduler) grantWaiting() {
	for {
		if waiting, _ := s.db.GetWaitingCompaction(); !waiting {
			return
		}
		if granted, _ := s.TrySchedule(); !granted {
			return
		}
		if !s.db.Schedule(s) {
			s.running.Add(-1)
			return
		}
	}
}

// UpdateGetAllowedWithoutPermission implements pebble.CompactionScheduler.
func (s *scheduler) UpdateGetAllowedWithoutPermission() { s.changed.Notify() }

// Done implements pebble.CompactionGrantHandle.
func (s *scheduler) Done() {
	s.running.Add(-1)
	s.changed.Notify()
}

// Started implements pebble.CompactionGrantHandle.
func (*scheduler) Started() {}

// MeasureCPU implements pebble.CompactionGrantHandle.
func (*scheduler) MeasureCPU(pebble.CompactionGoroutineKind) {}

// CumulativeStats implements pebble.CompactionGrantHandle.
func (*scheduler) CumulativeStats(pebble.CompactionGrantHandleStats) {}
