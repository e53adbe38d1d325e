package disk

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/wait"
)

// scheduler starts as many compactions as Pebble's own would, but none that may not fit on the disk.
//
// Pebble does not say which compaction waits, so any must fit, however much of its input is garbage. A disk that is fuller than that could
// never shrink. So the reclaimer may try one all the same. A compaction that reaches the space which the next flush needs is given up,
// and the store goes on; see compactionFS.
//
// A move compaction writes no table, but waits like the others: Pebble decides on a move only after
// the grant, which cannot be taken back. Delete-only compactions need no grant, and always run.
type scheduler struct {
	dir  dataDir
	logs *logFS
	// trial is set while the reclaimer wants compactions to be tried. It ends the reclaimer's wait if one is given up.
	trial atomic.Pointer[context.CancelFunc]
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

func newScheduler(dir dataDir, logs *logFS) *scheduler {
	return &scheduler{dir: dir, logs: logs, changed: wait.NewSignal(), stop: func() {}}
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
	isTrial := s.trial.Load() != nil && s.running.Load() == 0
	return s.stalled.Load() || isTrial || s.dir.fitsCompaction(s.logs.flushBytes()+2*compactionSlackBytes)
}

// try lets compactions start whether or not they are certain to fit, until the context that it returns ends. That happens when one is
// given up, or through end.
func (s *scheduler) try(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	s.trial.Store(&cancel)
	s.changed.Notify()
	return ctx, s.endTrial
}

func (s *scheduler) endTrial() {
	if cancel := s.trial.Swap(nil); cancel != nil {
		(*cancel)()
	}
}

var errCompactionTooLarge = errors.New("the compaction does not fit on the disk")

const (
	// compactionCheckBytes is how much a compaction writes between two measurements of the disk.
	compactionCheckBytes = 128 << 10
	// compactionSlackBytes is what a compaction leaves for the commits that come before its files are deleted again.
	compactionSlackBytes = 1 << 20
)

// checkRoom returns errCompactionTooLarge if a compaction must not write so many more bytes. While writes are stalled, it may use all space.
func (s *scheduler) checkRoom(bytes int) error {
	if s.stalled.Load() || s.dir.fits(s.logs.flushBytes()+compactionSlackBytes+uint64(bytes)) {
		return nil
	}
	s.endTrial()
	return errCompactionTooLarge
}

// compactionFS fails the writes of a compaction before the disk is full. Pebble then deletes its output and keeps its input.
type compactionFS struct {
	vfs.FS
	scheduler *scheduler
}

// compactionCategory is how Pebble marks the files of a compaction.
const compactionCategory vfs.DiskWriteCategory = "pebble-compaction"

// Create implements vfs.FS.
func (s compactionFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := s.FS.Create(name, category)
	if err == nil && category == compactionCategory {
		file = &compactionFile{File: file, scheduler: s.scheduler}
	}
	return file, err
}

// Unwrap implements vfs.FS.
func (s compactionFS) Unwrap() vfs.FS { return s.FS }

type compactionFile struct {
	vfs.File
	scheduler *scheduler
	// allowedBytes may be written before the next measurement.
	allowedBytes int
}

// Write implements vfs.File.
func (f *compactionFile) Write(p []byte) (int, error) {
	if len(p) > f.allowedBytes {
		bytes := max(len(p), compactionCheckBytes)
		if err := f.scheduler.checkRoom(bytes); err != nil {
			return 0, err
		}
		f.allowedBytes = bytes
	}
	f.allowedBytes -= len(p)
	return f.File.Write(p)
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
