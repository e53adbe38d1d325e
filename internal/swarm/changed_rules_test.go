package swarm_test

import (
	"slices"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/swarm"
	"raftplay/internal/testing/skip"
)

// failedChecks returns the checks that the seeds fail. It stops at the first failure if that is all that is asked for.
func failedChecks(t *testing.T, o swarm.Options, stopAtFirst bool) (checks []string) {
	t.Helper()
	o.Start = 1
	o.Workers = 1
	_, err := swarm.Run(t.Context(), o, func(r *swarm.Result) bool {
		for _, failure := range r.Failures {
			if !slices.Contains(checks, failure.Check) {
				checks = append(checks, failure.Check)
				t.Logf("seed %d: %s", r.Seed, failure)
			}
		}
		return !stopAtFirst || len(checks) == 0
	})
	if err != nil {
		t.Fatal(err)
	}
	return checks
}

func TestSevenChangedRulesFailACheckOfSafety(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	for bug, want := range map[sessionpb.Bug]string{
		sessionpb.Bug_BUG_IGNORE_LOGS_IN_VOTES:   "leader completeness",
		sessionpb.Bug_BUG_PREFER_THE_LONGER_LOG:  "leader completeness",
		sessionpb.Bug_BUG_COMMIT_OLDER_TERMS:     "leader completeness",
		sessionpb.Bug_BUG_IGNORE_PREV_LOG_TERM:   "log matching",
		sessionpb.Bug_BUG_APPEND_CLEARS_THE_VOTE: "one vote per term",
		sessionpb.Bug_BUG_ACCEPT_OLD_REPLIES:     "state machine safety",
		sessionpb.Bug_BUG_RAISE_MATCH_INDEX:      "durable commit",
	} {
		t.Run(bug.String(), func(t *testing.T) {
			t.Parallel()
			if got := failedChecks(t, swarm.Options{Seeds: bugSeedsMax, Bugs: []sessionpb.Bug{bug}}, true); !slices.Contains(got, want) {
				t.Errorf("the first run that fails has %q, want %q", got, want)
			}
		})
	}
}

func TestTheOtherChangedRulesKeepSafety(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	const seeds = 16 // two of each kind of run
	for name, c := range map[string]struct {
		options swarm.Options
		want    []string
	}{
		"demand a newer log": {swarm.Options{Bugs: []sessionpb.Bug{sessionpb.Bug_BUG_DEMAND_A_NEWER_LOG}}, []string{"recovery"}},
		"commit needs all":   {swarm.Options{Bugs: []sessionpb.Bug{sessionpb.Bug_BUG_COMMIT_NEEDS_ALL}}, []string{"recovery"}},
		"corrupt nextIndex":  {swarm.Options{Bugs: []sessionpb.Bug{sessionpb.Bug_BUG_CORRUPT_NEXT_INDEX}}, nil},
		"as in the paper":    {swarm.Options{Paper: true}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.options.Seeds = seeds
			if got := failedChecks(t, c.options, false); !slices.Equal(got, c.want) {
				t.Errorf("the checks %q fail, want %q", got, c.want)
			}
		})
	}
}
