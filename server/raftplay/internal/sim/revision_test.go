package sim

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftplay/core"
	"raftplay/server/raftplay/internal/cli"
)

func TestRunsThatMeetABugOf02FailUnlessTheyUseTheLatestRevision(t *testing.T) {
	for name, want := range map[string]string{
		"tombstone": "replica retention", "chunk": "snapshot integrity", "two-voters": "did not recover",
	} {
		args := []string{"sim", "run", "--recover", "--actions", "../../../../core/session/testdata/corrected-bugs/" + name + ".json"}
		code, stdout, stderr := program.Run(t, args...)
		if code != 1 || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 || !strings.Contains(stdout, "--revision latest") {
			t.Errorf("%s: code %d, %q, want %q\n%s", name, code, stderr, want, stdout)
		}
		if code, _, stderr := program.Run(t, append(args, "--revision", "latest")...); code != cli.ExitFine {
			t.Errorf("%s with the latest revision: code %d, %s", name, code, stderr)
		}
	}
}

func TestARevisionIsChosenByNameOrNumber(t *testing.T) {
	hash := func(revision string) string { return hashOf(t, "--for", "3s", "--revision", revision) }
	latest, old := hashOf(t, "--for", "3s"), hash("0")
	if latest == old || hash(" Latest") != latest || hash(fmt.Sprint(core.LatestRevision)) != latest || hash("0.2") != old {
		t.Errorf("the hashes of the names differ from %s and %s", latest, old)
	}
}

// lessonRevision.test.ts gives lessons the same cases.
func TestTheVersionOfEachReleaseNamesItsRevision(t *testing.T) {
	files, err := filepath.Glob("../../testdata/version-*/run.result")
	if err != nil || len(files) == 0 {
		t.Fatalf("no baselines: %v", err)
	}
	for _, file := range files {
		version := regexp.MustCompile(`\d+\.\d+`).FindString(file)
		if version == "0.1" {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var released struct{ Revision uint32 }
		if err := json.Unmarshal(text, &released); err != nil {
			t.Fatal(err)
		}
		if got, err := parseRevision(version); err != nil || *got != released.Revision {
			t.Errorf("%s does not name revision %d: %v", version, released.Revision, err)
		}
	}
}

func TestTheSummaryNamesTheVersionOfEachOlderRevision(t *testing.T) {
	for revision := range core.LatestRevision {
		_, stdout, _ := program.Run(t, "sim", "run", "--for", "1ms", "--revision", fmt.Sprint(revision))
		if want := "that of version " + releasedVersions[revision]; !strings.Contains(stdout, want) {
			t.Errorf("revision %d: %s, want %q", revision, stdout, want)
		}
	}
}

func TestARevisionFromTheFutureIsRefusedWithOneSentence(t *testing.T) {
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "run.json")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for _, args := range [][]string{
		{"run", "--revision", "99"},
		{"swarm", "--revision", "99"},
		{"run", "--actions", file(`{"config": {"revision": 99}}`)},
		{"run", "--actions", file(`{"config": {"revision": 99}}`), "--revision", "latest"},
		{"run", "--actions", file(`{"actions": [{"mergeRegions": {}}], "config": {"revision": "99"}}`)},
	} {
		code, _, stderr := program.Run(t, append([]string{"sim"}, args...)...)
		if code != 2 || !strings.Contains(stderr, "revision 99 of the simulation needs a newer raftplay") || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%q: code %d, %q", args, code, stderr)
		}
	}
}
