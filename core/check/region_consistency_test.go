package check

import (
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestDecreasingEpochIsReported(t *testing.T) {
	c := newHarness(t)
	first := c.changes(1, regionOf(1, 2, 5, "", "m", 1, 2))
	back := c.changes(1, regionOf(1, 3, 4, "", "", 1, 2, 3))
	c.expectViolation(regionConsistency, "the epoch of region 1 on S1 goes back from conf_ver 2, version 5 to conf_ver 3, version 4", first, back)
}

func TestLostSyncedEpochIsReported(t *testing.T) {
	c := newHarness(t)
	changed := c.changes(1, regionOf(1, 2, 1, "", "", 1, 2))
	c.handsOver(1, &sessionpb.PeerWrite{})
	c.syncs(1)
	c.changes(1, regionOf(1, 3, 1, "", "", 1, 2, 3)) // not synced
	back := c.starts(1, peerStateOf(1, regionOf(1, 1, 1, "", "", 1)))
	c.expectViolation(regionConsistency, "goes back from conf_ver 2, version 1 to conf_ver 1, version 1", changed, back)
}

func TestLosingUnsyncedEpochIsAllowed(t *testing.T) {
	c := newHarness(t)
	c.changes(1, regionOf(1, 1, 1, "", "", 1))
	c.handsOver(1, &sessionpb.PeerWrite{})
	c.syncs(1)
	c.changes(1, regionOf(1, 1, 2, "", "m", 1))
	c.creates(1, peerStateOf(1, regionOf(2, 1, 2, "m", "", 1)))
	c.handsOver(1, &sessionpb.PeerWrite{})
	c.emit(1, &sessionpb.Event{Body: &sessionpb.Event_Written{Written: &sessionpb.Written{}}})
	c.starts(1, peerStateOf(1, regionOf(1, 1, 1, "", "", 1))) // the whole region again: the right half was never synced
	c.changes(1, regionOf(1, 1, 2, "", "m", 1))
	c.creates(1, peerStateOf(1, regionOf(2, 1, 2, "m", "", 1)))
	c.expectNone()
}

func TestTwoRangesWithOneVersionAreReported(t *testing.T) {
	c := newHarness(t)
	first := c.changes(1, regionOf(1, 1, 2, "", "m", 1, 2))
	second := c.changes(2, regionOf(1, 1, 2, "", "n", 1, 2))
	c.expectViolation(regionConsistency, `region 1 at version 2 has the range ["", "m") on S1, but ["", "n") on S2`, first, second)
}

func TestTwoMembershipsWithOneEpochAreReported(t *testing.T) {
	c := newHarness(t)
	first := c.changes(1, regionOf(1, 2, 1, "", "", 1, 2))
	second := c.restores(3, peerStateOf(3, regionOf(1, 2, 1, "", "", 1, 3)))
	c.expectViolation(regionConsistency, "region 1 at conf_ver 2, version 1 has different members on S1 and on S3", first, second)
}

func TestOverlappingRegionsAreReported(t *testing.T) {
	c := newHarness(t)
	first := c.changes(1, regionOf(1, 1, 2, "", "n", 1))
	second := c.creates(1, peerStateOf(1, regionOf(2, 1, 2, "m", "", 1)))
	c.expectViolation(regionConsistency, "regions 1 and 2 overlap on S1", first, second)
}

func TestSplitIsAllowed(t *testing.T) {
	c := newHarness(t)
	for store := uint64(1); store <= 3; store++ {
		c.starts(store, peerStateOf(store, regionOf(1, 1, 1, "", "", 1, 2, 3)))
	}
	for store := uint64(1); store <= 2; store++ {
		c.changes(store, regionOf(1, 1, 2, "", "m", 1, 2, 3))
		c.creates(store, peerStateOf(store, regionOf(2, 1, 2, "m", "", 1, 2, 3)))
	}
	// S3 is behind: its whole region overlaps with the right half on other stores, which is allowed. A message then creates
	// the peer of the right half, which does not know its range yet.
	waiting := peerStateOf(3, &metapb.Region{Id: 2, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 2},
		Peers: []*metapb.Peer{{Id: 203, StoreId: 3}}})
	waiting.Uninitialized = true
	c.creates(3, waiting)
	c.restores(3, peerStateOf(3, regionOf(1, 1, 2, "", "m", 1, 2, 3)))
	c.restores(3, peerStateOf(3, regionOf(2, 1, 2, "m", "", 1, 2, 3)))
	c.expectNone()
}

