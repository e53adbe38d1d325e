package store

import (
	"testing"

	"go.etcd.io/raft/v3"
)

// Situations in which other stores have failed to recover a region, or have expired what was still in use.

// hideCommits lets a store get the entries of region 1, but not learn that any more are committed.
func (c *cluster) hideCommits(id uint64) {
	commit := c.stores[id].peers.get(1).applied.index
	c.drop = func(m Message) bool {
		if m.ToStore == id && m.Raft.GetCommit() > commit {
			m.Raft.Commit = new(commit)
		}
		return m.ToStore == id && (m.RegionID != 1 || m.Raft == nil)
	}
}

// wantToGrow checks that a repaired region takes a write, and copies it to a new voter.
func (c *cluster) wantToGrow(leader, added uint64) {
	c.t.Helper()
	wantEqual(c.t, "members", len(c.stores[leader].Region(1).GetPeers()), 1)
	wantDone(c.t, c.call(leader, routedByKey(put("b", "after the repair"))))
	c.changeMember(1, addLearner, added)
	c.pass(10)
	c.changeMember(1, addVoter, added)
	c.pass(10)
	wantEqual(c.t, "the data of the new voter", c.data(added), c.data(leader))
}

// https://github.com/tikv/tikv/issues/12644
func TestARegionIsRepairedInAJointConfiguration(t *testing.T) {
	c := newRegions(t, 3)
	c.addStore(4)
	c.changeMember(1, addLearner, 4)
	c.pass(10)
	c.drop = func(m Message) bool { return len(m.Raft.GetEntries()) > 0 && c.stores[1].Region(1).GetJoint() }
	c.startAdmin(1, changes(change(addVoter, 4), change(remove, 2)))
	c.pass(5)
	wantEqual(t, "joint", c.stores[3].Region(1).GetJoint(), true)
	// The new voters still have a majority, but the old ones do not.
	c.lose(1, 2)
	wantEqual(t, "orders", c.repairAll(), "S3 [,); S4")
	c.wantToGrow(3, 4)
}

// https://github.com/tikv/tikv/issues/6107
func TestARepairLeavesNoMemberThatOnlyOneSurvivorHasAdded(t *testing.T) {
	c := newRegions(t, 5)
	c.addStore(6)
	c.pass(5)
	c.hideCommits(4)
	c.changeMember(1, addLearner, 6)
	c.pass(10)
	wantEqual(t, "the members on S4", len(c.stores[4].Region(1).GetPeers()), 5)
	wantEqual(t, "the members on S5", len(c.stores[5].Region(1).GetPeers()), 6)
	c.lose(1, 2, 3, 6)
	wantEqual(t, "orders", c.repairAll(), "S4 [,); S5")
	c.wantToGrow(4, 5)
}

// https://github.com/cockroachdb/cockroach/issues/91271
func TestARepairContinuesFromAReplicaWhoseLogRemovesIt(t *testing.T) {
	c := newRegions(t, 3)
	c.allowsRefusals = true
	c.mustCall(routedByKey(put("a", "1")))
	c.pass(5)
	c.hideCommits(3)
	c.changeMember(1, remove, 3)
	c.addStore(4)
	c.lose(1, 2)
	wantEqual(t, "orders", c.repairAll(), "S3 [,)")
	wantEqual(t, "a", c.read(3, "a"), "1")
	c.wantToGrow(3, 4)
}

// https://github.com/cockroachdb/cockroach/issues/79778
func TestARepairedRegionIsSplitWhereItsLostSplitWas(t *testing.T) {
	c := newRegions(t, 3)
	c.mustCall(routedByKey(put("z", "1")))
	c.pass(5)
	c.cutOff(3)
	lost := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight()
	c.lose(1, 2)
	wantEqual(t, "orders", c.repairAll(), "S3 [,)")
	right := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight()
	if right.GetRegionEpoch().GetVersion() <= lost.GetRegionEpoch().GetVersion() {
		t.Errorf("%s is not newer than the lost %s", regionText(right), regionText(lost))
	}
	wantEqual(t, "z", c.read(3, "z"), "1")
}

// https://github.com/tikv/tikv/issues/11262
func TestARegionIsRepairedWhileItsLeaderHibernates(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(10, 1, "a"))
	c.tick(4 * testSessionTicks)
	c.wantHibernating(1, 2, 3)
	c.stores[2], c.stores[3] = nil, nil
	c.addStore(4)
	wantEqual(t, "orders", c.repairAll(), "S1 [,)")
	wantEqual(t, "a", c.read(1, "a"), "10.1")
	c.wantToGrow(1, 4)
}

// https://github.com/etcd-io/etcd/issues/15247
func TestALeaderThatHasHungExpiresNoSessionOfItsSuccessor(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(10, 1, "a"))
	c.tick(testSessionTicks / 2)
	hung := c.stores[1]
	c.stores[1] = nil
	must(t, c.stores[2].Campaign(1))
	c.pass(testSessionTicks - 1)
	retry := withSequence(routedByKey(put("a", "2")), 10, 2)
	wantDone(t, c.call(c.leader(1), retry))

	// Its time to expire the session comes before it hears of the new term.
	role, _, _ := hung.Role(1)
	wantEqual(t, "the role of S1", role, raft.StateLeader)
	expiry := &hung.peers.get(1).expiry
	expiry.mark = expiry.p.applied.index + 1
	expiry.sweep(expiry.sweptAt + testSessionTicks)
	wantEqual(t, "proposed", expiry.isProposed, true)
	c.stores[1] = hung
	c.pass(10)
	wantRepeated(t, c.call(c.leader(1), retry))
	c.wantSameState()
}

// https://github.com/etcd-io/etcd/issues/9395
func TestSessionsExpireAlthoughLeadersChangeOften(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(20, 1, "a"))
	for i := range uint64(6) {
		c.tick(testSessionTicks / 2)
		wantDone(t, c.admin(1, transferTo(1+(i+1)%3)))
	}
	wantEqual(t, "sessions", c.storedSessions(1), 0)
}
