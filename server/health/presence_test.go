package health

import (
	"strings"
	"testing"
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
