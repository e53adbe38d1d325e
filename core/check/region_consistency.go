package check

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// regionConsistency: the epoch of a region never goes back on a store (after a crash: the synced epoch); an epoch
// identifies one key range and one set of members; the regions of a store do not overlap; an entry changes only keys of
// its own region.
const regionConsistency = "region consistency"

// regionMeta is a region with its epoch, range and members, as an event showed it on a store. No later event changes it.
type regionMeta struct {
	seq, storeID uint64
	region       *metapb.Region
	split        bool   // the event was a split
	index        uint64 // of the entry that changed the region, or 0
}

type epochKey struct{ confVer, version uint64 }

// olderThan reports whether either part of the epoch is lower.
func (m *regionMeta) olderThan(before *regionMeta) bool {
	now, then := m.region.GetRegionEpoch(), before.region.GetRegionEpoch()
	return now.GetConfVer() < then.GetConfVer() || now.GetVersion() < then.GetVersion()
}

func (m *regionMeta) String() string {
	return fmt.Sprintf("conf_ver %d, version %d", m.region.GetRegionEpoch().GetConfVer(), m.region.GetRegionEpoch().GetVersion())
}

// regionChanged handles an entry that changed the members or the range of a region.
func (c *Checker) regionChanged(storeID uint64, e *sessionpb.RegionChanged) {
	p := c.peer(storeID, e.GetRegion().GetId())
	c.checkEpoch(p, e.GetRegion(), p.state.meta)
	p.state.meta.split = e.GetReason() == sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT
	p.state.meta.index = e.GetIndex()
	c.checkNoOverlap(p)
}

// checkEpoch checks and records a peer's region. It must not be older than before, which can be nil.
func (c *Checker) checkEpoch(p *peer, region *metapb.Region, before *regionMeta) {
	now := &regionMeta{seq: c.seq, storeID: p.storeID, region: region}
	c.modify(p).meta = now
	if before != nil && now.olderThan(before) {
		c.reportViolation(&sessionpb.Violation{
			Check:    regionConsistency,
			Message:  fmt.Sprintf("the epoch of region %d on S%d goes back from %s to %s", p.region.id, p.storeID, before, now),
			RegionId: p.region.id, StoreIds: []uint64{p.storeID}, EvidenceSeqs: []uint64{before.seq},
		})
	}
	c.checkSameRange(p, now)
	c.checkSameMembers(p, now)
}

// checkSameRange checks that a version of a region has one key range, on all stores and at all times.
func (c *Checker) checkSameRange(p *peer, now *regionMeta) {
	version := now.region.GetRegionEpoch().GetVersion()
	first, known := p.region.regionByVersion[version]
	if !known {
		p.region.regionByVersion[version] = now
		c.recordFact(p.region, factRange, version, 0)
		return
	}
	if first.storeID != p.storeID {
		c.cases[caseEpochAgain]++
	}
	if bytes.Equal(first.region.GetStartKey(), now.region.GetStartKey()) && bytes.Equal(first.region.GetEndKey(), now.region.GetEndKey()) {
		return
	}
	there, here := describeStores(first.storeID, p.storeID)
	c.reportViolation(&sessionpb.Violation{
		Check: regionConsistency,
		Message: fmt.Sprintf("region %d at version %d has the range [%q, %q) on %s, but [%q, %q) on %s", p.region.id, version,
			first.region.GetStartKey(), first.region.GetEndKey(), there, now.region.GetStartKey(), now.region.GetEndKey(), here),
		RegionId: p.region.id, StoreIds: []uint64{first.storeID, p.storeID}, Index: version, EvidenceSeqs: []uint64{first.seq},
	})
}

// checkSameMembers checks that an epoch of a region has one set of members, on all stores and at all times.
func (c *Checker) checkSameMembers(p *peer, now *regionMeta) {
	epoch := epochKey{now.region.GetRegionEpoch().GetConfVer(), now.region.GetRegionEpoch().GetVersion()}
	first, known := p.region.regionByEpoch[epoch]
	if !known {
		p.region.regionByEpoch[epoch] = now
		c.recordFact(p.region, factMembers, epoch.confVer, epoch.version)
		return
	}
	if slices.EqualFunc(membersByID(first.region), membersByID(now.region), func(a, b *metapb.Peer) bool { return proto.Equal(a, b) }) {
		return
	}
	there, here := describeStores(first.storeID, p.storeID)
	c.reportViolation(&sessionpb.Violation{
		Check:    regionConsistency,
		Message:  fmt.Sprintf("region %d at %s has different members on %s and on %s", p.region.id, now, there, here),
		RegionId: p.region.id, StoreIds: []uint64{first.storeID, p.storeID}, Index: epoch.confVer, EvidenceSeqs: []uint64{first.seq},
	})
}

func membersByID(region *metapb.Region) []*metapb.Peer {
	members := slices.Clone(region.GetPeers())
	slices.SortFunc(members, func(a, b *metapb.Peer) int { return cmp.Compare(a.GetId(), b.GetId()) })
	return members
}

