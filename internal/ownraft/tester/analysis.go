package tester

import (
	"slices"
	"time"

	"raftplay/internal/ownraft/dialect"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// analysis checks a trace as it grows. When more messages change the dialect, it checks them all again.
type analysis struct {
	trace       *trace.Trace
	corrections *dialect.Corrections
	ignored     []*rules.Rule
	dialect     *dialect.Dialect
	obvious     bool
	decoder     *dialect.Decoder
	checker     *rules.Checker
	timeouts    timeouts
	history     *rules.History
	// found is the first violation that does not depend on the dialect.
	found *rules.Violation
	// suspects are the messages that have been evidence under any dialect so far.
	suspects []*trace.Message

	// messages counts those that were sent, and inferred those that the dialect rests on.
	messages, inferred int
	historyDue         time.Duration
}

const (
	historyInterval = 500 * time.Millisecond
	// confirmTime is how long a test goes on after a violation, in case further messages show that the dialect was wrong.
	confirmTime = time.Second
	// A dialect that is not obvious must also have been seen with guessLeaders leaders, or for guessTimes as long.
	guessLeaders, guessTimes = 3, 12
)

func newAnalysis(config Config) *analysis {
	a := &analysis{trace: &trace.Trace{Nodes: config.Nodes}, corrections: config.Corrections, ignored: config.Ignored, history: rules.NewHistory(config.Nodes)}
	a.infer()
	return a
}

func (a *analysis) add(e trace.Event) trace.Event {
	if e = a.trace.Add(e); e.Kind == trace.Sent {
		a.messages++
	}
	a.check(e)
	a.history.Event(e)
	return e
}

func (a *analysis) check(e trace.Event) {
	a.decoder.Event(e)
	a.checker.Event(e)
	if e.Kind != trace.Delivered || e.Message.RPC.Term >= a.checker.State(e.Node).Term {
		a.timeouts.event(e)
	}
}

func (a *analysis) infer() {
	if a.checker != nil && a.checker.Violation() != nil {
		for _, e := range a.checker.Violation().Evidence {
			if m := a.trace.Events[e.Seq].Message; !slices.Contains(a.suspects, m) {
				a.suspects = append(a.suspects, m)
			}
		}
	}
	d := dialect.Infer(a.trace, a.corrections, a.suspects...)
	same := a.dialect != nil && d.Equal(a.dialect)
	if a.dialect, a.obvious, a.inferred = d, d.Obvious(), a.messages; same {
		return
	}
	a.decoder, a.checker = d.NewDecoder(), rules.NewFor(a.trace, d.EmptyIndex(), a.ignored...)
	a.timeouts = timeouts{heard: map[int]time.Duration{}}
	for _, e := range a.trace.Events {
		a.check(e)
	}
}

// advance reports whether a violation is confirmed.
func (a *analysis) advance(now time.Duration) bool {
	// The trace grows by a fixed share between two inferences, which keeps their total cost linear.
	if a.messages > 2*a.inferred || a.messages > a.inferred+a.inferred/8 && a.decoder.Surprised() {
		a.infer()
	}
	if now >= a.historyDue && a.found == nil {
		a.found, a.historyDue = a.checkHistory(), now+historyInterval
	}
	if !a.confirmed(now) {
		return false
	}
	a.infer()
	return a.confirmed(now)
}

func (a *analysis) confirmed(now time.Duration) bool {
	v, wait := a.violation(), max(confirmTime, a.timeouts.typical())
	if v != a.found && a.checker.Leaders() < guessLeaders && !a.obvious {
		wait *= guessTimes
	}
	return v != nil && now >= a.trace.Events[v.Seq].At+wait
}

func (a *analysis) ignores(rule *rules.Rule) bool { return slices.Contains(a.ignored, rule) }

func (a *analysis) checkHistory() *rules.Violation {
	if a.ignores(rules.Linearizability) {
		return nil
	}
	return a.history.Check()
}

// whyOff returns why one of the rules that the checker does not know was not checked, or "".
func (a *analysis) whyOff(rule *rules.Rule, otherwise string) string {
	if a.ignores(rule) {
		return rules.Ignored
	}
	return otherwise
}

// conclude checks what is left.
func (a *analysis) conclude() {
	if a.infer(); a.found == nil {
		a.found = a.checkHistory()
	}
}

func (a *analysis) violation() *rules.Violation {
	if v := a.checker.Violation(); v != nil && (a.found == nil || v.Seq < a.found.Seq) {
		return v
	}
	return a.found
}

// timeouts estimates the election timeout, from how long followers wait before they campaign.
type timeouts struct {
	// heard is when each follower last heard from a leader.
	heard map[int]time.Duration
	// first is the wait from the first request to the first campaign, which some programs skip. samples are in ascending order.
	start, first time.Duration
	samples      []time.Duration
}

// timeoutMin keeps faults long enough to take effect on a busy machine.
const timeoutMin = 200 * time.Millisecond

func (t *timeouts) event(e trace.Event) {
	switch {
	case e.Kind == trace.Called && t.start == 0:
		t.start = e.At
	case e.Kind == trace.Restarted || e.Kind == trace.Resumed:
		delete(t.heard, e.Node)
	case e.Kind == trace.Delivered && isAppend(e.Message), e.Kind == trace.Sent && isGrant(e.Message):
		t.heard[e.Node] = e.At
	case e.Kind == trace.Sent && t.first == 0:
		t.first = max(1, e.At-t.start)
	case e.Kind == trace.Sent && (isCampaign(e.Message) || isAppend(e.Message)):
		if since, found := t.heard[e.Node]; found && isCampaign(e.Message) {
			i, _ := slices.BinarySearch(t.samples, e.At-since)
			t.samples = slices.Insert(t.samples, i, e.At-since)
		}
		delete(t.heard, e.Node)
	}
}

func (t *timeouts) typical() time.Duration {
	if len(t.samples) < 3 {
		return max(timeoutMin, t.first, t.longest())
	}
	return max(timeoutMin, t.samples[len(t.samples)*2/3])
}

func (t *timeouts) longest() time.Duration {
	if len(t.samples) == 0 {
		return 0
	}
	return t.samples[len(t.samples)-1]
}
