package disk

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

type inodeFS struct {
	vfs.FS
	count     inodeCount
	freeBytes uint64
}

func (f inodeFS) countInodes() inodeCount { return f.count }

func (f inodeFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: f.freeBytes, TotalBytes: 1 << 30}, nil
}

func TestOnlyALackOfInodesIsReportedAsOneAndDelaysBackgroundWork(t *testing.T) {
	const ample = 1 << 30
	for _, c := range []struct {
		name                     string
		count                    inodeCount
		freeBytes                uint64
		named, compacts, flushes bool
	}{
		{"no inodes", inodeCount{0, 1000}, ample, true, false, false},
		{"no bytes either", inodeCount{0, 1000}, 0, false, false, true},
		{"enough inodes", inodeCount{100, 1000}, ample, false, true, true},
		{"no count", inodeCount{}, ample, false, true, true},
		{"an impossible count", inodeCount{2, 1}, ample, false, true, true},
	} {
		e := mustOpen(t, options(inodeFS{vfs.NewMem(), c.count, c.freeBytes}))
		dir := e.folder.dataDir
		if got := dir.fitsCompaction(0); got != c.compacts {
			t.Errorf("%s: fitsCompaction is %v", c.name, got)
		}
		if got := e.reclaimer.mayFlush(); got != c.flushes {
			t.Errorf("%s: mayFlush is %v", c.name, got)
		}
		for _, err := range []error{dir.wrapError(syscall.ENOSPC), e.checked(syscall.ENOSPC)} {
			if !errors.Is(err, ErrFull) || strings.Contains(err.Error(), "inodes") != c.named {
				t.Errorf("%s: %v", c.name, err)
			}
		}
		check(t, e.Close())
	}
}

func TestAStartWithTooFewInodesSaysHowManyItNeeds(t *testing.T) {
	memory := vfs.NewMem()
	withFree := func(inodes uint64) Options {
		return options(inodeFS{memory, inodeCount{inodes, 1000}, 1 << 30})
	}
	check(t, mustOpen(t, options(memory)).Close())
	_, err := Open(withFree(3))
	const want = "the disk is out of inodes: the store needs 12 to start, and has 3"
	if !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v", err)
	}
	check(t, mustOpen(t, withFree(12)).Close())
}
