package store

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// wantNoHarm plays the scenario of a real bug on three stores, of which S1 leads.
func wantNoHarm(t *testing.T, configure func(*Config), harms func(c *cluster) bool) {
	c, lastID := newCluster(t, 3), uint64(200)
	c.configure = func(cfg *Config) {
		cfg.AllocateID = func(IDKind) uint64 { lastID++; return lastID }
		cfg.Limits.SnapshotChunkBytes = testChunkBytes
		configure(cfg)
	}
	c.reopen()
	c.allowsRefusals = true
	wantEqual(t, "harm is done", harms(c), false)
}

// messageFrom returns a message to another peer, without content.
func messageFrom(p *peer, to uint64) Message { return p.messageTo(to, p.activity.storeOf(to)) }

func asDefault(*Config) {}

func asLive(cfg *Config) { cfg.Limits = cfg.Limits.Live(testChunkBytes) }

func (c *cluster) cutOff(id uint64) {
	c.drop = func(m Message) bool { return m.ToStore == id || m.FromStore == id }
}

func (c *cluster) heal() { c.drop = func(Message) bool { return false } }

func (c *cluster) changeMember(regionID uint64, kind raftcmdpb.PeerChangeType, storeID uint64) {
	c.t.Helper()
	wantDone(c.t, c.admin(regionID, changes(change(kind, storeID))))
}

// duringWrite gives a store inputs between a Ready and its Advance.
func (c *cluster) duringWrite(id uint64, inputs func()) {
	rd, ok := c.stores[id].Ready()
	wantEqual(c.t, "there is a Ready", ok, true)
	inputs()
	must(c.t, c.engines[id].Write(rd.Batch))
	c.stores[id].Advance()
}

// skipChunk lets S1 take a report of a restart, and then an old acknowledgement of the first chunk, before it can react to either.
func skipChunk(c *cluster) (differs bool) {
	l := c.leaveBehind(1)
	l.deliver(1)
	l.waiting = nil
	for next := range uint32(2) {
		m := messageFrom(c.stores[3].peers.get(1), 101)
		m.Extra = &raftserverpb.SnapshotAck{SnapshotId: c.stores[1].senders.lastID, Next: next}
		must(c.t, c.stores[1].Step(m))
	}
	c.heal()
	c.tick(10)
	return c.data(3) != c.data(1)
}

func TestDuplicatedAcknowledgementsMakeNoSenderSkipAChunk(t *testing.T) {
	wantNoHarm(t, asDefault, skipChunk)
}

func TestAReceiverNoticesThatItsSenderHasSkippedPairs(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		l := c.leaveBehind(1)
		l.deliver(1)
		l.waiting[0].Extra.(*raftserverpb.SnapshotChunk).Pairs = nil
		l.deliver(1000)
		c.heal()
		c.tick(10)
		return c.data(3) != c.data(1)
	})
}

func TestASenderGivesUpWhenADuplicateHasStartedItsReceiverOver(t *testing.T) {
	wantNoHarm(t, asLive, func(c *cluster) bool {
		l := c.leaveBehind(1)
		first := l.waiting[0]
		l.deliver(10)
		c.restart(3)
		l.waiting = slices.Insert(l.waiting, 0, first)
		l.deliver(1000)
		return len(l.waiting) > 0
	})
}

func TestTheSnapshotOfAnEmptyRegionGetsNoPairsOfAnUnfinishedOne(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		l := c.leaveBehind(1)
		l.deliver(2)
		var all []*raftcmdpb.Request
		must(c.t, c.stores[1].VisitPairs(1, func(key, _ []byte, _ uint64) bool {
			all = append(all, del(string(key)))
			return true
		}))
		c.mustCall(routedByKey(all...))
		l.waiting = nil
		wantDone(c.t, c.admin(1, transferTo(2)))
		c.tick(3)
		c.stores[3].Tick()
		c.duringWrite(3, func() { must(c.t, c.stores[3].Step(l.waiting[0])) })
		c.settle()
		wantEqual(c.t, "S3's applied index", c.stores[3].peers.get(1).applied.index, c.stores[2].peers.get(1).applied.index)
		return c.data(3) != ""
	})
}

