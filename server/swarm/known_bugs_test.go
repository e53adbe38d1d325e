package swarm_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/knownbug"
	"raftplay/internal/skip"
	"raftplay/server/swarm"
)

// withoutRun are the bugs for which no run is saved. They have direct tests in core/store.
var withoutRun = []knownbug.Bug{
	knownbug.HalvesBlockEachOther,
	knownbug.TombstoneKnowsNoEntry,
	knownbug.SuccessorRefused,
	knownbug.SnapshotStarved,
	knownbug.LearnerKeepsTerm,
	knownbug.AppendsMultiply,
	knownbug.LearnerLeftBehind,
	knownbug.StalePeerAsksTooFew,
}

func readRun(t *testing.T, name string) *sessionpb.Run {
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	run := &sessionpb.Run{}
	if err := protojson.Unmarshal(text, run); err != nil {
		t.Fatal(err)
	}
	return run
}

// The runs are shrunk finds of the swarm, except for that of wrong-entry-committed, which is a script.
// A run depends on its timing, so a change to the store may keep it from reaching its bug.
func TestEachKnownBugFailsItsRunAndTodaysStorePassesIt(t *testing.T) {
	skip.UnderRace(t)
	for _, bug := range knownbug.All() {
		if slices.Contains(withoutRun, bug) {
			continue
		}
		t.Run(string(bug), func(t *testing.T) {
			run := readRun(t, filepath.Join("testdata", "known-bugs", string(bug)+".json"))
			if failures := swarm.RunOne(t.Context(), run).Failures; len(failures) > 0 {
				t.Errorf("today's store fails: %v", failures)
			}
			failures := swarm.RunOne(knownbug.With(t.Context(), bug), run).Failures
			if len(failures) == 0 {
				t.Fatalf("the run no longer shows the bug; find another with: make hunt BUG=%s SAVE=1", bug)
			}
			t.Logf("%d actions, %s", len(run.GetActions()), failures[0])
		})
	}
}

func TestTheManualListsEveryKnownBug(t *testing.T) {
	text, err := os.ReadFile("../../docs/bugs.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, bug := range knownbug.All() {
		if !strings.Contains(string(text), "| `"+string(bug)+"` |") {
			t.Errorf("docs/bugs.md has no row for %s", bug)
		}
	}
}
