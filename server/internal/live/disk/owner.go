package disk

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/text/errtext"
)

// ReadClusterID returns the id of the cluster that a folder belongs to, or 0 if it does not belong to any yet. It changes nothing. Like
// Open, it returns ErrNotDirectory, ErrPermission and ErrNewerFormat.
func ReadClusterID(fsys vfs.FS, dir string) (uint64, error) {
	f, err := newDataDir(Options{FS: fsys, Dir: dir})
	if err != nil {
		return 0, err
	}
	id, err := f.peekIdentity()
	return id.ClusterID, err
}

// ReadStoreID returns the id of the store that a folder belongs to, or 0 if there is none. It changes nothing.
func ReadStoreID(dir string) (uint64, error) {
	f, err := newDataDir(Options{Dir: dir})
	if err != nil {
		return 0, err
	}
	if f.checkNotFile() != nil {
		return 0, nil
	}
	id, err := f.peekIdentity()
	return id.StoreID, err
}

// OpenExisting opens the data folder of whichever store it belongs to. It creates nothing.
func OpenExisting(o Options) (*Engine, error) {
	f, err := newDataDir(o)
	if err != nil {
		return nil, err
	}
	id, err := f.peekIdentity()
	if err != nil {
		return nil, err
	}
	if id.StoreID == 0 {
		return nil, errtext.Errorf(ErrNotDataDir, "folder %s has no data of a store", f.dir)
	}
	o.ClusterID, o.StoreID = id.ClusterID, id.StoreID
	return Open(o)
}

// Loss returns what a folder that was opened with Options.Salvage lacks, or nil. With a loss, the engine changes no file until AcceptLoss.
func (e *Engine) Loss() error { return e.folder.loss }

// AcceptLoss makes an engine with a Loss writable. The folder is still refused until SetClusterID has made it that of another cluster.
// No other call may run meanwhile.
func (e *Engine) AcceptLoss() error {
	if !e.readOnly {
		return nil
	}
	f := e.folder
	f.recorder.state.LostIn = e.identity.ClusterID
	if err := f.dataDir.writeFile(syncedName, f.recorder.state); err != nil {
		return e.failure.fail(err)
	}
	_ = e.db.Close() // it has written nothing
	e.readOnly = false
	return e.checked(e.start())
}

// Owner returns the cluster and the store that the folder belongs to.
func (e *Engine) Owner() (clusterID, storeID uint64) {
	e.idMu.Lock()
	defer e.idMu.Unlock()
	return e.identity.ClusterID, e.identity.StoreID
}

// Roster returns what the folder's store knows about the others.
func (e *Engine) Roster() (Roster, error) { return e.folder.ReadRoster(e.identity.StoreID) }

// SetClusterID durably makes the folder belong to another cluster. The addresses of the old cluster's stores are forgotten. Their ids are
// not, because an id is never used again.
func (e *Engine) SetClusterID(clusterID uint64) error {
	if clusterID == 0 {
		return errors.New("the cluster's id is 0: it must be larger")
	}
	roster, err := e.Roster()
	if err != nil {
		return err
	}
	for i, known := range roster.Stores {
		roster.Stores[i] = KnownStore{StoreID: known.StoreID, DiskID: known.DiskID}
	}
	if err := e.folder.WriteRoster(roster); err != nil {
		return err
	}
	e.idMu.Lock()
	defer e.idMu.Unlock()
	next := e.identity
	next.ClusterID = clusterID
	if err := e.folder.writeIdentity(next); err != nil {
		return e.failure.fail(err)
	}
	e.identity = next
	return nil
}
