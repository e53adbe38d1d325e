//go:build linux

package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/testing/skip"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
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
	if code := command.ProcessState.ExitCode(); code != cli.ExitUsage || !strings.Contains(string(output), want) {
		t.Errorf("%s: code %d, want %q in %.500q", what, code, want, output)
	}
	clitest.CheckOneSentence(t, what, string(output))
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
	skip.Long(t)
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

// repeater is endless.
type repeater []byte

func (r repeater) Read(p []byte) (int, error) { return copy(p, r), nil }

func TestEndlessInputIsRefusedWithinLimitsOfMemoryAndCPUTime(t *testing.T) {
	// Each read of a pipe's writer takes all of a short block.
	block := func(text string) repeater { return repeater(strings.Repeat(text, max(1, 16_000/len(text)))) }
	zipped := func(text string) string {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		_, _ = io.WriteString(w, text) // never fails
		_ = w.Close()
		return out.String()
	}
	const header = `{"raftplayExport":{"format":1}}` + "\n"
	for _, c := range []struct{ command, start, repeated, want string }{
		{"trace", zipped("\x12"), zipped(strings.Repeat("\x00", 1<<20)), "more than 128 MiB"},
		{"trace", "", "\n", "more than 4 MiB"},
		{"sim run --actions", `{"note":`, "[", "more than 100 levels"},
		{"sim run --actions", `{"note":"`, "a", "more than 4 MiB"},
		{"sim run --actions", `{"actions":[`, "{},", "more than 100000 elements"},
		{importCommand, "", "\x00", "is not a file that `raftplay ctl export` has written"},
		{importCommand, header, "\r\n", "more than 2 MiB of blank lines"},
		{importCommand, zipped(header), zipped(strings.Repeat("[", 1<<20)), "more than 2 MiB in line 2"},
	} {
		command := exec.CommandContext(t.Context(), "sh", "-c", `$LIMIT_MEMORY && ulimit -t 10 && exec "$0" `+c.command+" -", os.Args[0])
		command.Env = append(os.Environ(), "RAFTPLAY_TEST_MAIN=1", "LIMIT_MEMORY="+limitMemory())
		command.Stdin = io.MultiReader(strings.NewReader(c.start), block(c.repeated))
		out, err := command.CombinedOutput()
		if command.ProcessState.ExitCode() != cli.ExitUsage || !strings.Contains(string(out), c.want) {
			t.Errorf("%s with %.20q: %v, %.500s", c.command, c.start+c.repeated, err, out)
		}
	}
}

// limitMemory returns a command of the shell. The race detector maps far more memory than it uses, and gets no limit.
func limitMemory() string {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return "true"
	}
	return "ulimit -d 800000" // KiB
}
