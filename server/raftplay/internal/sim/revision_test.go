package sim

import (
	"fmt"
	"os"
	"path/filepath"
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
