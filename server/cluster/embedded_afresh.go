package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/server/internal/live/disk"
)

// discardName is a file in the folder of an embedded cluster while the stores' data is being deleted. Half of a cluster could not start, so
// the next process completes a deletion that was interrupted.
const discardName = "stores-being-deleted"

// CheckStartAfresh returns why StartAfresh would be refused, or nil.
func (e *Embedded) CheckStartAfresh() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.checkStartAfresh()
}

func (e *Embedded) checkStartAfresh() error {
	if e.closed {
		return errStopping
	}
	for _, s := range e.stores {
		for id := range s.Addresses() {
			if e.peers[id] == "" {
				return fmt.Errorf("S%d of another process has joined this cluster, and would bring its data back: stop both, and delete their folders", id)
			}
		}
	}
	return nil
}

// StartAfresh deletes the data of all stores, and starts the initial ones as a new cluster at the same addresses. Added stores and faults are gone.
func (e *Embedded) StartAfresh() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.checkStartAfresh(); err != nil {
		return err
	}
	e.shuttingDown.Store(true)
	defer e.shuttingDown.Store(false)
	e.setDelays(nil)
	for _, s := range e.stores {
		s.Kill()
	}
	clear(e.stores)
	clear(e.paused)
	clear(e.cut)
	if err := disk.WriteFile(e.fs(), e.cfg.DataDir, discardName, nil); err != nil {
		return err
	}
	if err := e.finishDiscard(); err != nil {
		return err
	}
	e.peers = maps.Clone(e.initial)
	return e.startStores()
}

// finishDiscard deletes the stores' data if that has been asked for.
func (e *Embedded) finishDiscard() error {
	marker := filepath.Join(e.cfg.DataDir, discardName)
	if _, err := e.fs().Stat(marker); err != nil {
		return nil
	}
	for _, id := range slices.Concat(e.initial.IDs(), e.added) {
		if err := e.emptyStoreDir(id); err != nil {
			return fmt.Errorf("the data of S%d cannot be deleted: %w", id, err)
		}
	}
	e.added = nil
	if err := e.writeAdded(nil); err != nil {
		return err
	}
	return errors.Join(e.fs().Remove(marker), disk.SyncDir(e.fs(), e.cfg.DataDir))
}

// emptyStoreDir leaves the folder itself, which may be a mount point or a link to another disk.
func (e *Embedded) emptyStoreDir(id uint64) error {
	names, err := e.fs().List(e.storeDir(id))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range names {
		if name != "lost+found" {
			err = cmp.Or(err, e.fs().RemoveAll(filepath.Join(e.storeDir(id), name)))
		}
	}
	return cmp.Or(err, disk.SyncDir(e.fs(), e.storeDir(id)))
}

func (e *Embedded) fs() vfs.FS { return cmp.Or(e.cfg.FS, vfs.Default) }
