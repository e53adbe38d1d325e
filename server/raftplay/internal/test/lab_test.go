package test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft"
	"raftplay/internal/ownraft/lab/standin"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

func writeLab(t *testing.T, edits ...string) string {
	dir, err := standin.Write(t.TempDir(), 2024, edits...)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func runLab(t *testing.T, args ...string) (code int, r ownraft.Report, stderr string) {
	t.Helper()
	code, stdout, stderr := clitest.With(Page{}.LabCommand).Run(t, append([]string{"lab", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil {
		t.Fatalf("%q: %v in %s%s", args, err, stdout, stderr)
	}
	return code, r, stderr
}

func TestLabCountsRunsAndKeepsTheirRecordings(t *testing.T) {
	dir, output, temporary := writeLab(t), t.TempDir(), t.TempDir()
	t.Setenv("TMPDIR", temporary)
	for line, want := range map[string]string{
		"--run 3A --count 3 --parallel 4":                      "0 passed, 1 kept: 3/0/0 3/0/0",
		"--run Everything,Votes3B,Idle --count 3 --parallel 1": "1 violation, 1 kept: 1/0/0 1/0/1 0/0/0",
		"--run Everything|Votes3B|Idle --count 2 --keep-going": "1 violation, 4 kept: 2/0/0 2/0/2 0/2/0",
		"--run Idle,Hang --parallel 2":                         "1 failed, 1 kept: 0/1/0 0/0/0",
		"--run 3B --parallel 1 --ignore one-vote-per-term":     "1 failed, 1 kept: 1/0/0 0/1/0",
	} {
		output := filepath.Join(output, fmt.Sprintf("%x", line))
		code, r, stderr := runLab(t, append(strings.Fields(line), dir, "--output", output)...)
		kept, _ := filepath.Glob(filepath.Join(output, "*", "recording.raftplay"))
		got := fmt.Sprintf("%d %s, %d kept:", code, r.Result, len(kept))
		for _, tally := range r.Runs {
			got += fmt.Sprintf(" %d/%d/%d", tally.Passed, tally.Failed, tally.Broken["one-vote-per-term"])
		}
		if left, _ := os.ReadDir(temporary); got != want || !slices.Contains(kept, r.Recording) || len(left) > 0 {
			t.Errorf("%s: got %s, want %s; left %v\n%s", line, got, want, left, stderr)
		}
	}
}

func TestLabReportsAMistakeInATestThatPassesAndOpensIt(t *testing.T) {
	t.Chdir(writeLab(t))
	var shown *sessionpb.Recording
	page := Page{Show: func(_ context.Context, _ *cli.Program, r *sessionpb.Recording) error { shown = r; return nil }}
	code, stdout, _ := clitest.With(page.LabCommand).Run(t, "lab", "--run", "Votes3B", "--open", "--output", t.TempDir())
	for _, want := range []string{"1 passed    0 failed    1 broke one-vote-per-term", "RequestVote (raft.go:", "passed all the same", "raftplay lab --run TestTwoVotes3B"} {
		if code != 1 || !strings.Contains(stdout, want) || !strings.Contains(string(shown.GetReport()), "S1 votes") {
			t.Errorf("exit code %d; no %q in\n%s", code, want, stdout)
		}
	}
}

func TestLabRefusesBadInput(t *testing.T) {
	dir := writeLab(t)
	refuses := func(want string, lines int, args ...string) {
		if code, r, stderr := runLab(t, args...); code != 2 || r.Result != ownraft.Failed || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") > lines {
			t.Errorf("%q: exit code %d, %s", args, code, stderr)
		}
	}
	for line, want := range map[string]string{
		"--run 2A": `no test matches "2A"`, "--run *3A": "regular expression", "-run 3A": "two dashes", "--run 3A 3B": "one folder", "--count 0": "--count must",
		"--parallel 1000": "--parallel must", "--timeout 0": "--timeout must", "--ignore all": `no rule "all"`, "--dialect none": "--dialect",
	} {
		refuses(want, 1, append([]string{dir}, strings.Fields(line)...)...)
	}
	refuses("no Raft lab", 1, t.TempDir())
	refuses("undefined: nothing", 4, writeLab(t, "rf.disk.Last++", "nothing++"))
	t.Setenv("PATH", t.TempDir())
	refuses("no go on the PATH", 1, dir)
}

func TestLabChoosesTestsAsPeopleTypeThem(t *testing.T) {
	for pattern, want := range map[string]int{"": 3, "3A": 1, "3c": 1, "３Ｃ": 1, " 3A, 3B": 2, "3A | 3B": 2, "3[AB]$": 2, "B": 1} {
		o := labOptions{patterns: []string{pattern}}
		if got, err := o.choose([]string{"TestElect3A", "TestAgree3B", "TestUnreliable3C"}); len(got) != want {
			t.Errorf("%q: %v, %v", pattern, got, err)
		}
	}
}

func TestASmallTerminalShowsFailuresAndTheTimeLeft(t *testing.T) {
	lines := append(table([]ownraft.Tally{{Test: "A", Failed: 10}, {Test: "B", Passed: 10}, {Test: "C"}}), progressLine(20, 30, 5*time.Minute))
	if got := fit(lines, 31, 2); !slices.Equal(got, []string{"A    0 passed   10 failed", "20 of 30 runs done, about 5 min"}) {
		t.Errorf("%q", got)
	}
}
