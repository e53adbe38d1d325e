package disk

import (
	"fmt"
	"math"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/internal/text/words"
)

// Pebble writes new files before it deletes the old ones, and does not ask whether they fit. This file says how much space that takes.

const (
	// compactionReserveBytes is more than two compactions write at a time, however much data there is.
	compactionReserveBytes = 512 << 20
	// smallFilesBytes is enough for what a start or a flush writes besides tables.
	smallFilesBytes = 256 << 10
	// tableOverheadDivisor says by what part a table may be larger than the log that it is made of.
	tableOverheadDivisor = 16
	// writtenBytesMin is how much is committed between two signals of Engine.Written.
	writtenBytesMin = 128 << 10
	tableSuffix     = ".sst"
)

// Space describes the file system of a data folder.
type Space struct {
	FreeBytes, TotalBytes uint64
	// WorkBytes is the most that flushes and compactions need, even if nothing more is committed.
	WorkBytes uint64
	// TotalInodes is 0 if the file system reports no inode count.
	FreeInodes, TotalInodes uint64
	// WorkInodes estimates how many files it takes to write WorkBytes.
	WorkInodes uint64
}

// Space measures the space. known is false if the file system does not say, or the engine has stopped. It may wait for a disk that hangs.
func (e *Engine) Space() (space Space, known bool) {
	if e.acquire() != nil {
		return Space{}, false
	}
	defer e.release()
	d := e.folder.dataDir
	usage, err := d.fs.GetDiskUsage(d.dir)
	if err != nil || usage.TotalBytes == 0 {
		return Space{}, false
	}
	m := e.db.Metrics()
	// A running compaction has already taken a part of what it needs.
	taken := uint64(max(m.Compact.InProgressBytes, 0)) + m.Table.Local.ObsoleteSize
	compaction := min(m.Table.Local.LiveSize, compactionReserveBytes)
	work := flushBytes(m.WAL.Size) + compaction - min(taken, compaction)
	inodes := d.inodes()
	return Space{
		FreeBytes: usage.AvailBytes, TotalBytes: usage.TotalBytes, WorkBytes: work,
		FreeInodes: inodes.free, TotalInodes: inodes.total, WorkInodes: inodesFor(work),
	}, true
}

// Written is signalled when enough has been committed to change the Space noticeably.
func (e *Engine) Written() <-chan struct{} { return e.written }

func (e *Engine) countWritten(bytes int) {
	if e.writtenBytes.Add(int64(bytes)) >= writtenBytesMin {
		e.writtenBytes.Store(0)
		e.written.Notify()
	}
}

// flushBytes returns how much space it takes to turn logs into tables.
func flushBytes(logBytes uint64) uint64 {
	return logBytes + logBytes/tableOverheadDivisor + smallFilesBytes
}

// freeBytes returns the free space. If the file system does not say, there is no limit.
func (f dataDir) freeBytes() uint64 {
	usage, err := f.fs.GetDiskUsage(f.dir)
	if err != nil || usage.TotalBytes == 0 {
		return math.MaxUint64
	}
	return usage.AvailBytes
}

// fileBytes adds up the sizes of some files. One that has just been deleted counts as empty.
func (f dataDir) fileBytes(counts func(name string) bool) (sum uint64) {
	names, _ := f.fs.List(f.dir)
	for _, name := range names {
		if !counts(name) {
			continue
		}
		if info, err := f.fs.Stat(f.path(name)); err == nil {
			sum += uint64(info.Size())
		}
	}
	return sum
}

// fits reports whether there are enough bytes and inodes to write so many bytes of tables.
func (f dataDir) fits(bytes uint64) bool { return f.freeBytes() >= bytes && f.inodes().fits(bytes) }

// fitsCompaction reports whether any compaction fits besides some other bytes.
func (f dataDir) fitsCompaction(otherBytes uint64) bool {
	isTable := func(name string) bool { return strings.HasSuffix(name, tableSuffix) }
	return f.fits(compactionReserveBytes+otherBytes) || f.fits(f.fileBytes(isTable)+otherBytes)
}

// attemptBytesMin is the free space from which a start is tried, although its logs may not fit. They often do: a reused log is longer
// than its content, and tables are compressed.
const attemptBytesMin = 1 << 20

// tightBlockBytes is the size of the blocks in tables after such a start. Each is compressed by itself, so large ones make reads slower,
// but store values that repeat in much less space.
const tightBlockBytes = 64 << 10

// makeRoomToStart deletes what the store can do without, if Pebble may not be able to turn its logs into tables. It reports whether
// they still may not fit, and returns an ErrFull if a start is hopeless.
func (f dataDir) makeRoomToStart() (isTight bool, err error) {
	needed, firstLog, err := f.bytesToStart()
	if err != nil || f.fits(needed) {
		return false, err
	}
	names, _ := f.fs.List(f.dir)
	for _, name := range names {
		// Pebble would delete these too, but only after it has started.
		if strings.HasSuffix(name, logSuffix) && fileNumber(name) < firstLog || strings.HasSuffix(name, temporarySuffix) {
			_ = f.fs.Remove(f.path(name))
		}
	}
	if f.freeBytes() < needed {
		f.dropBallast()
	}
	if free := f.freeBytes(); free >= min(needed, attemptBytesMin) {
		return free < needed, f.checkInodesToStart(needed)
	}
	return true, f.checkSpaceToStart()
}

// bytesToStart returns the most that Pebble writes when it starts, and the number of the first log that it reads.
func (f dataDir) bytesToStart() (bytes, firstLog uint64, err error) {
	db, err := pebble.Peek(f.dir, f.fs)
	if err != nil || !db.Exists {
		return 0, 0, err
	}
	manifest := f.fs.PathBase(db.ManifestFilename)
	if firstLog, err = f.firstUnflushedLog(manifest); err != nil {
		return 0, 0, err
	}
	return flushBytes(f.fileBytes(func(name string) bool {
		return name == manifest || strings.HasSuffix(name, logSuffix) && fileNumber(name) >= firstLog
	})), firstLog, nil
}

// checkSpaceToStart returns an ErrFull that says how much space a start lacks, if any.
func (f dataDir) checkSpaceToStart() error {
	needed, _, err := f.bytesToStart()
	free := f.freeBytes()
	if err != nil || free >= needed {
		return err
	}
	return fmt.Errorf("%w: the store needs %s of free space to start, and has %s; free at least %s more", ErrFull,
		wholeMebibytes(needed), words.Size(free), wholeMebibytes(needed-free))
}

// wholeMebibytes rounds up, so that it is enough to free what the text says.
func wholeMebibytes(bytes uint64) string {
	const mebibyte = 1 << 20
	return fmt.Sprintf("%d MiB", (bytes+mebibyte-1)/mebibyte)
}
