// Package tempdir creates temporary folders that do not stay for good, even if their process is killed.
//
// A process holds a lock on its folder, which the system releases when the process ends. A file in the folder, the marker, has the
// folder's name. So a folder that somebody has created, copied or renamed is never taken for a leftover.
package tempdir

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"raftplay/internal/files/platform"
)

const (
	prefix     = "raftplay-"
	markerName = "TEMPORARY"
)

func marker(folder string) string {
	return filepath.Base(folder) + " is temporary: `raftplay serve` removes it, unless you delete this file.\n"
}

// isMarked reports whether a folder is one that Create has made for this user.
func isMarked(folder string) bool {
	if info, err := os.Lstat(folder); err != nil || !strings.HasPrefix(info.Name(), prefix) || !info.IsDir() || !platform.IsOwn(info) {
		return false
	}
	name, want := filepath.Join(folder, markerName), marker(folder)
	if info, err := os.Lstat(name); err != nil || info.Size() != int64(len(want)) {
		return false
	}
	text, err := os.ReadFile(name)
	return err == nil && string(text) == want
}

// Create creates a folder in the system's temporary folder, and returns the function that removes it.
func Create() (folder string, remove func() error, err error) {
	if folder, err = os.MkdirTemp("", prefix); err != nil {
		return "", nil, err
	}
	held, err := platform.LockFolder(folder)
	if err != nil { // On a file system without locks, nobody can tell a leftover from a folder in use.
		return folder, func() error { return os.RemoveAll(folder) }, nil
	}
	if err := os.WriteFile(filepath.Join(folder, markerName), []byte(marker(folder)), 0o600); err != nil {
		return "", nil, errors.Join(err, removeLocked(folder, held))
	}
	return folder, func() error {
		if !isMarked(folder) {
			return held.Close()
		}
		return removeLocked(folder, held)
	}, nil
}

// removeLocked removes the marker last, so that a removal that is interrupted is repeated.
func removeLocked(folder string, held io.Closer) error {
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		if entry.Name() != markerName && entry.Name() != platform.LockName {
			err = errors.Join(err, os.RemoveAll(filepath.Join(folder, entry.Name())))
		}
	}
	if err = errors.Join(err, held.Close()); err != nil {
		return err
	}
	return os.RemoveAll(folder)
}

// RemoveLeftovers removes this user's temporary folders whose processes have ended.
func RemoveLeftovers() error {
	entries, _ := os.ReadDir(os.TempDir()) // If it cannot be listed, there is nothing to find.
	var failed error
	for _, entry := range entries {
		folder := filepath.Join(os.TempDir(), entry.Name())
		if !strings.HasPrefix(entry.Name(), prefix) || !isMarked(folder) {
			continue
		}
		held, err := platform.LockFolder(folder)
		switch {
		case err != nil:
		case isMarked(folder):
			failed = errors.Join(failed, removeLocked(folder, held))
		default: // Keep has come in between.
			_ = held.Close()
		}
	}
	return failed
}

// Keep makes sure that a folder that the user has named is never removed, although it may be a leftover or lie in one. It fails if a
// running process is going to remove the folder.
func Keep(named string) error {
	folder, err := filepath.Abs(named)
	if err != nil {
		return err
	}
	// The folder need not exist yet, and any part of its path may be a link.
	for ; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if real, err := filepath.EvalSymlinks(folder); err == nil {
			folder = real
		}
		if !isMarked(folder) {
			continue
		}
		held, err := platform.LockFolder(folder)
		if err != nil {
			return fmt.Errorf("folder %s is in use by a running process, which removes it at its end: choose another one", folder)
		}
		return errors.Join(os.Remove(filepath.Join(folder, markerName)), held.Close())
	}
	return nil
}
