package swarm_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/swarm"
	"raftplay/internal/testing/skip"
)

// bugSeedsMax is by how many seeds every planted bug must have been caught.
const bugSeedsMax = 100

// Nothing that is known to be broken passes for sound. docs/bugs.md says after how many seeds each was caught.
func TestSwarmDetectsEveryPlantedBug(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	for number := range sessionpb.Bug_name {
		bug := sessionpb.Bug(number)
		if bug == sessionpb.Bug_BUG_UNSPECIFIED || sim.IsRuleChange(bug) {
			continue
		}
		t.Run(bug.String(), func(t *testing.T) {
			t.Parallel()
			o := swarm.Options{Seeds: bugSeedsMax, Start: 1, Workers: 1, Bugs: []sessionpb.Bug{bug}}
			tried, by := 0, ""
			_, err := swarm.Run(t.Context(), o, func(r *swarm.Result) bool {
				tried++
				if len(r.Failures) > 0 {
					by = r.Failures[0].String()
				}
				return by == ""
			})
			if err != nil {
				t.Fatal(err)
			}
			if by == "" {
				t.Fatalf("%v not caught in %d seeds", bug, tried)
			}
			t.Logf("%v caught after %d seeds by %s", bug, tried, by)
		})
	}
}

func TestSeedsVaryEachOptimizationByItself(t *testing.T) {
	all := sessionpb.Optimizations()
	oneWithoutOther, sizes := map[[2]sessionpb.Optimization]bool{}, map[int]bool{}
	for seed := range uint64(100) {
		raft := (&swarm.Options{}).Plan(seed).GetConfig().GetRaft()
		sizes[len(raft.GetOptimizations())] = true
		for _, one := range raft.GetOptimizations() {
			for _, other := range slices.DeleteFunc(slices.Clone(all), raft.Uses) {
				oneWithoutOther[[2]sessionpb.Optimization{one, other}] = true
			}
		}
	}
	if len(oneWithoutOther) != len(all)*(len(all)-1) || !sizes[0] || !sizes[len(all)] {
		t.Errorf("%d pairs occur, and these numbers of optimizations: %v", len(oneWithoutOther), sizes)
	}
}

func TestResultsDoNotDependOnTheNumberOfWorkers(t *testing.T) {
	skip.UnderRace(t)
	results := func(workers int) (all []*swarm.Result) {
		o := swarm.Options{Seeds: 6, Start: 11, Workers: workers}
		if _, err := swarm.Run(t.Context(), o, func(r *swarm.Result) bool {
			all = append(all, r)
			return true
		}); err != nil {
			t.Fatal(err)
		}
		return all
	}
	one, three := results(1), results(3)
	for i, r := range one {
		if r.Seed != 11+uint64(i) || fmt.Sprint(*r) != fmt.Sprint(*three[i]) {
			t.Errorf("one worker: %v, three: %v", *r, *three[i])
		}
	}
}

func TestInterruptedSwarmReturnsTheContextsError(t *testing.T) {
	skip.UnderRace(t)
	ctx, stop := context.WithCancel(t.Context())
	tried := 0
	_, err := swarm.Run(ctx, swarm.Options{Seeds: 1000, Start: 1, Workers: 2}, func(*swarm.Result) bool {
		tried++
		stop()
		return true
	})
	if !errors.Is(err, context.Canceled) || tried != 1 {
		t.Errorf("%d runs, then %v", tried, err)
	}
}

func TestShrunkRunIsShortAndStillFails(t *testing.T) {
	skip.UnderRace(t)
	o := swarm.Options{Bugs: []sessionpb.Bug{sessionpb.Bug_BUG_NO_FSYNC}}
	for seed := uint64(1); ; seed++ {
		run := o.Plan(seed)
		failed := swarm.RunOne(t.Context(), run)
		if len(failed.Failures) == 0 {
			continue
		}
		short, tries := swarm.Shrink(t.Context(), run, func(int, int) {})
		t.Logf("seed %d: %d actions become %d in %d tries", seed, len(run.Actions), len(short.Actions), tries)
		if len(short.Actions) > len(run.Actions)/4 {
			t.Errorf("%d of %d actions are left", len(short.Actions), len(run.Actions))
		}
		same := func(f swarm.Failure) bool { return f.Check == failed.Failures[0].Check }
		if !slices.ContainsFunc(swarm.RunOne(t.Context(), short).Failures, same) {
			t.Errorf("the short run does not fail as the long one: %v", failed.Failures[0])
		}
		crash := func(a *sessionpb.Action) bool { return a.GetCrashStore() != nil }
		if !slices.ContainsFunc(short.Actions, crash) {
			t.Errorf("a store that never syncs was found out without a crash: %v", short.Actions)
		}
		return
	}
}

func TestARunWithLiveStoresPassesRepeatsAndDiffers(t *testing.T) {
	skip.UnderRace(t)
	for seed := range uint64(3) {
		live := &swarm.Options{Live: true}
		first, again := swarm.RunOne(t.Context(), live.Plan(seed)), swarm.RunOne(t.Context(), live.Plan(seed))
		run := live.Plan(seed)
		run.Config.Raft.Live = false
		plain := swarm.RunOne(t.Context(), run)
		if len(first.Failures) > 0 || !reflect.DeepEqual(first, again) || first.Events == plain.Events {
			t.Errorf("raftplay sim run --swarm --live --seed %d: %v; %d events, then %d, and %d without --live", seed, first.Failures, first.Events, again.Events, plain.Events)
		}
	}
}

// S3 is not healed, and deposes one leader after the other. When the time is up, the last one has not noticed yet.
func TestAHealedLeaderIsNotBlamedForAStoreThatKeepsCampaigning(t *testing.T) {
	skip.UnderRace(t)
	const seed = 205708
	run := generate.Faults.Run(seed)
	run.Config.Raft.Live = true
	w, err := sim.Play(run)
	if err != nil {
		t.Fatal(err)
	}
	result, unserved, err := swarm.Recover(w, seed)
	if err != nil || len(unserved) > 0 || !strings.Contains(result.GetMessage(), "no leader lasts: S3, which was not healed, keeps campaigning") {
		t.Errorf("seed %d: %q; unserved %q, error %v", seed, result.GetMessage(), unserved, err)
	}
}

// Without faults, splits and compactions, and with sizes that no run reaches, only the outbox makes a difference.
func TestLiveStoresNeedFewerEventsForEachOperation(t *testing.T) {
	skip.UnderRace(t)
	eventsPerOperation := func(live bool) float64 {
		run := (&swarm.Options{Live: live}).Plan(1)
		raft := run.Config.Raft
		raft.Optimizations = nil
		run.Actions, run.NowMicros, raft.RegionBytesMax, raft.LogEntriesMax, raft.SnapshotChunkBytesMax = nil, 5_000_000, 0, 0, 4<<20
		for _, w := range run.Config.Workloads {
			w.Clients, w.ThinkMicros = 4, 10_000
		}
		r := swarm.RunOne(t.Context(), run)
		if len(r.Failures) > 0 || r.Acknowledged == 0 {
			t.Fatalf("%d operations: %v", r.Acknowledged, r.Failures)
		}
		return float64(r.Events) / float64(r.Acknowledged)
	}
	if live, plain := eventsPerOperation(true), eventsPerOperation(false); live > 0.9*plain {
		t.Errorf("%.1f events for each operation, and %.1f without the outbox", live, plain)
	}
}
