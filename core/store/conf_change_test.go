package store

import (
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// startAdmin gives a command to the leader of a region.
func (c *cluster) startAdmin(regionID uint64, admin *raftcmdpb.AdminRequest) *[]*response {
	leader := c.leader(regionID)
	return c.start(leader, adminRequest(c.stores[leader].peers.get(regionID).region, admin))
}

// await lets time pass until a command has its response.
func (c *cluster) await(got *[]*response) *response {
	c.t.Helper()
	c.settle()
	for ticks := 0; len(*got) == 0 && ticks < 20; ticks++ {
		c.pass(1)
	}
	wantEqual(c.t, "responses", len(*got), 1)
	return (*got)[0]
}

// accepts reports whether a change is applied. Otherwise it must be refused for the reason.
func (c *cluster) accepts(one *raftcmdpb.PeerChange, reason string) bool {
	c.t.Helper()
	r := c.await(c.startAdmin(1, changes(one)))
	if r.GetAdmin() == nil {
		wantFailure(c.t, r, reason, notApplied)
	}
	return r.GetAdmin() != nil
}

func TestANewLeaderCountsOnNoMemberThatHasNotAnswered(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.stores[1] = nil
		c.pass(17)
		return c.accepts(change(remove, 3), "quorum_at_risk")
	})
}

func (c *cluster) leaveS2Behind() {
	c.drop = func(m Message) bool { return m.ToStore == 2 && m.Raft.GetType() == raftpb.MsgApp }
	c.putBytes("a", 1)
}

func TestALeaderCountsOnNoMemberThatLacksTheLog(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.leaveS2Behind()
		return c.accepts(change(remove, 3), "server_is_busy")
	})
}

func TestALeaderCountsOnNoMemberThatDoesNotHearIt(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.drop = func(m Message) bool { return m.ToStore == 2 }
		c.pass(20) // S2 asks for pre-votes
		return c.accepts(change(remove, 3), "quorum_at_risk")
	})
}

func TestASoleVoterAddsNoVoterThatItCannotReach(t *testing.T) {
	reachesS2 := func(cfg *Config) { cfg.CanReach = func(id uint64) bool { return id == 2 } }
	wantNoHarm(t, reachesS2, func(c *cluster) bool {
		c.changeMember(1, remove, 3)
		c.changeMember(1, remove, 2)
		if c.accepts(change(addVoter, 3), "server_is_busy") {
			return true
		}
		c.changeMember(1, addVoter, 2)
		return false
	})
}

func TestAChangeWaitsForAMemberThatCatchesUp(t *testing.T) {
	c := newRegions(t, 3)
	c.allowsRefusals = true
	c.leaveS2Behind()
	removal, split := c.startAdmin(1, changes(change(remove, 3))), c.startAdmin(1, splitAt("m"))
	c.pass(5)
	c.putBytes("b", 1)
	wantEqual(t, "responses so far", len(*removal)+len(*split), 0)
	c.heal()
	wantDone(t, c.await(removal))
	wantFailure(t, c.await(split), "stale_epoch", notApplied)
}

func TestCommandsThatWaitForMembersEndWithTheLeadership(t *testing.T) {
	c := newRegions(t, 3)
	c.leaveS2Behind()
	c.cutOff(1)
	removal, compaction := c.startAdmin(1, changes(change(remove, 3))), c.startAdmin(1, compactAll())
	split := c.startAdmin(1, splitInto("m", 50))
	c.stores[1].Stop()
	for _, got := range []*[]*response{removal, compaction, split} {
		wantFailure(t, c.await(got), "store_stopped", notApplied)
	}
}

// startSwap gives S4 a learner, and proposes that it takes the place of S3.
func (c *cluster) startSwap() {
	c.addStore(4)
	c.changeMember(1, addLearner, 4)
	c.tick(6)
	c.startAdmin(1, changes(change(addVoter, 4), change(remove, 3)))
}

func TestALearnerWithTheLongestLogLearnsOfItsPromotion(t *testing.T) {
	for _, preVote := range []bool{true, false} {
		wantNoHarm(t, func(cfg *Config) { cfg.PreVote = preVote }, func(c *cluster) bool {
			c.startSwap()
			c.ticks[4] = 15 // without PreVote, a longer timeout would always be reset
			swap := c.stores[1].peers.get(1).raft.lastIndex()
			c.start(1, routedByKey(put("a", "1")))
			c.drop = func(m Message) bool {
				if m.ToStore == 4 {
					return m.Raft.GetCommit() >= swap
				}
				return m.Raft.GetType() == raftpb.MsgApp && m.Raft.GetIndex() >= swap
			}
			c.tick(4)
			wantEqual(c.t, "only S4 has missed the swap", c.stores[2].Region(1).GetJoint() && c.stores[4].peers.get(1).isLearner(), true)
			c.stores[1] = nil
			c.heal()
			c.tick(200)
			return c.stores[2].peers.get(1).lead == raft.None
		})
	}
}

