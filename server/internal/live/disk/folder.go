package disk

import (
	"errors"
	"math/rand/v2"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/internal/text/errtext"
)

// Folder is a data folder that this process has locked. It can be used before the store has an engine, which Open adds.
type Folder struct {
	dataDir dataDir
	lock    *pebble.Lock
	// identity is the folder's own when it was opened, or nothing in an empty folder.
	identity identity
	// loss is what the folder lacks, if it was opened with Options.Salvage.
	loss     error
	recorder syncRecorder

	mu            sync.Mutex
	closed        bool
	rosterVersion uint64
}

// OpenFolder creates and locks a store's data folder. It uses the Options' Dir, FS, ClusterID, which may be 0, and StoreID, and refuses
// the same folders as Open. The caller closes the folder, or passes it to Open.
func OpenFolder(o Options) (*Folder, error) {
	d, err := newDataDir(o)
	if err != nil {
		return nil, err
	}
	if err := d.create(); err != nil {
		return nil, err
	}
	lock, err := d.lock()
	if err != nil {
		return nil, err
	}
	f := &Folder{dataDir: d, lock: lock}
	found := false
	if f.identity, found, err = d.ownIdentity(o); err == nil && found {
		if err = f.verify(); o.Salvage && errors.Is(err, ErrCorrupt) {
			f.loss, err = err, nil
		}
		err = d.wrapError(err)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	d.makePrivate()
	f.recorder.state = syncedState{Identity: f.identity, RosterVersion: f.rosterVersion, Files: map[string]prefix{}}
	return f, nil
}

// ClusterID returns the cluster that the folder belonged to when it was opened, or 0.
func (f *Folder) ClusterID() uint64 { return f.identity.ClusterID }

// Close unlocks the folder. A second Close does nothing.
func (f *Folder) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	f.recorder.close()
	return f.lock.Close()
}

// storesName is the file with the Roster.
const storesName = "stores.json"

// Roster is what a store knows about itself and the others. It is kept beside the data.
type Roster struct {
	Format  uint64 `json:"format"`
	StoreID uint64 `json:"storeId"`
	// DiskID is random, and distinguishes this folder from every other one of the same store.
	DiskID uint64 `json:"diskId"`
	// Member is set once the store belongs to a cluster. Until then, it has never voted.
	Member bool `json:"member"`
	// Joined is set if the store joined a running cluster, so that it does not create the first region.
	Joined bool `json:"joined,omitempty"`
	// Starts are the latest starts of the store, by ascending incarnation. An old copy of the folder lacks those after it was made.
	Starts []Start `json:"starts,omitempty"`
	// Stores are all known stores, by ascending id.
	Stores []KnownStore `json:"stores"`
	// Acknowledged has some positions that other stores have made durable, by store. An old copy of their folders lacks them.
	Acknowledged map[uint64][]LogPosition `json:"acknowledged,omitempty"`
}

// LogPosition is a peer's term and the last index of its log.
type LogPosition struct {
	RegionID uint64 `json:"regionId"`
	PeerID   uint64 `json:"peerId"`
	Term     uint64 `json:"term"`
	Index    uint64 `json:"index"`
}

// Start is one start of a store. Its id is random.
type Start struct {
	Incarnation uint64 `json:"incarnation"`
	ID          uint64 `json:"id"`
}

// KnownStore is what a store knows about another one.
type KnownStore struct {
	StoreID uint64 `json:"storeId"`
	Address string `json:"address"`
	// Incarnation is the one in which the store has announced the address, or 0.
	Incarnation uint64 `json:"incarnation"`
	// StartID is the id of that start, or 0 if it is unknown.
	StartID uint64 `json:"startId,omitempty"`
	// DiskID is the only folder with which the store is accepted, or 0 if it is not known yet.
	DiskID uint64 `json:"diskId"`
	// Configured is the address in the settings of this store at its last start. If the settings have changed since, they are newer than
	// Address.
	Configured string `json:"configured,omitempty"`
}

// ReadRoster returns the folder's roster. If there is none, or if an empty folder was used for another store, it creates one.
func (f *Folder) ReadRoster(storeID uint64) (Roster, error) {
	var r Roster
	found, err := f.dataDir.readFile(storesName, &r)
	if err != nil && (f.loss == nil || !errors.Is(err, ErrCorrupt)) {
		return Roster{}, err
	}
	switch {
	case found && r.Member && f.identity.ClusterID == 0:
		return Roster{}, errtext.Errorf(ErrDataMissing, "folder %s is that of store %d, but its data is missing; %s", f.dataDir.dir, r.StoreID, f.dataDir.replaceAdvice())
	case found && r.StoreID == storeID:
		return r, nil
	}
	// Migration: a folder of version 0.1 has data and no roster.
	r = Roster{StoreID: storeID, DiskID: rand.Uint64()>>diskIDShift | 1, Member: f.identity.Starts > 0}
	if f.loss != nil {
		return r, nil
	}
	return r, f.WriteRoster(r)
}

// Claim makes an empty folder that of a cluster's store. It must precede a Roster of a member, so that a folder that has lost everything
// else is not mistaken for a new one.
func (f *Folder) Claim(clusterID, storeID uint64) error {
	if f.identity.ClusterID != 0 {
		return nil
	}
	id := identity{Format: FormatVersion, ClusterID: clusterID, StoreID: storeID}
	if err := f.write(func() error { return f.writeIdentity(id) }); err != nil {
		return err
	}
	f.identity = id
	return nil
}

// diskIDShift makes disk ids small enough for JavaScript.
const diskIDShift = 16

// rosterFile is a Roster on the disk.
type rosterFile struct {
	Roster
	// Version grows with each write.
	Version uint64 `json:"version"`
}

// WriteRoster replaces the roster durably. It fails once the folder is closed.
func (f *Folder) WriteRoster(r Roster) error {
	r.Format = FormatVersion
	return f.write(func() error {
		f.rosterVersion++
		if err := f.dataDir.writeFile(storesName, rosterFile{r, f.rosterVersion}); err != nil {
			return err
		}
		return f.recorder.record(func(s *syncedState) { s.RosterVersion = f.rosterVersion })
	})
}

// writeIdentity replaces the identity durably.
func (f *Folder) writeIdentity(id identity) error {
	if err := f.dataDir.writeFile(identityName, id); err != nil {
		return err
	}
	return f.recorder.record(func(s *syncedState) { s.Identity = id })
}

// write changes the folder, unless it is closed.
func (f *Folder) write(change func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return ErrClosed
	}
	return f.dataDir.wrapError(change())
}
