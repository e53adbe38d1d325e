package disk

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/files/oserr"
)

// Errors of a disk, for errors.Is.
var (
	ErrFull    = errors.New("the disk is full")
	ErrIO      = errors.New("the disk gave an error")
	ErrCorrupt = errors.New("the data on the disk is corrupt")
)

// ErrClosed is the error of calls on a closed engine.
var ErrClosed = errors.New("the engine is closed")

// classify wraps an error of the disk in ErrFull, ErrCorrupt or ErrIO, unless it already is one.
func classify(err error) error {
	for _, kind := range []error{ErrFull, ErrIO, ErrCorrupt} {
		if errors.Is(err, kind) {
			return err
		}
	}
	switch {
	case oserr.IsDiskFull(err):
		return fmt.Errorf("%w: %w", ErrFull, err)
	case pebble.IsCorruptionError(err):
		return fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return fmt.Errorf("%w: %w", ErrIO, err)
}

// failure keeps the first error of the disk. The engine has stopped once there is one.
type failure struct {
	storeID uint64
	dir     dataDir
	log     *slog.Logger

	mu  sync.RWMutex
	err error
}

// fail stops the engine, unless it has already stopped, and returns the error that stopped it.
func (f *failure) fail(err error) error {
	f.mu.Lock()
	first := f.err == nil
	if first {
		f.err = fmt.Errorf("store %d's disk failed: %w", f.storeID, classify(f.dir.nameInodes(err)))
	}
	reason := f.err
	f.mu.Unlock()
	if first {
		advice := "check the disk, then start the store again"
		switch {
		case errors.Is(reason, errNoInodes):
			advice = "delete files of other programs to free inodes, then start the store again"
		case errors.Is(reason, ErrFull):
			advice = "free some space, then start the store again"
		case errors.Is(reason, ErrCorrupt):
			advice = "check the disk, and replace this store by one with a new id"
		}
		f.log.Error("the disk failed, and the store stops: "+advice, "error", reason)
	}
	return reason
}

// reason is the error that stopped the engine, or nil.
func (f *failure) reason() error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.err
}

// logger passes Pebble's log messages to slog. An error that is fatal to Pebble stops the engine, not the process.
type logger struct {
	log     *slog.Logger
	failure *failure
}

var _ pebble.Logger = logger{}

// Infof implements pebble.Logger. Pebble logs a lot at this level, so it becomes debug.
func (l logger) Infof(format string, args ...any) { l.log.Debug(fmt.Sprintf(format, args...)) }

// Errorf implements pebble.Logger.
func (l logger) Errorf(format string, args ...any) { l.log.Warn(fmt.Sprintf(format, args...)) }

// Fatalf implements pebble.Logger. Unlike Pebble's own, it returns. That is safe: the engine checks for a failure before it
// acknowledges anything, and writes nothing more to the folder.
func (l logger) Fatalf(format string, args ...any) { l.failure.fail(fmt.Errorf(format, args...)) }

// eventListener reports failures in the background, such as in a compaction, and warns about a disk that is slow.
func eventListener(log *slog.Logger, f *failure) *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: func(err error) {
			if !errors.Is(err, errCompactionTooLarge) {
				f.fail(err)
			}
		},
		DataCorruption: func(info pebble.DataCorruptionInfo) {
			f.fail(fmt.Errorf("%w: %s: %w", ErrCorrupt, info.Path, info.Details))
		},
		WriteStallBegin: func(info pebble.WriteStallBeginInfo) {
			log.Warn("writes are paused until the disk catches up: if this happens often, the disk is too slow for the load", "reason", info.Reason)
		},
		WriteStallEnd: func() { log.Info("the disk has caught up, and writes continue") },
	}
}

// writeGuardFS is the file system that Pebble uses. After the first write error it writes nothing more, so that the folder stays as a
// crash at that moment would have left it.
//
// It hides write errors from Pebble, which handles them badly: after an error of its log it panics, sometimes while it holds a lock,
// and after an error of a flush it retries for ever while writers wait. Pebble continues as if its writes had succeeded, and the
// engine acknowledges nothing (see checked). Pebble does see read errors.
type writeGuardFS struct {
	vfs.FS
	failure *failure
}

var _ vfs.FS = (*writeGuardFS)(nil)

// retryPause slows Pebble down after a failure, when it keeps looking for files that it believes it has written.
const retryPause = 1 * time.Millisecond

func (s *writeGuardFS) failed() bool { return s.failure.reason() != nil }

// write runs a function that changes the folder, unless an earlier write has failed.
func (s *writeGuardFS) write(do func() error) {
	if s.failed() {
		return
	}
	if err := do(); err != nil {
		s.failure.fail(err)
	}
}

// create opens a file for writing. After a failure it returns one in memory.
func (s *writeGuardFS) create(do func() (vfs.File, error)) (vfs.File, error) {
	if s.failed() {
		time.Sleep(retryPause)
	}
	var file vfs.File
	s.write(func() (err error) {
		file, err = s.waitForFiles(do)
		return err
	})
	if file == nil {
		file = vfs.NewMemFile(nil)
	}
	return &writeGuardFile{File: file, guard: s}, nil
}

