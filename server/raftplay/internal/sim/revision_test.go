package sim

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/core"
	"raftplay/internal/generate"
	"raftplay/server/raftplay/internal/cli"
)

func TestTheRevisionThatThisProgramPlaysPassesAndChangesNothing(t *testing.T) {
	want := hashOf(t, "--for", "3s")
	for _, name := range []string{" Latest", fmt.Sprint(core.Revision), "0.4", "0.5"} {
		if got := hashOf(t, "--for", "3s", "--revision", name); got != want {
			t.Errorf("--revision %s: the hash is %s, want %s", name, got, want)
		}
	}
}

func TestAnyOtherRevisionMakesAScriptFail(t *testing.T) {
	for _, command := range [][]string{{"run"}, {"swarm"}, {"find", "a store leads"}} {
		for revision, want := range map[string]string{
			"0": "plays only revision", "0.3": "plays only revision", "99999999999": "plays only revision", "new": "must be latest or a number",
		} {
			code, stdout, stderr := program.Run(t, append(append([]string{"sim"}, command...), "--revision", revision)...)
			if code != 2 || stdout != "" || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 {
				t.Errorf("%q --revision %s: code %d, %q", command, revision, code, stderr)
			}
		}
	}
}

func TestARunOfAnotherRevisionIsMigratedByEachCommand(t *testing.T) {
	for _, revision := range []uint32{core.Revision - 1, core.Revision + 1} {
		run := generate.Busy.Run(1)
		run.Config.Revision = revision
		for _, command := range [][]string{{"run"}, {"run", "--recover"}, {"find", "a store leads"}} {
			code, stdout, stderr := program.Run(t, append(append([]string{"sim"}, command...), "--json", "--actions", writeRun(t, run))...)
			inJSON := fmt.Sprintf(`"migration":{"fromRevision":%d,`, revision)
			if code != cli.ExitFine || strings.Count(stderr, "may go differently") != 1 || !strings.Contains(stdout, inJSON) {
				t.Errorf("%q, revision %d: code %d, %s%s", command, revision, code, stdout, stderr)
			}
		}
	}
}

func TestALaterRunWithAnUnknownActionIsRefusedWithOneSentence(t *testing.T) {
	name := filepath.Join(t.TempDir(), "run.json")
	if err := os.WriteFile(name, []byte(`{"actions": [{"mergeRegions": {}}], "config": {"revision": "99"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, stderr := program.Run(t, "sim", "run", "--actions", name)
	if code != 2 || !strings.Contains(stderr, "needs a newer raftplay: it has revision 99") || strings.Count(stderr, "\n") != 1 {
		t.Errorf("code %d, %q", code, stderr)
	}
}
