package check

import (
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestLostSyncedEntryIsReported(t *testing.T) {
	c := threeStores(t)
	pendingWrite := c.writes(2, 1, 0, 1, 1, 1)
	synced := c.syncs(2)
	down := c.crashes(2)
	back := c.starts(2, onDisk(2, 1))
	c.expectViolation(durability, "S2 has lost entries 2 to 3 of region 1, which it had synced", pendingWrite, synced, down, back)
}

func TestSyncedEntryThatDiffersAfterCrashIsReported(t *testing.T) {
	c := threeStores(t)
	pendingWrite := c.writes(2, 1, 0, 1, 2)
	synced := c.syncs(2)
	state := onDisk(2, 1, 1, 1)
	state.Term = 2
	down := c.crashes(2, state)
	c.starts(2, state) // reported once
	c.expectViolation(durability, "S2 has lost entry 2 of region 1", pendingWrite, synced, down)
}

func TestUnsyncedReplacementOfATailMaySurviveOrNot(t *testing.T) {
	for _, left := range [][]uint64{{1, 1, 1}, {1, 2}} {
		c := threeStores(t)
		c.persists(2, 1, 1, 1, 1)
		c.writes(2, 2, 0, 2) // not synced
		c.crashes(2, onDisk(2, left...))
		c.expectNone()
	}
}

func TestCompactedEntryIsNotLost(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1, 1)
	c.persists(2, 1, 1, 1, 1)
	c.commits(2, 3, 0)
	for index := uint64(1); index <= 3; index++ {
		c.applies(2, index, 1, 1)
	}
	c.compacts(2, 4)
	c.handsOver(2, &sessionpb.PeerWrite{Term: 1, Commit: 3, LastIndex: 3})
	c.syncs(2)
	state := onDisk(2)
	state.Term, state.Commit, state.Applied, state.FirstIndex, state.LastIndex = 1, 3, 3, 4, 3
	c.crashes(2, state)
	c.starts(2, state)
	c.expectNone()
}

func TestLostSyncedPeerIsReported(t *testing.T) {
	c := threeStores(t)
	pendingWrite := c.writes(2, 1, 0, 1)
	synced := c.syncs(2)
	down := c.crashes(2)
	back := c.starts(2)
	c.expectViolation(durability, "S2 has lost entry 1 of region 1", pendingWrite, synced, down, back)
}

func TestStoppedStoreMayKeepUnsyncedEntries(t *testing.T) {
	c := threeStores(t)
	c.persists(2, 1, 1)
	c.writes(2, 2, 0, 1) // written, not synced
	c.emit(2, &sessionpb.Event{Body: &sessionpb.Event_StoreStopped{StoreStopped: &sessionpb.StoreStopped{Reason: "its disk failed to sync"}}})
	c.starts(2, onDisk(2, 1, 1))
	c.crashes(2, onDisk(2, 1))
	c.starts(2, onDisk(2, 1))
	c.expectNone()
}

func TestDecreasingTermIsReported(t *testing.T) {
	c := newHarness(t)
	first := c.role(1, 5, 0, sessionpb.Role_ROLE_FOLLOWER)
	back := c.role(1, 4, 0, sessionpb.Role_ROLE_FOLLOWER)
	c.expectViolation(monotonicState, "the term of S1 in region 1 goes back from 5 to 4", first, back)
}

func TestDecreasingCommitIsReported(t *testing.T) {
	c := newHarness(t)
	first := c.commits(1, 7, 0)
	back := c.commits(1, 6, 7)
	c.expectViolation(monotonicState, "the commit index of S1 in region 1 goes back from 7 to 6", first, back)
}

func TestSnapshotThatDecreasesCommitIsReported(t *testing.T) {
	c := newHarness(t)
	first := c.commits(2, 60, 0)
	back := c.restores(2, &sessionpb.PeerState{PeerId: 102, Region: regionOf(1, 1, 1, "", "", 1, 2), Commit: 50, Applied: 50})
	c.expectViolation(monotonicState, "the commit of S2 in region 1 goes back from 60 to 50", first, back)
}

