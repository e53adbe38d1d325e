package disk

import (
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// unlistedFS knows the tables that were created since a manifest was last written to, and that no manifest can therefore list. After a full
// disk they are removed, because Pebble would keep them until its next start has flushed its logs, for which it needs their space.
type unlistedFS struct {
	vfs.FS

	mu      sync.Mutex
	tables  []string
	removed bool
}

// Create implements vfs.FS.
func (s *unlistedFS) Create(path string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.HasSuffix(path, tableSuffix) || strings.HasSuffix(path, temporarySuffix) {
		s.mu.Lock()
		s.tables = append(s.tables, path)
		s.mu.Unlock()
	}
	file, err := s.FS.Create(path, category)
	if err == nil && strings.HasPrefix(s.PathBase(path), manifestPrefix) {
		file = &manifestFile{file, s}
	}
	return file, err
}

// removeTables removes the tables, and allows no more writes to a manifest.
func (s *unlistedFS) removeTables() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.removed = true
	for _, path := range s.tables {
		_ = s.FS.Remove(path) // or else Pebble does, later
	}
}

// Unwrap implements vfs.FS.
func (s *unlistedFS) Unwrap() vfs.FS { return s.FS }

type manifestFile struct {
	vfs.File
	fs *unlistedFS
}

// Write implements vfs.File. Even one that fails may have listed a table.
func (f *manifestFile) Write(p []byte) (int, error) {
	f.fs.mu.Lock()
	removed := f.fs.removed
	f.fs.tables = nil
	f.fs.mu.Unlock()
	if removed {
		return 0, ErrClosed
	}
	return f.File.Write(p)
}
