package ownraft

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	ownraftpb "raftplay/core/pb/ownraftpb/v1"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
)

var whole = flag.Bool("whole", false, "run whole tests with real processes")

// TestMain lets the test binary run as a node.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "testraft" {
		os.Exit(testraft.Main(os.Args[2:]))
	}
	m.Run()
}

func TestNoTestOverwritesAnother(t *testing.T) {
	parent, now := t.TempDir(), time.Now()
	first, _ := createFolder(parent, now, "seed-0", nil)
	if second, err := createFolder(parent, now, "seed-0", nil); err != nil || second.path != first.path+"-2" {
		t.Errorf("%+v, %v", second, err)
	}
}

func TestTheManualListsEachRule(t *testing.T) {
	manual, _ := os.ReadFile("../../docs/own-raft.md")
	for _, rule := range rules.All {
		if !strings.Contains(string(manual), "| `"+rule.Name+"` |") {
			t.Errorf("docs/own-raft.md lacks the rule %s", rule.Name)
		}
	}
}

// runWholeTest tests the Raft of the tests with the defaults of `raftplay test`, apart from the faults.
func runWholeTest(t *testing.T, faults Faults, raftFlags string) *Report {
	t.Helper()
	program, err := FindBinary(os.Args[0], strings.Fields("testraft "+raftFlags))
	if err != nil {
		t.Fatal(err)
	}
	config := Config{Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Faults: faults, Seed: rand.Uint64N(1_000_000)}
	repeat := fmt.Sprintf("seed %d, testraft %s", config.Seed, raftFlags)
	result, err := Test{Program: program, Config: config, Output: t.TempDir(), Number: 1, Repeat: repeat}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return result.Report
}

func TestATestNeedsNoPageAndNoCallbacksToReportAMistake(t *testing.T) {
	program, err := FindBinary(os.Args[0], strings.Fields("testraft -mistake rewrites-entry"))
	if err != nil {
		t.Fatal(err)
	}
	config := Config{Nodes: []string{"a", "b", "c"}, Latency: 10 * time.Millisecond, Rate: 300}
	result, err := Test{Program: program, Config: config, Output: t.TempDir()}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r := result.Report; r.Violation == nil || r.Lesson.Title != r.Lesson.Name || result.SaveError != nil {
		t.Errorf("%s%s, %v", r.Text(), r.Error, result.SaveError)
	}
}

// recordedFindings tests the Raft of the tests, and returns the findings of the recording.
func recordedFindings(t *testing.T, config Config, raftFlags string) []*ownraftpb.Finding {
	t.Helper()
	program, err := FindBinary(os.Args[0], strings.Fields("testraft "+raftFlags))
	if err != nil {
		t.Fatal(err)
	}
	result, err := Test{Program: program, Config: config, Output: t.TempDir()}.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var recorded ownraftpb.Report
	if err := proto.Unmarshal(result.Recording.Report, &recorded); err != nil {
		t.Fatal(err)
	}
	return recorded.GetDiagnosis().GetFindings()
}

func TestTheRecordingOfATestThatEndsEarlySaysSoInAFinding(t *testing.T) {
	findings := recordedFindings(t, Config{Nodes: []string{"a"}}, "-dialect unknown")
	if len(findings) != 1 || findings[0].Name != "ended-early" || !strings.Contains(findings[0].What, "exit") {
		t.Error(findings)
	}
}

// A single node has no election to lose, so a busy machine cannot turn this test into a stall, whose findings would replace these.
func TestTheRecordingOfATestWithoutMessagesSaysThatItIsIncomplete(t *testing.T) {
	findings := recordedFindings(t, Config{Nodes: []string{"a"}, TimeLimit: 100 * time.Millisecond}, "")
	if len(findings) == 0 || findings[0].Name != "incomplete" || findings[0].What != "The nodes sent each other no messages." {
		t.Error(findings)
	}
}

func dialectName(i int) string { return testraft.Dialects[i%len(testraft.Dialects)].Name }

func TestTheDefaultTestNamesEachMistakeOfRealProcesses(t *testing.T) {
	if !*whole {
		t.Skip("`make own-raft` runs this")
	}
	for i, mistake := range testraft.Mistakes {
		t.Run(string(mistake), func(t *testing.T) {
			t.Parallel()
			faults := DefaultFaults
			if mistake.NeedsHeartbeatReplies() {
				i = 0
			}
			if mistake == testraft.PersistsNothing {
				faults = Partition | Kill
			}
			r := runWholeTest(t, faults, fmt.Sprint("-mistake ", mistake, " -dialect ", dialectName(i)))
			if r.Error != "" || r.Rule == nil || !slices.Contains(mistake.Breaks(), *r.Rule) {
				t.Fatal(r.Text(), r.Error)
			}
			t.Logf("%s after %.1f s", *r.Rule, float64(r.AtMicros)/1e6)
		})
	}
}

func TestTheDefaultTestPassesCorrectProcesses(t *testing.T) {
	if !*whole {
		t.Skip("`make own-raft` runs this")
	}
	for i := range 12 {
		t.Run(fmt.Sprint(i+1), func(t *testing.T) {
			t.Parallel()
			faults, raftFlags := DefaultFaults, fmt.Sprint("-variant ", rand.Uint32(), " -dialect ", dialectName(i))
			if i >= 10 {
				faults, raftFlags = faults|Kill|Pause, raftFlags+" -state ."
			}
			if r := runWholeTest(t, faults, raftFlags); r.Result != Passed || len(r.Warnings) > 0 {
				t.Error(r.Text(), r.Error)
			}
		})
	}
}
