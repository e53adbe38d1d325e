package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/transport"
)

// roster is what a member of a cluster knows about all its stores.
type roster struct {
	clusterID uint64
	self      disk.Roster // without Stores
	stores    map[uint64]disk.KnownStore
}

func (r *roster) identity() *rpcpb.StoreIdentity {
	id := &rpcpb.StoreIdentity{ClusterId: r.clusterID, StoreId: r.self.StoreID, DiskId: r.self.DiskID, Member: true}
	for _, s := range r.list() {
		id.Stores = append(id.Stores, &rpcpb.KnownStore{StoreId: s.StoreID, Address: s.Address, Incarnation: s.Incarnation, DiskId: s.DiskID, StartId: s.StartID})
	}
	for _, start := range r.self.Starts {
		id.Starts = append(id.Starts, &rpcpb.StoreStart{Incarnation: start.Incarnation, Id: start.ID})
	}
	return id
}

// list returns the known stores by ascending id.
func (r *roster) list() []disk.KnownStore {
	return slices.SortedFunc(maps.Values(r.stores), func(a, b disk.KnownStore) int { return int(a.StoreID) - int(b.StoreID) })
}

// configure adds the address that a store has in the settings. If the settings have changed, it replaces the known address, because it is
// newer. It returns the other one of the two, which may still be right.
func (r *roster) configure(storeID uint64, address string) (alternative string) {
	known := r.stores[storeID]
	if known.Configured == address {
		return address
	}
	alternative = cmp.Or(known.Address, address)
	known.StoreID, known.Address, known.Configured = storeID, address, address
	r.stores[storeID] = known
	return alternative
}

// hear adds what a store has announced about itself, and returns whether that is new.
func (r *roster) hear(sender disk.KnownStore) bool {
	known := r.stores[sender.StoreID]
	if known.Incarnation == sender.Incarnation && known.Address == known.Configured && known.Address != sender.Address {
		known.Address = "" // it is only known from the settings
		r.stores[sender.StoreID] = known
	}
	return r.learn(sender)
}

// ambiguousDisk marks a store with two folders, which were accepted by members that could not reach each other. Both are refused. No folder
// has this disk id, because theirs are odd.
const ambiguousDisk = 4

func isFolder(diskID uint64) bool { return diskID%2 == 1 }

// recordOf returns what a store says about another one, or about itself. It may be nil.
func recordOf(by *rpcpb.StoreIdentity, storeID uint64) *rpcpb.KnownStore {
	for _, s := range by.GetStores() {
		if s.GetStoreId() == storeID {
			return s
		}
	}
	return nil
}

// isForeign reports whether a member belongs to another cluster. Clusters that began with the same Peers have the same id, but not the same
// disk ids.
func (r *roster) isForeign(other *rpcpb.StoreIdentity) bool {
	same, different := 0, 0
	for _, s := range other.GetStores() {
		switch ours := r.stores[s.GetStoreId()].DiskID; {
		case !isFolder(ours) || !isFolder(s.GetDiskId()):
		case ours == s.GetDiskId():
			same++
		case s.GetStoreId() == r.self.StoreID || s.GetStoreId() == other.GetStoreId():
			return true
		default:
			different++
		}
	}
	return other.GetClusterId() != r.clusterID || different > same || same == 0 && r.needsEvidence(other.GetStoreId())
}

// needsEvidence reports whether a store has to name a known disk id to be accepted. A roster that was added to an existing
// folder has no disk ids at first. So this is asked only of unknown stores, and only by a store that has had a roster since its first start.
func (r *roster) needsEvidence(storeID uint64) bool {
	_, known := r.stores[storeID]
	return !known && len(r.self.Starts) > 0 && r.self.Starts[0].Incarnation == 1
}

// forked reports whether two copies of one folder have been started.
func forked(a, b disk.KnownStore) bool {
	return a.Incarnation == b.Incarnation && a.StartID != b.StartID && a.StartID != 0 && b.StartID != 0
}

// isOldCopy reports whether a store runs with an old copy of its folder: the latest start that is known is not among its own.
func isOldCopy(known disk.KnownStore, starts []*rpcpb.StoreStart) bool {
	if known.StartID == 0 || len(starts) == 0 || known.Incarnation < starts[0].GetIncarnation() {
		return false
	}
	return !slices.ContainsFunc(starts, func(s *rpcpb.StoreStart) bool {
		return s.GetIncarnation() == known.Incarnation && s.GetId() == known.StartID
	})
}

// learn adds what somebody knows about a store, and returns whether that is new. The address of the latest incarnation counts. The disk id
// never changes: a store with another one has lost its votes and its log.
func (r *roster) learn(news disk.KnownStore) bool {
	old := r.stores[news.StoreID]
	known := old
	known.StoreID = news.StoreID
	if !isFolder(news.DiskID) && news.DiskID != ambiguousDisk && news.DiskID != lostDisk {
		news.DiskID = 0
	}
	if known.DiskID == 0 || news.DiskID == lostDisk {
		known.DiskID = news.DiskID
	} else if news.DiskID != 0 && news.DiskID != known.DiskID && known.DiskID != lostDisk {
		known.DiskID = ambiguousDisk
	}
	isLater := news.Incarnation > known.Incarnation || known.Address == ""
	if isLater && transport.CheckAddress(news.Address) == nil && (news.DiskID == known.DiskID || news.DiskID == 0) {
		known.Address, known.Incarnation, known.StartID = news.Address, news.Incarnation, news.StartID
	}
	if known == old || news.StoreID == 0 || news.StoreID > disk.StoreIDMax {
		return false
	}
	r.stores[news.StoreID] = known
	return true
}

