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

// regionCache holds the known regions by their key ranges, their leaders, and the stores' addresses. All of it is a hint.
//
// Between discoveries, the higher epoch or term wins, so that a replica that lags cannot undo what its leader has said. But a restore takes
// a cluster back to lower ones. So epochs and terms only decide between reports of the same time: what the cache knew before a discovery
// yields to what the stores describe in it (reconcile).
type regionCache struct {
	mu sync.RWMutex
	// routes is sorted by start key. Regions do not overlap, but there may be gaps.
	routes []regionRoute
	// advertised holds the addresses that stores announce, reached those at which a store has responded. The latter take
	// precedence, because a store may have another address for clients than for stores.
	advertised, reached map[uint64]string
	// formerly holds the addresses that stores have announced before their present ones.
	formerly map[uint64]string
	// lost holds the stores that an operator has declared lost for good. They have no address.
	lost map[uint64]bool
	// discoveries counts those that have begun.
	discoveries uint64
}

// regionRoute is a region and the store that leads it, 0 if unknown. The region is read-only.
type regionRoute struct {
	region *metapb.Region
	leader uint64
	term   uint64
	// reportedAt is the number of discoveries that had begun when a store last reported the region like this.
	reportedAt uint64
}

func newRegionCache() *regionCache {
	return &regionCache{advertised: map[uint64]string{}, reached: map[uint64]string{}, formerly: map[uint64]string{}, lost: map[uint64]bool{}}
}

// add adds a region unless a newer one is known. A leader of 0 means unknown.
func (r *regionCache) add(region *metapb.Region, leader, term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.routes = addRoute(r.routes, regionRoute{region, leader, term, r.discoveries})
}

// addRoute replaces the routes that overlap a reported one, unless one of them is newer.
func addRoute(routes []regionRoute, reported regionRoute) []regionRoute {
	if reported.region.GetId() == 0 || reported.region.GetRegionEpoch() == nil {
		return routes
	}
	from, to := overlapping(routes, reported.region)
	for i := from; i < to; i++ {
		known := &routes[i]
		if known.region.GetId() != reported.region.GetId() {
			if known.region.GetRegionEpoch().GetVersion() > reported.region.GetRegionEpoch().GetVersion() {
				return routes
			}
			continue
		}
		if known.term > reported.term || known.term == reported.term && reported.leader == 0 {
			reported.leader, reported.term = known.leader, known.term
		}
		if region.CompareEpochs(known.region, reported.region) > 0 {
			known.leader, known.term = reported.leader, reported.term
			return routes
		}
	}
	return slices.Replace(routes, from, to, reported)
}

// overlapping returns the positions of the routes that have keys in common with a region.
func overlapping(routes []regionRoute, of *metapb.Region) (from, to int) {
	from, _ = slices.BinarySearchFunc(routes, of.GetStartKey(), byStart)
	if from > 0 && region.Overlap(routes[from-1].region, of) {
		from--
	}
	for to = from; to < len(routes) && region.Overlap(routes[to].region, of); {
		to++
	}
	return from, to
}

// addRoutes adds the regions of a description.
func addRoutes(routes []regionRoute, d *rpcpb.DescribeResponse, reportedAt uint64) []regionRoute {
	for _, info := range d.GetRegions() {
		routes = addRoute(routes, regionRoute{info.GetRegion(), info.GetLeader().GetStoreId(), info.GetTerm(), reportedAt})
	}
	return routes
}

// beginDiscovery returns the number of a discovery that is about to ask the stores.
func (r *regionCache) beginDiscovery() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.discoveries++
	return r.discoveries
}

