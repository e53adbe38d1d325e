package swarm

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
	"raftplay/internal/swarm/oracle"
)

// restTimeoutsMax is how many of the shortest election timeouts a cluster may take to come to rest.
const restTimeoutsMax = 80

// checkComesToRest ends all faults and clients of a run, and sends no command. It returns a clause for everything
// that the cluster does not finish by itself, which the writes of Recover would hide.
//
// It comes before Recover, and takes the world at the end of the run. If that has faults left for
// Recover to heal, the check leaves it alone and uses a replay.
func checkComesToRest(ctx context.Context, run *sessionpb.Run, end *sim.World) (unfinished []string, err error) {
	if endsHealed(run) {
		return comeToRest(end)
	}
	player, err := sim.NewPlayer(run)
	if err != nil {
		return nil, err
	}
	player.World.Observe() // Without events, it takes half the time.
	if err := playToEnd(ctx, player); err != nil {
		return nil, err
	}
	return comeToRest(player.World)
}

// endsHealed reports whether a run ends with an action that heals all stores.
func endsHealed(run *sessionpb.Run) bool {
	actions := run.GetActions()
	if len(actions) == 0 {
		return false
	}
	last := actions[len(actions)-1]
	return last.GetHeal() != nil && len(last.GetHeal().GetStoreIds()) == 0 && last.GetAtMicros() == run.GetNowMicros()
}

func comeToRest(w *sim.World) (unfinished []string, err error) {
	stopMoves(w)
	for _, action := range []proto.Message{&sessionpb.SetWorkloads{}, &sessionpb.Heal{}} {
		if _, err := w.Act(sim.NewAction(action)); err != nil {
			return nil, err
		}
	}
	raft := w.Config().GetRaft()
	var rest oracle.Rest
	copied := sim.SnapshotProgress{}
	for timeouts := 0; timeouts < restTimeoutsMax; timeouts++ {
		w.RunUntil(w.Now() + int64(raft.GetElectionTicksMin())*raft.GetBaseTickMicros())
		unfinished = append(rest.Unfinished(runningStores(w)), unansweredCommands(w)...)
		if len(unfinished) == 0 {
			break
		}
		if copied.Grows(w) {
			timeouts = 0
		}
	}
	return unfinished, nil
}

// stopMoves ends a balance or a replacement, which would send commands. There may be none.
func stopMoves(w *sim.World) {
	_, _ = w.Act(sim.NewAction(&sessionpb.Balance{Stop: true}))
	for id := range uint64(w.Stores()) {
		_, _ = w.Act(sim.NewAction(&sessionpb.ReplaceStore{StoreId: id + 1}))
	}
}

func runningStores(w *sim.World) map[uint64]*store.Store {
	stores := map[uint64]*store.Store{}
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		if s := w.Store(id); s != nil {
			stores[id] = s
		}
	}
	return stores
}

func unansweredCommands(w *sim.World) (clauses []string) {
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		if w.Unanswered(id) > 0 {
			clauses = append(clauses, fmt.Sprintf("S%d never answers a command", id))
		}
	}
	return clauses
}
