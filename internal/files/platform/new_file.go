package platform

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

// NewFile is a file that appears under its name only when it is complete, and that only its owner can read.
//
// Until then it has no name at all, where the system allows that, so nothing stays if the process is killed. Elsewhere it has a temporary
// name and is locked. The next NewFile in the same folder removes such files if nobody holds them.
type NewFile struct {
	*os.File
	name      string
	temporary string // empty while it has no name
}

// CreateFile begins a file, which replaces one of the same name when it is committed.
func CreateFile(name string) (*NewFile, error) {
	removeAbandoned(filepath.Dir(name))
	if file := createUnnamed(name); file != nil {
		lock(file)
		return &NewFile{File: file, name: name}, nil
	}
	return createNamed(name)
}

func createNamed(name string) (*NewFile, error) {
	temporary := temporaryName(filepath.Dir(name))
	file, err := os.OpenFile(temporary, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: errors.Unwrap(err)}
	}
	lock(file)
	return &NewFile{File: file, name: name, temporary: temporary}, nil
}

// Folder returns the folder in which the file appears.
func (f *NewFile) Folder() string { return filepath.Dir(f.name) }

// Commit makes the file durable, gives it its name and closes it.
func (f *NewFile) Commit() error {
	if err := f.Sync(); err != nil {
		return err
	}
	if f.temporary == "" { // A link cannot replace a file.
		temporary := temporaryName(f.Folder())
		if err := link(f.File, temporary); err != nil {
			return err
		}
		f.temporary = temporary
	}
	if err := renameAndClose(f.File, f.temporary, f.name); err != nil {
		return err
	}
	f.temporary = ""
	return SyncFolder(f.Folder())
}

// Discard removes the file unless it was committed.
func (f *NewFile) Discard() {
	_ = f.Close() // Its content does not matter, or it is closed already.
	if f.temporary != "" {
		_ = os.Remove(f.temporary) // Otherwise, removeAbandoned tries again.
	}
}

func temporaryName(folder string) string {
	return filepath.Join(folder, ".raftplay-"+rand.Text()+".partial")
}

var temporaryNames = regexp.MustCompile(`^\.raftplay-[A-Z2-7]{26,}\.partial$`)

// unheldMax is much longer than a process can have a temporary file without holding it.
const unheldMax = time.Minute

// removeAbandoned removes the temporary files of processes that have ended, as far as it can.
func removeAbandoned(folder string) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		if !entry.Type().IsRegular() || !temporaryNames.MatchString(entry.Name()) {
			continue
		}
		if info, err := entry.Info(); err == nil {
			removeUnlessHeld(filepath.Join(folder, entry.Name()), info)
		}
	}
}
