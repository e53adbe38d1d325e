package disk

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/server/internal/live/ids"
)

const (
	// StoreIDMax is the largest id of a store, because the ids that a store creates end in its own; see AllocateID.
	StoreIDMax = ids.StoreIDMax

	cacheBytesDefault    = 8 << 20
	memTableBytesDefault = 16 << 20
	openFilesDefault     = 564
	// openFilesReserve are files that Pebble does not count: those that it is writing, and those that are in use by reads and
	// compactions after they have left its cache.
	openFilesReserve = 64
	bloomBitsPerKey  = 10
	// memTablesMax is how many memtables may be in memory before writes are paused.
	memTablesMax = 4
	// manifestBytesMax is the size at which Pebble begins a new manifest. Its default is 128 MiB.
	manifestBytesMax = 4 << 20
	// pebbleFormat is fixed, so that a new version of Pebble does not change the format on the disk by itself.
	pebbleFormat = pebble.FormatTableFormatV6
)

// Options configures an engine.
type Options struct {
	// Dir is the store's data folder. It is created if necessary, with its parents.
	Dir string
	// FS is the file system; nil means that of the operating system.
	FS vfs.FS
	// Folder is the data folder if the caller has already opened it with the same Dir, FS and StoreID. Open takes ownership of it.
	Folder *Folder
	// ClusterID and StoreID must be those that the folder belongs to. StoreID is at most StoreIDMax.
	ClusterID, StoreID uint64
	// Salvage opens a folder that has lost data, if the rest can be read; see Engine.Loss.
	Salvage bool
	// WithoutSync acknowledges writes that are not durable. It is a bug for tests, which must detect it.
	WithoutSync bool
	// CacheBytes is the size of the block cache; 0 means 8 MiB. It also uses what two memtables leave unused.
	CacheBytes int64
	// MemTableBytes is the largest size of a memtable, of which there are at most four; 0 means 16 MiB. The first is small, and each is
	// twice as large as the one before, so an idle store needs little memory.
	MemTableBytes uint64
	// OpenFilesMax is how many files the engine may have open, at least 128; 0 means 564.
	OpenFilesMax int
	// Log may be nil.
	Log *slog.Logger
}

// complete sets the defaults and checks the options.
func (o *Options) complete() error {
	switch {
	case o.Dir == "":
		return errors.New("a store needs a folder")
	case o.ClusterID == 0:
		return errors.New("the cluster's id is 0: it must be larger")
	case o.StoreID == 0 || o.StoreID > StoreIDMax:
		return fmt.Errorf("the store's id is %d: it must be between 1 and %d", o.StoreID, StoreIDMax)
	}
	o.CacheBytes = cmp.Or(o.CacheBytes, cacheBytesDefault)
	o.MemTableBytes = cmp.Or(o.MemTableBytes, memTableBytesDefault)
	o.OpenFilesMax = cmp.Or(o.OpenFilesMax, openFilesDefault)
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return nil
}

// pebbleOptions are tuned for a raft store: its log is appended, read once and truncated, while its data stays.
func pebbleOptions(o *Options, fs vfs.FS, lock *pebble.Lock, f *failure) *pebble.Options {
	opts := &pebble.Options{
		FS:                  fs,
		Lock:                lock,
		FormatMajorVersion:  pebbleFormat,
		MaxManifestFileSize: manifestBytesMax,
		Cleaner:             noRecycling{},
		// Pebble takes the memory of memtables out of the cache. Under load there are two: one is written, and one is flushed or kept for
		// reuse. Without room for them, nothing is cached, and each get reads a table's whole filter and index.
		CacheSize:    o.CacheBytes + 2*int64(o.MemTableBytes),
		MaxOpenFiles: o.OpenFilesMax - openFilesReserve,
		MemTableSize: o.MemTableBytes,
		// Writes are more frequent than reads, so a few tables may collect in level 0 before they are compacted.
		MemTableStopWritesThreshold: memTablesMax,
		L0CompactionThreshold:       4,
		L0StopWritesThreshold:       24,
		CompactionConcurrencyRange:  func() (lower, upper int) { return 1, 2 },
		// The store's loop already collects a batch during each sync. Waiting for more would only add latency.
		WALMinSyncInterval: func() time.Duration { return 0 },
		Logger:             logger{o.Log, f},
		EventListener:      eventListener(o.Log, f),
	}
	opts.Experimental.FileCacheShards = 1
	for i := range opts.Levels {
		opts.Levels[i].Compression = func() *sstable.CompressionProfile { return sstable.SnappyCompression }
		opts.Levels[i].FilterPolicy = bloom.FilterPolicy(bloomBitsPerKey)
		opts.Levels[i].FilterType = pebble.TableFilter
	}
	return opts
}
