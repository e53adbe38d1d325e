package store

import (
	"slices"

	"github.com/tidwall/btree"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
)

// peerIndex has every peer of a store that is not destroyed.
type peerIndex struct {
	byRegion map[uint64]*peer
	// regionIDs has the keys of byRegion in ascending order, so that a simulated run repeats.
	regionIDs []uint64
	// byStartKey has the initialized peers, whose regions never overlap.
	byStartKey btree.Map[string, *peer]
	// knownStores is the result of memberStores, if this tick has needed it.
	knownStores []uint64
}

// get returns the peer of a region, or nil.
func (x *peerIndex) get(regionID uint64) *peer { return x.byRegion[regionID] }

// all visits the peers in the order of their regions' ids.
func (x *peerIndex) all(yield func(*peer) bool) {
	for _, id := range x.regionIDs {
		if !yield(x.byRegion[id]) {
			return
		}
	}
}

func (x *peerIndex) add(p *peer) {
	id := p.region.GetId()
	x.byRegion[id] = p
	at, _ := slices.BinarySearch(x.regionIDs, id)
	x.regionIDs = slices.Insert(x.regionIDs, at, id)
	if p.initialized() {
		x.addRange(p)
	}
}

func (x *peerIndex) remove(p *peer) {
	id := p.region.GetId()
	delete(x.byRegion, id)
	at, _ := slices.BinarySearch(x.regionIDs, id)
	x.regionIDs = slices.Concat(x.regionIDs[:at], x.regionIDs[at+1:]) // a copy: callers may be iterating
	x.removeRange(p)
}

func (x *peerIndex) addRange(p *peer) { x.byStartKey.Set(string(p.region.GetStartKey()), p) }

func (x *peerIndex) removeRange(p *peer) {
	if at, found := x.byStartKey.Get(string(p.region.GetStartKey())); found && at == p {
		x.byStartKey.Delete(string(p.region.GetStartKey()))
	}
}

// forKey returns the initialized peer whose region contains a key, or nil.
func (x *peerIndex) forKey(key []byte) *peer {
	var found *peer
	x.byStartKey.Descend(string(key), func(_ string, p *peer) bool {
		if region.Contains(p.region, key) {
			found = p
		}
		return false
	})
	return found
}

// overlapping returns a peer of another region whose range overlaps the given region's, or nil.
func (x *peerIndex) overlapping(r *metapb.Region) *peer {
	var found *peer
	check := func(_ string, p *peer) bool {
		if region.Overlap(p.region, r) && p.region.GetId() != r.GetId() {
			found = p
		}
		return found == nil && region.Overlap(p.region, r)
	}
	// Candidates are the last region that starts at or before r, and those that start within r.
	x.byStartKey.Descend(string(r.GetStartKey()), check)
	if found == nil {
		x.byStartKey.Ascend(string(r.GetStartKey()), check)
	}
	return found
}

// coverAllKeys reports whether there is a region for every key.
func (x *peerIndex) coverAllKeys() bool {
	p := x.forKey(nil)
	for p != nil && len(p.region.GetEndKey()) > 0 {
		p = x.forKey(p.region.GetEndKey())
	}
	return p != nil
}

// memberStores returns the stores with members of any region, in ascending order. Many peers may ask in the same tick, so the
// result is kept until forgetMemberStores.
func (x *peerIndex) memberStores() []uint64 {
	if x.knownStores != nil {
		return x.knownStores
	}
	var ids []uint64
	for p := range x.all {
		// All that a peer without data knows is who has created it. That store may be the only one left that knows of a removal.
		if creator := p.life.createdBy; creator != nil {
			ids = append(ids, creator.GetStoreId())
		}
		for _, member := range p.region.GetPeers() {
			ids = append(ids, member.GetStoreId())
		}
	}
	slices.Sort(ids)
	x.knownStores = slices.Clone(slices.Compact(ids))
	return x.knownStores
}

func (x *peerIndex) forgetMemberStores() { x.knownStores = nil }
