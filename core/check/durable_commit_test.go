package check

import (
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestCommitOnOneDiskIsReported(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1)
	pendingWrite := c.writes(2, 1, 0, 1, 1) // not synced
	committed := c.commits(1, 2, 0)
	c.commits(2, 2, 0) // reported once
	c.expectViolation(durableCommit, "entry 2 of term 1 of region 1, which S1 has committed, is not on the disks of a quorum of "+
		"S1, S2 and S3: it is missing from S2 and S3", pendingWrite, committed)
}

func TestCommitOnAQuorumIsAllowed(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1)
	c.persists(2, 1, 1, 1)
	c.crashes(2)
	c.commits(1, 2, 0)
	// New members need not have an entry that is already committed.
	c.changes(1, regionOf(1, 2, 1, "", "", 1, 2, 3, 4))
	c.commits(3, 2, 0)
	c.expectNone()
}

func TestCommitThatDiffersOnOtherDisksIsReported(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 2)
	c.persists(2, 1, 1, 1)
	c.persists(3, 1, 1, 1)
	c.commits(1, 1, 0)
	c.expectNone()
	committed := c.commits(1, 2, 1)
	c.expectViolation(durableCommit, "entry 2 of term 2", committed)
}

func TestLearnerDoesNotCountTowardsQuorum(t *testing.T) {
	region := regionOf(1, 1, 1, "", "", 1, 2, 3)
	region.Peers[2].Role = metapb.PeerRole_PEER_ROLE_LEARNER
	c := newHarness(t)
	c.startsRun(region, 1, 2, 3)
	c.persists(1, 1, 1)
	c.persists(3, 1, 1)
	committed := c.commits(1, 1, 0)
	c.expectViolation(durableCommit, "of a quorum of S1 and S2: it is missing from S2", committed)
}

func TestJointConfigurationNeedsBothQuorums(t *testing.T) {
	for _, holder := range []uint64{2, 3, 4} {
		// From S1, S2 and S3 to S1, S4 and S5.
		region := regionOf(1, 2, 1, "", "", 1, 2, 3, 4, 5)
		region.Joint = true
		for i, role := range []metapb.PeerRole{
			metapb.PeerRole_PEER_ROLE_VOTER, metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER, metapb.PeerRole_PEER_ROLE_LEAVING_VOTER,
			metapb.PeerRole_PEER_ROLE_INCOMING_VOTER, metapb.PeerRole_PEER_ROLE_INCOMING_VOTER,
		} {
			region.Peers[i].Role = role
		}
		c := newHarness(t)
		c.startsRun(region, 1, 2, 3, 4, 5)
		c.persists(1, 1, 1)
		c.persists(holder, 1, 1)
		committed := c.commits(1, 1, 0)
		if holder == 4 {
			c.expectViolation(durableCommit, "of a quorum of S1, S2 and S3: it is missing from S2 and S3", committed)
		} else {
			c.expectViolation(durableCommit, "of a quorum of S1, S4 and S5: it is missing from S4 and S5", committed)
		}
	}
}

func TestMemberWithoutPeerHoldsNoEntry(t *testing.T) {
	c := newHarness(t)
	c.startsRun(regionOf(1, 1, 1, "", "", 1), 1, 2)
	c.persists(1, 1, 1)
	c.commits(1, 1, 0)
	c.changes(1, regionOf(1, 2, 1, "", "", 1, 2))
	c.persists(1, 2, 1)
	c.expectNone()
	committed := c.commits(1, 2, 1)
	c.expectViolation(durableCommit, "of a quorum of S1 and S2: it is missing from S2", committed)
}

func TestUnseenPeersAreNotReportedWithoutRunStart(t *testing.T) {
	c := newHarness(t)
	c.changes(1, regionOf(1, 1, 1, "", "", 1, 2, 3))
	c.persists(1, 500, 4, 4)
	c.commits(1, 501, 500)
	c.expectNone()
}

func TestDiskOfRemovedPeerCounts(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1)
	c.persists(3, 1, 1, 1)
	c.changes(2, regionOf(1, 2, 1, "", "", 1, 2)) // S1 has not applied the removal yet
	c.destroys(3, 103)
	c.commits(1, 2, 0)
	c.expectNone()
}

func TestSnapshotCountsAsItsEntries(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1)
	state := onDisk(2)
	state.Commit, state.Applied, state.FirstIndex, state.LastIndex = 2, 2, 3, 2
	c.restores(2, state)
	c.handsOver(2, &sessionpb.PeerWrite{LastIndex: 2})
	c.syncs(2)
	c.persists(1, 3, 1)
	c.persists(2, 3, 1)
	c.commits(1, 3, 2)
	c.expectNone()
}

func TestUnsyncedEntryDoesNotCountAfterCrash(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1)
	c.writes(2, 1, 0, 1)
	down := c.crashes(2, onDisk(2))
	committed := c.commits(1, 1, 0)
	c.expectViolation(durableCommit, "it is missing from S2 and S3", down, committed)
}

func TestUnsyncedEntryThatSurvivesACrashCounts(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1)
	c.writes(2, 1, 0, 1)
	c.crashes(2, onDisk(2, 1))
	c.commits(1, 1, 0)
	c.starts(2, onDisk(2, 1))
	c.expectNone()
}

func TestWipedStoreThatWasNeededForAQuorumIsReported(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1)
	c.persists(2, 1, 1, 1)
	c.persists(3, 1, 1)
	c.commits(1, 1, 0)
	committed := c.commits(1, 2, 1)
	c.crashes(2)
	c.expectNone()
	wiped := c.wipes(2)
	c.expectViolation(durableCommit, "of a quorum of S1, S2 and S3: it is missing from S2 and S3; disks wiped: S2", committed, wiped)
}

func TestWipedStoreThatWasNotNeededIsAllowed(t *testing.T) {
	c := threeStores(t)
	for store := uint64(1); store <= 3; store++ {
		c.persists(store, 1, 1, 1)
	}
	c.commits(1, 2, 0)
	c.crashes(2)
	c.wipes(2)
	c.creates(2, &sessionpb.PeerState{PeerId: 102, Uninitialized: true, Region: &metapb.Region{Id: 1}})
	c.expectNone()
}
