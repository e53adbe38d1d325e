package swarm_test

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/swarm"
	"raftplay/internal/testing/skip"
)

// The swarm checks a short run while it draws it. Its replay must come to the same result.
func TestAShortRunRepeatsFromItsSeed(t *testing.T) {
	skip.UnderRace(t)
	for _, bugs := range [][]sessionpb.Bug{nil, {sessionpb.Bug_BUG_NO_FSYNC}} {
		o := swarm.Options{Short: true, Start: 1, Seeds: 8, Bugs: bugs}
		summary, err := swarm.Run(t.Context(), o, func(drawn *swarm.Result) bool {
			replayed := swarm.RunOne(t.Context(), o.Plan(drawn.Seed))
			isSameRun := proto.Equal(drawn.FailedRun, replayed.FailedRun)
			drawn.FailedRun, replayed.FailedRun = nil, nil
			if !isSameRun || !reflect.DeepEqual(drawn, replayed) {
				t.Errorf("seed %d with %v: %+v, but its replay: %+v", drawn.Seed, bugs, drawn, replayed)
			}
			return true
		})
		if err != nil || (summary.Failed > 0) != (bugs != nil) {
			t.Errorf("with %v, %d runs fail; error %v", bugs, summary.Failed, err)
		}
	}
}

func TestMostSeedsAreShortRunsUnlessTheOptionsHaveNone(t *testing.T) {
	for name, c := range map[string]struct {
		options swarm.Options
		seed    uint64
		isShort bool
	}{
		"a first seed":   {swarm.Options{}, 39, false},
		"a later seed":   {swarm.Options{}, 40, true},
		"the next block": {swarm.Options{}, 2_001, false},
		"short":          {swarm.Options{Short: true}, 1, true},
		"long":           {swarm.Options{Long: true}, 40, false},
		"unsafe":         {swarm.Options{Unsafe: true}, 40, false},
		"balance":        {swarm.Options{Balance: true}, 40, false},
	} {
		if got := c.options.Plan(c.seed).GetConfig().GetRaft().GetLimits() != nil; got != c.isShort {
			t.Errorf("%s: the run is short: %v", name, got)
		}
	}
}

// S1 is needed for the new region of a split, but cannot reach S2, which leads the old one.
func TestAStoreIsNotBlamedForASplitThatABrokenLinkKeepsFromIt(t *testing.T) {
	run := readRun(t, "testdata/split-behind-broken-link.json")
	w, err := sim.Play(run)
	if err != nil {
		t.Fatal(err)
	}
	result, unserved, err := swarm.Recover(w, run.GetConfig().GetSeed())
	if err != nil || result.GetRecovers() || len(unserved) > 0 {
		t.Errorf("with S2: %s; without it: %q; error %v", result.GetMessage(), unserved, err)
	}
}
