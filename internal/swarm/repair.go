package swarm

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/repair"
	"raftplay/core/sim"
	"raftplay/internal/swarm/oracle"
)

const (
	// repairSeedsEvery is how rare this ending is. It needs a replay of its own.
	repairSeedsEvery = 8
	// repairPauseTimeouts is how many of the shortest election timeouts the operator waits before each plan.
	repairPauseTimeouts = 8
	// repairRoundsMax bounds the plans. A region may turn out to be lost only once it has applied its log.
	repairRoundsMax = 24

	repairedName = "range repaired"
)

// checkRepairable loses random stores for good at the end of a run, whatever they were doing, and repairs the cluster as an operator would.
func (t *seedRun) checkRepairable(ctx context.Context, run *sessionpb.Run) error {
	draw := random.New(t.Seed, "lost stores")
	if len(run.GetConfig().GetBugs()) > 0 || !draw.OneIn(repairSeedsEvery) {
		return nil
	}
	player, err := sim.NewPlayer(run)
	if err != nil {
		return err
	}
	w := player.World
	w.Observe()
	if err := playToEnd(ctx, player); err != nil {
		return err
	}
	stopMoves(w)
	actions := []proto.Message{&sessionpb.SetWorkloads{}, &sessionpb.Heal{}}
	survivor := 1 + draw.Below(uint64(w.Stores()))
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		if id != survivor && draw.OneIn(2) {
			actions = append(actions, &sessionpb.CrashStore{StoreId: id})
		}
	}
	for _, action := range actions {
		_, _ = w.Act(sim.NewAction(action)) // A store may be unable to start, and so to crash.
	}
	for _, clause := range t.repairUntilServed(w) {
		t.fail(checkRepair, clause)
	}
	return nil
}

func (t *seedRun) repairUntilServed(w *sim.World) (clauses []string) {
	raft := w.Config().GetRaft()
	pause := func() {
		w.RunUntil(w.Now() + repairPauseTimeouts*int64(raft.GetElectionTicksMin())*raft.GetBaseTickMicros())
	}
	pause()
	for range repairRoundsMax {
		stores := runningStores(w)
		survivors := map[uint64][]*repair.Replica{}
		for id, s := range stores {
			var err error
			if survivors[id], err = s.Replicas(); err != nil {
				return []string{err.Error()}
			}
		}
		if len(survivors) == 0 {
			return nil
		}
		plan, err := repair.NewPlan(survivors)
		before := oracle.BeforeRepair(stores)
		for _, order := range plan.Orders {
			if err := w.Rebuild(order); err != nil && len(order.GetRegions()) > 0 {
				break // The replica has changed, so the next plan differs.
			}
			t.Coverage[repairedName] += uint64(len(order.GetRegions()))
		}
		if harm := before.Harm(runningStores(w)); len(harm) > 0 {
			return harm
		}
		pause()
		if len(runningStores(w)) < len(stores) {
			return []string{"a surviving store has stopped"}
		}
		if clauses = oracle.Unserved(runningStores(w)); len(clauses) == 0 {
			return nil
		} else if err != nil {
			clauses = append(clauses, fmt.Sprint("there is no plan: ", err))
		}
	}
	return clauses
}