func TestAnIdleRegionLeavesItsJointConfigurationAfterAFailedTransfer(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.startSwap()
		c.handleReady(1)
		c.deliverTo(2, 3, 4)
		c.deliverTo(1)
		c.drop = func(m Message) bool { return m.Raft.GetType() == raftpb.MsgTimeoutNow }
		c.duringWrite(1, func() { c.startAdmin(1, transferTo(2)) })
		c.tick(60)
		return c.stores[1].Region(1).GetJoint()
	})
}

func TestAReadEndsWhenItsLastFollowerIsRemoved(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.changeMember(1, remove, 3)
		c.drop = func(m Message) bool { return m.Raft.GetType() == raftpb.MsgHeartbeatResp }
		read := c.start(1, routedByKey(get("a")))
		c.changeMember(1, remove, 2)
		c.tick(60)
		return len(*read) == 0
	})
}

// Raft remembers a change for which it had no room, and replaces the next one by an empty entry.
func TestAChangeThatRaftDropsGetsItsResponseInAnIdleRegion(t *testing.T) {
	wantNoHarm(t, func(cfg *Config) { cfg.Limits.UncommittedBytesMax = 1 }, func(c *cluster) bool {
		c.start(1, routedByKey(put("a", "1")))
		wantFailure(c.t, c.admin(1, changes(change(remove, 3))), "server_is_busy", notApplied)
		again := c.startAdmin(1, changes(change(remove, 3)))
		c.tick(60)
		return len(*again) == 0
	})
}

func TestANoticeCommitsNoEntryThatHasJustBeenReplaced(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.drop = func(m Message) bool { return m.ToStore != 3 }
		c.start(1, routedByKey(put("a", "1")))
		c.settle()
		p, one, two := c.stores[3].peers.get(1), new(uint64(1)), new(uint64(2))
		wantEqual(c.t, "the end of S3's log", p.raft.lastEntry(), entryID{index: 2, term: 1})

		replacement := messageFrom(c.stores[2].peers.get(1), p.id)
		replacement.Raft = &raftpb.Message{Type: raftpb.MsgApp.Enum(), From: new(replacement.FromPeer), To: new(p.id),
			Term: two, Index: one, LogTerm: one, Entries: []*raftpb.Entry{{Index: two, Term: two}}}
		must(c.t, c.stores[3].Step(replacement))
		notice := messageFrom(c.stores[1].peers.get(1), p.id)
		notice.ConfVer++
		notice.Extra = &raftserverpb.PeerRemoved{Index: 2, Term: 1}
		must(c.t, c.stores[3].Step(notice))
		c.settle()
		return p.applied.term == 2
	})
}

func TestAProbeFindsAMemberThatHasJustFailed(t *testing.T) {
	wantNoHarm(t, func(cfg *Config) { cfg.ProbesMembers = true }, func(c *cluster) bool {
		c.stores[2] = nil
		c.now++
		if c.accepts(change(remove, 3), "quorum_at_risk") {
			return true
		}
		c.now++
		c.changeMember(1, remove, 2) // without waiting for a tick
		return false
	})
}

func TestClientsAreToldToWaitForAJointConfigurationThatEndsByItself(t *testing.T) {
	for _, admin := range []*raftcmdpb.AdminRequest{splitAt("m"), changes(change(remove, 2))} {
		wantNoHarm(t, asDefault, func(c *cluster) bool {
			c.startSwap()
			c.drop = func(Message) bool { return c.stores[1].Region(1).GetJoint() }
			c.settle()
			r := c.admin(1, admin)
			wantFailure(c.t, r, "conf_change_pending", notApplied)
			return r.GetHeader().GetError().GetConfChangePending().GetJoint()
		})
	}
}

func TestARemovedPeerAcknowledgesNoEntryThatItDoesNotStore(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.startAdmin(1, changes(change(remove, 3)))
		removal := c.stores[1].peers.get(1).raft.lastIndex()
		c.handleReady(1)
		c.deliverTo(2, 3)
		c.deliverTo(1)
		c.start(1, routedByKey(put("a", "1")))
		acknowledged := false
		c.drop = func(m Message) bool {
			acknowledged = acknowledged || m.FromStore == 3 && m.Raft.GetIndex() > removal
			return m.Extra != nil
		}
		c.settle()
		return acknowledged
	})
}
