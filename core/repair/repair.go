// Package repair plans how keys are served again after their region has lost its majority for good. Like CockroachDB's `debug recover`,
// it makes the best surviving replica the only voter, and discards the others. The stores carry out the plan (core/store/rebuild.go).
//
// It plans for ranges of keys, not for regions, because a survivor may have missed splits. Suppose that S3 has region 1 with all keys,
// and that the lost stores have split off region 2 at "m" and moved it to healthy stores. Then S3 must keep only the keys before "m".
package repair

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// Replica is a store's peer of a region, or its tombstone.
type Replica = raftserverpb.ReplicaState

// Plan says what a repair does. It is empty if every key is in a region whose majority survives.
type Plan struct {
	// Orders are in the sequence in which to carry them out: first those that make regions, then those that only discard a replica.
	Orders []*raftserverpb.RebuildOrder
}

// epochJump is the least that is added to both parts of the highest surviving epoch. The lost stores may have gone further than any survivor knows, and
// clients and tombstones may remember that.
const epochJump = 1000

// NewPlan takes the replicas of all stores that are not lost, by store. It fails while a healthy region is about to decide who has some keys.
func NewPlan(survivors map[uint64][]*Replica) (Plan, error) {
	s := newSurvey(survivors)
	var plan Plan
	orders := map[*Replica]*raftserverpb.RebuildOrder{}
	// The first store gets the ranges of which nothing is left.
	nothing := &Replica{StoreId: slices.Min(slices.Collect(maps.Keys(survivors)))}
	var covering []*Replica
	bounds, rest := s.bounds(), s.withData
	for i, start := range bounds[:len(bounds)-1] {
		for len(rest) > 0 && bytes.Equal(rest[0].GetRegion().GetStartKey(), start) {
			covering, rest = append(covering, rest[0]), rest[1:]
		}
		covering = slices.DeleteFunc(covering, func(r *Replica) bool { return !region.Contains(r.GetRegion(), start) })
		if s.isServed(start, covering) {
			continue
		}
		best, err := s.bestOf(covering)
		if err != nil {
			return Plan{}, err
		}
		if best = cmp.Or(best, nothing); orders[best] == nil {
			orders[best] = &raftserverpb.RebuildOrder{Replica: best}
			plan.Orders = append(plan.Orders, orders[best])
		}
		s.addRange(orders[best], start, bounds[i+1])
	}
	// Once a new region has taken over an id, all other replicas with that id delete themselves. So the orders that need them come first.
	takesOverID := func(o *raftserverpb.RebuildOrder) bool {
		return TakesOverID(o.GetRegions()[0], o.GetReplica().GetRegion())
	}
	last := slices.DeleteFunc(slices.Clone(plan.Orders), func(o *raftserverpb.RebuildOrder) bool { return !takesOverID(o) })
	plan.Orders = append(slices.DeleteFunc(plan.Orders, takesOverID), last...)
	for _, r := range s.peers {
		if orders[r] == nil && !s.isHealthy[r.GetRegion().GetId()] {
			plan.Orders = append(plan.Orders, &raftserverpb.RebuildOrder{Replica: r})
		}
	}
	return plan, nil
}

// TakesOverID reports whether a new region keeps the id of the one that it is made from, which may be nil. It does if it has its first key.
func TakesOverID(rebuilt, source *metapb.Region) bool {
	return source != nil && bytes.Equal(rebuilt.GetStartKey(), source.GetStartKey())
}

// survey is what the surviving stores have.
type survey struct {
	byStore map[uint64][]*Replica
	// peers are in the order of their stores. withData has those that are initialized, in the order of their start keys.
	peers, withData []*Replica
	// These are by region id. byRegion also has tombstones, and newest is the description with the highest epoch.
	byRegion  map[uint64][]*Replica
	newest    map[uint64]*metapb.Region
	isHealthy map[uint64]bool
	// nextEpoch is that of the new regions.
	nextEpoch *metapb.RegionEpoch
}

