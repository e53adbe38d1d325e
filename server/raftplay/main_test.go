package main

import (
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/generate"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// TestMain lets the test binary run as raftplay, so that tests can send signals to a separate process.
func TestMain(m *testing.M) {
	if os.Getenv("RAFTPLAY_TEST_MAIN") == "1" {
		os.Exit(untilSignal(clitest.OnePage))
	}
	// `raftplay serve` leaves its endpoints and its data there.
	cache, err := os.MkdirTemp("", "cache")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(cache)
	os.Setenv("XDG_CACHE_HOME", cache)
	os.Setenv("XDG_STATE_HOME", cache)
	m.Run()
}

func TestWrongUsageIsReportedInOneSentence(t *testing.T) {
	for _, args := range [][]string{
		{"nothing"}, {"--nothing"}, {"serve", "there"}, {"serve", "--listen"}, {"serve", "--port", "1"}, {"sim", "walk"},
	} {
		what := strings.Join(args, " ")
		code, stdout, stderr := runProgram(t, args...)
		if code != cli.ExitUsage || stdout != "" {
			t.Errorf("%s: code %d, stdout %q", what, code, stdout)
		}
		clitest.CheckOneSentence(t, what, stderr)
	}
}

func TestHelpVersionAndCompletion(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"", "Available Commands"}, {"--help", "Examples"}, {"serve --help", "--listen"}, {"sim", "Usage"},
		{"--help", "-v, --version  "}, {"ctl put --help", "-h, --help  "}, {"completion bash --help", "--no-descriptions  "},
		{"--version", "raftplay " + core.Version + "\ncommit unknown\n"}, {"completion bash", "bash completion"}, {"completion fish", "fish completion"},
	} {
		code, stdout, stderr := runProgram(t, strings.Fields(c.args)...)
		if code != cli.ExitFine || !strings.Contains(stdout, c.want) || stderr != "" {
			t.Errorf("raftplay %s: code %d, no %q in\n%s%s", c.args, code, c.want, stdout, stderr)
		}
	}
}

func TestAFileOfAnotherKindIsToldWhichCommandReadsIt(t *testing.T) {
	run, recording, sampleBackup := writeRun(t, generate.Busy.Run(1)), "testdata/version-0.1.0/recording.raftplay", "../internal/backup/testdata/format-1.gz"
	const isRun, isRecording, isBackup = "is an exported run, which `raftplay sim run --actions`",
		"is a recording of a live cluster, which `raftplay trace` reads", "is a backup of a cluster's keys, which `raftplay ctl import` reads"
	for _, c := range []struct{ command, file, want string }{
		{"sim run --actions", recording, isRecording}, {"sim run --actions", sampleBackup, isBackup}, {"trace", sampleBackup, isBackup},
		{importCommand, run, isRun}, {importCommand, recording, isRecording},
	} {
		code, _, stderr := runProgram(t, append(strings.Fields(c.command), c.file)...)
		if code != cli.ExitUsage || !strings.Contains(stderr, c.want) || !strings.Contains(stderr, c.file) {
			t.Errorf("%s %s: code %d, %s", c.command, c.file, code, stderr)
		}
		clitest.CheckOneSentence(t, c.command, stderr)
	}
}

// importCommand names no cluster that exists: a file is checked first.
const importCommand = "ctl import --endpoints 127.0.0.1:1"

// writeRun writes a run to a file, like the page's export.
func writeRun(t *testing.T, run *sessionpb.Run) string {
	return clitest.WriteFile(t, "run.json", protojson.Format(run))
}

func TestTheHelpOfCommandsHasExamples(t *testing.T) {
	for _, args := range []string{"ctl", "ctl put --help", "ctl peer", "ctl peer add-learner --help", "bench --help"} {
		code, stdout, _ := runProgram(t, strings.Fields(args)...)
		if code != cli.ExitFine || !strings.Contains(stdout, "Examples:") || !strings.Contains(stdout, "  raftplay "+strings.Fields(args)[0]) {
			t.Errorf("%s: code %d, no examples in\n%s", args, code, stdout)
		}
	}
}
