package find

import (
	"fmt"
	"slices"

	"raftplay/core/check/history"
	"raftplay/core/condition"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Goal is what a search is for.
type Goal struct {
	condition *condition.Condition
	names     condition.Names
	// takesWrongAnswer makes a history that is not linearizable as good as the condition.
	takesWrongAnswer bool
}

// ParseGoal reads a condition of `until`. An error is one sentence.
func ParseGoal(text string) (*Goal, error) {
	c, err := condition.Parse(text)
	if err != nil {
		return nil, err
	}
	names := c.Names()
	if storesMax := int(sim.Limits().GetStoresMax()); names.StoresCounted > storesMax {
		return nil, fmt.Errorf("there cannot be %d stores: a cluster has at most %d", names.StoresCounted, storesMax)
	}
	return &Goal{condition: c, names: names}, nil
}

// Harm is the goal of showing what a bug breaks: a check fails, or a client gets a wrong answer.
//
//raftplay:untranslated
func Harm() *Goal {
	goal, err := ParseGoal("a check fails")
	if err != nil {
		panic(err)
	}
	goal.takesWrongAnswer = true
	return goal
}

// storesMin is the size of a cluster in which the goal makes sense.
func (g *Goal) storesMin() int {
	return max(g.names.StoresCounted, int(slices.Max(append([]uint64{0}, g.names.Stores...))))
}

// instant is a point in a run: after an event, and at a time that may be later than the event's.
type instant struct {
	seq    uint64
	micros int64
}

// watch is the observer that waits for the goal in one run.
type watch struct {
	goal  *Goal
	state *condition.State
	// answers is nil unless a wrong answer counts.
	answers     *history.Collector
	wrongAnswer string
	violation   *sessionpb.Violation

	isMet bool
	// nearness is the highest so far, and nearest is when the run first had it.
	nearness int
	nearest  instant
}

func newWatch(goal *Goal, start *sessionpb.Keyframe) *watch {
	w := &watch{goal: goal, state: condition.NewState(start), nearness: -1}
	if goal.takesWrongAnswer {
		w.answers = history.NewCollector()
	}
	goal.condition.Start(w.state)
	w.check()
	return w
}

// Event implements sim.Observer.
func (w *watch) Event(e *sessionpb.Event) {
	w.advance(e.GetTimeMicros())
	if w.isMet {
		return
	}
	w.state.Event(e)
	if w.violation == nil {
		w.violation = e.GetViolation()
	}
	if w.answers != nil {
		w.checkAnswer(e)
	}
	w.check()
}

func (w *watch) checkAnswer(e *sessionpb.Event) {
	w.answers.Event(e)
	if e.GetOperationEnded() == nil {
		return
	}
	verdict := history.Check(w.answers.History(e.GetTimeMicros()))
	if verdict.GetKind() == sessionpb.VerdictKind_VERDICT_KIND_VIOLATED {
		w.wrongAnswer = verdict.GetMessage()
	}
}

// advance lets time pass, and stops wherever that alone can meet the goal.
func (w *watch) advance(micros int64) {
	for !w.isMet && w.goal.condition.Next <= micros {
		w.state.AdvanceTo(w.goal.condition.Next)
		w.check()
	}
}

func (w *watch) check() {
	w.isMet = w.goal.condition.Holds(w.state) || w.wrongAnswer != ""
	if nearness := w.goal.condition.Nearness(); nearness > w.nearness || w.isMet {
		w.nearness = nearness
		w.nearest = instant{w.state.Seq(), w.state.Now()}
	}
}
