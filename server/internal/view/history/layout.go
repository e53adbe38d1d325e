package history

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/live/journal"
)

// layout says which regions there have been, and which stores they need.
type layout struct {
	// bornAt has when each region was split off, or is first known to have worked. births has the
	// same times in ascending order.
	bornAt map[uint64]int64
	births []int64
	// endedAt has when a repair gave the keys of a region to another.
	endedAt map[uint64]int64
	// completeFrom is since when these regions are known to be all, or forever.
	completeFrom int64
	// isMember has the stores with a replica now.
	isMember map[uint64]bool
	// leftAt has when a store last left a region, and successors the stores that have taken its votes.
	leftAt     map[uint64]int64
	successors map[uint64][]uint64
}

func (s *History) findLayout(timeline []*item) {
	l := layout{
		bornAt: map[uint64]int64{}, endedAt: map[uint64]int64{}, isMember: map[uint64]bool{},
		leftAt: map[uint64]int64{}, successors: map[uint64][]uint64{},
	}
	newest := map[uint64]*metapb.Region{}
	for _, it := range timeline {
		id := it.GetRegionId()
		showsWork := it.GetRole().GetLeaderStore() != 0 || journal.ClassOf(it.Record) == journal.OfRegions
		if showsWork && l.bornAt[id] == 0 {
			l.addBirth(id, it.at)
			l.completeFrom = it.at
		}
		if it.is(journalpb.RecordKind_RECORD_KIND_SPLIT) && l.bornAt[it.GetNewRegionId()] == 0 {
			l.addBirth(it.GetNewRegionId(), it.at)
		}
		if it.is(journalpb.RecordKind_RECORD_KIND_REPAIR) {
			l.endRegionsWithin(it, newest)
		}
		if l.endedAt[id] == 0 && it.hasNewerRegion(newest[id]) {
			l.noteLeavers(newest[id], it)
			newest[id] = it.GetRegion()
		}
	}
	var regions []*metapb.Region
	for id, r := range newest {
		if l.bornAt[id] != 0 {
			regions = append(regions, r)
		}
		for _, storeID := range storesOf(r) {
			l.isMember[storeID] = true
		}
	}
	if !coverAllKeys(regions) {
		l.completeFrom = forever
	}
	s.layout = l
}

// endRegionsWithin takes the regions whose keys a repair has given to another. Records have only the beginnings of keys, so a region is
// kept if its start may lie outside.
func (l *layout) endRegionsWithin(repair *item, newest map[uint64]*metapb.Region) {
	for id, r := range newest {
		if id != repair.GetRegionId() && region.Contains(repair.GetRegion(), r.GetStartKey()) && len(r.GetStartKey()) < journal.KeyBytesMax {
			l.noteLeavers(r, repair)
			l.endedAt[id] = repair.at
			delete(newest, id)
		}
	}
}

// coverAllKeys lets regions overlap. health.Gaps must not, because there an outdated parent would hide
// that a region is missing.
func coverAllKeys(regions []*metapb.Region) bool {
	slices.SortFunc(regions, func(a, b *metapb.Region) int { return bytes.Compare(a.GetStartKey(), b.GetStartKey()) })
	var end []byte
	for _, r := range regions {
		switch {
		case bytes.Compare(r.GetStartKey(), end) > 0:
			return false
		case len(r.GetEndKey()) == 0:
			return true
		case bytes.Compare(r.GetEndKey(), end) > 0:
			// Records have only the beginnings of keys, so several regions may seem to begin at one.
			end = r.GetEndKey()
		}
	}
	return false
}

func (l *layout) addBirth(regionID uint64, at int64) {
	l.bornAt[regionID] = at
	l.births = append(l.births, at)
}

// hasNewerRegion reports whether an item has its region in a later state than a known one.
func (it *item) hasNewerRegion(known *metapb.Region) bool {
	return len(it.GetRegion().GetPeers()) > 0 && (known == nil || region.CompareEpochs(it.GetRegion(), known) > 0)
}

