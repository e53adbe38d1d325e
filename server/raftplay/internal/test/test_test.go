package test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/pflag"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft"
	"raftplay/internal/testing/skip"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
	"raftplay/server/raftplay/internal/runs"
)

// testRaft is the file of a Raft with planted mistakes, once buildTestRaft has returned.
var testRaft string

var buildTestRaft = sync.OnceValues(func() ([]byte, error) {
	const source = "../../../../internal/ownraft/testraft"
	_, _ = os.ReadDir(source) // Go then knows that a cached result depends on these files.
	return exec.Command("go", "build", "-ldflags=-s -w", "-o", testRaft, source+"/main").CombinedOutput()
})

func TestMain(m *testing.M) {
	folder, err := os.MkdirTemp("", "testraft")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(folder)
	testRaft = filepath.Join(folder, "testraft.exe")
	// These tests mostly wait for their nodes' timers.
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	m.Run()
}

var program = clitest.With(Page{}.Command)

// runJSON fails the test unless the output is one object.
func runJSON(t *testing.T, args ...string) (code int, r ownraft.Report, stderr string) {
	t.Helper()
	code, stdout, stderr := program.Run(t, append([]string{"test", "--output", t.TempDir()}, args...)...)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || !strings.Contains(stdout, `"rule":`) {
		t.Fatalf("%q: %v in %s%s", args, err, stdout, stderr)
	}
	return code, r, stderr
}

// raft returns the arguments that test the Raft of the tests.
func raft(t *testing.T, flags, own string) []string {
	t.Helper()
	if out, err := buildTestRaft(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return slices.Concat(strings.Fields(flags), []string{"--bin", testRaft, "--"}, strings.Fields(own))
}

func TestMaelstromsFlagsMeanTheSame(t *testing.T) {
	five := []string{"n1", "n2", "n3", "n4", "n5"}
	for line, want := range map[string]ownraft.Config{
		"": {Nodes: five, Faults: ownraft.DefaultFaults},
		"-w lin-kv --bin raft an-argument --node-count 3 --concurrency 4n --rate 30 --time-limit 60 --nemesis partition": {
			Nodes: []string{"n0", "n1", "n2"}, Concurrency: 12, Rate: 30, TimeLimit: time.Minute, Faults: ownraft.Partition,
		},
		"--nodes a,b --rate 0 --latency 25 --latency-dist exponential --nemesis-interval 0.5 --nemesis kill,loss --log-stderr --key-count 3": {
			Nodes: []string{"a", "b"}, NoClients: true, Latency: 25 * time.Millisecond, Distribution: ownraft.Exponential,
			FaultInterval: time.Second / 2, Faults: ownraft.Kill | ownraft.Loss,
		},
		"--time-limit 2min --latency 1s --concurrency 10 --rate 0.5 --nemesis None": {Nodes: five, TimeLimit: 2 * time.Minute, Latency: time.Second, Concurrency: 10, Rate: 0.5},
	} {
		var o options
		o.define(pflag.NewFlagSet("test", pflag.PanicOnError))
		_ = o.flags.Parse(strings.Fields(line + " --seed 0"))
		if got, err := o.config(); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", line, got, err)
		}
	}
}

func TestBadInputGetsOneSentenceAndOneObject(t *testing.T) {
	file := clitest.WriteFile(t, "dialect.yaml", "\ufeff# mine\r\nballots:\r\n")
	for line, want := range map[string]string{
		"": "name the program", "./none": "./none was not found", "sh --verbose": "put -- before", "sh -w echo": "lin-kv only",
		"sh --node-count 0": "1 to 25", "sh --node-count x": "whole number", "sh --nodes 3": "--node-count 3", "sh --nodes a,a": `cannot have "a"`,
		"sh --rate NaN": "--rate must", "sh --concurrency 0n": "1 to 1000", "sh --time-limit 0": "--time-limit must", "sh --latency -1": "--latency",
		"sh --nemesis clock": `no fault "clock"`, "sh --nemesis none,kill": "both", "sh --test-count 0": "at least 1", "--skeleton rust": "python or go",
		"--nemesis loss, clock sh": `no fault "clock"`, "--json --nemesis loss delay -- sh": `"delay" is neither`,
		"sh --dialect " + file: "line 2", "sh --dialect none": "--dialect", "sh --output " + file: "another folder",
	} {
		code, r, stderr := runJSON(t, strings.Fields(line+" --json")...)
		if clitest.CheckOneSentence(t, line, stderr); code != cli.ExitUsage || r.Result != ownraft.Failed || r.Rule != nil || !strings.Contains(r.Error, want) {
			t.Errorf("%s: code %d, %+v", line, code, r)
		}
	}
}

