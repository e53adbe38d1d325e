package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/core/engine"
	"raftplay/core/sizes"
	"raftplay/internal/wait"
)

// Engine is an engine.Engine on a disk. It is safe for concurrent use.
type Engine struct {
	folder  *Folder
	db      *pebble.DB
	failure *failure
	config  Options
	// reclaimer is nil until the engine is writable.
	reclaimer *reclaimer
	// readOnly is set while the folder has a loss that has not been accepted.
	readOnly bool
	// synced are the options for commits that must be durable.
	synced *pebble.WriteOptions
	// options are those of db, and lastTable numbers the tables that are written for it; see ingest.go.
	options   *pebble.Options
	lastTable atomic.Uint64
	scheduler *scheduler
	unlisted  *unlistedFS
	// writtenBytes counts the bytes since written was last signalled.
	written      wait.Signal
	writtenBytes atomic.Int64

	idMu     sync.Mutex
	identity identity
	// idRanges are the reserved ids that have not been used, by kind.
	idRanges map[uint8]idRange

	mu        sync.RWMutex
	closed    bool
	users     sync.WaitGroup
	snapshots map[*snapshot]struct{}
}

var (
	_ engine.Engine   = (*Engine)(nil)
	_ engine.Snapshot = (*snapshot)(nil)
	_ engine.Toucher  = (*Engine)(nil)
	_ engine.Toucher  = (*snapshot)(nil)
)

// Open opens a store's data folder, and creates it if necessary. The caller closes the engine.
//
// It returns an error that says why it refuses a folder: the folder belongs to another cluster (ErrOtherCluster) or another store
// (ErrOtherStore), has a newer format (ErrNewerFormat), is in use by a process (ErrInUse), is not a data folder (ErrNotDataDir),
// has lost its data (ErrDataMissing), is a file (ErrNotDirectory), or cannot be accessed (ErrPermission). Errors of the disk itself
// are ErrFull, ErrIO or ErrCorrupt. A file that lacks something that was durable is an ErrCorrupt.
func Open(o Options) (*Engine, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	f, err := o.Folder, error(nil)
	if f == nil {
		if f, err = OpenFolder(o); err != nil {
			return nil, err
		}
	}
	e, err := open(o, f)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return e, nil
}

// open opens a locked folder.
func open(o Options, folder *Folder) (*Engine, error) {
	_, _, err := folder.dataDir.ownIdentity(o)
	if err == nil {
		err = folder.Claim(o.ClusterID, o.StoreID)
	}
	if err != nil {
		return nil, err
	}
	e := &Engine{
		folder: folder, identity: folder.identity, config: o, readOnly: folder.loss != nil,
		failure:   &failure{storeID: o.StoreID, dir: folder.dataDir, log: o.Log},
		synced:    pebble.Sync,
		written:   wait.NewSignal(),
		idRanges:  map[uint8]idRange{},
		snapshots: map[*snapshot]struct{}{},
	}
	if o.WithoutSync {
		e.synced = pebble.NoSync
	}
	if err := e.start(); err != nil {
		if _ = e.closeDB(); errors.Is(e.failure.reason(), ErrFull) {
			err = cmp.Or(folder.dataDir.checkSpaceToStart(), err)
		}
		return nil, folder.dataDir.wrapError(err)
	}
	return e, nil
}

// start opens Pebble, and counts the start.
func (e *Engine) start() (err error) {
	d, recorder := e.folder.dataDir, &e.folder.recorder
	isTight := false
	if e.identity.Starts > 0 && !e.readOnly {
		if isTight, err = d.makeRoomToStart(); err != nil {
			return err
		}
	}
	logs := &logFS{FS: d.fs, spareBytesMax: 2*int64(e.config.MemTableBytes) + logAheadBytes}
	e.scheduler, e.unlisted = newScheduler(d, logs), &unlistedFS{FS: logs}
	guard := &writeGuardFS{recordingFS{e.unlisted, recorder}, e.failure}
	opts := pebbleOptions(&e.config, compactionFS{guard, e.scheduler}, e.folder.lock, e.failure)
	if isTight {
		for i := range opts.Levels {
			opts.Levels[i].BlockSize = tightBlockBytes
		}
	}
	opts.Experimental.CompactionScheduler = e.scheduler
	opts.AddEventListener(pebble.EventListener{
		WriteStallBegin: func(pebble.WriteStallBeginInfo) { e.scheduler.stalled.Store(true) },
		WriteStallEnd:   func() { e.scheduler.stalled.Store(false) },
	})
	opts.ReadOnly = e.readOnly
	// Pebble reports a manifest once the marker that names it is durable.
	opts.EventListener.ManifestCreated = func(info pebble.ManifestCreateInfo) {
		if info.Err != nil {
			return
		}
		guard.write(func() error { return recorder.record(func(s *syncedState) { s.Manifest = uint64(info.FileNum) }) })
	}
	e.options = opts.Clone()
	e.options.EnsureDefaults()
	e.db, err = pebble.Open(d.dir, opts)
	switch _, isSystem := errors.AsType[syscall.Errno](err); {
	case e.failure.reason() != nil: // it explains more than Pebble's error, which may be a consequence of it
		return e.failure.reason()
	case err != nil && (!isSystem || errors.Is(err, fs.ErrNotExist)): // Pebble does not call a missing or short table corrupt
		first, _, _ := strings.Cut(err.Error(), "\n")
		return lost("%s", first)
	case err != nil || e.readOnly:
		return err
	}
	if e.identity.Starts == 0 {
		// Pebble writes its first log in the oldest format, which does not record what was synced. Corruption there would look like
		// the torn end of the log, and everything after it would be dropped. A flush starts a log in the current format.
		if err := e.checked(e.db.Flush()); err != nil {
			return err
		}
	}
	e.identity.Starts++
	if err := e.folder.writeIdentity(e.identity); err != nil {
		return fmt.Errorf("the incarnation cannot be saved: %w", err)
	}
	d.keepBallast(logs.flushBytes())
	e.reclaimer = startReclaimer(e, logs)
	return recorder.start(d)
}