func TestLostSyncedTermIsReported(t *testing.T) {
	c := newHarness(t)
	pendingWrite := c.handsOver(1, &sessionpb.PeerWrite{Term: 5})
	synced := c.syncs(1)
	back := c.restarts(1, &sessionpb.PeerState{Term: 4})
	c.expectViolation(monotonicState, "the term of S1 in region 1 goes back from 5 to 4", pendingWrite, synced, back-1, back)
}

func TestLostSyncedAppliedIndexIsReported(t *testing.T) {
	c := threeStores(t)
	c.persists(1, 1, 1, 1)
	c.persists(2, 1, 1, 1)
	c.commits(2, 2, 0)
	c.applies(2, 1, 1, 1)
	c.handsOver(2, &sessionpb.PeerWrite{Term: 1, Commit: 1, LastIndex: 2})
	synced := c.syncs(2)
	c.applies(2, 2, 1, 1) // not synced
	state := onDisk(2, 1, 1)
	state.Commit = 1
	down := c.crashes(2, state)
	c.expectViolation(monotonicState, "the applied index of S2 in region 1 goes back from 1 to 0", synced, down)
}

func TestLosingUnsyncedHardStateIsAllowed(t *testing.T) {
	c := newHarness(t)
	c.handsOver(1, &sessionpb.PeerWrite{Term: 4, Vote: 102, Commit: 1})
	c.syncs(1)
	c.role(1, 5, 103, sessionpb.Role_ROLE_FOLLOWER)
	c.commits(1, 9, 1)
	c.handsOver(1, &sessionpb.PeerWrite{Term: 5, Vote: 103, Commit: 9})
	c.emit(1, &sessionpb.Event{Body: &sessionpb.Event_Written{Written: &sessionpb.Written{}}})
	c.restarts(1, &sessionpb.PeerState{Term: 4, Vote: 102, Commit: 1})
	c.role(1, 5, 101, sessionpb.Role_ROLE_CANDIDATE)
	c.expectNone()
}

func TestNewPeerIsNotBoundByItsPredecessor(t *testing.T) {
	c := newHarness(t)
	c.starts(3, peerStateOf(3, regionOf(1, 3, 1, "", "", 1, 2, 3)))
	c.role(3, 7, 102, sessionpb.Role_ROLE_FOLLOWER)
	c.commits(3, 40, 0)
	c.writes(3, 1, 0, 5, 6, 7)
	c.syncs(3)
	c.applies(3, 1, 5, 5)
	c.destroys(3, 103)
	fresh := &sessionpb.PeerState{PeerId: 203, Uninitialized: true, Region: &metapb.Region{Id: 1, Peers: []*metapb.Peer{{Id: 203, StoreId: 3}}}}
	c.creates(3, fresh)
	c.role(3, 2, 0, sessionpb.Role_ROLE_FOLLOWER)
	c.handsOver(3, &sessionpb.PeerWrite{Term: 2, Vote: 101})
	c.syncs(3)
	region := regionOf(1, 5, 1, "", "", 1, 2)
	region.Peers = append(region.Peers, &metapb.Peer{Id: 203, StoreId: 3})
	c.restores(3, &sessionpb.PeerState{PeerId: 203, Term: 2, Region: region, Commit: 2, Applied: 1, FirstIndex: 2, LastIndex: 1})
	c.applies(3, 2, 6, 6)
	c.expectNone()
}

func TestACrashMayUndoAPeerThatWasCreatedAndDestroyedWithoutASync(t *testing.T) {
	c := threeStores(t)
	empty := peerStateOf(4, regionOf(1, 2, 1, "", "", 4))
	empty.Uninitialized = true
	c.creates(4, empty)
	c.role(4, 2, 0, sessionpb.Role_ROLE_FOLLOWER)
	c.destroys(4, 104)
	c.crashes(4)
	c.starts(4)
	c.creates(4, empty)
	c.expectNone()
}
