package disk

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// measuredFS counts how often its free space is measured.
type measuredFS struct {
	vfs.FS
	free, measurements atomic.Uint64
}

func (f *measuredFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	f.measurements.Add(1)
	return vfs.DiskUsage{AvailBytes: f.free.Load(), TotalBytes: 1 << 30}, nil
}

// backloggedDB always has a compaction waiting, and allows one at a time.
type backloggedDB struct{ started atomic.Int64 }

func (*backloggedDB) GetAllowedWithoutPermission() int { return 1 }

func (*backloggedDB) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	return true, pebble.WaitingCompaction{}
}

func (db *backloggedDB) Schedule(pebble.CompactionGrantHandle) bool {
	db.started.Add(1)
	return true
}

func TestTheSchedulerDoesNotMeasureTheDiskUnderPebblesLocks(t *testing.T) {
	fs := &measuredFS{FS: vfs.NewMem()}
	s := newScheduler(dataDir{fs, "/"}, &logFS{})
	s.db = &backloggedDB{}
	if granted, _ := s.TrySchedule(); granted || fs.measurements.Load() > 0 {
		t.Errorf("granted is %v after %d measurements", granted, fs.measurements.Load())
	}
}

func TestACompactionStartsAtOnceButOnlyIfItFitsNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tableBytes = 1000
		fs := &measuredFS{FS: vfs.NewMem()}
		check(t, WriteFile(fs, "/", "000001.sst", make([]byte, tableBytes)))
		db := &backloggedDB{}
		s := newScheduler(dataDir{fs, "/"}, &logFS{})
		s.Register(1, db)
		defer s.Unregister()
		expectStarted := func(situation string, want int64) {
			t.Helper()
			s.TrySchedule()
			synctest.Wait()
			if got := db.started.Load(); got != want {
				t.Fatalf("%s: %d compactions have started, want %d", situation, got, want)
			}
		}
		fs.free.Store(compactionReserveBytes)
		expectStarted("with room", 1)
		expectStarted("at the concurrency limit", 1)
		fs.free.Store(tableBytes - 1)
		s.Done()
		expectStarted("right after the disk has filled up", 1)
		s.stalled.Store(true)
		expectStarted("while writes are stalled", 2)
	})
}