func (l *layout) noteLeavers(before *metapb.Region, it *item) {
	for _, id := range storesOf(it.GetRegion()) {
		if before != nil && region.PeerOn(before, id) == nil {
			delete(l.successors, id)
		}
	}
	for _, leaver := range before.GetPeers() {
		id := leaver.GetStoreId()
		if region.PeerOn(it.GetRegion(), id) != nil {
			continue
		}
		l.leftAt[id] = it.at
		for _, p := range before.GetPeers() {
			isIncoming := p.GetRole() == metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
			if isIncoming && p.GetMovesFromStore() == 0 && !slices.Contains(l.successors[id], p.GetStoreId()) {
				l.successors[id] = append(l.successors[id], p.GetStoreId())
			}
		}
	}
}

// regionsAt returns how many regions the cluster had at a time, or 0 if that is unknown.
func (l *layout) regionsAt(at int64) int {
	if at < l.completeFrom {
		return 0
	}
	count, _ := slices.BinarySearch(l.births, at+1)
	for id, endedAt := range l.endedAt {
		if endedAt <= at && l.bornAt[id] != 0 {
			count--
		}
	}
	return count
}

// isRetired reports whether a store is known to have no replica, so that nobody has to wait for it.
func (s *History) isRetired(storeID uint64) bool {
	return s.layout.completeFrom != forever && !s.layout.isMember[storeID]
}

// tellRetirement ends a fault of a retired store.
func (s *History) tellRetirement(in *incident, storeID uint64) {
	at, successors := s.layout.leftAt[storeID], s.layout.successors[storeID]
	switch {
	case at < in.from:
		in.addLine(forever, say(fmt.Sprintf("No region needs S%d", storeID)))
		return
	case len(successors) > 0:
		text := fmt.Sprintf("S%d was replaced by %s at %s", storeID, listDistinct(successors), timeValue(at))
		in.addLine(at, sayAt(at, text))
	default:
		in.addLine(at, sayAt(at, fmt.Sprintf("S%d left its last region at %s", storeID, timeValue(at))))
	}
	in.faultTo, in.to = max(in.faultTo, at), max(in.to, at)
}

func storesOf(r *metapb.Region) []uint64 {
	storeIDs := make([]uint64, len(r.GetPeers()))
	for i, peer := range r.GetPeers() {
		storeIDs[i] = peer.GetStoreId()
	}
	return storeIDs
}

// shareRegion reports whether two stores had members of one region at a time.
func (s *History) shareRegion(a, b uint64, at int64) bool {
	return slices.ContainsFunc(s.regionIDs, func(id uint64) bool {
		r := s.regionAt(id, at)
		return region.PeerOn(r, a) != nil && region.PeerOn(r, b) != nil
	})
}

// regionOn returns a region that has a member on one of some stores at a time, or 0.
func (s *History) regionOn(storeIDs []uint64, at int64) uint64 {
	for _, id := range s.regionIDs {
		if hasMemberOn(s.regionAt(id, at), storeIDs) {
			return id
		}
	}
	return 0
}

func hasMemberOn(r *metapb.Region, storeIDs []uint64) bool {
	return slices.ContainsFunc(storeIDs, func(id uint64) bool { return region.PeerOn(r, id) != nil })
}

// regionAt returns a region as it was at a time, or as it was first recorded. It returns nil if no record has it.
func (s *History) regionAt(regionID uint64, at int64) *metapb.Region {
	items := s.ofRegions[regionID]
	next := firstFrom(items, at)
	for _, it := range slices.Backward(items[:next]) {
		if len(it.GetRegion().GetPeers()) > 0 {
			return it.GetRegion()
		}
	}
	for _, it := range items[next:] {
		if r := cmp.Or(it.GetRegionBefore(), it.GetRegion()); len(r.GetPeers()) > 0 {
			return r
		}
	}
	return nil
}
