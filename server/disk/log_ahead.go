package disk

import (
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// logAheadBytes is how far the end of a new write-ahead log is moved at a time.
const logAheadBytes = 256 << 10

// logAheadFS makes Pebble's new write-ahead logs longer than their content. If a write changes the size of a file, its sync must also
// write the inode, which takes half as long again on ext4. Pebble avoids that by reusing old logs, but only has some after tens of
// megabytes. It reads zeros after the last record as the end of a log.
type logAheadFS struct{ vfs.FS }

// Create implements vfs.FS.
func (s logAheadFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := s.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return file, err
	}
	return &logAheadFile{File: file}, nil
}

// Unwrap implements vfs.FS.
func (s logAheadFS) Unwrap() vfs.FS { return s.FS }

type logAheadFile struct {
	vfs.File
	written, size int64
}

// Write implements vfs.File.
func (f *logAheadFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.written += int64(n)
	return n, err
}

// SyncData implements vfs.File. The file grows only after a sync, so that it always begins with a record. Pebble would not delete a log of
// nothing but zeros at the next start, and call it corrupt at the one after.
func (f *logAheadFile) SyncData() error {
	err := f.File.SyncData()
	if err == nil && f.written > f.size {
		f.size = f.written + logAheadBytes
		_, _ = f.WriteAt([]byte{0}, f.size-1) // if this fails, the log grows with each write
	}
	return err
}
