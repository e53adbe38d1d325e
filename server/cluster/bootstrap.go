package cluster

import (
	"maps"

	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/server/internal/live/disk"
)

// bootstrap decides when a store with an empty folder may create the first region of a new cluster. A store that has lost its folder looks
// exactly like a new one, and must not do that: it could vote twice in a term, and elect a leader that lacks acknowledged writes.
//
// The store asks all other initial stores, in rounds. It may start if a member has recorded its folder's id for it. It may also start if
// in two consecutive rounds, every store has answered that its folder is empty, with the same disk ids. A folder never becomes empty
// again, so all of them were empty at the moment between the two rounds: there was no cluster then. docs/decisions/data-directory.md
// explains why stores that decide at the same time agree on the disk ids.
//
// It does no I/O, so that a test can try all orders of events. Its user serializes the calls.
type bootstrap struct {
	clusterID, storeID, diskID uint64
	// initial are the ids of all initial stores, this one included.
	initial []uint64
	// round is the number of the present round. Responses to requests of earlier rounds must be ignored.
	round int
	// empty has the disk ids of the stores that have answered in this round that their folders are empty. previous has those of the last
	// round, if all of them have.
	empty, previous map[uint64]uint64
}

func newBootstrap(clusterID, storeID, diskID uint64, initial []uint64) *bootstrap {
	b := &bootstrap{clusterID: clusterID, storeID: storeID, diskID: diskID, initial: initial}
	b.restart()
	return b
}

// restart forgets all answers, including those that are still on their way.
func (b *bootstrap) restart() {
	b.round++
	b.previous, b.empty = nil, map[uint64]uint64{b.storeID: b.diskID}
}

// beginRound returns the number of a new round, whose requests contain the identity.
func (b *bootstrap) beginRound() int {
	previous := b.empty
	complete := b.complete()
	b.restart()
	if complete {
		b.previous = previous
	}
	return b.round
}

func (b *bootstrap) complete() bool { return len(b.empty) == len(b.initial) }

// identity is what this store tells others while it waits.
func (b *bootstrap) identity() *rpcpb.StoreIdentity {
	id := &rpcpb.StoreIdentity{ClusterId: b.clusterID, StoreId: b.storeID, DiskId: b.diskID}
	for _, store := range b.initial {
		if b.previous != nil {
			id.Stores = append(id.Stores, &rpcpb.KnownStore{StoreId: store, DiskId: b.previous[store]})
		}
	}
	return id
}

// hear handles the identity of a store that has asked this one. If that store is about to decide with other disk ids than this one, a
// store has lost its folder meanwhile, and this one may have outdated answers.
func (b *bootstrap) hear(caller *rpcpb.StoreIdentity) {
	if caller.GetMember() || caller.GetClusterId() != b.clusterID || len(caller.GetStores()) == 0 {
		return
	}
	theirs := map[uint64]uint64{}
	for _, s := range caller.GetStores() {
		theirs[s.GetStoreId()] = s.GetDiskId()
	}
	if !maps.Equal(theirs, b.previous) {
		b.restart()
	}
}

// answer handles the response of a store to a request of the present round. It returns the stores of the cluster once this store may
// start: those that a member knows, or the initial ones with their disk ids.
func (b *bootstrap) answer(response *rpcpb.IdentifyResponse) []disk.KnownStore {
	callee := response.GetCallee()
	if response.GetRefusal() != rpcpb.Refusal_REFUSAL_UNSPECIFIED || callee.GetClusterId() != b.clusterID || callee.GetJoins() {
		return nil
	}
	var stores []disk.KnownStore
	if callee.GetMember() {
		for _, s := range callee.GetStores() {
			stores = append(stores, knownStore(s))
		}
		return stores
	}
	b.empty[callee.GetStoreId()] = callee.GetDiskId()
	if !b.complete() || !maps.Equal(b.empty, b.previous) {
		return nil
	}
	for _, id := range b.initial {
		stores = append(stores, disk.KnownStore{StoreID: id, DiskID: b.empty[id]})
	}
	return stores
}