// closeDB closes Pebble, if it is open.
func (e *Engine) closeDB() (err error) {
	if e.reclaimer != nil {
		e.reclaimer.stop()
	}
	if e.db != nil {
		err = e.db.Close()
	} else if e.scheduler != nil {
		e.scheduler.Unregister() // Pebble does not if its start fails
	}
	if e.unlisted != nil && errors.Is(e.failure.reason(), ErrFull) {
		e.unlisted.removeTables()
	}
	return err
}

// Incarnation counts how often the folder has been opened, including this time.
func (e *Engine) Incarnation() uint64 { return e.identity.Starts }

// Err is the first error of the disk, or nil. Every call returns it from then on. It is an ErrFull, ErrIO or ErrCorrupt.
func (e *Engine) Err() error { return e.failure.reason() }

// acquire keeps the engine open until release. It fails if the engine is closed or its disk has failed.
func (e *Engine) acquire() error {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if e.closed {
		return ErrClosed
	}
	if err := e.failure.reason(); err != nil {
		return err
	}
	e.users.Add(1)
	return nil
}

func (e *Engine) release() { e.users.Done() }

// Commit applies a batch atomically. With sync, the batch and everything written before it is durable when Commit returns; without,
// a crash may undo it, as described at engine.Engine. With an empty batch, sync makes durable what was written before. The batch is
// copied. After an error it is unknown whether a later Open will find the batch.
func (e *Engine) Commit(b *engine.Batch, sync bool) error {
	if b.SizeBytes() > sizes.CommitBytesMax {
		return fmt.Errorf("a batch of %d bytes is too large: at most %d", b.SizeBytes(), sizes.CommitBytesMax)
	}
	if err := e.acquire(); err != nil {
		return err
	}
	defer e.release()
	if e.readOnly {
		return e.Loss()
	}
	defer e.reclaimer.note(b)
	defer e.countWritten(b.SizeBytes())
	if len(b.Copies()) > 0 {
		return e.ingest(b)
	}
	options := pebble.NoSync
	if sync {
		options = e.synced
	}
	if b.Len() == 0 {
		if !sync {
			return nil
		}
		return e.checked(e.db.LogData(nil, options))
	}
	batch := e.pebbleBatch(b)
	if err := e.checked(e.db.Apply(batch, options)); err != nil {
		return err // Pebble may still hold the batch
	}
	return e.checked(batch.Close())
}

// opBytes is the largest overhead of an operation in a Pebble batch.
const opBytes = 1 + 2*5 + 2

func (e *Engine) pebbleBatch(b *engine.Batch) *pebble.Batch {
	batch := e.db.NewBatchWithSize(b.SizeBytes() + b.Len()*opBytes + 12)
	// Finish returns no errors for a batch in memory.
	b.Visit(func(key, value []byte) {
		op := batch.SetDeferred(1+len(key), len(value))
		op.Key[0] = keySpace
		copy(op.Key[1:], key)
		copy(op.Value, value)
		_ = op.Finish()
	}, func(key []byte) {
		op := batch.DeleteDeferred(1 + len(key))
		op.Key[0] = keySpace
		copy(op.Key[1:], key)
		_ = op.Finish()
	}, func(from, to []byte) {
		op := batch.DeleteRangeDeferred(1+len(from), 1+len(to))
		op.Key[0], op.Value[0] = keySpace, keySpace
		copy(op.Key[1:], from)
		copy(op.Value[1:], to)
		_ = op.Finish()
	})
	return batch
}

// checked returns the error of a call to Pebble. Pebble does not learn of failed writes (see writeGuardFS), so its success is not
// enough.
func (e *Engine) checked(err error) error {
	if err != nil {
		return e.failure.fail(err)
	}
	return e.failure.reason()
}

// Write implements engine.Engine.
func (e *Engine) Write(b *engine.Batch) error { return e.Commit(b, false) }

// Sync implements engine.Engine.
func (e *Engine) Sync() error { return e.Commit(&engine.Batch{}, true) }

// Close waits for running calls, closes the snapshots and unlocks the folder. It syncs what was written, unless the disk has failed. A
// second Close does nothing.
func (e *Engine) Close() error {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		return nil
	}
	e.closed = true
	e.mu.Unlock()
	e.users.Wait()
	e.mu.Lock()
	for s := range e.snapshots {
		s.closeLocked()
	}
	e.mu.Unlock()
	err := e.closeDB()
	if reason := e.failure.reason(); reason != nil {
		// Pebble's errors are consequences of this one, which callers already know.
		err = nil
	}
	return errors.Join(err, e.folder.Close())
}
