package main

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"time"

	"raftplay/server/client/clienttest"
	"raftplay/server/latency"
)

func TestBenchPrintsATableOrLinesOfJSON(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{})
	endpoints := strings.Join(cluster.Endpoints(), ",")
	code, stdout, stderr := runProgram(t, "bench", "--endpoints", endpoints, "--clients", "1,16", "--for", "1ns")
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	if code != exitFine || stderr != "" || len(lines) != 3 ||
		strings.Join(strings.Fields(lines[0]), " ") != "op clients per second p50 p99 errors" ||
		!regexp.MustCompile(`^put 16 \d+ [1-9]\S*s [1-9]\S*s 0$`).MatchString(strings.Join(strings.Fields(lines[2]), " ")) {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	wrote := len(cluster.Data(cluster.Leader(1), 1))
	if wrote == 0 {
		t.Error("nothing was written")
	}
	for reads, op := range map[string]string{"100": "get", "50": "mixed"} {
		code, stdout, stderr = runProgram(t, "bench", "--endpoints", endpoints, "--clients", "4", "--for", "20ms", "--reads", reads, "--json")
		var line benchLine
		if err := json.Unmarshal([]byte(stdout), &line); err != nil || code != exitFine || line.System != "raftplay" || line.Op != op ||
			line.Clients != 4 || line.P50Micros == 0 || line.P99Micros < line.P50Micros || line.Errors != 0 {
			t.Errorf("%s reads: code %d, %v, %s%s", reads, code, err, stdout, stderr)
		}
	}
}

func TestBenchCountsTheAnsweredCommandsPerSecond(t *testing.T) {
	result := &benchResult{latencies: latency.New(benchResolution), errors: 4, took: 2 * time.Second}
	for range 10 {
		result.latencies.Add(1000)
	}
	if line := (&bench{}).line(1, result); line.PerSecond != 5 || line.Errors != 4 {
		t.Errorf("%+v", line)
	}
}

func TestBenchCountsFailedCommands(t *testing.T) {
	t.Parallel()
	cluster := clienttest.Start(t, clienttest.Options{})
	code, _, stderr := runProgram(t, "bench", "--endpoints", cluster.Address(1), "--clients", "2", "--for", "1ns", "--value-bytes", "1048576")
	if code != exitFine {
		t.Errorf("values as large as they may be: code %d, %s", code, stderr)
	}
	for id := uint64(1); id <= 3; id++ {
		cluster.Cut(id, true)
	}
	cluster.Eventually("nobody leads", func() bool { return cluster.Leader(1) == 0 })
	code, stdout, stderr := runProgram(t, strings.Fields("bench --endpoints "+cluster.Address(1)+inVain)...)
	if code != exitFailed || strings.Contains(stdout, "put") || !strings.Contains(stderr, "gave up after") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	for _, c := range []struct{ args, want string }{
		{"--clients 0", "--clients must be 1 to 1000"},
		{"--for 0s", "--for must be"},
		{"--value-bytes -1", "--value-bytes must be"},
		{"--reads 101", "--reads must be 0 to 100"},
	} {
		code, _, stderr := runProgram(t, append([]string{"bench"}, strings.Fields(c.args)...)...)
		if code != exitUsage || !strings.Contains(stderr, c.want) {
			t.Errorf("%s: code %d, %s", c.args, code, stderr)
		}
	}
}
