package disk

import (
	"errors"

	"raftplay/server/internal/errtext"
)

// OpenExisting opens the data folder of whichever store it belongs to. It creates nothing.
func OpenExisting(o Options) (*Engine, error) {
	f, err := newDataDir(o)
	if err != nil {
		return nil, err
	}
	if err := f.checkNotFile(); err != nil {
		return nil, err
	}
	id, found, err := f.readIdentity()
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, errtext.Errorf(ErrNotDataDir, "folder %s has no data of a store", f.dir)
	}
	o.ClusterID, o.StoreID = id.ClusterID, id.StoreID
	return Open(o)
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
	if err := next.write(e.dataDir.fs, e.dataDir.dir); err != nil {
		return e.failure.fail(err)
	}
	e.identity = next
	return nil
}
