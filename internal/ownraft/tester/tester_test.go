package tester

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

// byHand begins a test of two nodes whose lines the caller writes.
func byHand(t *testing.T) (*Test, *testraft.Cluster) {
	c := testraft.NewCluster(2, 0, testraft.Options{}, dialectOf(0))
	test := New(Config{Nodes: nodeNames(2)}, c)
	t.Cleanup(func() { test.Finish() })
	if _, err := test.Advance(0); err != nil {
		t.Fatal(err)
	}
	return test, c
}

func eventsOf(r *Result, kind trace.EventKind) []trace.Event {
	return slices.DeleteFunc(slices.Clone(r.Trace.Events), func(e trace.Event) bool { return e.Kind != kind })
}

func TestALineThatBreaksTheProtocolIsNamed(t *testing.T) {
	for line, want := range map[string]string{
		`starting up`:                                        "not JSON",
		`2026/01/01 starting up`:                             "not JSON",
		`{"src":"n0","dest":"n1","body":{}`:                  "not JSON",
		`{"src":"n0","dest":"n1","body":{}} ok`:              "not JSON",
		strings.Repeat("[", 8<<20):                           "not JSON",
		`17`:                                                 "not a message",
		`{"type":"init_ok"}`:                                 "not a message",
		`{"src":"n0","dest":"n2","body":{}}`:                 `to "n2", which is neither`,
		`{"src":"n0","dest":"c0","body":{"type":"init_ok"}}`: "in_reply_to",
	} {
		test, _ := byHand(t)
		if err := test.Output(0, 0, line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: got %v, want %s", line, err, want)
		}
	}
}

func TestMessagesThatShareALineArriveUnderTheirOwnSource(t *testing.T) {
	test, c := byHand(t)
	for _, line := range []string{`{"src":"n0","dest":"n1","body":{"a": 1}}{"id":9,"body":{"b":2},"dest":"n1","src":"c4"}`, " "} {
		if err := test.Output(0, 0, line); err != nil {
			t.Fatal(err)
		}
	}
	_, err := test.Advance(0)
	want := []string{`{"id":3,"src":"n0","dest":"n1","body":{"a": 1}}`, `{"id":4,"src":"c4","dest":"n1","body":{"b":2}}`}
	if err != nil || !slices.Equal(c.Inputs[1][1:], want) {
		t.Error(err, c.Inputs[1])
	}
}

func TestTimeInWhichTheMachineStoodStillIsNotHeldAgainstANode(t *testing.T) {
	test, _ := byHand(t)
	now, err := time.Hour, error(nil)
	for err == nil {
		now, err = test.Advance(now)
	}
	if waited := now - time.Hour; !strings.Contains(err.Error(), "did not answer init") || (waited-InitTimeout).Abs() > lateMax {
		t.Errorf("after %v: %v", waited, err)
	}
}

func TestRateConcurrencyLatencyAndTimeLimitMeanWhatTheySay(t *testing.T) {
	for _, faults := range []Faults{0, Partition, DefaultFaults} {
		config := Config{Nodes: nodeNames(3), Seed: 1, Faults: faults, TimeLimit: 20 * time.Second, Rate: 10, Concurrency: 6, Latency: 7 * time.Millisecond}
		r := runVirtual(t, config, testraft.Options{}, dialectOf(0))
		if r.Violation != nil || r.Requests < 160 || r.Requests > 240 || r.Duration < config.TimeLimit || r.Duration > config.TimeLimit+2*time.Second {
			t.Errorf("faults %d: %d requests in %v, %v", faults, r.Requests, r.Duration, r.Violation)
		}
		for _, e := range eventsOf(r, trace.Called) {
			if client := e.Operation.Client - len(config.Nodes); client < 0 || client >= config.Concurrency || client%3 != e.Node {
				t.Fatalf("client %d has asked n%d", e.Operation.Client, e.Node)
			}
		}
		for _, e := range eventsOf(r, trace.Delivered) {
			if took := e.At - r.Trace.Events[e.Message.Seq].At; took < config.Latency || faults&Delay == 0 && took > config.Latency+time.Millisecond {
				t.Fatalf("faults %d: a message took %v", faults, took)
			}
		}
		if lost := len(eventsOf(r, trace.Lost)); (lost == 0) != (faults == 0) {
			t.Errorf("faults %d: %d messages were lost", faults, lost)
		}
	}
}

func TestSettingsThatPreventProgressAreNotHeldAgainstTheProgram(t *testing.T) {
	for name, config := range map[string]Config{"latency": {Latency: 400 * time.Millisecond}, "one client": {Concurrency: 1}, "no clients": {NoClients: true}} {
		config.Nodes, config.Faults, config.TimeLimit = nodeNames(3), DefaultFaults, 10*time.Second
		if r := runVirtual(t, config, testraft.Options{}, dialectOf(0)); r.Violation != nil || slices.Contains(r.Coverage.Checked, rules.Progress) {
			t.Errorf("%s: %v, %v", name, r.Violation, r.Coverage.Unchecked)
		}
	}
}

func TestSlowOrLonelyProgramsPass(t *testing.T) {
	for _, c := range []struct {
		nodes   int
		options testraft.Options
	}{
		{1, testraft.Options{}},
		{3, testraft.Options{ElectionTimeout: 10 * time.Second}},
		{3, testraft.Options{ElectionTimeout: 2 * time.Second, Heartbeat: time.Second, TimerOnly: true}},
		{3, testraft.Options{TimerOnly: true, BatchMax: 1}},
	} {
		if r := runVirtual(t, Config{Nodes: nodeNames(c.nodes), Faults: DefaultFaults}, c.options, dialectOf(0)); r.Violation != nil || r.Served == 0 {
			t.Errorf("%+v: %d served, %v", c, r.Served, r.Violation)
		}
	}
}

func TestTheDefaultTestMeetsEverySituationInHalfAMinuteAndASeedRepeatsIt(t *testing.T) {
	var runs [2]*Result
	for i := range runs {
		runs[i] = runVirtual(t, defaultTest(3), testraft.Options{}, dialectOf(0))
	}
	r := runs[0]
	if r.Duration < UsualTime || r.Duration > UsualTime+5*time.Second || !slices.Equal(r.Coverage.NeverArose, []rules.Situation{rules.Restart}) {
		t.Errorf("after %v, these never arose: %v", r.Duration, r.Coverage.NeverArose)
	}
	if !slices.EqualFunc(r.Trace.Events, runs[1].Trace.Events, func(a, b trace.Event) bool { return a.At == b.At && a.Kind == b.Kind && a.Node == b.Node }) {
		t.Error("the runs differ")
	}
}
