package bench

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/latency"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

func TestBenchPrintsATableOrLinesOfJSON(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{})
	endpoints := strings.Join(cluster.Endpoints(), ",")
	code, stdout, stderr := program.Run(t, "bench", "--endpoints", endpoints, "--clients", "1,16", "--for", "1ns")
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	if code != cli.ExitFine || stderr != "" || len(lines) != 3 ||
		strings.Join(strings.Fields(lines[0]), " ") != "op clients per second p50 p99 errors" ||
		!regexp.MustCompile(`^put 16 \d+ [1-9]\S*s [1-9]\S*s 0$`).MatchString(strings.Join(strings.Fields(lines[2]), " ")) {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	wrote := len(cluster.Data(cluster.Leader(1), 1))
	if wrote == 0 {
		t.Error("nothing was written")
	}
	for reads, op := range map[string]string{"100": "get", "50": "mixed"} {
		code, stdout, stderr = program.Run(t, "bench", "--endpoints", endpoints, "--clients", "4", "--for", "20ms", "--reads", reads, "--json")
		var line resultLine
		if err := json.Unmarshal([]byte(stdout), &line); err != nil || code != cli.ExitFine || line.System != "raftplay" || line.Op != op ||
			line.Clients != 4 || line.P50Micros == 0 || line.P99Micros < line.P50Micros || line.Errors != 0 {
			t.Errorf("%s reads: code %d, %v, %s%s", reads, code, err, stdout, stderr)
		}
	}
}

func TestBenchCountsTheAnsweredCommandsPerSecond(t *testing.T) {
	measured := &result{latencies: latency.New(resolution), errors: 4, took: 2 * time.Second}
	for range 10 {
		measured.latencies.Add(1000)
	}
	if line := (&bench{}).line(1, measured); line.PerSecond != 5 || line.Errors != 4 {
		t.Errorf("%+v", line)
	}
}

func TestBenchCountsFailedCommands(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	cluster := clienttest.Start(t, clienttest.Options{})
	code, _, stderr := program.Run(t, "bench", "--endpoints", cluster.Address(1), "--clients", "2", "--for", "1ns", "--value-bytes", "1048576")
	if code != cli.ExitFine {
		t.Errorf("values as large as they may be: code %d, %s", code, stderr)
	}
	for id := uint64(1); id <= 3; id++ {
		cluster.Cut(id, true)
	}
	cluster.Eventually("nobody leads", func() bool { return cluster.Leader(1) == 0 })
	code, stdout, stderr := program.Run(t, strings.Fields("bench --endpoints "+cluster.Address(1)+" --timeout 5s")...)
	if code != cli.ExitFailed || strings.Contains(stdout, "put") || !strings.Contains(stderr, "gave up after") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	for _, c := range []struct{ args, want string }{
		{"--clients 0", "--clients must be 1 to 1000"},
		{"--for 0s", "--for must be"},
		{"--value-bytes -1", "--value-bytes must be"},
		{"--reads 101", "--reads must be 0 to 100"},
	} {
		code, _, stderr := program.Run(t, append([]string{"bench"}, strings.Fields(c.args)...)...)
		if code != cli.ExitUsage || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: code %d, %s", c.args, code, stderr)
		}
	}
}
