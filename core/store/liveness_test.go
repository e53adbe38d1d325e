package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

func TestRefusedSnapshotsLeaveASlotForTheOneThatTheyWaitFor(t *testing.T) {
	// The right regions get smaller ids than their left one, and so tick first.
	descendingIDs := func(cfg *Config) {
		next := cfg.AllocateID
		cfg.AllocateID = func(kind IDKind) uint64 { return 5000 - next(kind) }
	}
	wantNoHarmToKeys(t, descendingIDs, func(c *cluster) bool {
		left := wantDone(c.t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
		c.pass(20)
		c.stores[3] = nil
		for i := c.limits.SnapshotsSendingMax + 1; i > 0; i-- {
			wantDone(c.t, c.admin(left, splitAt(fmt.Sprint("n", i))))
		}
		wantDone(c.t, c.admin(left, compactAll()))
		c.pass(20)
		c.restart(1)
		c.restart(2)
		c.pass(40)
		c.restart(3)
		c.pass(100)
		return c.stores[3].RegionForKey([]byte("n5")).GetId() != c.stores[1].RegionForKey([]byte("n5")).GetId()
	})
}

// S2 has missed the splits of a region that has since lost its quorum, so it refuses all right regions. They need S3.
func TestAFollowerThatRefusesSnapshotsLeavesSlotsForAnother(t *testing.T) {
	wantNoHarmToKeys(t, func(cfg *Config) { cfg.Limits.SnapshotsSendingMax = 1 }, func(c *cluster) bool {
		c.moveRegion(1, 4)
		c.moveRegion(1, 5)
		wantDone(c.t, c.admin(1, transferTo(1)))
		c.pass(5)
		c.stores[2], c.stores[3] = nil, nil
		keys := []string{"q", "p", "o"}
		for _, key := range keys {
			wantDone(c.t, c.admin(1, splitAt(key)))
		}
		c.pass(20)
		c.moveRegion(1, 6, 3)
		c.moveRegion(1, 7, 1, 4)
		c.stores[5], c.stores[6], c.stores[7] = nil, nil, nil
		c.restart(2)
		c.restart(3)
		return slices.ContainsFunc(keys, c.staysDown)
	})
}

func TestAFreeSlotForSnapshotsDoesNotWaitForAHeartbeat(t *testing.T) {
	const regions = 20
	c := newRegions(t, 3)
	for _, s := range c.stores {
		s.cfg.Limits.SnapshotsSendingMax = 1
	}
	c.allowsRefusals = true
	c.stores[3] = nil
	for i := regions; i > 1; i-- {
		wantDone(t, c.admin(1, splitAt(fmt.Sprintf("n%02d", i))))
	}
	wantDone(t, c.admin(1, compactAll()))
	c.restart(3)
	c.pass(2 * regions)
	wantEqual(t, "the regions that S3 has", c.stores[3].peers.byStartKey.Len(), regions)
}

func TestANewPeerCannotHaveTheIDOfARemovedOne(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.changeMember(1, remove, 3)
		c.changeMember(1, remove, 2)
		again := change(addVoter, 2)
		again.Peer.Id = 102
		c.admin(1, changes(again))
		return c.staysDown("a")
	})
}

func TestTwoNewPeersCannotShareAnID(t *testing.T) {
	c := newRegions(t, 1)
	voter, learner := change(addVoter, 2), change(addLearner, 3)
	voter.Peer.Id, learner.Peer.Id = 7, 7
	wantFailure(t, c.admin(1, changes(voter, learner)), "conf_change_refused", notApplied)
	// An earlier version may have left this entry in the log, and raft would panic at it.
	_, refusal := raftConfChange(c.stores[1].Region(1), changes(voter, learner, change(remove, 1)).GetChangePeers())
	wantFailure(t, refusal, "conf_change_refused", notApplied)
}

func TestTheOnlyVoterOfAJointConfigurationAnswersReads(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.changeMember(1, remove, 3)
		c.changeMember(1, addLearner, 2)
		joint := changes(change(remove, 2))
		joint.GetChangePeers().Transition = raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT
		wantDone(c.t, c.admin(1, joint))
		answers := c.start(1, routedByKey(get("a")))
		c.pass(5)
		return len(*answers) == 0 || !(*answers)[0].GetResponses()[0].GetGet().GetFound()
	})
}

