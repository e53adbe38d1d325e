package store

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// wantNoHarmToKeys plays a scenario on a region with the keys a, n and z.
func wantNoHarmToKeys(t *testing.T, configure func(*Config), harms func(c *cluster) bool) {
	wantNoHarm(t, configure, func(c *cluster) bool {
		c.mustCall(routedByKey(put("a", "1"), put("n", "1"), put("z", "1")))
		return harms(c)
	})
}

// staysDown heals the network, and reports whether no running store takes a put within a minute.
func (c *cluster) staysDown(key string) bool {
	return c.staysDownDropping(key, func(Message) bool { return false })
}

func (c *cluster) staysDownDropping(key string, drop func(Message) bool) bool {
	c.drop = drop
	isServed := false
	for i := 0; i < 20 && !isServed; i++ {
		for _, s := range c.stores {
			if s != nil {
				s.Propose(routedByKey(put(key, "2")), func(r *response) { isServed = isServed || r.GetHeader().GetError() == nil })
			}
		}
		c.pass(30)
	}
	return !isServed
}

func isChunk(m Message) bool {
	_, is := m.Extra.(*raftserverpb.SnapshotChunk)
	return is
}

// commitAndStopS2 lets S2 acknowledge S1's proposal, and stop before it hears of the commit.
func (c *cluster) commitAndStopS2() {
	c.handleReady(1)
	c.deliverTo(2)
	c.stores[2] = nil
	c.settle()
}

// swapS1ForS2 takes away the only store that knows of that commit.
func (c *cluster) swapS1ForS2() {
	c.stores[1] = nil
	c.restart(2)
}

// splitWithOneRunningCopy splits at m. S2 is down with that entry, and S3 gets only the left region.
func (c *cluster) splitWithOneRunningCopy() {
	c.stores[3] = nil
	c.mustCall(routedByKey(put("b", "1")))
	wantDone(c.t, c.admin(1, compactAll()))
	c.startAdmin(1, splitAt("m"))
	c.commitAndStopS2()
	c.restart(3)
	c.drop = func(m Message) bool { return m.RegionID != 1 && isChunk(m) }
	c.pass(20)
}

func TestAPeerAppliesItsSplitBeforeASnapshotDeletesTheKeys(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.splitWithOneRunningCopy()
		c.mustCall(routedByKey(put("c", "1")))
		wantDone(c.t, c.admin(1, compactAll()))
		c.swapS1ForS2()
		return c.staysDown("z")
	})
}

func TestAPeerAppliesItsSplitBeforeItsRemovalDeletesTheKeys(t *testing.T) {
	for name, hasSuccessor := range map[string]bool{"on a notice": false, "for a successor": true} {
		t.Run(name, func(t *testing.T) {
			wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
				c.splitWithOneRunningCopy()
				c.changeMember(1, remove, 2)
				if hasSuccessor {
					c.changeMember(1, addVoter, 2)
					wantDone(c.t, c.admin(1, transferTo(3)))
				}
				c.swapS1ForS2()
				return c.staysDown("z")
			})
		})
	}
}

func TestACrashDoesNotUndoASplit(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.drop = func(m Message) bool { return m.RegionID != 1 } // A vote would be synced.
		wantDone(c.t, c.admin(1, splitAt("m")))
		c.restart(2)
		return len(c.stores[2].RegionIDs()) == 1
	})
}

// missTwoSplits lets S3 miss two splits, of which S2 does not know that the second is committed. It
// returns the region [m, t).
func (c *cluster) missTwoSplits() uint64 {
	c.stores[3] = nil
	middle := wantDone(c.t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
	c.pass(20)
	wantDone(c.t, c.admin(1, compactAll()))
	c.startAdmin(middle, splitAt("t"))
	c.commitAndStopS2()
	c.restart(3)
	return middle
}

func TestAPeerWithoutDataTakesASnapshotOfAnOlderEpoch(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.missTwoSplits()
		c.drop = isChunk
		c.pass(4)
		c.swapS1ForS2()
		return c.staysDown("n")
	})
}

