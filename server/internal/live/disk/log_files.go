package disk

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// logAheadBytes is how far the end of a new write-ahead log is moved at a time.
	logAheadBytes = 256 << 10
	// logPreallocatedBytes is how much space is reserved after its content.
	logPreallocatedBytes = 2 << 20
)

// logFS creates and recycles the files of Pebble's write-ahead logs. If a write changes the size of a file, its sync must also write the
// inode, which takes half as long again on ext4. So a new log reuses an obsolete one, or is made longer than its content: Pebble reads
// zeros, and records of another log, as the end. Pebble's own recycling would keep five logs of any size for ever.
type logFS struct {
	vfs.FS
	spareBytesMax int64

	mu sync.Mutex
	// first is the number of the first log of this start. Earlier ones may be damaged, and are not reused.
	first uint64
	// current is the path of the newest log, and spare that of an obsolete one, or "".
	current, spare string
	spareBytes     int64
	// unflushed has the logs of this start that Pebble still needs, by path.
	unflushed map[string]*logAheadFile
}

// noRecycling is a pebble.Cleaner that deletes files. Pebble recycles no logs if its cleaner has an unexported method of ArchiveCleaner,
// which is embedded more deeply so that its other methods are hidden.
type noRecycling struct {
	pebble.DeleteCleaner
	needsContents
}

type needsContents struct{ pebble.ArchiveCleaner }

// Create implements vfs.FS.
func (s *logFS) Create(path string, category vfs.DiskWriteCategory) (file vfs.File, err error) {
	if !strings.HasSuffix(path, logSuffix) {
		return s.FS.Create(path, category)
	}
	spare, size := s.takeSpare()
	if spare != "" {
		file, err = s.FS.ReuseForWrite(spare, path, category)
	} else {
		file, err = s.FS.Create(path, category)
	}
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current = path; s.first == 0 {
		s.first = fileNumber(s.PathBase(path))
	}
	log := &logAheadFile{File: file, dir: dataDir{s.FS, s.PathDir(path)}, size: size}
	if s.unflushed == nil {
		s.unflushed = map[string]*logAheadFile{}
	}
	s.unflushed[path] = log
	return log, nil
}

// flushBytes returns how much space it takes to flush all memtables. Unlike Pebble's metrics, it needs none of Pebble's locks.
func (s *logFS) flushBytes() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	var bytes int64
	for _, log := range s.unflushed {
		bytes += log.written.Load()
	}
	return flushBytes(uint64(bytes))
}

// Remove implements vfs.FS.
func (s *logFS) Remove(path string) error {
	if strings.HasSuffix(path, logSuffix) && s.keepAsSpare(path) {
		return nil
	}
	return s.FS.Remove(path)
}

func (s *logFS) keepAsSpare(path string) bool {
	info, err := s.Stat(path)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.unflushed, path)
	if err != nil || info.Size() > s.spareBytesMax || s.spare != "" || s.first == 0 || fileNumber(s.PathBase(path)) < s.first {
		return false
	}
	s.spare, s.spareBytes = path, info.Size()
	return true
}

func (s *logFS) takeSpare() (path string, size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path, size = s.spare, s.spareBytes
	s.spare, s.spareBytes = "", 0
	return path, size
}

// trim deletes the spare log, and returns the size of the current one.
func (s *logFS) trim() int64 {
	if spare, _ := s.takeSpare(); spare != "" {
		_ = s.FS.Remove(spare) // or else the next start does
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	info, err := s.Stat(s.current)
	if err != nil {
		return 0
	}
	return info.Size()
}

// Unwrap implements vfs.FS.
func (s *logFS) Unwrap() vfs.FS { return s.FS }

type logAheadFile struct {
	vfs.File
	dir     dataDir
	written atomic.Int64
	size    int64
}

// Preallocate implements vfs.File. Pebble asks for the size of a full memtable, which an idle store would never use.
func (f *logAheadFile) Preallocate(_, _ int64) error { return nil }

// Write implements vfs.File.
func (f *logAheadFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.written.Add(int64(n))
	return n, err
}

// SyncData implements vfs.File. The file grows only after a sync, so that it always begins with a record. Pebble would not delete a log of
// nothing but zeros at the next start, and call it corrupt at the one after.
func (f *logAheadFile) SyncData() error {
	err := f.File.SyncData()
	if written := f.written.Load(); err == nil && written > f.size {
		f.size = written + logAheadBytes
		if f.dir.freeBytes() > 2*logPreallocatedBytes { // It must not take the last space from other files.
			_ = f.File.Preallocate(written, logPreallocatedBytes)
		}
		_, _ = f.WriteAt([]byte{0}, f.size-1) // if this fails, the log grows with each write
	}
	return err
}
