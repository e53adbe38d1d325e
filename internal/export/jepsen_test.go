package export_test

import (
	"cmp"
	"maps"
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/export"
)

const ednAtom = `(nil|:absent|\d+|"(?:[^"\\]|\\.)*"|\[[\d ]*\])`

var (
	ednStep      = regexp.MustCompile(`\[(:\w+) ` + ednAtom + ` ` + ednAtom + `\]`)
	ednOperation = regexp.MustCompile(`^\{:type :(\w+), :f :txn, :value \[((?:` + ednStep.String() + ` ?)*)\], .*:process (\d+), :index \d+\}\n$`)
)

// ednCall is an invocation with its completion. Each step is its text, verb, key and value.
type ednCall struct {
	outcome    string
	steps      [][]string
	start, end int64
}

func parseCalls(t *testing.T, text string) (calls []*ednCall) {
	t.Helper()
	running, at := map[string]*ednCall{}, int64(0)
	for line := range strings.Lines(text) {
		if at++; strings.Contains(line, ":process :nemesis") {
			continue
		}
		m := ednOperation.FindStringSubmatch(line)
		if m == nil {
			t.Fatalf("this is no transaction: %s", line)
		}
		kind, steps, process := m[1], ednStep.FindAllStringSubmatch(m[2], -1), m[len(m)-1]
		c := running[process]
		if (c == nil) != (kind == "invoke") {
			t.Fatalf("the process has %v before %s", c, line)
		}
		switch kind {
		case "invoke":
			running[process] = &ednCall{"info", steps, at, math.MaxInt64}
			calls = append(calls, running[process])
		case "ok", "fail":
			c.outcome, c.steps, c.end = kind, steps, at
			delete(running, process)
		}
	}
	return calls
}

// isLinearizable checks calls against registers that begin as nil. A call with an unknown outcome may have no effect. If nilIsUnknown,
// as in Knossos, a read of nil says nothing.
func isLinearizable(calls []*ednCall, nilIsUnknown bool) bool {
	type registers = map[string]string
	var operations []porcupine.Operation
	for _, c := range calls {
		if c.outcome != "fail" {
			operations = append(operations, porcupine.Operation{Input: c, Call: c.start, Return: c.end})
		}
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init:  func() any { return registers{} },
		Equal: func(a, b any) bool { return maps.Equal(a.(registers), b.(registers)) },
		Step: func(before, input, _ any) (bool, any) {
			c, state := input.(*ednCall), maps.Clone(before.(registers))
			for _, s := range c.steps {
				switch verb, key, value := s[1], s[2], s[3]; {
				case verb == ":w" || verb == ":write":
					state[key] = value
				case value == "nil" && (nilIsUnknown || c.outcome != "ok"):
				case value != cmp.Or(state[key], "nil"):
					return c.outcome != "ok", before
				}
			}
			return true, state
		},
	}, operations)
}

// checkRules checks what each tool requires of its input, and reports whether it can be in order.
func checkRules(t *testing.T, format, text string) bool {
	t.Helper()
	calls, written := parseCalls(t, text), map[string]bool{}
	for _, c := range calls {
		for _, s := range c.steps {
			verb, key, value := s[1], s[2], s[3]
			switch {
			case format == "knossos" && (verb != ":read" && verb != ":write" || value == "nil" && c.outcome == "ok"):
				t.Fatalf("Knossos refuses or ignores %s", s[0])
			case format == "elle" && (verb != ":r" && verb != ":w" || key[0] != '"' || verb == ":w" && (value == "nil" || written[key+value])):
				t.Fatalf("Elle refuses %s", s[0])
			}
			written[key+value] = written[key+value] || verb == ":w"
		}
	}
	return isLinearizable(calls, format == "knossos")
}

func remove(key string) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte(key)}}}
}

func TestElleAndKnossosAcceptCorrectHistories(t *testing.T) {
	var all strings.Builder
	for seed := range uint64(8) {
		run := failover()
		run.Config.Seed = seed
		run.Config.Workloads = []*sessionpb.Workload{{
			Kind:    []sessionpb.WorkloadKind{sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS, sessionpb.WorkloadKind_WORKLOAD_KIND_BANK}[seed%4/3],
			Clients: 3, Objects: 2, ThinkMicros: 20_000, TimeoutMicros: 1_000_000, AttemptsMax: 2,
		}}
		run.Actions = append(run.Actions, at(6_010, command(put("\xff", "\xfe"), get("\xff"), remove("\xff"), get("\xff"), put("\xff", "\xfe"))))
		for _, format := range []string{"elle", "knossos"} {
			for _, s := range []export.Selection{{}, {FromMicros: 2_900_000, ToMicros: 3_100_000}} {
				text, err := exportRun(t, run, format, s)
				if err != nil || !checkRules(t, format, text) {
					t.Fatalf("seed %d, %s, %v: the export is not linearizable: %v", seed, format, s, err)
				}
				all.WriteString(text)
			}
		}
	}
	for _, want := range []string{":type :fail", ":type :info, :f :txn", `:command "delete`} {
		if !strings.Contains(all.String(), want) {
			t.Errorf("no history has %s", want)
		}
	}
}

func TestReadsOfRepeatedValuesAndDeletesHaveTheirWritesInElle(t *testing.T) {
	run := failover()
	run.Actions = nil
	for i, r := range []*raftcmdpb.Request{get("k"), put("k", "a"), get("k"), remove("k"), get("k"), put("k", "a"), get("k"), remove("k"), get("k")} {
		run.Actions = append(run.Actions, at(2_500+int64(i)*300, command(r)))
	}
	text, err := exportRun(t, run, "elle", export.Selection{})
	got := ""
	for _, c := range parseCalls(t, text) {
		got += c.steps[0][1] + c.steps[0][3] + " "
	}
	if got != ":rnil :w1 :r1 :w2 :r2 :w3 :r3 :w4 :r4 " {
		t.Errorf("the steps are %s: %v", got, err)
	}
}

func TestAStaleReadOfAMissingKeyIsStillWrongInElleAndKnossos(t *testing.T) {
	run := failover()
	run.Config.Bugs = []sessionpb.Bug{sessionpb.Bug_BUG_STALE_READ}
	run.Config.Raft.CheckQuorum, run.Config.Raft.LeaseReads = false, false
	run.NowMicros, run.Actions = 9_000_000, []*sessionpb.Action{
		at(2_500, command(put("other", "key"))),
		at(3_000, &sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: []*sessionpb.PartitionGroup{{StoreIds: []uint64{2}}, {StoreIds: []uint64{1, 3}}}}),
		at(7_000, &sessionpb.Propose{StoreId: 1, Request: command(put("city", "Oslo"))}), // One of these two leads.
		at(7_000, &sessionpb.Propose{StoreId: 3, Request: command(put("city", "Oslo"))}),
		at(8_000, &sessionpb.Propose{StoreId: 2, Request: command(get("city"))}),
	}
	for _, format := range []string{"elle", "knossos"} {
		if text, err := exportRun(t, run, format, export.Selection{}); err != nil || checkRules(t, format, text) {
			t.Errorf("%s hides the stale read: %v\n%s", format, err, text)
		}
	}
}
