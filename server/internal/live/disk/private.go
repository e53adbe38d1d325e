package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/files/platform"
)

// A store's values are private to its account. The folder keeps others out if it belongs to that account. A mount point may not, so each
// file is private too.

// systemFS returns the operating system's file system.
func systemFS() vfs.FS {
	if runtime.GOOS == "windows" {
		return vfs.Default
	}
	return privateFS{vfs.Default}
}

// privateFS creates files that are private from their first moment. Pebble would leave that to the umask.
type privateFS struct{ vfs.FS }

func (s privateFS) Unwrap() vfs.FS { return s.FS }

func (s privateFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := s.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return s.OpenReadWrite(name, category)
}

func (s privateFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption) (vfs.File, error) {
	if err := platform.CreatePrivate(name); err != nil {
		return nil, err
	}
	return s.FS.OpenReadWrite(name, category, options...)
}

// makePrivate keeps other accounts out of a folder that somebody else has made, or version 0.4.
func (f dataDir) makePrivate() {
	if _, isSystem := f.fs.(privateFS); !isSystem || platform.MakePrivate(f.dir) {
		return
	}
	entries, _ := os.ReadDir(f.dir) // It has been listed a moment ago.
	for _, entry := range entries {
		// To open and close the lock's file would release the lock.
		if entry.Type().IsRegular() && entry.Name() != "LOCK" {
			platform.MakePrivate(filepath.Join(f.dir, entry.Name()))
		}
	}
}