func TestALearnerWithAHigherTermThanItsLeaderCatchesUp(t *testing.T) {
	asInThePaper := func(cfg *Config) { cfg.PreVote, cfg.CheckQuorum = false, false }
	wantNoHarmToKeys(t, asInThePaper, func(c *cluster) bool {
		c.changeMember(1, addLearner, 3)
		request := messageFrom(c.stores[2].peers.get(1), 103)
		request.Raft = &raftpb.Message{Type: raftpb.MsgVote.Enum(), From: new(uint64(102)), To: new(uint64(103)), Term: new(uint64(9))}
		c.cutOff(3)
		must(c.t, c.stores[3].Step(request))
		c.mustCall(routedByKey(put("b", "1")))
		c.heal()
		c.pass(60)
		return c.data(3) != c.data(1)
	})
}

func TestALearnerThatHasMissedTheLastCommitWakesItsLeader(t *testing.T) {
	wantNoHarmToKeys(t, func(cfg *Config) { cfg.HibernateAfterTicks = 5 }, func(c *cluster) bool {
		wantDone(c.t, c.admin(1, splitAt("m"))) // This region keeps up the stores' heartbeats.
		c.changeMember(1, addLearner, 3)
		c.pass(20)
		c.drop = func(m Message) bool { return m.RegionID == 1 && m.ToStore == 3 && len(m.Raft.GetEntries()) == 0 }
		c.mustCall(routedByKey(put("b", "1")))
		c.pass(6)
		c.heal()
		c.pass(100)
		return c.data(3) != c.data(1)
	})
}

func TestALateRejectionCausesOneProbeInsteadOfManyEmptyAppends(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		putLarge := func() {
			for range 8 {
				c.start(1, routedByKey(put("a", strings.Repeat("v", probeBytesMax))))
			}
		}
		putLarge()
		c.handleReady(1)
		appends := slices.DeleteFunc(c.takeInFlight(), func(m Message) bool { return m.ToStore != 3 })
		must(c.t, c.stores[3].Step(appends[1]))
		c.handleReady(3)
		putLarge()
		c.deliverTo(1)
		c.handleReady(1)
		return len(slices.DeleteFunc(c.inFlight, func(m Message) bool { return m.ToStore != 3 })) > 2
	})
}

func TestASplitIsSentOnlyOnceItsRegionIDIsDurablyReserved(t *testing.T) {
	c := newRegions(t, 3)
	c.startAdmin(1, splitAt("m"))
	rd, _ := c.stores[1].Ready()
	wantEqual(t, "the batch is synced", rd.MustSync, true)
	wantEqual(t, "the messages before that", len(rd.Messages), 0)
	wantEqual(t, "the appends after it", len(rd.MessagesAfterSync), 2)
}

// moveRegion gives a region a voter on a new store, and takes it from others.
func (c *cluster) moveRegion(regionID, to uint64, from ...uint64) {
	c.addStore(to)
	c.changeMember(regionID, addLearner, to)
	c.pass(10)
	c.changeMember(regionID, addVoter, to)
	wantDone(c.t, c.admin(regionID, transferTo(to)))
	for _, id := range from {
		c.pass(5)
		c.changeMember(regionID, remove, id)
	}
}

