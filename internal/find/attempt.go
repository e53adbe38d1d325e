package find

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/typed"
)

// attempt is one way to go on from the start of a search. A world cannot be copied, so each attempt
// first repeats the run up to there.
type attempt struct {
	*watch
	world     *sim.World
	observers []sim.Observer
	// actions are those that the world has accepted since the start, at their times.
	actions []*sessionpb.Action
	// listed is nil unless the attempt is played to be shown.
	listed *findpb.Find

	isStopped func() bool
	steps     int
}

// stepsPerLook is how often an attempt asks whether it should stop, which reads a clock.
const stepsPerLook = 256

// begin plays the run up to its position. With isExact, all its events are built and checked, as on
// the page. Otherwise that part is several times as fast, and reports no violations.
func (s *search) begin(isExact bool) (*attempt, error) {
	a := &attempt{isStopped: s.isStopped}
	if isExact {
		checks := check.New(func(v *sessionpb.Violation) { a.world.Report(v) })
		checks.DisableRewind()
		a.observers = []sim.Observer{checks}
	}
	player, err := sim.NewPlayer(s.start, a.observers...)
	if err != nil {
		return nil, err
	}
	a.world = player.World
	for more := true; more; {
		if more, err = player.Next(); err != nil {
			return nil, err
		}
		if a.mustStop() {
			return nil, errStopped
		}
	}
	if !isExact {
		a.world.SetSeq(s.startSeq)
	}
	a.watch = newWatch(s.goal, a.world.Keyframe())
	a.observers = append(a.observers, a.watch)
	a.world.Observe(a.observers...)
	return a, nil
}

func (a *attempt) mustStop() bool {
	a.steps++
	return a.steps%stepsPerLook == 0 && a.isStopped()
}

// isOver reports whether the goal is met, or the search has been stopped.
func (a *attempt) isOver() bool { return a.isMet || a.mustStop() }

// play takes some actions at their times, and goes on up to a time, unless the goal is met before.
// A panic of a store ends the attempt as it does in the generator.
func (a *attempt) play(actions []*sessionpb.Action, endMicros int64) {
	defer func() { _ = recover() }()
	for _, action := range actions {
		if !a.runUntil(action.GetAtMicros()) {
			return
		}
		a.act(action)
	}
	a.runUntil(endMicros)
}

// runUntil reports whether it has got there. The world never passes the instant of the goal.
func (a *attempt) runUntil(micros int64) bool {
	for !a.isOver() && !a.world.IsFlooded() {
		due, isScheduled := a.world.NextDue()
		isStepNext := isScheduled && due <= micros
		if !isStepNext {
			due = micros
		}
		a.advance(due)
		switch {
		case a.isMet:
			_ = a.world.AdvanceTo(a.nearest.micros) // Nothing is due before.
		case isStepNext:
			a.world.Step()
		default:
			return a.world.AdvanceTo(micros) == nil
		}
	}
	return false
}

// act skips an action that the world refuses, or that no command gives now that others are left out.
func (a *attempt) act(action *sessionpb.Action) {
	line := typed.Line(action, a.world.Config())
	if line == "" || !a.namesAllStores(action.GetPartition()) {
		return
	}
	var message *sessionpb.Message
	var identity *sessionpb.MessageIdentity
	if a.listed != nil {
		message, identity = a.messageOf(action), a.world.IdentifyMessage(action)
	}
	if _, err := a.world.Act(action); err != nil {
		return
	}
	a.actions = append(a.actions, action)
	if a.listed == nil {
		return
	}
	// The page's own actions have their exact positions.
	placed := proto.CloneOf(action)
	placed.ByTime, placed.AfterStep, placed.Message = false, a.world.Steps(), identity
	a.listed.Run.Actions = append(a.listed.Run.Actions, placed)
	command := &findpb.Command{Line: line, Micros: a.world.Now(), Seq: a.state.Seq(), Message: message}
	a.listed.Commands = append(a.listed.Commands, command)
}

// namesAllStores is true for the partitions of the page, and for nil.
func (a *attempt) namesAllStores(p *sessionpb.Partition) bool {
	named := 0
	for _, group := range p.GetGroups() {
		named += len(group.GetStoreIds())
	}
	return p == nil || named == a.world.Stores()
}

// messageOf returns the message that an action names, or nil.
func (a *attempt) messageOf(action *sessionpb.Action) *sessionpb.Message {
	id := sim.MessageIDOf(action)
	if id == nil {
		return nil
	}
	inFlight := a.world.Keyframe().GetMessages()
	if at := slices.IndexFunc(inFlight, func(m *sessionpb.Message) bool { return m.GetId() == *id }); at >= 0 {
		return inFlight[at]
	}
	return nil
}

// lead returns the attempt up to the instant at which it was nearest to the goal.
func (a *attempt) lead() lead {
	isLater := func(action *sessionpb.Action) bool { return action.GetAtMicros() > a.nearest.micros }
	return lead{actions: slices.DeleteFunc(slices.Clone(a.actions), isLater), micros: a.nearest.micros, nearness: a.nearness}
}
