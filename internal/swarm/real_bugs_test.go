package swarm_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/swarm"
	"raftplay/internal/testing/mutation"
	"raftplay/internal/testing/skip"
)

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

// The runs are shrunk finds of the swarm, except for that of wrong-entry-committed, which is a script. `make mutate` checks that each
// fails with its bug. A run depends on its timing, so after a change to the store it may have to be found again: make hunt BUG=name SAVE=1.
func TestTheRunOfARealBugPasses(t *testing.T) {
	skip.UnderRace(t)
	names, err := filepath.Glob("testdata/real-bugs/*.json")
	if err != nil || len(names) == 0 {
		t.Fatalf("no runs: %v", err)
	}
	for _, name := range names {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".json"), func(t *testing.T) {
			if failures := swarm.RunOne(t.Context(), readRun(t, name)).Failures; len(failures) > 0 {
				t.Error(failures[0])
			}
		})
	}
}

func TestTheManualListsEveryRealBug(t *testing.T) {
	t.Chdir("../..")
	text, err := os.ReadFile("docs/bugs.md")
	if err != nil {
		t.Fatal(err)
	}
	bugs, err := mutation.Read(mutation.RealBugs)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range bugs {
		if !strings.Contains(string(text), "| `"+m.Bug+"` |") {
			t.Errorf("docs/bugs.md has no row for %s", m.Bug)
		}
	}
}
