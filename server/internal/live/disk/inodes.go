package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/text/errtext"
)

// Each file takes an inode. A file system can run out of them while it has plenty of free bytes,
// and the system reports both shortages as ENOSPC.

const (
	// smallFilesInodes is enough for what a start or a flush creates besides full-sized tables.
	smallFilesInodes = 12
	// bytesPerTable is half of Pebble's smallest target size, because it ends some tables early.
	bytesPerTable = 1 << 20
)

var errNoInodes = errtext.Errorf(ErrFull, "the disk is out of inodes")

// inodeCount is zero if the file system has no limit, or does not report it.
type inodeCount struct{ free, total uint64 }

// inodeCounter is a vfs.FS that counts its own inodes, as those of tests do.
type inodeCounter interface{ countInodes() inodeCount }

// inodesFor estimates how many files it takes to write so many bytes of tables.
func inodesFor(bytes uint64) uint64 { return smallFilesInodes + bytes/bytesPerTable }

// fits reports whether there are enough inodes to write so many bytes of tables.
func (c inodeCount) fits(bytes uint64) bool { return c.total == 0 || c.free >= inodesFor(bytes) }

func (f dataDir) inodes() inodeCount {
	var count inodeCount
	if counter, is := f.fs.(inodeCounter); is {
		count = counter.countInodes()
	} else if vfs.Root(f.fs) == vfs.Default {
		count = systemInodes(f.dir)
	}
	if count.free > count.total { // These are placeholders, not counts.
		return inodeCount{}
	}
	return count
}

// nameInodes wraps an error in errNoInodes if a lack of inodes has caused it.
func (f dataDir) nameInodes(err error) error {
	if !errors.Is(err, syscall.ENOSPC) || errors.Is(err, ErrFull) {
		return err
	}
	existing := f.nearestExisting()
	// A few inodes may have been freed since the error.
	lacksInodes := !existing.inodes().fits(0)
	// A file system that allocates inodes on demand runs out of them when it runs out of bytes.
	lacksBytes := existing.freeBytes() < smallFilesBytes
	if lacksInodes && !lacksBytes {
		return fmt.Errorf("%w: %w", errNoInodes, err)
	}
	return err
}

// nearestExisting returns the folder, or its nearest parent if it could not be created.
func (f dataDir) nearestExisting() dataDir {
	for {
		_, err := f.fs.Stat(f.dir)
		parent := f.fs.PathDir(f.dir)
		if !errors.Is(err, fs.ErrNotExist) || parent == f.dir {
			return f
		}
		f.dir = parent
	}
}

// checkInodesToStart returns an ErrFull if a start could not write so many bytes of tables.
func (f dataDir) checkInodesToStart(bytes uint64) error {
	count := f.inodes()
	if count.fits(bytes) {
		return nil
	}
	return fmt.Errorf("%w: the store needs %d to start, and has %d; delete files of other programs",
		errNoInodes, inodesFor(bytes), count.free)
}
