package health

import (
	"strings"
	"testing"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestAStoreThatIsMissedIsDownOnlyWithEvidence(t *testing.T) {
	const electing = "enough of its voters run"
	for name, c := range map[string]struct {
		observed    Store
		one, quorum string
	}{
		"it answers":              {Store{Answers: true}, "S3 runs, but", electing},
		"it refuses":              {Store{}, "S3 is down, so", "2 of 3 voters are down (S2, S3)"},
		"it refuses only us":      {Store{Reached: true}, "S3 runs, but", electing},
		"it is silent":            {Store{TimedOut: true}, "S3 does not answer, so", "2 of 3 voters do not answer (S2, S3)"},
		"there is no route to it": {Store{Unreachable: true}, "S3 does not answer, so", "2 of 3 voters do not answer (S2, S3)"},
	} {
		stores := storesExcept(3)
		var missed []uint64
		for i, want := range []string{c.one, c.quorum} {
			c.observed.ID = uint64(3 - i)
			stores[2-i], missed = c.observed, append(missed, c.observed.ID)
			got := Check(stores, []Region{regionOn(1, "", "", 1, 2, 3).down(missed...)}).Summary
			if !strings.Contains(got, want) {
				t.Errorf("%s: %q, want %q", name, got, want)
			}
		}
	}
}

func TestAConnectionInEitherDirectionShowsThatAStoreRuns(t *testing.T) {
	for _, facts := range []*rpcpb.StoreFacts{{ReachedStores: []uint64{2}}, {HeardStores: []uint64{2}}} {
		stores := []Store{{ID: 1, Answers: true, Facts: facts}}
		if !IsReached(2, stores) || IsReached(3, stores) {
			t.Errorf("only S2 should count as reached with %v", facts)
		}
	}
}

func TestADeadStoreIsNamedEvenIfTheOthersCouldElectALeader(t *testing.T) {
	leaderless := regionOn(1, "", "", 1, 2, 3).down(3)
	leaderless.HasLeader = false
	problems := Check(storesExcept(3, 3), []Region{leaderless}).Problems
	if len(problems) != 2 || !strings.HasPrefix(problems[1].Text, "S3 is down") {
		t.Errorf("the problems are %v", problems)
	}
}
