package node

import (
	"testing"

	"raftplay/core/store"
	"raftplay/internal/testing/skip"
)

// knownBugs has the check that must find each bug, and the change of a plan that plants it.
var knownBugs = map[string]struct {
	check string
	plant func(*plan)
}{
	"no sync":                 {"durability", func(p *plan) { p.skipsSyncs = true }},
	"forgotten vote":          {"one vote per term", plant(store.BugForgetVote)},
	"half a snapshot":         {"snapshot integrity", plant(store.BugSnapshotAppliedHalf)},
	"retry applied again":     {checkHistory, plant(store.BugRetryAppliedAgain)},
	"scan of half a snapshot": {checkRanges, plant(store.BugSnapshotAppliedHalf)},
}

func plant(bug store.Bugs) func(*plan) { return func(p *plan) { p.store.Bugs = bug } }

// searchSeedsMax is so far above what any bug needs that scheduling cannot decide the result.
const searchSeedsMax = 1_000

func TestTheSwarmFindsKnownBugs(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	for name, bug := range knownBugs {
		t.Run(name, func(t *testing.T) {
			for seed := uint64(1); seed <= searchSeedsMax; seed++ {
				p := drawPlan(seed)
				bug.plant(&p)
				if failure := runPlan(t, p).failures[bug.check]; failure != "" {
					t.Logf("seed %d: %s", seed, failure)
					return
				}
			}
			t.Errorf("the check %q has found nothing in %d seeds", bug.check, searchSeedsMax)
		})
	}
}
