package export_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/export"
	"raftplay/internal/generate"
)

func TestJepsenProcessesHaveOneOperationAtATime(t *testing.T) {
	line := regexp.MustCompile(`^\{:type :(\w+), :f :([\w-]+), :value (.*), :time (\d+), :process (:?\w+), :index (\d+)\}$`)
	for name, s := range map[string]export.Selection{"everything": {}, "a part": {FromMicros: 10_000_000, ToMicros: 20_000_000}} {
		text, err := exportRun(t, generate.Faults.Run(3), "jepsen", s)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		count, busy := map[string]int{}, map[string]bool{}
		for text := range strings.Lines(text) {
			m := line.FindStringSubmatch(strings.TrimSuffix(text, "\n"))
			if m == nil {
				t.Fatalf("%s: %s", name, text)
			}
			kind, process := m[1], m[5]
			count[kind]++
			if process == ":nemesis" {
				continue
			}
			if busy[process] != (kind != "invoke") {
				t.Fatalf("%s: process %s is busy: %v, but has %s", name, process, busy[process], text)
			}
			// A process never does anything after an operation with an unknown outcome.
			busy[process] = kind == "invoke" || kind == "info"
		}
		if count["ok"] < 20 || count["invoke"] < count["ok"]+count["fail"] {
			t.Errorf("%s: %v", name, count)
		}
	}
}

func TestPorcupinePageShowsClientsAndLeaders(t *testing.T) {
	text, err := exportRun(t, failover(), "porcupine", export.Selection{})
	for _, want := range []string{
		`put city Kyoto → ok`, `put city Oslo → ?`, `get city → Oslo`, `"Tag":"S2","Start"`, `"Description":"leader, term 1"`, `"Description":"down"`,
	} {
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("error %v, %q is missing", err, want)
		}
	}
	run := failover()
	run.Config.Workloads = []*sessionpb.Workload{{
		Kind: sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS, Clients: 20, Objects: 3, ThinkMicros: 1_000, TimeoutMicros: 1_000_000, AttemptsMax: 3}}
	if _, err := exportRun(t, run, "porcupine", export.Selection{}); !errors.Is(err, history.ErrPageTooLarge) {
		t.Errorf("error %v for a history with too many operations", err)
	}
}