func TestTheTwoRegionsOfASplitDoNotKeepEachOtherOut(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		middle := c.missTwoSplits()
		c.drop = func(m Message) bool { return m.RegionID == middle }
		c.pass(40)
		c.swapS1ForS2()
		return c.staysDown("n")
	})
}

func TestATombstoneTellsTheOthersThatItsReplacementIsCommitted(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.addStore(4)
		c.changeMember(1, addLearner, 4)
		c.pass(10)
		c.stores[3] = nil
		leader := c.stores[1].peers.get(1)
		leave := leader.raft.lastIndex() + 2
		// S1 and S3 are cut off from S2 and S4 as soon as the end of the joint configuration is committed.
		c.drop = func(m Message) bool { return leader.raft.commitIndex() >= leave && m.FromStore%2 != m.ToStore%2 }
		wantDone(c.t, c.await(c.startAdmin(1, changes(change(addVoter, 4), change(remove, 3)))))
		c.restart(3)
		c.pass(25)
		wantEqual(c.t, "S3 has a tombstone", c.stores[3].peers.get(1) == nil, true)
		c.stores[1] = nil
		return c.staysDown("a")
	})
}

func TestATombstoneAdmitsItsSuccessorBeforeTheEpochOfItsNotice(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.addStore(4)
		c.stores[3] = nil
		c.changeMember(1, remove, 3)
		c.changeMember(1, addVoter, 3)
		c.startAdmin(1, changes(change(addLearner, 4)))
		c.commitAndStopS2()
		c.pass(40) // S1 steps down.
		c.restart(3)
		c.drop = func(m Message) bool { return m.ToStore == 3 && m.Raft.GetType() == raftpb.MsgPreVote }
		c.pass(19)
		wantEqual(c.t, "S3 has a tombstone", c.stores[3].peers.get(1) == nil, true)
		c.swapS1ForS2()
		// A commit hint of the tombstone would end this outage, too.
		return c.staysDownDropping("a", func(m Message) bool {
			_, isHint := m.Extra.(*raftserverpb.PeerRemoved)
			return isHint
		})
	})
}

func TestAPeerKeepsOnlyItsLatestAdminEntries(t *testing.T) {
	c := newRegions(t, 1)
	c.addStore(2)
	c.allowsRefusals = true
	for range adminEntriesMax {
		c.changeMember(1, addLearner, 2)
		c.changeMember(1, remove, 2)
	}
	c.restart(1)
	kept := c.stores[1].adminHistory(1)
	wantEqual(t, "the entries", len(kept), adminEntriesMax)
	wantEqual(t, "the last one", kept[adminEntriesMax-1].GetIndex(), c.stores[1].peers.get(1).applied.index)
}

// removeS1 lets S1 remove itself, while S2 misses the commit.
func (c *cluster) removeS1() {
	answers := c.startAdmin(1, changes(change(remove, 1)))
	c.commitAndStopS2()
	wantDone(c.t, (*answers)[0])
}

func TestALearnerTellsTheLastVoterThatARemovalIsCommitted(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.changeMember(1, addLearner, 3)
		c.pass(5)
		c.removeS1()
		c.swapS1ForS2()
		return c.staysDown("a")
	})
}

func TestATombstoneTellsOfAChangeAfterItsOwnRemoval(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		wantDone(c.t, c.admin(1, splitAt("m"))) // S2 knows S3 through this region.
		c.pass(5)
		c.stores[3] = nil
		c.changeMember(1, remove, 3)
		c.removeS1()
		c.restart(3)
		c.pass(40)
		c.swapS1ForS2()
		return c.staysDown("a")
	})
}

func TestManyMembershipChangesDisplaceNoSplit(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.addStore(4)
		c.splitWithOneRunningCopy()
		for range adminEntriesMax {
			c.changeMember(1, addLearner, 4)
			c.changeMember(1, remove, 4)
		}
		wantDone(c.t, c.admin(1, compactAll()))
		c.swapS1ForS2()
		return c.staysDown("z")
	})
}