// reconcile replaces the routes by those that the stores have described in a discovery. A known route stays only if
//   - a store has reported it since the discovery began,
//   - the members that have had their say are no quorum, so they may all lag, or
//   - no store has described its id or any of its keys, so it is the best guess there is.
//
// A store has had its say unless the discovery still waits for it.
func (r *regionCache) reconcile(discovery uint64, stores []storeDescription, awaited []string) {
	var described []regionRoute
	for _, s := range stores {
		if s.isUsable() {
			described = addRoutes(described, s.response, discovery)
		}
	}
	ids := map[uint64]bool{}
	for _, route := range described {
		ids[route.region.GetId()] = true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	hadSay := func(storeID uint64) bool { return !slices.Contains(awaited, r.addressLocked(storeID)) }
	routes := slices.Clone(described)
	for _, known := range r.routes {
		from, to := overlapping(described, known.region)
		isUndisputed := from == to && !ids[known.region.GetId()]
		if known.reportedAt >= discovery || isUndisputed || len(awaited) > 0 && !region.HasQuorum(known.region, hadSay) {
			routes = addRoute(routes, known)
		}
	}
	r.routes = routes
}

func byStart(route regionRoute, key []byte) int {
	return bytes.Compare(route.region.GetStartKey(), key)
}

// addDescription adds what a store has said about itself, its regions and the other stores, unless the store is lost.
func (r *regionCache) addDescription(address string, d *rpcpb.DescribeResponse) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lost[d.GetStoreId()] {
		return
	}
	for _, id := range d.GetLostStores() {
		r.lost[id] = true
		r.forgetStoreLocked(id)
	}
	for id, at := range r.reached {
		if at == address && id != d.GetStoreId() {
			delete(r.reached, id) // another store uses this address now
		}
	}
	r.reached[d.GetStoreId()] = address
	for _, s := range d.GetStores() {
		id := s.GetStoreId()
		if id == 0 || r.lost[id] || s.GetAddress() == "" || len(r.advertised) >= endpointsMax {
			continue
		}
		if s.GetAddress() != r.advertised[id] {
			r.formerly[id] = r.advertised[id]
		}
		r.advertised[id] = s.GetAddress()
	}
	r.routes = addRoutes(r.routes, d, r.discoveries)
}

func (r *regionCache) forgetStoreLocked(storeID uint64) {
	delete(r.advertised, storeID)
	delete(r.reached, storeID)
	delete(r.formerly, storeID)
}

func (r *regionCache) isLost(storeID uint64) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.lost[storeID]
}

// reconcileLost takes back the declarations that no store has repeated in a discovery, as after a restore. It reports whether there were any.
func (r *regionCache) reconcileLost(stores []storeDescription) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	withdrawn, isHeard := maps.Clone(r.lost), false
	for _, s := range stores {
		if s.isUsable() && !r.lost[s.response.GetStoreId()] {
			isHeard = true
			for _, id := range s.response.GetLostStores() {
				delete(withdrawn, id)
			}
		}
	}
	maps.DeleteFunc(r.lost, func(id uint64, _ bool) bool { return isHeard && withdrawn[id] })
	return isHeard && len(withdrawn) > 0
}

// forgetUnnamedStores forgets the stores that have no replica, and that no store has named in a discovery.
func (r *regionCache) forgetUnnamedStores(stores []storeDescription) {
	r.mu.Lock()
	defer r.mu.Unlock()
	unnamed := r.storesLocked()
	for _, s := range stores {
		delete(unnamed, s.response.GetStoreId())
		for _, named := range s.response.GetStores() {
			delete(unnamed, named.GetStoreId())
		}
	}
	for id := range unnamed {
		if !r.hasReplicaLocked(id) {
			r.forgetStoreLocked(id)
		}
	}
}

func (r *regionCache) hasReplicaLocked(storeID uint64) bool {
	return slices.ContainsFunc(r.routes, func(route regionRoute) bool { return region.PeerOn(route.region, storeID) != nil })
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
func (r *regionCache) setLeader(of *metapb.Region, storeID uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i, found := slices.BinarySearchFunc(r.routes, of.GetStartKey(), byStart); found && r.routes[i].region.GetId() == of.GetId() {
		r.routes[i].leader = storeID
	}
}

// address returns the address of a store, or "" if it is unknown.
func (r *regionCache) address(storeID uint64) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.addressLocked(storeID)
}

func (r *regionCache) addressLocked(storeID uint64) string {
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

// stores returns the addresses of the known stores by id. A lost store is among them, without an address, while it has a replica.
func (r *regionCache) stores() map[uint64]string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := r.storesLocked()
	for id := range r.lost {
		if r.hasReplicaLocked(id) {
			all[id] = ""
		}
	}
	return all
}

func (r *regionCache) storesLocked() map[uint64]string {
	all := maps.Clone(r.advertised)
	maps.Copy(all, r.reached)
	return all
}
