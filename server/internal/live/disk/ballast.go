package disk

import (
	"errors"
	"io"
	"math/rand/v2"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A store needs free space to start, and to compact what has been deleted. So it sets some aside in a file without meaning, and deletes
// that when nothing else helps (CockroachDB's emergency ballast). A disk with plenty of space has no such file.

const (
	ballastName = "ballast"
	// The ballast is a part of the disk, up to the size of all memtables.
	ballastDivisor  = 16
	ballastBytesMax = memTablesMax * memTableBytesDefault
	// ballastFreeBytesMax is the free space below which there is a ballast.
	ballastFreeBytesMax = 4 << 30
	// ballastRoomFactor is how many times its size must be free besides the reserve for compactions, so that the ballast does not make
	// a disk count as full.
	ballastRoomFactor = 6
)

func (f dataDir) ballastBytes() uint64 {
	return f.fileBytes(func(name string) bool { return name == ballastName })
}

// keepBallast creates the ballast if it is due and fits. Without one a store only needs its operator sooner, so errors do not count.
func (f dataDir) keepBallast(flushBytes uint64) {
	usage, err := f.fs.GetDiskUsage(f.dir)
	bytes := min(usage.TotalBytes/ballastDivisor, ballastBytesMax)
	if err != nil || usage.AvailBytes > ballastFreeBytesMax || f.ballastBytes() >= bytes || !f.fitsCompaction(flushBytes+ballastRoomFactor*bytes) {
		return
	}
	file, err := f.fs.Create(f.path(ballastName), vfs.WriteCategoryUnspecified)
	if err != nil {
		return
	}
	// Random bytes also take space on a file system that compresses.
	_, err = io.CopyN(file, rand.NewChaCha8([32]byte{}), int64(bytes))
	if errors.Join(err, file.Close()) != nil {
		f.dropBallast()
	}
}

func (f dataDir) dropBallast() { _ = f.fs.Remove(f.path(ballastName)) }