func TestAShellReadsTheRepeatedCommandAsItWasGiven(t *testing.T) {
	args := []string{"sh", "-c", `printf '\033[2Jbroken\n' >&2`, "", "it's $HOME *", "~"}
	code, r, stderr := runJSON(t, append(strings.Fields("--json --seed 7 --test-count 3 --nodes a --nemesis kill,loss --"), args...)...)
	if code != cli.ExitUsage || stderr != "raftplay: a exited with code 0 before the test was over\nIts last lines on stderr:\n  | \\x1b[2Jbroken\n" {
		t.Errorf("code %d, %s", code, stderr)
	}
	words, err := exec.Command("sh", "-c", "printf '%s|' "+r.Repeat).Output()
	want := fmt.Sprintf("raftplay|test|--seed|7|--nemesis|kill,loss|--nodes|a|--output|%s|--|%s|", filepath.Dir(filepath.Dir(r.Recording)), strings.Join(args, "|"))
	if err != nil || string(words) != want {
		t.Errorf("%s is read as %s: %v", r.Repeat, words, err)
	}
}

func TestACorrectRaftPassesAndItsFilesCanBeRead(t *testing.T) {
	t.Parallel()
	const flags = "--json --node-count 3 --time-limit 0.5 --nemesis none --seed 7"
	code, r, stderr := runJSON(t, raft(t, flags+" --test-count 2", "")...)
	if code != cli.ExitFine || r.Rule != nil || r.Tests != 2 || r.Seed != 8 || r.Served == 0 {
		t.Fatalf("code %d, %s%s", code, r.Text(), stderr)
	}
	if _, _, err := runs.ReadTrace(r.Recording, nil); err != nil {
		t.Error(err)
	}
	code, r, stderr = runJSON(t, raft(t, flags+" --log-stderr --log-net-send --dialect "+r.DialectFile, "")...)
	if code != cli.ExitFine || !strings.Contains(stderr, "| follower in term") || !strings.Contains(stderr, ` send {"src"`) {
		t.Errorf("code %d, %s", code, stderr)
	}
}

func TestAMistakeIsReportedAndShown(t *testing.T) {
	t.Parallel()
	var shown *sessionpb.Recording
	page := Page{Show: func(_ context.Context, _ *cli.Program, r *sessionpb.Recording) error { shown = r; return nil }}
	code, stdout, stderr := clitest.With(page.Command).Run(t, raft(t, "test --open --node-count 3 --nemesis none --latency 10 --rate 300 --output "+t.TempDir(), "-mistake rewrites-entry")...)
	if code != cli.ExitFailed || !strings.Contains(stdout, "broke the rule log-matching") || !strings.Contains(stdout, `{"src":"n`) || shown == nil {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}

func TestTheSkeletonsServeAloneButNotTogether(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for _, language := range []string{"python", "go"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			if language == "python" {
				skip.WithoutTool(t, "python3")
			}
			_, text, _ := program.Run(t, "test", "--skeleton", language)
			file := clitest.WriteFile(t, "raft."+language[:2], text)
			command := []string{"python3", file}
			if language == "go" {
				command = []string{file + ".exe"}
				if out, err := exec.Command("go", "build", "-o", command[0], file).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}
			if code, r, stderr := runJSON(t, append(strings.Fields("--json --node-count 1 --time-limit 0.3 --rate 500 --"), command...)...); code != cli.ExitFine || r.Served == 0 {
				t.Errorf("alone: code %d, %s%s", code, r.Text(), stderr)
			}
			if code, r, stderr := runJSON(t, append(strings.Fields("--json --node-count 2 --"), command...)...); code != cli.ExitFailed || *r.Rule != "linearizability" {
				t.Errorf("together: code %d, %s%s", code, r.Text(), stderr)
			}
			code, r, stderr := runJSON(t, append(strings.Fields("--json --node-count 2 --rate 0 --time-limit 0.1 --"), command...)...)
			if code != cli.ExitFine || r.Reached != "none" || len(r.Findings) != 1 || r.Findings[0].Name != "no-rpcs" {
				t.Errorf("without clients: code %d, %s%s", code, r.Text(), stderr)
			}
			code, r, stderr = runJSON(t, append(strings.Fields("--json --node-count 2 --nemesis none --time-limit 0.3 --ignore Linearizability --"), command...)...)
			if code != cli.ExitFine || slices.Contains(r.Checked, "linearizability") || !strings.Contains(r.Repeat, "--ignore") {
				t.Errorf("ignored: code %d, %s%s", code, r.Text(), stderr)
			}
		})
	}
}
