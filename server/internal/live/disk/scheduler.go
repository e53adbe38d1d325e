package disk

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/internal/wait"
)

// scheduler starts as many compactions as Pebble's own would, but none that may not fit on the disk. One that runs out of space stops the
// store, which could have gone on reading and deleting.
//
// A move compaction writes no table, but waits like the others: Pebble decides on a move only after
// the grant, which cannot be taken back. Delete-only compactions need no grant, and always run.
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

// TrySchedule implements pebble.CompactionScheduler. Pebble calls it with its mutex and its
// manifest lock held, so it must not wait for the disk. An earlier measurement may no longer hold.
// So it leaves every compaction to grantWaiting, which it wakes.
func (s *scheduler) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	s.changed.Notify()
	return false, nil
}

// mayStart reports whether one more compaction may start. It measures the disk.
func (s *scheduler) mayStart() bool {
	if s.running.Load() >= int64(s.db.GetAllowedWithoutPermission()) {
		return false
	}
	return s.stalled.Load() || s.dir.fitsCompaction(s.garbageBytes.Load(), 0)
}

// grantWaiting starts waiting compactions, each after a measurement of its own. Only one goroutine
// calls it, and holds none of Pebble's locks.
func (s *scheduler) grantWaiting() {
	for {
		if waiting, _ := s.db.GetWaitingCompaction(); !waiting {
			return
		}
		if !s.mayStart() {
			return
		}
		s.running.Add(1)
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
