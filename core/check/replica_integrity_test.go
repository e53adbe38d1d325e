package check

import (
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestOnlyARemovedPeerMayBeDestroyed(t *testing.T) {
	c := threeStores(t)
	changed := c.changes(1, regionOf(1, 2, 1, "", "", 1, 2))
	c.destroys(3, 103)
	c.expectNone()
	destroyed := c.destroys(2, 102)
	c.expectViolation(replicaRetention, "S2 deletes its replica of region 1", changed, destroyed)
}

func TestAMemberWithoutDataMayOnlyBeReplacedByASplit(t *testing.T) {
	for _, bySplit := range []bool{true, false} {
		c := threeStores(t)
		added := c.changes(1, regionOf(1, 2, 1, "", "", 1, 2, 3, 4))
		c.emit(4, &sessionpb.Event{Body: &sessionpb.Event_RegionChanged{RegionChanged: &sessionpb.RegionChanged{
			Region: regionOf(2, 1, 2, "", "m", 4), Reason: sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT}}})
		if bySplit {
			c.destroys(4, 104)
			c.expectNone()
			continue
		}
		c.syncs(4)
		destroyed := c.destroys(4, 104)
		c.expectViolation(replicaRetention, "S4 deletes", added, destroyed)
	}
}

func (c *checkerHarness) sendsSnapshot(store, digest uint64) uint64 {
	sent := &sessionpb.SnapshotProgress{RegionId: 1, Index: 5}
	return c.emit(store, &sessionpb.Event{StateDigest: digest, Body: &sessionpb.Event_SnapshotProgress{SnapshotProgress: sent}})
}

func (c *checkerHarness) installsSnapshot(store, digest uint64) uint64 {
	state := onDisk(store)
	state.Applied = 5
	restored := &sessionpb.SnapshotRestored{Peer: state}
	return c.emit(store, &sessionpb.Event{StateDigest: digest, Body: &sessionpb.Event_SnapshotRestored{SnapshotRestored: restored}})
}

func TestASnapshotMustEqualOneThatWasSent(t *testing.T) {
	c := threeStores(t)
	first := c.sendsSnapshot(1, 11)
	c.sendsSnapshot(2, 22)
	c.installsSnapshot(3, 11)
	c.installsSnapshot(3, 22)
	c.installsSnapshot(3, 0) // unknown
	c.expectNone()
	c.Rewind(first)
	installed := c.installsSnapshot(3, 22)
	c.expectViolation(snapshotIntegrity, "differ from those of S1 at entry 5", first, installed)
}
