package sim

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
)

func TestASwarmPrintsHowManyRunsPassed(t *testing.T) {
	code, stdout, stderr := program.Run(t, "sim", "swarm", "--seeds", "3", "--start", "40")
	if code != cli.ExitFine || stderr != "" || !strings.HasSuffix(stdout, "\n3 passed, 0 failed\n") {
		t.Errorf("code %d, stderr %q, stdout\n%s", code, stderr, stdout)
	}
	again, one, _ := program.Run(t, "sim", "swarm", "--seeds", "3", "--start", "40", "--workers", "1")
	if again != cli.ExitFine || one != stdout {
		t.Errorf("with one worker: code %d\n%s\nwith one for each core:\n%s", again, one, stdout)
	}
}

var failedLine = regexp.MustCompile(`(?m)^seed (\d+) failed: (.*); replay: raftplay (sim run --swarm --seed \d+ --bug no-fsync)$`)

func TestAFailedRunIsPrintedWithTheCommandThatReplaysIt(t *testing.T) {
	code, stdout, stderr := program.Run(t, "sim", "swarm", "--seeds", "2", "--start", "3", "--bug", "no-fsync")
	found := failedLine.FindStringSubmatch(stdout)
	if code != cli.ExitFailed || found == nil || !strings.Contains(stderr, "of 2 runs failed") {
		t.Fatalf("code %d, stderr %q, stdout\n%s", code, stderr, stdout)
	}
	if !regexp.MustCompile(`\n[01] passed, [12] failed\n$`).MatchString(stdout) {
		t.Errorf("no count at the end of\n%s", stdout)
	}
	code, stdout, _ = program.Run(t, strings.Fields(found[3])...)
	if code != cli.ExitFailed {
		t.Errorf("%s: code %d\n%s", found[3], code, stdout)
	}
}

func TestSwarmJSONHasOneObjectPerLine(t *testing.T) {
	_, stdout, _ := program.Run(t, "sim", "swarm", "--seeds", "2", "--start", "3", "--bug", "no-fsync", "--coverage", "--json")
	lines := strings.Split(strings.TrimSuffix(stdout, "\n"), "\n")
	var failed swarmLine
	if err := json.Unmarshal([]byte(lines[0]), &failed); err != nil || failed.Seed == 0 || len(failed.Failures) == 0 || failed.Replay == "" {
		t.Errorf("%v: %s", err, lines[0])
	}
	var s swarmSummary
	last := lines[len(lines)-1]
	if err := json.Unmarshal([]byte(last), &s); err != nil || s.Passed+s.Failed != 2 || s.Failed != len(lines)-1 || len(s.Coverage) < 50 || s.Events == 0 {
		t.Errorf("%v: %s", err, last)
	}
}

func TestAMinimizedRunStillFails(t *testing.T) {
	folder := t.TempDir()
	if _, stdout, _ := program.Run(t, "sim", "swarm", "--seeds", "1", "--start", "1", "--bug", "send-before-sync", "--minimize", "--out", folder); !strings.Contains(stdout, "short: raftplay sim run --recover --actions ") {
		t.Fatal(stdout)
	}
	name := filepath.Join(folder, "raftplay-seed-1.json")
	if _, err := os.Stat(name); err != nil {
		t.Fatal(err)
	}
	if code, stdout, _ := program.Run(t, "sim", "run", "--recover", "--actions", name); code != cli.ExitFailed {
		t.Errorf("code %d\n%s", code, stdout)
	}
}

func TestInvalidSwarmOptionsAreReportedInOneSentence(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"--seeds 0", "--seeds must be 1 to"},
		{"--seeds -1", "invalid argument"},
		{"--start 18446744073709551615", "is too large for"},
		{"--workers -2", "--workers must be"},
		{"--bug nonsense", "there is no bug"},
		{"--short --balance", "--short cannot be combined"},
		{"extra", "unknown command"},
	} {
		code, stdout, stderr := program.Run(t, append([]string{"sim", "swarm"}, strings.Fields(c.args)...)...)
		if code != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, c.want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: code %d, stdout %q, stderr %q", c.args, code, stdout, stderr)
		}
	}
}

func TestAChangedRuleIsNamedInAnySpellingAndReplayed(t *testing.T) {
	code, stdout, _ := program.Run(t, "sim", "swarm", "--seeds", "1", "--paper", "--change-rule", " Raise matchIndex")
	const replay = "sim run --swarm --seed 1 --paper --change-rule raise-match-index"
	if code != cli.ExitFailed || !strings.Contains(stdout, "failed: durable commit") || !strings.Contains(stdout, "replay: raftplay "+replay+"\n") {
		t.Errorf("code %d\n%s", code, stdout)
	}
	if code, stdout, _ = program.Run(t, strings.Fields(replay)...); code != cli.ExitFailed || !strings.Contains(stdout, "durable commit") {
		t.Errorf("%s: code %d\n%s", replay, code, stdout)
	}
	code, _, stderr := program.Run(t, "sim", "run", "--change-rule", "longest")
	if code != cli.ExitUsage || !strings.Contains(stderr, `no rule change "longest": choose from accept-old-replies, `) {
		t.Errorf("code %d, stderr %q", code, stderr)
	}
}

func TestAShortRunWithAPlantedBugIsReplayedWithTheSameFailure(t *testing.T) {
	_, stdout, _ := program.Run(t, "sim", "swarm", "--short", "--seeds", "8", "--bug", "no-fsync", "--json")
	var failed swarmLine
	if err := json.NewDecoder(strings.NewReader(stdout)).Decode(&failed); err != nil || len(failed.Failures) == 0 {
		t.Fatalf("%v: %s", err, stdout)
	}
	_, message, _ := strings.Cut(failed.Failures[0], ": ")
	code, stdout, _ := program.Run(t, strings.Fields(failed.Replay)[1:]...)
	if code != cli.ExitFailed || !strings.Contains(stdout, message) {
		t.Errorf("%s: code %d, and no %q in\n%s", failed.Replay, code, message, stdout)
	}
}