func TestAStalePeerThatIsInTheWayAsksStoresThatItHasNeverMet(t *testing.T) {
	knowsCluster := func(cfg *Config) { cfg.Stores = func() []uint64 { return []uint64{1, 2, 3, 4, 5, 6} } }
	wantNoHarmToKeys(t, knowsCluster, func(c *cluster) bool {
		c.stores[3] = nil
		right := wantDone(c.t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
		c.pass(20)
		c.moveRegion(1, 4, 3, 2, 1)
		c.moveRegion(right, 5, 2)
		c.moveRegion(right, 6, 1)
		c.stores[1], c.stores[2] = nil, nil
		c.restart(3)
		c.pass(200)
		return c.stores[3].RegionForKey([]byte("z")).GetId() != right
	})
}

// S1 and S2 are removed while they are cut off together. Without CheckQuorum, S1 goes on leading S2.
func TestAFollowerOfARemovedLeaderGetsOutOfTheWay(t *testing.T) {
	configure := func(cfg *Config) {
		cfg.CheckQuorum = false
		cfg.Stores = func() []uint64 { return []uint64{1, 2, 3, 4, 5, 6, 7, 8} }
	}
	wantNoHarmToKeys(t, configure, func(c *cluster) bool {
		c.moveRegion(1, 4)
		c.moveRegion(1, 5)
		wantDone(c.t, c.admin(1, transferTo(1)))
		c.pass(5)
		c.drop = func(m Message) bool { return (m.FromStore <= 2) != (m.ToStore <= 2) }
		c.pass(60)
		c.changeMember(1, remove, 1)
		right := wantDone(c.t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
		c.pass(20)
		c.moveRegion(1, 6, 2, 3, 4, 5)
		c.moveRegion(right, 7, 3)
		c.moveRegion(right, 8, 4, 5)
		c.stores[3], c.stores[4], c.stores[5], c.stores[7] = nil, nil, nil, nil
		return c.staysDown("z")
	})
}

func TestSplitsMakeNoMoreRegionsThanAStoreAccepts(t *testing.T) {
	wantNoHarmToKeys(t, func(cfg *Config) { cfg.Limits.RegionsMax = 4 }, func(c *cluster) bool {
		c.stores[3] = nil
		for i := 5; i > 0; i-- {
			c.admin(1, splitAt(fmt.Sprint("n", i)))
		}
		wantDone(c.t, c.admin(1, compactAll()))
		c.restart(3)
		c.pass(200)
		c.stores[1] = nil
		return c.staysDown("n1")
	})
}

func TestASplitBySizeUsesUpNoIDsDuringATransfer(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.cutOff(2)
		wantDone(c.t, c.admin(1, transferTo(2)))
		cfg := &c.stores[1].cfg
		cfg.RegionBytesMax = 25
		before := cfg.AllocateID(RegionID)
		c.call(1, routedByKey(get("a")))
		return cfg.AllocateID(RegionID) > before+1
	})
}

func TestACompactionThatRaftDropsCausesNoFurtherReady(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		c.cutOff(2)
		wantDone(c.t, c.admin(1, transferTo(2)))
		s := c.stores[1]
		s.cfg.LogEntriesMax, s.cfg.LogEntriesKept = 1, 0
		s.peers.get(1).compaction.maybePropose()
		return len(s.loop.dirty) > 0
	})
}

func TestAFollowerThatHasAppliedMoreThanItsLeaderGetsEntriesAgain(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, staysDownWithAFollowerAhead)
}

// staysDownWithAFollowerAhead lets S2 lead twice. A heartbeat of its first term arrives in its second.
func staysDownWithAFollowerAhead(c *cluster) bool {
	c.changeMember(1, remove, 3)
	wantDone(c.t, c.admin(1, transferTo(2)))
	c.stores[2].peers.get(1).sendHeartbeats()
	c.handleReady(2)
	late := c.takeInFlight()
	wantDone(c.t, c.admin(1, transferTo(1)))
	wantDone(c.t, c.admin(1, compactAll()))
	c.startAdmin(1, splitAt("m"))
	c.commitAndStopS2()
	c.open(1)
	c.restart(2)
	c.drop = func(m Message) bool { return m.Raft.GetType() == raftpb.MsgApp }
	c.elect(2)
	c.inFlight = late
	// A later election would end the outage, too, so the refusal itself counts.
	isRefused := false
	return c.staysDownDropping("a", func(m Message) bool {
		ack, _ := m.Extra.(*raftserverpb.SnapshotAck)
		isRefused = isRefused || m.FromStore == 1 && ack.GetRefused() != ""
		return false
	}) || isRefused
}

