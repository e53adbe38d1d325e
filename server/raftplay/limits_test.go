//go:build linux

package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// cappedProcess returns a process of the program that has 1 GiB for its data, and is killed if it never ends.
func cappedProcess(t *testing.T, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), hangLimit)
	t.Cleanup(cancel)
	command := exec.CommandContext(ctx, "sh", append([]string{"-c", `ulimit -d 1048576 && exec "$0" "$@"`, os.Args[0]}, args...)...)
	command.Env = append(os.Environ(), "RAFTPLAY_TEST_MAIN=1", "GOMAXPROCS=2")
	return command
}

func wantRefusalOfProcess(t *testing.T, command *exec.Cmd, want string) {
	t.Helper()
	output, _ := command.CombinedOutput()
	what := strings.Join(command.Args[4:], " ")
	if code := command.ProcessState.ExitCode(); code != exitUsage || !strings.Contains(string(output), want) {
		t.Errorf("%s: code %d, want %q in %.500q", what, code, want, output)
	}
	checkOneSentence(t, what, string(output))
}

func TestRunsThatAskForTooMuchAreRefused(t *testing.T) {
	for want, run := range map[string]*sessionpb.Run{
		"at most 1,000 hours":         {Config: sim.DefaultConfig(), NowMicros: (8760 * time.Hour).Microseconds(), ByTime: true},
		"at most 2,000,000,000 steps": {Config: sim.DefaultConfig(), Steps: 1e15},
	} {
		file := writeRun(t, run)
		wantRefusalOfProcess(t, cappedProcess(t, "sim", "run", "--actions", file), want)
		wantRefusalOfProcess(t, cappedProcess(t, "trace", file), want)
	}
}

func TestARunThatOutgrowsItsMemoryEnds(t *testing.T) {
	cfg := sim.DefaultConfig()
	cfg.Filters = []*sessionpb.Filter{{Action: sessionpb.FilterAction_FILTER_ACTION_HOLD}}
	command := cappedProcess(t, "sim", "run", "--actions", writeRun(t, &sessionpb.Run{Config: cfg, NowMicros: sessionpb.RunMicrosMax, ByTime: true}))
	command.Env = append(command.Env, "GOMEMLIMIT=8MiB")
	wantRefusalOfProcess(t, command, "more than 8 MiB of memory")
}

func TestALongRunEndsAtAnInterrupt(t *testing.T) {
	command := cappedProcess(t, "sim", "run", "--for", "1000h", "--events")
	var stderr bytes.Buffer
	command.Stderr = &stderr
	events, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err == nil {
		_, err = events.Read(make([]byte, 1))
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = command.Process.Signal(os.Interrupt)
	_, _ = io.Copy(io.Discard, events)
	if _ = command.Wait(); !strings.Contains(stderr.String(), "interrupted after") {
		t.Errorf("%v: %s", command.ProcessState, &stderr)
	}
}

// endlessLog repeats its bytes.
type endlessLog struct {
	bytes []byte
	at    int
}

func (e *endlessLog) Read(p []byte) (int, error) {
	n := copy(p, e.bytes[e.at:])
	e.at = (e.at + n) % len(e.bytes)
	return n, nil
}

func TestEndlessLogsAreRefused(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(bytes.Repeat([]byte("\n"), 1<<20))
	_ = w.Close()
	election := "raft2026/12/17 16:58:42 INFO: 238d4100ce51272a became leader at term 2" + strings.Repeat(" ", 30_000) + "\n"
	for want, repeated := range map[string][]byte{
		"without a line of etcd for more than the limit of 256 MiB": make([]byte, 1<<16),
		"8 million lines":                     packed.Bytes(),
		"take more than the limit of 256 MiB": []byte(election),
	} {
		command := cappedProcess(t, "explain", "-")
		command.Stdin = &endlessLog{bytes: repeated}
		wantRefusalOfProcess(t, command, want)
	}
}
