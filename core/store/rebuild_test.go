package store

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/repair"
)

func (c *cluster) planRepair() (repair.Plan, error) {
	survivors := map[uint64][]*repair.Replica{}
	for id, s := range c.stores {
		if s != nil {
			replicas, err := s.Replicas()
			must(c.t, err)
			survivors[id] = replicas
		}
	}
	return repair.NewPlan(survivors)
}

// lose ends some stores for good, and lets the others notice.
func (c *cluster) lose(ids ...uint64) {
	for _, id := range ids {
		c.stores[id] = nil
	}
	c.inFlight, c.allowsRefusals = nil, true
	c.heal()
	c.pass(80)
}

func (c *cluster) carryOut(order *raftserverpb.RebuildOrder) error {
	id, err := order.GetReplica().GetStoreId(), errors.New("the order has no answer")
	c.stores[id].Rebuild(order, func(result error) { err = result })
	c.handleReady(id)
	return err
}

func orderText(order *raftserverpb.RebuildOrder) string {
	var text strings.Builder
	fmt.Fprintf(&text, "S%d", order.GetReplica().GetStoreId())
	for _, r := range order.GetRegions() {
		fmt.Fprintf(&text, " [%s,%s)", r.GetStartKey(), r.GetEndKey())
	}
	return text.String()
}

// repairAll carries out a plan, crashes all stores, and describes the orders.
func (c *cluster) repairAll() string {
	c.t.Helper()
	plan, err := c.planRepair()
	must(c.t, err)
	var orders []string
	for _, order := range plan.Orders {
		must(c.t, c.carryOut(order))
		c.restart(order.GetReplica().GetStoreId())
		orders = append(orders, orderText(order))
	}
	c.pass(80)
	if again, err := c.planRepair(); err != nil || len(again.Orders) > 0 {
		c.t.Fatalf("the next plan is %v, %v", again, err)
	}
	return strings.Join(orders, "; ")
}

func TestARepairKeepsTheLongestLogAndTheSessions(t *testing.T) {
	c := newRegions(t, 5)
	wantDone(t, c.write(10, 1, "a"))
	// S5 alone of the survivors gets the next write, and never learns that it is committed.
	c.drop = func(m Message) bool { return m.ToStore == 4 || m.ToStore == 5 && len(m.Raft.GetEntries()) == 0 }
	wantDone(t, c.write(10, 2, "a"))
	c.lose(1, 2, 3)
	wantEqual(t, "orders", c.repairAll(), "S5 [,); S4")
	wantEqual(t, "data", c.data(5), "a=10.2@3 ")
	wantRepeated(t, c.call(5, withSequence(routedByKey(put("a", "again")), 10, 2)))

	c.changeMember(1, addLearner, 4)
	c.pass(10)
	wantEqual(t, "the data of the new member", c.data(4), "a=10.2@3 ")
}

func TestARepairLeavesTheKeysOfAHealthyRegionThatTheSurvivorHasMissed(t *testing.T) {
	c := newRegions(t, 3)
	c.allowsRefusals = true
	for _, key := range []string{"a", "m", "z"} {
		c.mustCall(routedByKey(put(key, "old")))
	}
	c.pass(5)
	c.cutOff(3)
	middle := wantDone(t, c.admin(1, splitAt("h"))).GetSplit().GetRight().GetId()
	wantDone(t, c.admin(middle, splitAt("t")))
	c.changeMember(middle, remove, 3)
	c.moveRegion(middle, 4, 1, 2)
	wantDone(t, c.call(4, routedByKey(put("m", "new"))))
	before := c.stores[4].Region(middle)

	c.lose(1, 2)
	wantEqual(t, "orders", c.repairAll(), "S3 [,h) [t,)")
	wantEqual(t, "the healthy region", c.stores[4].Region(middle), before)
	wantEqual(t, "values", c.read(3, "a")+" "+c.read(4, "m")+" "+c.read(3, "z"), "old new old")
	if _, found, _ := c.engines[3].Get(dataKey([]byte("m"))); found {
		t.Error("S3 still has a key of the healthy region")
	}
}

