package disk

import (
	"errors"
	"io"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// journalReserveName is the file in which a journal keeps its last records on a full disk. Like the
// journal, it may be deleted while the store is stopped.
const journalReserveName = "journal.reserve"

// JournalReserve is that file. It stays open, and is overwritten in place, which takes neither space
// nor an inode unless the file system copies on write. One goroutine uses it at a time.
type JournalReserve struct {
	dataDir dataDir
	file    vfs.File // nil before Load, and after an error
}

// JournalReserve returns the reserve of the folder's journal. The caller closes it before the folder.
func (f *Folder) JournalReserve() *JournalReserve { return &JournalReserve{dataDir: f.dataDir} }

// Load returns so many bytes of the file, after it has filled a shorter one up with zeros.
func (r *JournalReserve) Load(bytes int) ([]byte, error) {
	file, err := r.dataDir.fs.OpenReadWrite(r.path(), vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	r.file = file
	data := make([]byte, bytes)
	if _, err = file.ReadAt(data, 0); errors.Is(err, io.EOF) {
		err = r.Overwrite(data, false)
	}
	return data, err
}

// Overwrite replaces the beginning of the file. If that fails, it deletes the file, whose content
// would otherwise pass for the store's last sign of life.
func (r *JournalReserve) Overwrite(data []byte, sync bool) error {
	if r.file == nil {
		return fs.ErrClosed
	}
	_, err := r.file.WriteAt(data, 0)
	if err == nil && sync {
		err = r.file.SyncData()
	}
	if err != nil {
		return errors.Join(err, r.Close(), r.dataDir.fs.Remove(r.path()))
	}
	return nil
}

// Close closes the file, if it is open.
func (r *JournalReserve) Close() error {
	file := r.file
	if file == nil {
		return nil
	}
	r.file = nil
	return file.Close()
}

func (r *JournalReserve) path() string { return r.dataDir.path(journalReserveName) }
