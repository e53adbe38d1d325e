package swarm_test

import (
	"testing"

	"raftplay/internal/swarm"
	"raftplay/internal/testing/skip"
)

// wantCovered plays seeds until they have reached some situations. All of them must pass.
func wantCovered(t *testing.T, seedOf func(i uint64) uint64, names ...string) {
	t.Helper()
	const runsMax = 200
	counts := map[string]uint64{}
	for i := uint64(0); len(counts) < len(names); i++ {
		if i == runsMax {
			t.Fatalf("of %q, only these have occurred: %v", names, counts)
		}
		r := swarm.RunOne(t.Context(), (&swarm.Options{}).Plan(seedOf(i)))
		if len(r.Failures) > 0 {
			t.Fatalf("raftplay sim swarm --start %d --seeds 1: %v", r.Seed, r.Failures)
		}
		for _, name := range names {
			if r.Coverage[name] > 0 {
				counts[name] += r.Coverage[name]
			}
		}
	}
}

func TestTheSwarmExpiresSessionsAndTakesWildIDs(t *testing.T) {
	skip.UnderRace(t)
	wantCovered(t, func(i uint64) uint64 { return 100*i + 99 }, "client forgotten", "client id too high", "region split", "operation tried again")
}

func TestTheSwarmRepairsLostRegions(t *testing.T) {
	skip.UnderRace(t)
	wantCovered(t, func(i uint64) uint64 { return 100 + i }, "range repaired")
}