func TestARepairAppliesEntriesAsTheLostLeaderDid(t *testing.T) {
	c := newRegions(t, 3)
	c.pass(5)
	// S3 gets all entries, and no commit index.
	c.drop = func(m Message) bool {
		if m.ToStore == 3 && m.Raft != nil && m.Raft.GetType() != raftpb.MsgAppResp {
			m.Raft.Commit = new(uint64(1))
		}
		return m.ToStore == 3 && m.RegionID != 1
	}
	c.mustCall(routedByKey(put("z", "before the split")))
	c.addStore(4)
	c.changeMember(1, addLearner, 4)
	c.startAdmin(1, splitAt("m"))
	wantFailure(t, c.call(1, routedByKey(put("b", "outdated by the split"))), "stale_epoch", notApplied)
	c.mustCall(routedByKey(put("a", "after the split")))
	c.lose(1, 2, 4)
	wantEqual(t, "orders", c.repairAll(), "S3 [,)")
	wantEqual(t, "values", c.read(3, "a")+", "+c.read(3, "b")+", "+c.read(3, "z"), "after the split, , before the split")
}

func TestARepairContinuesFromALearnerOrFromNothing(t *testing.T) {
	c := newRegions(t, 1)
	c.mustCall(routedByKey(put("a", "1")))
	wantDone(t, c.admin(1, splitAt("m")))
	c.addStore(2)
	c.changeMember(1, addLearner, 2)
	c.pass(10)
	c.lose(1)
	wantEqual(t, "orders", c.repairAll(), "S2 [m,); S2 [,m)")
	wantEqual(t, "a", c.read(2, "a"), "1")
	wantDone(t, c.call(2, routedByKey(put("z", "2"))))
}

func TestNothingIsRepairedWhileAMajoritySurvives(t *testing.T) {
	c := newRegions(t, 3)
	c.lose(1)
	wantEqual(t, "orders", c.repairAll(), "")
}

func TestAnOrderForAReplicaThatHasChangedIsRefused(t *testing.T) {
	c := newRegions(t, 3)
	s1, s2 := c.stores[1], c.stores[2]
	c.lose(1, 2)
	plan, err := c.planRepair()
	must(t, err)
	c.stores[1], c.stores[2] = s1, s2
	c.pass(80)
	wantDone(t, c.call(c.leader(1), routedByKey(put("a", "1"))))
	wantEqual(t, "error", fmt.Sprint(c.carryOut(plan.Orders[0])), "the replica of region 1 on S3 has changed since the plan was made")
	wantEqual(t, "members", len(c.stores[3].Region(1).GetPeers()), 3)
}

func TestAnInterruptedRepairKeepsTheReplicasThatItStillNeeds(t *testing.T) {
	c := newRegions(t, 5)
	c.allowsRefusals = true
	c.mustCall(routedByKey(put("a", "left")))
	c.mustCall(routedByKey(put("z", "right")))
	c.pass(5)
	// S4 keeps only the left half. S5 misses the split, and so has the only other copy of the right half.
	c.cutOff(5)
	right := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
	c.pass(5)
	c.changeMember(right, remove, 4)
	c.pass(5)
	c.lose(1, 2, 3)
	plan, err := c.planRepair()
	must(t, err)
	must(t, c.carryOut(plan.Orders[0]))
	c.pass(200)
	c.repairAll()
	wantEqual(t, "values", c.read(4, "a")+" "+c.read(5, "z"), "left right")
}

func TestARepairRefusesTheRetriesOfKeysThatItsLogHasSplitOff(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(10, 1, "a"))
	wantDone(t, c.write(20, 1, "z"))
	c.tick(10)
	c.hideCommits(3)
	wantDone(t, c.admin(1, splitAt("m")))
	c.tick(3 * testSessionTicks)
	c.lose(1, 2)
	wantEqual(t, "orders", c.repairAll(), "S3 [,)")
	wantFailure(t, c.call(3, withSequence(routedByKey(put("z", "again")), 20, 1)), "client_forgotten", mayApply)
}
