package swarm

import (
	"flag"
	"testing"

	"raftplay/internal/testing/skip"
)

var (
	votersStart = flag.Uint64("voters-start", 1, "the first seed of the balances with a number of voters")
	votersSeeds = flag.Uint64("voters-seeds", 6, "how many of their seeds to run")
)

func TestBalancesToANumberOfVotersSurviveFaults(t *testing.T) {
	skip.UnderRace(t)
	for seed := *votersStart; seed < *votersStart+*votersSeeds; seed++ {
		run := (&Options{Balance: true}).Plan(seed)
		for i, action := range run.GetActions() {
			if request := action.GetBalance(); request != nil {
				request.Voters = []uint32{3, 1, 3, 5, 2, 0}[(seed+uint64(i))%6]
			}
		}
		if failures := RunOne(t.Context(), run).Failures; len(failures) > 0 {
			t.Errorf("%v\nreplay: go test ./internal/swarm -run %s -voters-start %d -voters-seeds 1", failures, t.Name(), seed)
		}
	}
}
