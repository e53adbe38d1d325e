//go:build unix

package disk

import (
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

type lockErrorFS struct {
	vfs.FS
	err error
}

func (f lockErrorFS) Lock(string) (io.Closer, error) { return nil, f.err }

func TestOnlyALockThatIsHeldMeansThatTheFolderIsInUse(t *testing.T) {
	for errno, want := range map[syscall.Errno]error{syscall.EAGAIN: ErrInUse, syscall.EACCES: ErrInUse, syscall.ENOLCK: ErrIO, syscall.EIO: ErrIO} {
		if _, err := Open(options(lockErrorFS{vfs.NewMem(), errno})); !errors.Is(err, want) {
			t.Errorf("%v: %v", errno, err)
		}
	}
}

type freeSpaceFS struct {
	vfs.FS
	free uint64
}

func (f freeSpaceFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: f.free, TotalBytes: 1 << 30}, nil
}

func TestAStartWithoutSpaceForItsLogsSaysSoAndChangesNothing(t *testing.T) {
	memory := vfs.NewMem()
	e := mustOpen(t, options(memory))
	mustCommit(t, e, true, "a", strings.Repeat("x", 900<<10))
	check(t, e.Close())
	files := func() []string {
		names, err := memory.List(options(memory).Dir)
		check(t, err)
		// A start may delete a log that Pebble no longer reads. Whether there is one depends on how far a flush has come.
		_, firstLog, err := dataDir{memory, options(memory).Dir}.bytesToStart()
		check(t, err)
		isObsolete := func(name string) bool { return strings.HasSuffix(name, logSuffix) && fileNumber(name) < firstLog }
		return slices.DeleteFunc(slices.Sorted(slices.Values(names)), isObsolete)
	}
	before := files()
	_, err := Open(options(freeSpaceFS{memory, 512 << 10}))
	if !errors.Is(err, ErrFull) || !strings.HasSuffix(err.Error(), "the store needs 2 MiB of free space to start, and has 512.0 KiB; free at least 2 MiB more") {
		t.Errorf("got %v", err)
	}
	if after := files(); !slices.Equal(before, after) {
		t.Errorf("the files were %v, and are %v", before, after)
	}
	e = mustOpen(t, options(freeSpaceFS{memory, 512<<10 + 2<<20}))
	check(t, e.Close())
}

func TestOnlyTablesThatNoManifestCanListAreRemovedAfterAFullDisk(t *testing.T) {
	fs := &unlistedFS{FS: vfs.NewMem()}
	create := func(name string) vfs.File {
		file, err := fs.Create(name, vfs.WriteCategoryUnspecified)
		check(t, err)
		return file
	}
	manifest := create("MANIFEST-000001")
	create("000002.sst")
	_, err := manifest.Write([]byte("an edit"))
	check(t, err)
	create("000003.sst")
	fs.removeTables()
	names, err := fs.List("")
	check(t, err)
	if slices.Sort(names); !slices.Equal(names, []string{"000002.sst", "MANIFEST-000001"}) {
		t.Errorf("the folder has %v", names)
	}
	if _, err := manifest.Write([]byte("an edit that lists the removed table")); err == nil {
		t.Error("the manifest can still be written")
	}
}
