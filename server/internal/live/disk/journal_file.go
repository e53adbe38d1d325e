package disk

import (
	"errors"
	"io"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// journalName is the file with the store's journal. Nothing else in the folder refers to it, so it may be deleted
// while the store is stopped.
const journalName = "journal"

// JournalFile is that file. It does not use the engine's file system, so that its errors never stop the store. One goroutine uses it.
type JournalFile struct {
	dataDir dataDir
	file    vfs.File // nil until the first Append after a Load or Replace
	size    int64
}

// JournalFile returns the file of the folder's journal, which need not exist. The caller closes it before the folder.
func (f *Folder) JournalFile() *JournalFile { return &JournalFile{dataDir: f.dataDir} }

// Load returns the beginning of the file.
func (j *JournalFile) Load(bytesMax int64) ([]byte, error) {
	file, err := j.dataDir.fs.Open(j.dataDir.path(journalName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(file, bytesMax))
	j.size = int64(len(data))
	return data, errors.Join(err, file.Close())
}

// Append adds to what was loaded or written.
func (j *JournalFile) Append(data []byte, sync bool) error {
	if j.file == nil {
		file, err := j.dataDir.fs.OpenReadWrite(j.dataDir.path(journalName), vfs.WriteCategoryUnspecified)
		if err != nil {
			return err
		}
		j.file = file
		if err := SyncDir(j.dataDir.fs, j.dataDir.dir); err != nil {
			return err
		}
	}
	if _, err := j.file.WriteAt(data, j.size); err != nil {
		return err
	}
	j.size += int64(len(data))
	if sync {
		return j.file.SyncData()
	}
	return nil
}

// Replace replaces the file atomically.
func (j *JournalFile) Replace(data []byte) error {
	_ = j.Close() // Its content no longer matters.
	j.size = int64(len(data))
	err := WriteFile(j.dataDir.fs, j.dataDir.dir, journalName, data)
	if err != nil {
		_ = j.dataDir.fs.Remove(j.dataDir.path(journalName + tempSuffix)) // It may take space that the store needs.
	}
	return err
}

// Close closes the file, if it is open.
func (j *JournalFile) Close() error {
	file := j.file
	if file == nil {
		return nil
	}
	j.file = nil
	return file.Close()
}
