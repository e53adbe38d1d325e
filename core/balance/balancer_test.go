package balance_test

import (
	"strings"
	"testing"

	"raftplay/core/balance"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

const patience = 10

// look lets a balance see a cluster, and checks its stage, first moves and notes. All its tasks then fail.
func look(t *testing.T, b *balance.Balancer, now int64, c balance.Cluster, want string) {
	t.Helper()
	if err := b.Look(now, c); err != nil {
		t.Fatal(err)
	}
	for b.Queued() > 0 {
		defer b.Finish(b.Take(), false)
	}
	p := b.Progress()
	got := strings.TrimPrefix(p.Stage.String(), "BALANCE_STAGE_") + " " + describe(p.Moves, p.Notes) + " " + p.Problem
	if got = strings.Join(strings.Fields(got), " "); got != want {
		t.Errorf("at %d:\n got %s\nwant %s", now, got, want)
	}
}

func TestKeepDoesNotChaseAStoreThatRestarts(t *testing.T) {
	b := balance.New(&sessionpb.Balance{Keep: true}, patience)
	look(t, b, 0, parse("uuuu", "1 2 3", "4 1 2"), "WATCHING")
	for now := int64(1); now < 25; now += 6 {
		look(t, b, now, parse("uuud", "1 2 3", "1 2 4"), "WAITING STORE_DOWN 4 [], VOTER_DOWN 4 [2]")
		look(t, b, now+1, parse("uuuu", "1 2 3", "1 2 4"), "WAITING STORE_RESTARTED 4 [], VOTER_DOWN 4 [2]")
	}
	look(t, b, 30, parse("uuuu", "1 2 3", "1 2 4"), "MOVING r1 LEADER 1>2")
}

func TestABalanceWaitsForNewTroubleAndThenPlansAroundIt(t *testing.T) {
	b := balance.New(without(), patience)
	look(t, b, 0, parse("uuud", "1", "1"), "MOVING r1 REPLICA 1>2, STORE_DOWN 4 []")
	look(t, b, 1, parse("udud", "1 1>2", "1"), "WAITING STORE_DOWN 2 []")
	look(t, b, 11, parse("udud", "1 1>2", "1"), "MOVING r1 UNDO 1>2, STORE_DOWN 2 [], STORE_DOWN 4 []")
	look(t, b, 12, parse("udud", "3", "1"), "DONE STORE_DOWN 2 [], STORE_DOWN 4 []")
}

func TestABalanceDoesNotRefillAStoreThatSomebodyIsEmptying(t *testing.T) {
	b := balance.New(&sessionpb.Balance{Keep: true}, patience)
	look(t, b, 0, parse("uu", "1", "1", "2", "2"), "WATCHING")
	halfway := func() balance.Cluster {
		c := parse("uu", "1", "1", "1 -2", "2")
		c.Regions[2].Region.RegionEpoch.ConfVer++
		return c
	}
	look(t, b, 1, halfway(), "WAITING STORE_DRAINED 2 []")
	look(t, b, 100, halfway(), "WATCHING STORE_DRAINED 2 []")
}

func TestABalanceGivesUpOnAStoreThatOnlyTheClientReaches(t *testing.T) {
	cutOff := func() balance.Cluster {
		c := parse("uu", "1 1>2", "1")
		c.Regions[0].Status.Detail.DownPeers = []*raftcmdpb.DownPeer{{Peer: c.Regions[0].Region.Peers[1], DownMicros: 6_000_000}}
		return c
	}
	b := balance.New(without(), patience)
	look(t, b, 0, cutOff(), "WAITING STORE_DOWN 2 []")
	look(t, b, 10, cutOff(), "MOVING r1 UNDO 1>2, STORE_DOWN 2 []")
	look(t, b, 11, parse("uu", "1", "1"), "DONE STORE_DOWN 2 []")
}

func TestABalanceFailsIfARegionDoesNotMove(t *testing.T) {
	b := balance.New(without(1), patience)
	for now := range int64(5) {
		look(t, b, now, parse("uu", "1"), "MOVING r1 REPLICA 1>2")
	}
	look(t, b, 5, parse("uu", "1"), "FAILED STUCK 0 [1] S1 still has a replica of region 1")
}