func newSurvey(byStore map[uint64][]*Replica) *survey {
	s := &survey{byStore: byStore, byRegion: map[uint64][]*Replica{}, newest: map[uint64]*metapb.Region{}, isHealthy: map[uint64]bool{}}
	var highestConfVer, highestVersion uint64
	for _, storeID := range slices.Sorted(maps.Keys(byStore)) {
		for _, r := range byStore[storeID] {
			id, epoch := r.GetRegion().GetId(), r.GetRegion().GetRegionEpoch()
			highestConfVer, highestVersion = max(highestConfVer, epoch.GetConfVer()), max(highestVersion, epoch.GetVersion())
			s.byRegion[id] = append(s.byRegion[id], r)
			if r.GetState() != raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
				s.peers = append(s.peers, r)
			}
			if !hasData(r) {
				continue
			}
			s.withData = append(s.withData, r)
			if region.CompareEpochs(r.GetRegion(), s.newest[id]) > 0 {
				s.newest[id] = r.GetRegion()
			}
		}
	}
	// Rounding keeps a plan the same while healthy regions are split or moved.
	jump := func(n uint64) uint64 { return (n/epochJump + 2) * epochJump }
	s.nextEpoch = &metapb.RegionEpoch{ConfVer: jump(highestConfVer), Version: jump(highestVersion)}
	slices.SortStableFunc(s.withData, func(a, b *Replica) int {
		return bytes.Compare(a.GetRegion().GetStartKey(), b.GetRegion().GetStartKey())
	})
	for id, r := range s.newest {
		s.isHealthy[id] = s.canElect(r)
	}
	return s
}

func hasData(r *Replica) bool { return r.GetState() == raftserverpb.PeerState_PEER_STATE_NORMAL }

// canElect reports whether a majority of a region's voters survives, and one of them has its data.
func (s *survey) canElect(r *metapb.Region) bool {
	replicas := s.byRegion[r.GetId()]
	canVote := func(storeID uint64) bool {
		_, survives := s.byStore[storeID]
		// The store may know of a later membership change that has removed this voter.
		return survives && !slices.ContainsFunc(replicas, func(own *Replica) bool {
			isLater := own.GetRegion().GetRegionEpoch().GetConfVer() > r.GetRegionEpoch().GetConfVer()
			isGone := own.GetState() == raftserverpb.PeerState_PEER_STATE_TOMBSTONE
			isSame := isMember(own, r)
			return own.GetStoreId() == storeID && (isSame && isGone || !isSame && isLater)
		})
	}
	canLead := func(own *Replica) bool {
		return hasData(own) && isMember(own, r) && region.Peer(r, own.GetPeerId()).GetRole() != metapb.PeerRole_PEER_ROLE_LEARNER
	}
	return region.HasQuorum(r, canVote) && slices.ContainsFunc(replicas, canLead)
}

func isMember(replica *Replica, r *metapb.Region) bool {
	return region.Peer(r, replica.GetPeerId()) != nil
}

// bounds returns the keys at which the range of any replica begins or ends. The first and the last are empty.
func (s *survey) bounds() [][]byte {
	bounds := [][]byte{nil}
	for _, r := range s.withData {
		bounds = append(bounds, r.GetRegion().GetStartKey(), r.GetRegion().GetEndKey())
	}
	slices.SortFunc(bounds, bytes.Compare)
	return append(slices.CompactFunc(bounds, bytes.Equal), nil)
}

// ownerOf returns the region that has had some keys last, given the replicas that have them. It is 0 if there are none.
func ownerOf(covering []*Replica) (regionID uint64) {
	if len(covering) == 0 {
		return 0
	}
	return slices.MaxFunc(covering, func(a, b *Replica) int { return region.CompareEpochs(a.GetRegion(), b.GetRegion()) }).GetRegion().GetId()
}

// isServed reports whether a key is in a healthy region.
func (s *survey) isServed(key []byte, covering []*Replica) bool {
	owner := ownerOf(covering)
	return s.isHealthy[owner] && region.Contains(s.newest[owner], key)
}

// bestOf returns the replica with the most recent log among those of the keys' last region, as an election would. It is nil if there is none.
func (s *survey) bestOf(covering []*Replica) (best *Replica, err error) {
	owner := ownerOf(covering)
	for _, r := range covering {
		id := r.GetRegion().GetId()
		if s.isHealthy[id] && isMember(r, s.newest[id]) {
			// It has yet to learn of a split. That may create a replica of the lost region, or even its majority.
			return nil, fmt.Errorf("S%d is still catching up in region %d", r.GetStoreId(), id)
		}
		isMoreRecent := cmp.Or(cmp.Compare(r.GetLastTerm(), best.GetLastTerm()), cmp.Compare(r.GetLastIndex(), best.GetLastIndex())) > 0
		if id == owner && (best == nil || isMoreRecent) {
			best = r
		}
	}
	return best, nil
}

// addRange lets an order's last region grow, or adds another.
func (s *survey) addRange(order *raftserverpb.RebuildOrder, start, end []byte) {
	if n := len(order.GetRegions()); n > 0 && bytes.Equal(order.Regions[n-1].GetEndKey(), start) {
		order.Regions[n-1].EndKey = end
		return
	}
	order.Regions = append(order.Regions, &metapb.Region{StartKey: start, EndKey: end, RegionEpoch: s.nextEpoch})
}
