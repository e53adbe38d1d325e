package sim

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// The timeout must not end a search on a busy machine.
var patientFind = []string{"sim", "find", "--timeout", "1h"}

func findAsJSON(t *testing.T, args ...string) (result findResult) {
	t.Helper()
	code, stdout, stderr := program.Run(t, append(append(patientFind, "--json"), args...)...)
	if err := json.Unmarshal([]byte(stdout), &result); code != cli.ExitFine || stderr != "" || err != nil {
		t.Fatalf("sim find %v: code %d, %v, stderr %q, stdout\n%s", args, code, err, stderr, stdout)
	}
	return result
}

func TestAFindIsARunThatSimRunRepeats(t *testing.T) {
	file := filepath.Join(t.TempDir(), "run.json")
	const condition = "three stores lead"
	code, stdout, stderr := program.Run(t, append(patientFind, "--paper", "--seed", "7", "--output", file, condition)...)
	listing := regexp.MustCompile(`^( +\d+\.\d{3} s  \w.*\n){2,} +\d+\.\d{3} s  true after event (\d+): three stores lead\nruns tried \d+\nhash (\w+)\n$`)
	found := listing.FindStringSubmatch(stdout)
	if code != cli.ExitFine || stderr != "" || found == nil {
		t.Fatalf("code %d, stderr %q, stdout\n%s", code, stderr, stdout)
	}
	if hash := hashOf(t, "--actions", file); hash != found[3] {
		t.Errorf("the file has the hash %s, not %s", hash, found[3])
	}
	if _, stdout, _ := program.Run(t, "sim", "run", "--actions", file, "--until", condition); !strings.Contains(stdout, "true after event "+found[2]+"\n") {
		t.Errorf("the condition is not met at event %s:\n%s", found[2], stdout)
	}
	if again := findAsJSON(t, "--paper", "--seed", "7", "three", "stores", "lead"); again.Hash != found[3] {
		t.Errorf("the same seed gives another find: %+v", again)
	}
	if further := findAsJSON(t, "--actions", file, "two stores lead"); len(further.Commands) > 0 || further.Hash != found[3] {
		t.Errorf("the search does not begin where the run stands: %+v", further)
	}
}

func TestAFindCanGoToStandardOutput(t *testing.T) {
	code, run, listing := program.Run(t, append(patientFind, "--output", "-", "S2 is down")...)
	_, summary, _ := program.Pipe(t, run, "sim", "run", "--actions", "-")
	if code != cli.ExitFine || !strings.Contains(listing, "S2") || !strings.HasSuffix(listing, hashLine.FindString(summary)+"\n") {
		t.Errorf("code %d, listing\n%s\nsummary\n%s", code, listing, summary)
	}
}

func TestAFindNamesItsViolation(t *testing.T) {
	if found := findAsJSON(t, "--change-rule", "append-clears-the-vote", "a check fails"); !strings.HasPrefix(found.Violation, "one vote per term: ") {
		t.Errorf("%+v", found)
	}
}

func TestNoFindIsANegativeResultThatLeavesTheOutputAlone(t *testing.T) {
	file := clitest.WriteFile(t, "run.json", "earlier")
	code, stdout, stderr := program.Run(t, "sim", "find", "--timeout", "50ms", "--json", "--output", file, "two stores lead in the same term")
	kept, _ := os.ReadFile(file)
	if code != 1 || !strings.Contains(stdout, `"found":false`) || !strings.Contains(stderr, "does not prove") || string(kept) != "earlier" {
		t.Errorf("code %d, stdout %q, stderr %q, file %q", code, stdout, stderr, kept)
	}
}

func TestWhatCannotBeSearchedForIsRefused(t *testing.T) {
	for want, args := range map[string][]string{
		"name a condition":                 {" "},
		`Did you mean "three stores lead"`: {"three stores leed"},
		"there can be no store S10":        {"S10 leads"},
		"there cannot be 10 stores":        {"10 stores are up"},
		"--timeout must be more":           {"--timeout", "0s", "S1 leads"},
		"stores":                           {"--stores", "0", "S1 leads"},
		"there is no bug":                  {"--bug", "nothing", "S1 leads"},
		"--output":                         {"--output", t.TempDir(), "S1 leads"},
	} {
		code, stdout, stderr := program.Run(t, append([]string{"sim", "find"}, args...)...)
		if code != 2 || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%v: code %d, stdout %q, stderr %q", args, code, stdout, stderr)
		}
	}
}