// S3 asks S2's old peer for a pre-vote, in the Ready in which a snapshot tells it about S2's new one.
func TestARequestForARemovedPeerDoesNotDestroyItsSuccessor(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		wantDone(c.t, c.admin(1, transferTo(2))) // so that S3 has heard from the old peer
		wantDone(c.t, c.admin(1, transferTo(1)))
		c.addStore(4)
		c.addStore(5)
		c.changeMember(1, addVoter, 4)
		c.tick(6)
		c.cutOff(3)
		c.changeMember(1, remove, 2)
		c.changeMember(1, addLearner, 2)
		c.tick(6)
		c.drop = func(m Message) bool { return m.ToStore == 2 || m.ToStore == 3 }
		c.changeMember(1, addLearner, 5)
		wantDone(c.t, c.admin(1, compactAll()))
		var chunk Message
		c.drop = func(m Message) bool {
			if _, is := m.Extra.(*raftserverpb.SnapshotChunk); is && m.ToStore == 3 {
				chunk = m
				return true
			}
			return m.FromStore == 1 && m.ToStore == 2
		}
		c.tick(6)
		must(c.t, c.stores[3].Step(chunk))
		c.duringWrite(3, func() { must(c.t, c.stores[3].Campaign(1)) })
		c.settle()
		return c.stores[2].Region(1) == nil
	})
}

// blocksSplitOff splits region 1, of which S3 still has a removed peer, and reports whether S3 fails to get the new region.
func blocksSplitOff(c *cluster) bool {
	right := wantDone(c.t, c.admin(1, splitAt("c"))).GetSplit().GetRight().GetId()
	c.changeMember(right, addLearner, 3)
	c.tick(200)
	return !c.stores[3].peers.get(right).initialized()
}

func TestAPeerThatWasRemovedWhileItHibernatedMakesWayForAnotherRegion(t *testing.T) {
	wantNoHarm(t, func(cfg *Config) { cfg.HibernateAfterTicks = hibernateAfterTicks }, func(c *cluster) bool {
		wantDone(c.t, c.admin(1, splitAt("m"))) // this region keeps up the stores' heartbeats
		c.tick(3 * hibernateAfterTicks)
		c.wantHibernating(3)
		c.cutOff(3)
		c.changeMember(1, remove, 3)
		c.heal()
		return blocksSplitOff(c)
	})
}

func TestARemovedPeerWhoseMembersAreAllGoneMakesWayForAnotherRegion(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		c.cutOff(3)
		c.changeMember(1, remove, 3)
		c.addStore(4)
		c.changeMember(1, addVoter, 4)
		c.tick(6)
		wantDone(c.t, c.admin(1, transferTo(4)))
		c.changeMember(1, remove, 1)
		c.changeMember(1, remove, 2)
		c.drop = func(m Message) bool { return m.ToStore <= 2 }
		return blocksSplitOff(c)
	})
}

func withLeases(cfg *Config) { cfg.LeaseReads = true }

// grantsPreVote reports whether S3 would help S2 to replace the leader of a region.
func grantsPreVote(c *cluster, regionID uint64) (granted bool) {
	c.drop = func(m Message) bool {
		granted = granted || m.Raft.GetType() == raftpb.MsgPreVoteResp && !m.Raft.GetReject()
		return m.ToStore == 1 || m.FromStore == 1
	}
	must(c.t, c.stores[2].Campaign(regionID))
	c.settle()
	return granted
}

// A peer without data responds to heartbeats, and so gives its leader a lease.
func TestThePeerOfASplitKeepsThePromiseOfTheOneThatItReplaces(t *testing.T) {
	wantNoHarm(t, withLeases, func(c *cluster) bool {
		c.drop = func(m Message) bool { return m.ToStore == 3 && m.RegionID == 1 }
		right := wantDone(c.t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
		c.tick(3)
		c.drop = func(m Message) bool { return m.ToStore == 3 && m.RegionID == right }
		c.tick(3)
		wantEqual(c.t, "S3 has applied the split", c.stores[3].peers.get(right).initialized(), true)
		return grantsPreVote(c, right)
	})
}

func TestALateNoticeOfARemovalEndsNoPromise(t *testing.T) {
	wantNoHarm(t, withLeases, func(c *cluster) bool {
		c.addStore(4)
		c.changeMember(1, addLearner, 4)
		c.tick(6)
		p := c.stores[3].peers.get(1)
		c.drop = func(m Message) bool { return m.ToStore == 3 && len(m.Raft.GetEntries()) == 0 }
		removed := c.stores[4].peers.get(1)
		c.changeMember(1, remove, 4)
		notice := messageFrom(removed, p.id)
		notice.Extra = &raftserverpb.PeerRemoved{Index: p.log.raftState.LastIndex, Term: p.term}
		must(c.t, c.stores[3].Step(notice))
		return grantsPreVote(c, 1)
	})
}

func TestCompactionsDoNotCauseEachOther(t *testing.T) {
	wantNoHarm(t, func(cfg *Config) { cfg.LogEntriesMax, cfg.LogEntriesKept = 5, 4 }, func(c *cluster) bool {
		for round := range 200 {
			if round < 20 {
				c.start(1, commandOf(put("a", "1")))
			}
			for _, m := range c.takeInFlight() {
				must(c.t, c.stores[m.ToStore].Step(m))
				for c.handleReady(m.ToStore) {
				}
			}
			c.handleReady(1)
		}
		return len(c.inFlight) > 0
	})
}