func TestACompactionForASlowFollowerFreesMoreThanItAdds(t *testing.T) {
	wantNoHarmToKeys(t, asDefault, func(c *cluster) bool {
		wantDone(c.t, c.admin(1, compactAll()))
		c.cutOff(3) // It has one entry of the log.
		s := c.stores[1]
		s.cfg.LogEntriesMax, s.cfg.LogEntriesKept = 2, 0
		before := s.peers.get(1).log.truncatedIndex
		for range 3 {
			c.mustCall(routedByKey(put("b", "1")))
		}
		return s.peers.get(1).log.truncatedIndex == before+1
	})
}

func TestCompactionsEndIfALogKeepsAsManyEntriesAsItsLimit(t *testing.T) {
	for _, kept := range []int{3, 4, 9} {
		c := newCluster(t, 3)
		c.configure = func(cfg *Config) {
			cfg.Limits.LogBytesMax = 1 << 20
			cfg.LogEntriesMax, cfg.LogEntriesKept = 4, kept
		}
		c.open(1)
		c.elect(1)
		for range 20 {
			c.start(1, routedByKey(put("a", "1")))
		}
		c.pass(5)
		leader := c.stores[1].peers.get(1)
		applied := leader.applied.index
		c.pass(20)
		wantEqual(t, "applied index of the idle region", leader.applied.index, applied)
		wantEqual(t, "entries", leader.applied.index-leader.log.truncatedIndex, uint64(kept+1))
	}
}

// The swarm's check of recovery heals S1 in this state, so it would not notice an outage.
func TestFourVotersServeIfOnlyTheRemovedOneKnowsOfItsRemoval(t *testing.T) {
	c := newCluster(t, 4)
	c.allowsRefusals = true
	c.elect(1)
	c.pass(3)
	c.startAdmin(1, changes(change(remove, 4)))
	c.handleReady(1)
	c.deliverTo(2, 3, 4)
	c.drop = func(m Message) bool { return m.ToStore == 2 || m.ToStore == 3 }
	c.settle()
	c.stores[1] = nil
	known := max(c.stores[2].peers.get(1).confVer(), c.stores[3].peers.get(1).confVer())
	wantEqual(t, "S4 knows more", c.stores[4].RemovedAt(1) > known, true)
	wantEqual(t, "the region is down", c.staysDown("a"), false)
}

func TestAVoterThatLosesEachElectionLetsANewerVoterCatchUp(t *testing.T) {
	plainRaft := func(cfg *Config) { cfg.PreVote, cfg.CheckQuorum, cfg.LeaseReads = false, false, false }
	wantNoHarmToKeys(t, plainRaft, func(c *cluster) bool {
		c.addStore(4)
		c.ticks[4] = c.ticks[3] - 1
		c.cutOff(3)
		for _, next := range []*raftcmdpb.PeerChange{change(addVoter, 4), change(addLearner, 2), change(addLearner, 1)} {
			forced := changes(next)
			forced.GetChangePeers().Force = true
			wantDone(c.t, c.admin(1, forced))
			c.pass(5)
		}
		// The voters are S3 and S4, but S3 asks only S1 and S2. It gets many terms ahead.
		for range 200 {
			c.stores[3].Tick()
			c.settle()
		}
		return c.staysDown("a")
	})
}

func TestAFollowerWaitsOnlyForANewerVoterThatCanGetItsVote(t *testing.T) {
	for missing, wantElapsed := range []int{0, 1} {
		c := newCluster(t, 3)
		c.elect(1)
		c.mustCall(routedByKey(put("a", "1")))
		c.restart(2)
		c.stores[2].Tick()
		follower := c.stores[2].peers.get(1)
		last := follower.raft.lastEntry()
		m := messageFrom(c.stores[3].peers.get(1), follower.id)
		m.FromStore, m.FromPeer = 4, 104
		m.ConfVer++
		m.Raft = &raftpb.Message{
			Type: raftpb.MsgVote.Enum(), From: new(m.FromPeer), To: new(m.ToPeer), Term: new(follower.term),
			LogTerm: new(last.term), Index: new(last.index - uint64(missing)),
		}
		must(t, c.stores[2].Step(m))
		wantEqual(t, fmt.Sprintf("elapsed ticks if %d entries are missing", missing), follower.raft.electionTimer().Elapsed, wantElapsed)
	}
}