func TestChangingAKeyOfAnotherRegionIsReported(t *testing.T) {
	c := newHarness(t)
	meta := c.changes(1, regionOf(1, 1, 2, "b", "m", 1))
	for i, key := range []string{"b", "lz"} {
		c.changesKey(1, uint64(1+i), key)
	}
	c.expectNone()
	c.expectViolation(regionConsistency, `entry 3 of region 1 changes key "m" on S1, outside the region's range ["b", "m")`, meta, c.changesKey(1, 3, "m"))
}

func TestRegionWithoutEndContainsAllLaterKeys(t *testing.T) {
	c := newHarness(t)
	c.changesKey(1, 1, "a") // the region is still unknown
	c.changes(1, regionOf(1, 1, 2, "", "", 1))
	c.changesKey(1, 2, "")
	c.changesKey(1, 3, "zz")
	c.expectNone()
}

func TestSecondConfChangeBeforeApplyingTheFirstIsReported(t *testing.T) {
	c := newHarness(t)
	c.leads(1, 1)
	c.writes(1, 1, 0, 1)
	c.applies(1, 1, 1, 0)
	first := c.changesMembers(1, 2, 1)
	second := c.changesMembers(1, 3, 1)
	c.expectViolation(oneConfChange, "S1 proposes a membership change in entry 3 of region 1 before it has applied the previous one in entry 2", first, second)
}

func TestConsecutiveConfChangesAreAllowed(t *testing.T) {
	c := newHarness(t)
	c.leads(1, 1)
	c.writes(1, 1, 0, 1)
	c.applies(1, 1, 1, 0)
	c.changesMembers(1, 2, 1)
	c.applies(1, 2, 1, 2)
	c.changesMembers(1, 3, 1)
	// A follower can write both before it applies the first.
	c.writes(2, 1, 0, 1)
	c.changesMembers(2, 2, 1)
	c.changesMembers(2, 3, 1)
	c.expectNone()
}

func TestReplacedConfChangeDoesNotCount(t *testing.T) {
	c := newHarness(t)
	c.leads(1, 1)
	c.writes(1, 1, 0, 1)
	c.applies(1, 1, 1, 0)
	c.changesMembers(1, 2, 1)
	c.writes(1, 2, 0, 2) // replaced by another leader
	c.leads(1, 3)
	c.changesMembers(1, 3, 3)
	c.expectNone()
}

func TestTheFirstStoreThatAppliesASplitMustCreateItsRegion(t *testing.T) {
	for _, creates := range []bool{true, false} {
		c := threeStores(t)
		for storeID := uint64(1); storeID <= 2; storeID++ {
			c.peer(storeID, 1).state.commit = 1
		}
		split := func(storeID uint64, creates bool) (changed, applied uint64) {
			changed = c.emit(storeID, &sessionpb.Event{Body: &sessionpb.Event_RegionChanged{RegionChanged: &sessionpb.RegionChanged{
				Region: regionOf(1, 1, 2, "", "m", 1, 2, 3), Reason: sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT, Index: 1}}})
			if creates {
				c.changes(storeID, regionOf(2, 1, 2, "m", "", 1, 2, 3))
			}
			return changed, c.emit(storeID, &sessionpb.Event{Body: &sessionpb.Event_Applied{Applied: &sessionpb.Applied{RegionId: 1, Index: 1, Term: 1}}})
		}
		changed, applied := split(1, creates)
		split(2, false)
		if creates {
			c.expectNone()
		} else {
			c.expectViolation(keyCoverage, "no region gets the keys", changed, applied)
		}
	}
}
