package main

import (
	"cmp"
	"fmt"

	"raftplay/core/check"
	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// swarmSeeds is the number of runs in one measurement.
const swarmSeeds = 40

// printSwarm measures the cost of the checks: swarm runs with and without them, and histories of several lengths.
func printSwarm(rounds int) {
	fmt.Printf("\n%-66s %12s\n", "swarm runs and their checks, one core, "+native, "median")
	var alone float64
	for _, kind := range []struct {
		what      string
		observers func(w **sim.World) []sim.Observer
	}{
		{"no observers", func(**sim.World) []sim.Observer { return nil }},
		{"events built, not checked", func(**sim.World) []sim.Observer { return []sim.Observer{discardEvents{}} }},
		{"events checked, history recorded", func(w **sim.World) []sim.Observer {
			return []sim.Observer{check.New(func(v *sessionpb.Violation) { (*w).Report(v) }), history.NewCollector()}
		}},
	} {
		var micros int64
		seconds := medianOf(rounds, func() float64 { return secondsOf(func() { micros = playSwarm(kind.observers) }) })
		alone = cmp.Or(alone, seconds)
		fmt.Printf("%-66s %12.0f %10.2f×\n", kind.what+" (seeds a minute)", swarmSeeds*60/seconds, seconds/alone)
		fmt.Printf("%-66s %12.0f\n", "  simulated seconds a second", float64(micros)/1e6/seconds)
	}
	for _, operations := range []int{100, 1_000, 10_000} {
		clientHistory := recordHistory(operations)
		checkHistory := func() {
			if verdict := history.Check(clientHistory); verdict.GetKind() != sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE {
				failf("a sound history: %s", verdict.GetMessage())
			}
		}
		millis := 1000 * medianOf(rounds, func() float64 { return secondsOf(checkHistory) })
		fmt.Printf("%-66s %12.1f\n", fmt.Sprintf("linearizability of %d operations by 8 clients on 16 keys (ms)", operations), millis)
	}
	fmt.Println("target: 300 checked seeds per minute natively; checks at most double the time without observers")
}

// discardEvents is an observer that does nothing.
type discardEvents struct{}

func (discardEvents) Event(*sessionpb.Event) {}

func playSwarm(observers func(w **sim.World) []sim.Observer) (micros int64) {
	for seed := uint64(1); seed <= swarmSeeds; seed++ {
		var w *sim.World
		player := mustGet(sim.NewPlayer(generate.Faults.Run(seed), observers(&w)...))
		w = player.World
		for mustGet(player.Next()) {
		}
		micros += w.Now()
	}
	return micros
}

// recordHistory returns the history of eight clients of registers, with at least the given number of operations, while
// stores crash and the network loses one message in fifty.
func recordHistory(operations int) *sessionpb.History {
	cfg := sim.DefaultConfig()
	cfg.Network.LossPpm, cfg.Raft.BaseTickMicros = 20_000, 20_000
	cfg.Workloads = []*sessionpb.Workload{{
		Kind: sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS, Clients: 8, Objects: 16,
		ThinkMicros: 50_000, TimeoutMicros: 300_000, AttemptsMax: 2,
	}}
	recorder := history.NewCollector()
	w := mustGet(sim.New(cfg, recorder))
	for second := int64(1); recorder.Len() < operations; second++ {
		store, action := 1+uint64(second/2)%5, &sessionpb.Action{}
		if second%2 == 0 {
			action.Action = &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: store}}
		} else {
			action.Action = &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: store}}
		}
		_, _ = w.Act(action) // it may be up, or down, already
		w.RunUntil(second * 1_000_000)
	}
	return recorder.History(w.Now())
}
