package node

import (
	"math"

	"raftplay/server/internal/live/health"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// knownFacts are the latest facts of this store and of those that it has heard from. They never change.
type knownFacts struct {
	byStore map[uint64]*rpcpb.StoreFacts
	// leastRoom is the smallest health.WriteRoom among them.
	leastRoom uint64
}

// of returns the facts of a store, or nil.
func (k *knownFacts) of(storeID uint64) *rpcpb.StoreFacts { return k.byStore[storeID] }

// SetFacts replaces what the store knows about itself and others, by store. It refuses data and hands over its leaders as package health
// says. Nobody may change the facts afterwards.
func (n *Node) SetFacts(byStore map[uint64]*rpcpb.StoreFacts) {
	known := &knownFacts{byStore: byStore, leastRoom: math.MaxUint64}
	for _, facts := range byStore {
		known.leastRoom = min(known.leastRoom, health.WriteRoom(facts.GetSpace()))
	}
	n.facts.Store(known)
}

func (n *Node) ownFacts() *rpcpb.StoreFacts { return n.facts.Load().of(n.cfg.Store.StoreID) }

// Partners are the other stores that have members of this store's regions, in ascending order.
type Partners struct {
	All []uint64
	// Serving are those with a member of a region that has a leader.
	Serving []uint64
}

// Partners returns them as they were about a second ago. It never waits. The result is read-only.
func (n *Node) Partners() Partners { return *n.partners.Load() }
