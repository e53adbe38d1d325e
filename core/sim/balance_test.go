package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftplay/core/balance"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// forUnbalanced runs a test on six stores, of which the first have all of six regions.
func forUnbalanced(t *testing.T, members uint32, test func(c *cluster)) {
	forSeeds(t, func(cfg *sessionpb.Config) { cfg.Stores, cfg.Members = 6, members }, func(c *cluster) {
		for _, key := range []string{"b", "d", "f", "h", "k"} {
			c.mustPut(key, key)
			c.mustSplit(key)
		}
		test(c)
		c.mustGet("d", "d")
	})
}

// spread returns the replicas and leaders of each store, as "3/1".
func (c *cluster) spread() string {
	replicas, leaders := map[uint64]int{}, map[uint64]int{}
	for id := uint64(1); c.w.LeaderOf(id) != 0; id++ {
		leaders[c.w.LeaderOf(id)]++
		for _, p := range c.w.Store(c.w.LeaderOf(id)).Region(id).GetPeers() {
			replicas[p.GetStoreId()]++
		}
	}
	var stores []string
	for id := uint64(1); id <= uint64(c.w.Stores()); id++ {
		stores = append(stores, fmt.Sprintf("%d/%d", replicas[id], leaders[id]))
	}
	return strings.Join(stores, " ")
}

func (c *cluster) mustBalance(request *sessionpb.Balance) *sessionpb.BalanceProgress {
	c.t.Helper()
	c.act(sim.NewAction(request))
	c.must("the end of the balance", 120*second, func() bool { return !balance.InProgress(c.w.Balance()) })
	if p := c.w.Balance(); p.GetProblem() != "" || !p.GetEven() {
		c.t.Fatalf("%v: %s", p, c.spread())
	}
	return c.w.Balance()
}

func (c *cluster) wantEach(load string) {
	c.t.Helper()
	if got := c.spread(); !slices.Equal(slices.Compact(strings.Fields(got)), []string{load}) {
		c.t.Fatalf("the stores have %s, not %s each", got, load)
	}
}

func TestABalanceMakesTheMovesOfItsDryRunAndThenNone(t *testing.T) {
	forUnbalanced(t, 3, func(c *cluster) {
		c.pass(second)
		before := c.spread()
		plan := c.mustBalance(&sessionpb.Balance{DryRun: true})
		if c.pass(second); c.spread() != before {
			c.t.Errorf("the dry run has changed %s to %s", before, c.spread())
		}
		if done := c.mustBalance(&sessionpb.Balance{}); int(done.GetMovesDone()) != len(plan.GetMoves()) || done.GetBytesDone() != plan.GetBytesLeft() {
			c.t.Errorf("planned: %v\ndone: %v", plan, done)
		}
		c.wantEach("3/1")
		if again := c.mustBalance(&sessionpb.Balance{}); again.GetMovesTotal() != 0 {
			c.t.Errorf("again: %v", again)
		}
	})
}

func TestABalanceThatIsStoppedAfterEachStepKeepsTheNumberOfVoters(t *testing.T) {
	for _, members := range []uint32{1, 2, 3} {
		forUnbalanced(t, members, func(c *cluster) {
			for range 30 {
				c.act(sim.NewAction(&sessionpb.Balance{}))
				c.pass(second / 8)
				c.act(sim.NewAction(&sessionpb.Balance{Stop: true}))
			}
			c.mustBalance(&sessionpb.Balance{})
			c.wantEach(fmt.Sprintf("%d/1", members))
		})
	}
}

func TestEmptiedStoresAreOnlyRefilledIfTheyAreNamed(t *testing.T) {
	forUnbalanced(t, 3, func(c *cluster) {
		c.act(replace(1, 4))
		c.pass(20 * second)
		c.mustBalance(&sessionpb.Balance{WithoutStoreIds: []uint64{2}})
		if c.mustBalance(&sessionpb.Balance{}); !strings.HasPrefix(c.spread(), "0/0 0/0 ") {
			c.t.Errorf("the stores have %s", c.spread())
		}
		c.mustBalance(&sessionpb.Balance{WithStoreIds: []uint64{1, 2}})
		c.wantEach("3/1")
	})
}

func TestKeepFollowsSplitsAndNewStoresAndCopiesNothingForARestart(t *testing.T) {
	forUnbalanced(t, 3, func(c *cluster) {
		c.act(sim.NewAction(&sessionpb.Balance{Keep: true}))
		c.pass(15 * second)
		c.wantEach("3/1")
		c.mustSplit("m")
		c.act(addStore())
		c.pass(15 * second)
		c.wantEach("3/1")
		c.watch = func() {
			for _, m := range c.w.Balance().GetMoves() {
				if m.GetKind() != sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_LEADER {
					c.t.Fatalf("the restart has caused %v", m)
				}
			}
		}
		c.crash(2)
		c.pass(20 * second)
		c.restart(2)
		c.pass(15 * second)
		c.wantEach("3/1")
	})
}

func TestASplitWaitsForTheJointConfigurationOfAMove(t *testing.T) {
	forUnbalanced(t, 3, func(c *cluster) {
		c.act(sim.NewAction(&sessionpb.Balance{}))
		c.must("a joint configuration", 10*second, func() bool { return c.region(1).GetJoint() })
		split := &raftcmdpb.RaftCommandRequest{Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{
			Split: &raftcmdpb.SplitRequest{SplitKey: []byte("a")}}}}
		if answer := c.wait(c.followKey(split)); reason(answer) != "" {
			c.t.Errorf("the split ends with %v", answer)
		}
		c.mustBalance(&sessionpb.Balance{})
	})
}

func TestABalanceBringsEveryRegionToANumberOfVotersEvenIfItIsStoppedAfterEachStep(t *testing.T) {
	for _, change := range [][2]uint32{{1, 3}, {5, 3}, {3, 1}, {3, 6}} {
		from, to := change[0], change[1]
		forUnbalanced(t, from, func(c *cluster) {
			for range 20 {
				c.act(sim.NewAction(&sessionpb.Balance{Voters: to}))
				c.pass(second / 8)
				c.act(sim.NewAction(&sessionpb.Balance{Stop: true}))
			}
			if done := c.mustBalance(&sessionpb.Balance{Voters: to}); done.GetSingleReplicas() != 0 {
				c.t.Errorf("it warns of what was asked for: %v", done)
			}
			c.wantEach(fmt.Sprintf("%d/1", to))
			if again := c.mustBalance(&sessionpb.Balance{}); again.GetMovesTotal() != 0 || (again.GetSingleReplicas() == 6) != (to == 1) {
				c.t.Errorf("again: %v", again)
			}
		})
	}
}