// checkNoOverlap checks that no key belongs to two regions of one store.
func (c *Checker) checkNoOverlap(p *peer) {
	if p.state.meta == nil {
		return
	}
	for _, other := range c.stores[p.storeID] {
		if other == p || other.state.meta == nil {
			continue
		}
		if c.cases[caseNeighbours]++; !overlap(p.state.meta.region, other.state.meta.region) {
			continue
		}
		c.reportViolation(&sessionpb.Violation{
			Check:    regionConsistency,
			Message:  fmt.Sprintf("regions %d and %d overlap on S%d", other.region.id, p.region.id, p.storeID),
			RegionId: p.region.id, StoreIds: []uint64{p.storeID}, Index: other.region.id,
			EvidenceSeqs: []uint64{other.state.meta.seq},
		})
	}
}

func overlap(a, b *metapb.Region) bool {
	startsBefore := func(a, b *metapb.Region) bool {
		return len(b.GetEndKey()) == 0 || bytes.Compare(a.GetStartKey(), b.GetEndKey()) < 0
	}
	return startsBefore(a, b) && startsBefore(b, a)
}

// checkKeysInRegion checks that an entry only changes keys that are in its region when it is applied.
func (c *Checker) checkKeysInRegion(p *peer, a *sessionpb.Applied) {
	s := p.state.meta
	if s == nil {
		return
	}
	for _, change := range a.GetChanges() {
		if contains(s.region, change.GetKey()) {
			continue
		}
		c.reportViolation(&sessionpb.Violation{
			Check: regionConsistency,
			Message: fmt.Sprintf("entry %d of region %d changes key %q on S%d, outside the region's range [%q, %q)",
				a.GetIndex(), p.region.id, change.GetKey(), p.storeID, s.region.GetStartKey(), s.region.GetEndKey()),
			RegionId: p.region.id, StoreIds: []uint64{p.storeID}, Term: a.GetTerm(), Index: a.GetIndex(), EvidenceSeqs: []uint64{s.seq},
		})
	}
}

func contains(region *metapb.Region, key []byte) bool {
	return bytes.Compare(key, region.GetStartKey()) >= 0 &&
		(len(region.GetEndKey()) == 0 || bytes.Compare(key, region.GetEndKey()) < 0)
}

// keyCoverage: every key belongs to a region. Only a split takes keys from one, and the first store that
// applies it must create the region for them. A later store may have been removed from that region.
const keyCoverage = "key coverage"

// checkSplitKeepsKeys looks at an applied entry. A split reports its regions in the events before that.
func (c *Checker) checkSplitKeepsKeys(storeID uint64, a *sessionpb.Applied) {
	p := c.peer(storeID, a.GetRegionId())
	left := p.state.meta
	if c.runStartedSeq == 0 || left == nil || !left.split || left.index != a.GetIndex() {
		return
	}
	if p.region.regionByVersion[left.region.GetRegionEpoch().GetVersion()] != left {
		return
	}
	c.cases[caseSplitApplied]++
	key := left.region.GetEndKey()
	hasKey := func(other *peer) bool { return other.state.meta != nil && contains(other.state.meta.region, key) }
	if slices.ContainsFunc(c.stores[storeID], hasKey) {
		return
	}
	c.reportViolation(&sessionpb.Violation{
		Check:    keyCoverage,
		Message:  fmt.Sprintf("S%d has split region %d at %q, but no region gets the keys from there on", storeID, p.region.id, key),
		RegionId: p.region.id, StoreIds: []uint64{storeID}, Index: a.GetIndex(), EvidenceSeqs: []uint64{left.seq},
	})
}

// oneConfChange: a leader starts no configuration change before it has applied the previous one (Raft dissertation,
// section 4.1).
const oneConfChange = "one membership change at a time"

// lastConfChange is the last configuration change in a log, as far as its write was seen. An index of 0 means none.
type lastConfChange struct{ index, seq uint64 }

func (c *Checker) checkOneConfChange(p *peer, e *sessionpb.LogEntry) {
	s := &p.state
	if e.GetType() != sessionpb.EntryType_ENTRY_TYPE_CONF_CHANGE {
		return
	}
	before := s.lastConfChange
	s.lastConfChange = lastConfChange{index: e.GetIndex(), seq: c.seq}
	if before.index == 0 || !s.appliedKnown || p.region.leaders[e.GetTerm()].storeID != p.storeID {
		return
	}
	c.cases[caseChangeAfterChange]++
	if before.index <= s.applied {
		return
	}
	c.reportViolation(&sessionpb.Violation{
		Check: oneConfChange,
		Message: fmt.Sprintf("S%d proposes a membership change in entry %d of region %d before it has applied the previous one in entry %d",
			p.storeID, e.GetIndex(), p.region.id, before.index),
		RegionId: p.region.id, StoreIds: []uint64{p.storeID}, Term: e.GetTerm(), Index: e.GetIndex(), EvidenceSeqs: []uint64{before.seq},
	})
}