const (
	// filesTimeout is how long the engine waits while it cannot open a file because too many are open, in this process or on the
	// machine. That is no fault of the disk, and such an attempt changes nothing.
	filesTimeout = time.Minute
	filesPause   = 10 * time.Millisecond
)

// waitForFiles opens a file, and tries again while too many files are open.
func (s *writeGuardFS) waitForFiles(open func() (vfs.File, error)) (vfs.File, error) {
	for started, warned := time.Now(), false; ; time.Sleep(filesPause) {
		file, err := open()
		tooMany := errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
		if !tooMany || time.Since(started) > filesTimeout || s.failed() {
			return file, err
		}
		if !warned {
			s.failure.log.Warn("the disk waits because too many files are open: raise the limit of open files, or the store will stop", "timeout", filesTimeout, "error", err)
			warned = true
		}
	}
}

// Create implements vfs.FS.
func (s *writeGuardFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return s.create(func() (vfs.File, error) { return s.FS.Create(name, category) })
}

// ReuseForWrite implements vfs.FS.
func (s *writeGuardFS) ReuseForWrite(oldName, newName string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return s.create(func() (vfs.File, error) { return s.FS.ReuseForWrite(oldName, newName, category) })
}

// OpenReadWrite implements vfs.FS.
func (s *writeGuardFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return s.create(func() (vfs.File, error) { return s.FS.OpenReadWrite(name, category, opts...) })
}

// Open implements vfs.FS.
func (s *writeGuardFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	if s.failed() {
		time.Sleep(retryPause)
	}
	return s.waitForFiles(func() (vfs.File, error) { return s.FS.Open(name, opts...) })
}

// OpenDir implements vfs.FS. Folders are opened to be synced.
func (s *writeGuardFS) OpenDir(name string) (vfs.File, error) {
	return s.create(func() (vfs.File, error) { return s.FS.OpenDir(name) })
}

// Link implements vfs.FS. Not every file system has hard links.
func (s *writeGuardFS) Link(oldName, newName string) error {
	s.write(func() error { return vfs.LinkOrCopy(s.FS, oldName, newName) })
	return nil
}

// Rename implements vfs.FS.
func (s *writeGuardFS) Rename(oldName, newName string) error {
	s.write(func() error { return s.FS.Rename(oldName, newName) })
	return nil
}

// MkdirAll implements vfs.FS.
func (s *writeGuardFS) MkdirAll(dir string, perm os.FileMode) error {
	s.write(func() error { return s.FS.MkdirAll(dir, perm) })
	return nil
}

// Remove implements vfs.FS. It returns errors, which are harmless: Pebble tries again.
func (s *writeGuardFS) Remove(name string) error {
	if s.failed() {
		return nil
	}
	return s.FS.Remove(name)
}

// RemoveAll implements vfs.FS.
func (s *writeGuardFS) RemoveAll(name string) error {
	if s.failed() {
		return nil
	}
	return s.FS.RemoveAll(name)
}

// GetDiskUsage implements vfs.FS. Pebble accepts ErrUnsupported.
func (s *writeGuardFS) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	usage, err := s.FS.GetDiskUsage(path)
	if err != nil {
		return usage, vfs.ErrUnsupported
	}
	return usage, nil
}

// Unwrap implements vfs.FS.
func (s *writeGuardFS) Unwrap() vfs.FS { return s.FS }

// writeGuardFile is a file opened for writing.
type writeGuardFile struct {
	vfs.File
	guard *writeGuardFS
}

var _ vfs.File = (*writeGuardFile)(nil)

// Write implements vfs.File.
func (f *writeGuardFile) Write(p []byte) (int, error) {
	f.guard.write(func() error { _, err := f.File.Write(p); return err })
	return len(p), nil
}

// WriteAt implements vfs.File.
func (f *writeGuardFile) WriteAt(p []byte, offset int64) (int, error) {
	f.guard.write(func() error { _, err := f.File.WriteAt(p, offset); return err })
	return len(p), nil
}

// Sync implements vfs.File.
func (f *writeGuardFile) Sync() error {
	f.guard.write(f.File.Sync)
	return nil
}

// SyncData implements vfs.File.
func (f *writeGuardFile) SyncData() error {
	f.guard.write(f.File.SyncData)
	return nil
}

// SyncTo implements vfs.File.
func (f *writeGuardFile) SyncTo(length int64) (fullSync bool, err error) {
	f.guard.write(func() (err error) { fullSync, err = f.File.SyncTo(length); return err })
	return fullSync, nil
}

// Preallocate implements vfs.File. It only makes later writes faster; if the disk is full, they will fail.
func (f *writeGuardFile) Preallocate(offset, length int64) error {
	if !f.guard.failed() {
		_ = f.File.Preallocate(offset, length)
	}
	return nil
}

// Close implements vfs.File. Some file systems report a failed write only here.
func (f *writeGuardFile) Close() error {
	if err := f.File.Close(); err != nil {
		f.guard.failure.fail(err)
	}
	return nil
}