// learnOthers adds what another store knows about all but this one, and returns whether any of it is new.
func (r *roster) learnOthers(stores []*rpcpb.KnownStore) (changed bool) {
	for _, s := range stores {
		if s.GetStoreId() != r.self.StoreID {
			changed = r.learn(knownStore(s)) || changed
		}
	}
	return changed
}

// refusal returns whether and why the caller is not accepted. hasRegion reports whether a region has a peer on the caller's store.
func (r *roster) refusal(caller *rpcpb.StoreIdentity, hasRegion bool) rpcpb.Refusal {
	known := r.stores[caller.GetStoreId()]
	switch {
	case caller.GetClusterId() != r.clusterID && !(caller.GetJoins() && caller.GetClusterId() == 0):
		return rpcpb.Refusal_REFUSAL_OTHER_CLUSTER
	case known.DiskID == caller.GetDiskId() && !caller.GetMember() && known.Incarnation > 0:
		return rpcpb.Refusal_REFUSAL_OTHER_DISK // a copy of the folder from before the store belonged to the cluster
	case known.DiskID != 0 && known.DiskID != caller.GetDiskId():
		return rpcpb.Refusal_REFUSAL_OTHER_DISK
	case caller.GetMember() && r.isForeign(caller):
		return rpcpb.Refusal_REFUSAL_OTHER_CLUSTER
	case isOldCopy(known, caller.GetStarts()):
		return rpcpb.Refusal_REFUSAL_OLD_COPY
	case known.DiskID == caller.GetDiskId():
		return rpcpb.Refusal_REFUSAL_UNSPECIFIED
	case caller.GetMember():
		return rpcpb.Refusal_REFUSAL_UNSPECIFIED // its folder has only just got an id, or it has joined elsewhere
	case hasRegion || known.Incarnation > 0:
		return rpcpb.Refusal_REFUSAL_OTHER_DISK // the store has run, with a folder whose id is not known
	case !caller.GetJoins():
		return rpcpb.Refusal_REFUSAL_NOT_INITIAL
	}
	return rpcpb.Refusal_REFUSAL_UNSPECIFIED
}

// accepts reports whether a store is a member of this cluster, as far as the roster can tell.
func (r *roster) accepts(other *rpcpb.StoreIdentity) bool {
	return other.GetMember() && r.refusal(other, false) == rpcpb.Refusal_REFUSAL_UNSPECIFIED
}

// unusedID returns an id that no known store has had, or 0.
func (r *roster) unusedID() uint64 {
	if last := slices.Max(append(slices.Collect(maps.Keys(r.stores)), 0)); last < disk.StoreIDMax {
		return last + 1
	}
	return 0
}

// registry is the roster of a running store. What it learns about disks is durable before anybody relies on it.
type registry struct {
	// write makes a roster durable.
	write func(disk.Roster) error

	mu      sync.Mutex
	roster  roster
	version int // counts the changes of roster

	writing sync.Mutex
	written int // the version that is durable
}

// view calls do with the roster, which must not be kept.
func (g *registry) view(do func(*roster)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	do(&g.roster)
}

// update changes the roster durably. change returns whether it has changed anything.
func (g *registry) update(change func(*roster) bool) (changed bool, err error) {
	g.mu.Lock()
	if changed = change(&g.roster); changed {
		g.version++
	}
	g.mu.Unlock()
	// Without a change of its own, the caller may still rely on one that another goroutine is writing.
	g.writing.Lock()
	defer g.writing.Unlock()
	g.mu.Lock()
	version, current := g.version, g.roster.self
	current.Stores = g.roster.list()
	g.mu.Unlock()
	if version == g.written {
		return changed, nil
	}
	if err := g.write(current); err != nil {
		return changed, fmt.Errorf("the list of stores cannot be saved: %w", err)
	}
	g.written = version
	return changed, nil
}

// snapshot returns a copy of the roster.
func (g *registry) snapshot() (r roster) {
	g.view(func(current *roster) { r = roster{current.clusterID, current.self, maps.Clone(current.stores)} })
	return r
}

func knownStore(s *rpcpb.KnownStore) disk.KnownStore {
	return disk.KnownStore{StoreID: s.GetStoreId(), Address: s.GetAddress(), Incarnation: s.GetIncarnation(), DiskID: s.GetDiskId(), StartID: s.GetStartId()}
}

// respond answers a store that has said who it is. changed reports whether it had news.
func (g *registry) respond(caller *rpcpb.StoreIdentity, hasRegion bool) (response *rpcpb.IdentifyResponse, changed bool, err error) {
	response = &rpcpb.IdentifyResponse{}
	changed, err = g.update(func(r *roster) (changed bool) {
		if response.Refusal = r.refusal(caller, hasRegion); response.Refusal != rpcpb.Refusal_REFUSAL_UNSPECIFIED {
			response.UnusedStoreId = r.unusedID()
			return false
		}
		if !caller.GetMember() {
			return false // another store may still refuse it
		}
		changed = r.learn(disk.KnownStore{StoreID: caller.GetStoreId(), DiskID: caller.GetDiskId()})
		return r.learnOthers(caller.GetStores()) || changed
	})
	g.view(func(r *roster) { response.Callee = r.identity() })
	return response, changed, err
}

// addresses returns the addresses of all known stores that are not lost, by id.
func (g *registry) addresses() map[uint64]string {
	all := map[uint64]string{}
	g.view(func(r *roster) {
		for id, s := range r.stores {
			if s.Address != "" && s.DiskID != lostDisk {
				all[id] = s.Address
			}
		}
	})
	return all
}
