package oracle

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

func (r response) request() string {
	switch c := r.Command; c.Function {
	case trace.Write:
		return fmt.Sprintf("a write of %s to key %d", c.Value, c.Key)
	case trace.CompareAndSet:
		return fmt.Sprintf("a change of key %d from %s to %s", c.Key, c.From, c.Value)
	}
	return fmt.Sprintf("a read of key %d", r.Command.Key)
}

func (r response) answer() string {
	if code, failed := map[trace.Result]int{trace.Failed: 11, trace.NoSuchKey: 20, trace.Mismatch: 22}[r.Result]; failed {
		return fmt.Sprint("the error ", code)
	} else if r.Value != "" {
		return "the value " + r.Value
	}
	return "a success"
}

// answeredTwice takes the request and both answers from the texts.
func (c claim) answeredTwice(first, second int) bool {
	for i, a := range c.responses {
		isSecond := func(b response) bool { return b.node == second && b.Command == a.Command && b.answer() == c.texts[2] }
		if a.node == first && a.request() == c.texts[0] && a.answer() == c.texts[1] && slices.ContainsFunc(c.responses[i+1:], isSecond) {
			return true
		}
	}
	return false
}

// gives reports whether the event is a line with this answer, of a node that has decided on such an answer.
func (c claim) gives(answer string) bool {
	text := c.Text
	if c.Kind == trace.Sent {
		text = c.Message.Text
	} else if c.Kind == trace.Returned {
		text = c.Operation.Reply
	}
	isError := strings.HasPrefix(answer, "the error")
	return strings.Contains(text, `"type":"error"`) == isError && strings.Contains(text, "in_reply_to") &&
		slices.ContainsFunc(c.responses, func(r response) bool { return r.node == c.Node && r.answer() == answer })
}

// answers are what is said about repeated, relayed and incomplete answers to clients.
var answers = map[string]func(claim) bool{
	"{node} answered {text} more than once: first with {answer}, and then with {answer}": func(c claim) bool {
		return c.answeredTwice(c.nodes[0], c.nodes[0])
	},
	"{node} answered {text} with {answer}, and then {node} answered the same request with {answer}": func(c claim) bool {
		return c.answeredTwice(c.nodes[0], c.nodes[1])
	},
	"a {text} is answered with {answer}":        func(c claim) bool { return c.gives(c.texts[1]) },
	"a {text} is answered again, with {answer}": func(c claim) bool { return c.gives(c.texts[1]) },
	"{node} gives the answer that is passed on to the client": func(c claim) bool {
		return c.byNode() && c.Kind == trace.Sent && slices.ContainsFunc(c.responses, func(r response) bool { return r.node == c.Node })
	},
	"{node} answered a read of key {number} without a value, although the key had one before the read began": func(c claim) bool {
		return isAnswer(c) && !strings.Contains(c.Operation.Reply, `"value"`)
	},
	"{node} sent read_ok without a value": func(c claim) bool { return c.options.Mistake == testraft.OmitsZero },
	"Maelstrom refuses such an answer":    aboutRaft,
}

// eachWayOfPassingOn runs a short test without faults, with followers that refuse, proxy and forward.
func eachWayOfPassingOn(t *testing.T, mistake testraft.Mistake, check func(*run) bool) {
	const seeds = 6
	for _, followers := range []testraft.Followers{testraft.Refuse, testraft.Proxy, testraft.Forward} {
		for seed := range uint64(seeds) {
			config := tester.Config{Nodes: []string{"n0", "n1", "n2"}, Seed: seed, TimeLimit: 5 * time.Second, Latency: 10 * time.Millisecond}
			dialect := testraft.Dialects[0]
			dialect.Followers = followers
			r, err := runConfig(config, testraft.Options{Mistake: mistake}, dialect)
			if err != nil {
				t.Fatal(err)
			}
			if r.faults() != nil || !check(r) {
				t.Errorf("followers %d, seed %d: %v\n%s", followers, seed, r.faults(), r.describe())
			}
		}
	}
}

func (r *run) blamesALeader() bool {
	return r.was(r.Violation.Node, r.Violation.Seq, func(s state) bool { return s.Leads })
}

func TestRepeatedAnswersComeFirstAndTheLeaderIsBlamed(t *testing.T) {
	eachWayOfPassingOn(t, testraft.RefusesButProposes, func(r *run) bool {
		if r.Violation == nil {
			return false
		}
		first, _, _ := strings.Cut(report.New(report.Test{}, r.Trace, r.Diagnosis, rules.Coverage{}, report.Course{}).What, ". ")
		return strings.Contains(first, "more than once: first with the error 11") && r.blamesALeader() && r.Candidates[0].Name == "answers-twice"
	})
}

func TestRepeatedAnswersThatNoClientTakesAreTheFirstWarning(t *testing.T) {
	eachWayOfPassingOn(t, testraft.ExecutesTwice, func(r *run) bool {
		return r.Violation == nil && len(r.warnings) == 1 && strings.Contains(r.warnings[0], "first with a success, and then with the error 22")
	})
}

func TestAWrongAnswerIsNotHeldAgainstTheFollowerThatPassesItOn(t *testing.T) {
	eachWayOfPassingOn(t, testraft.MissesZero, func(r *run) bool { return r.Violation != nil && r.blamesALeader() })
}

func TestAnOmittedZeroIsFoundInEveryTest(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+10**runs; seed++ {
		config := tester.Config{Nodes: []string{"n0", "n1", "n2"}, Seed: seed, Faults: tester.DefaultFaults}
		// At a low rate, the scenarios compete for the few requests.
		config.Rate, config.TimeLimit = []float64{0, 2, 5}[seed%3], 10*time.Second
		r, err := runConfig(config, optionsOf(testraft.OmitsZero, seed), testraft.Dialects[seed/3%uint64(len(testraft.Dialects))])
		if err != nil {
			t.Fatal(err)
		}
		if v := r.Violation; v == nil || v.Rule != rules.Linearizability || r.Candidates[0].Name != "omits-zero" || r.faults() != nil {
			t.Errorf("seed %d: %v\n%s", seed, r.faults(), r.describe())
		}
	}
}
