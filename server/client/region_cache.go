package client

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sync"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// regionCache holds the known regions by their key ranges, their leaders, and the stores' addresses. Entries may be stale;
// the stores' responses correct them.
type regionCache struct {
	mu sync.RWMutex
	// routes is sorted by start key. Regions do not overlap, but there may be gaps.
	routes []regionRoute
	// advertised holds the addresses that stores announce, reached those at which a store has responded. The latter take
	// precedence, because a store may have another address for clients than for stores.
	advertised, reached map[uint64]string
	// formerly holds the addresses that stores have announced before their present ones.
	formerly map[uint64]string
}

// regionRoute is a region and the store that leads it, 0 if unknown. The region is read-only.
type regionRoute struct {
	region *metapb.Region
	leader uint64
	term   uint64
}

func newRegionCache() *regionCache {
	return &regionCache{advertised: map[uint64]string{}, reached: map[uint64]string{}, formerly: map[uint64]string{}}
}

// add adds a region unless a newer one is known. A leader of 0 means unknown.
func (r *regionCache) add(region *metapb.Region, leader, term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addLocked(region, leader, term)
}

// addLocked replaces the regions that overlap the reported one, unless one of them is newer. An older version of the same region is among
// them, because a region keeps its start key.
func (r *regionCache) addLocked(reported *metapb.Region, leader, term uint64) {
	if reported.GetId() == 0 || reported.GetRegionEpoch() == nil {
		return
	}
	learned := regionRoute{region: reported, leader: leader, term: term}
	from, _ := slices.BinarySearchFunc(r.routes, reported.GetStartKey(), byStart)
	if from > 0 && region.Overlap(r.routes[from-1].region, reported) {
		from--
	}
	to := from
	for ; to < len(r.routes) && region.Overlap(r.routes[to].region, reported); to++ {
		route := &r.routes[to]
		if route.region.GetId() != reported.GetId() {
			if route.region.GetRegionEpoch().GetVersion() > reported.GetRegionEpoch().GetVersion() {
				return
			}
			continue
		}
		if route.term > term || route.term == term && leader == 0 {
			learned.leader, learned.term = route.leader, route.term
		}
		if region.CompareEpochs(route.region, reported) >= 0 {
			route.leader, route.term = learned.leader, learned.term
			return
		}
	}
	r.routes = slices.Replace(r.routes, from, to, learned)
}

func byStart(route regionRoute, key []byte) int {
	return bytes.Compare(route.region.GetStartKey(), key)
}

// addDescription adds what a store has said about itself, its regions and the other stores.
func (r *regionCache) addDescription(address string, d *rpcpb.DescribeResponse) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, at := range r.reached {
		if at == address && id != d.GetStoreId() {
			delete(r.reached, id) // another store uses this address now
		}
	}
	r.reached[d.GetStoreId()] = address
	for _, s := range d.GetStores() {
		id := s.GetStoreId()
		if id == 0 || s.GetAddress() == "" || len(r.advertised) >= endpointsMax {
			continue
		}
		if s.GetAddress() != r.advertised[id] {
			r.formerly[id] = r.advertised[id]
		}
		r.advertised[id] = s.GetAddress()
	}
	for _, seen := range d.GetRegions() {
		r.addLocked(seen.GetRegion(), seen.GetLeader().GetStoreId(), seen.GetTerm())
	}
}

// byKey returns the region that holds a key.
func (r *regionCache) byKey(key []byte) (regionRoute, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	i, exact := slices.BinarySearchFunc(r.routes, key, byStart)
	if !exact {
		i--
	}
	if i < 0 || !region.Contains(r.routes[i].region, key) {
		return regionRoute{}, false
	}
	return r.routes[i], true
}

// lastBefore returns the region with the last keys before end. An empty end is after all keys.
func (r *regionCache) lastBefore(end []byte) (regionRoute, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	i := len(r.routes)
	if len(end) > 0 {
		i, _ = slices.BinarySearchFunc(r.routes, end, byStart)
	}
	if i == 0 {
		return regionRoute{}, false
	}
	route := r.routes[i-1]
	reaches := len(route.region.GetEndKey()) == 0 || len(end) > 0 && bytes.Compare(route.region.GetEndKey(), end) >= 0
	return route, reaches
}

func (r *regionCache) byID(regionID uint64) (regionRoute, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for _, route := range r.routes {
		if route.region.GetId() == regionID {
			return route, true
		}
	}
	return regionRoute{}, false
}

// setLeader sets the leader of a region; 0 means unknown.
func (r *regionCache) setLeader(regionID, storeID uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.routes {
		if r.routes[i].region.GetId() == regionID {
			r.routes[i].leader = storeID
			return
		}
	}
}

func (r *regionCache) remove(regionID uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.routes = slices.DeleteFunc(r.routes, func(route regionRoute) bool { return route.region.GetId() == regionID })
}

// address returns the address of a store, or "" if it is unknown.
func (r *regionCache) address(storeID uint64) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return cmp.Or(r.reached[storeID], r.advertised[storeID])
}

// noteSilence is called when no store responds at an address. If its store has announced another one
// since, it has moved. Otherwise the address stays, because it may be the only one that clients can use.
// The result is then the store's advertised address, if that is another one to try.
func (r *regionCache) noteSilence(address string) (alternative string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, at := range r.reached {
		switch {
		case at != address || at == r.advertised[id]:
		case at == r.formerly[id]:
			delete(r.reached, id)
		default:
			alternative = r.advertised[id]
		}
	}
	return alternative
}

// addresses returns the endpoints and all known addresses of stores, sorted and without duplicates.
func (r *regionCache) addresses(endpoints []string) []string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := slices.Clone(endpoints)
	for id, address := range r.advertised {
		all = append(all, cmp.Or(r.reached[id], address))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (r *regionCache) all() []regionRoute {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Clone(r.routes)
}

// coverAllKeys reports whether every key lies in a known region.
func (r *regionCache) coverAllKeys() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return coverAllKeys(r.routes, func(route regionRoute) *metapb.Region { return route.region })
}

func coverAllKeys[E any](sorted []E, regionOf func(E) *metapb.Region) bool {
	var end []byte
	for i, e := range sorted {
		if !bytes.Equal(regionOf(e).GetStartKey(), end) || i > 0 && len(end) == 0 {
			return false
		}
		end = regionOf(e).GetEndKey()
	}
	return len(sorted) > 0 && len(end) == 0
}

// stores returns the addresses of the known stores by id.
func (r *regionCache) stores() map[uint64]string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := maps.Clone(r.advertised)
	maps.Copy(all, r.reached)
	return all
}
