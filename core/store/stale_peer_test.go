package store

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// S3 has missed the changes that put peer 104 in its place, so that peer is not among its members either.
func TestATombstoneDoesNotRemoveAPeerThatHasJoinedLater(t *testing.T) {
	c := newCluster(t, 3)
	must(t, c.stores[3].Step(Message{
		RegionID: 1, FromStore: 1, FromPeer: 101, ToStore: 3, ToPeer: 103, ConfVer: 4, Version: 1, Extra: &raftserverpb.PeerGone{}}))
	c.handleReady(3)
	for confVer, isRemoved := range []bool{true, false, false, false} {
		c.inFlight = nil
		if c.stores[3].Step(Message{RegionID: 1, FromStore: 4, FromPeer: 104, ToStore: 3, ConfVer: uint64(confVer), Extra: &raftserverpb.CheckPeer{}}) == nil {
			t.Fatal("S3 still has its peer")
		}
		c.handleReady(3)
		told := slices.ContainsFunc(c.inFlight, func(m Message) bool { _, gone := m.Extra.(*raftserverpb.PeerGone); return gone })
		if told != isRemoved {
			t.Errorf("a peer at conf_ver %d is told that it was removed: %v", confVer, told)
		}
	}
}

func TestACandidateLetsAVoterThatItDoesNotKnowCatchUpWithItsTerm(t *testing.T) {
	c := newCluster(t, 3)
	c.configure = func(cfg *Config) { cfg.PreVote = false }
	c.open(1)
	s := c.stores[1]
	for range 3 {
		must(t, s.Campaign(1))
	}
	for from, elapsed := range map[uint64]int{2: 1, 4: 0} {
		must(t, s.Campaign(1))
		s.Tick()
		must(t, s.Step(Message{RegionID: 1, FromStore: from, FromPeer: 100 + from, ToStore: 1, ToPeer: 101, ConfVer: 3, Version: 1, Raft: &raftpb.Message{
			Type: raftpb.MsgVote.Enum(), From: new(100 + from), To: new(uint64(101)), Term: new(uint64(2)), LogTerm: new(uint64(1)), Index: new(uint64(9))}}))
		wantEqual(t, "the elapsed ticks", s.ElectionTimer(1).Elapsed, elapsed)
	}
}

func TestTheRemainingVoterOfTwoRemembersTheRemovalAfterACrash(t *testing.T) {
	c := newCluster(t, 2)
	c.elect(1)
	remove := commandOf()
	remove.Admin = region.RemovalStep(region.PeerOn(c.stores[1].Region(1), 2)).Admin
	c.call(1, remove)
	c.restart(1)
	wantEqual(t, "the members", len(c.stores[1].Region(1).GetPeers()), 1)
}

func TestACandidateTellsItsTermToALeaderThatItDoesNotKnow(t *testing.T) {
	c := newCluster(t, 3)
	c.configure = func(cfg *Config) { cfg.PreVote, cfg.CheckQuorum = false, false }
	c.open(1)
	for range 4 {
		must(t, c.stores[1].Campaign(1))
	}
	must(t, c.stores[1].Step(Message{RegionID: 1, FromStore: 4, FromPeer: 104, ToStore: 1, ToPeer: 101, ConfVer: 3, Version: 1, Raft: &raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(104)), To: new(uint64(101)), Term: new(uint64(2))}}))
	c.handleReady(1)
	if !slices.ContainsFunc(c.inFlight, func(m Message) bool { return m.ToStore == 4 && m.Raft.GetTerm() >= 4 }) {
		t.Errorf("S1 has sent only %v", c.inFlight)
	}
}

func TestWithoutCheckQuorumALeaderThatHearsNobodyAsksWhetherItWasRemoved(t *testing.T) {
	c, now, asked := newCluster(t, 3), int64(0), false
	c.configure = func(cfg *Config) { cfg.CheckQuorum, cfg.Now = false, func() int64 { return now } }
	c.open(1)
	c.elect(1)
	c.drop = func(m Message) bool {
		_, checks := m.Extra.(*raftserverpb.CheckPeer)
		asked = asked || checks && m.FromStore == 1
		return true
	}
	now = 60_000_000
	c.tick(3 * DefaultConfig().ElectionTicksMin)
	wantEqual(t, "S1 has asked", asked, true)
}
