// Package shrink reduces a run to the actions and settings that some property of it needs (delta
// debugging; Zeller and Hildebrandt, 2002).
package shrink

import (
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Property reports whether it holds for a run, and whether another run may be tried.
type Property func(*sessionpb.Run) (holds, more bool)

// Shrink returns the smallest run with a property that it finds. The given run has that property,
// and is not changed. The observers see the runs that are played to follow single messages.
func Shrink(run *sessionpb.Run, property Property, observers ...sim.Observer) *sessionpb.Run {
	s := &shrinker{best: run, property: property, more: true, observers: observers}
	s.best = s.copyOfBest()
	s.messages = s.followMessages(s.best, nil)
	s.removeWorkloads()
	// What one round has removed may be all that other actions were needed for.
	for before := -1; s.more && before != len(s.best.Actions); {
		before = len(s.best.Actions)
		s.removeActions()
		s.removeOptimizations()
	}
	s.endAfterLastAction()
	return s.best
}

// Continuation is like Shrink, but leaves the configuration and the first actions as they are.
// The property may change the run for which it holds, for example to end it earlier. simpler
// returns what else to try in the place of an action. No single action can be left out of the
// result, unless the property has ended the shrinking.
func Continuation(run *sessionpb.Run, fixed int, property Property, simpler Simplifier) *sessionpb.Run {
	s := &shrinker{best: run, fixed: fixed, property: property, more: true}
	s.messages = s.followMessages(s.copyOfBest(), nil)
	s.removeActions()
	passes := []func(){s.removeSingles, s.removePairs, func() { s.simplifyActions(simpler) }}
	// After each success, the cheapest pass comes again.
	for next := 0; s.more && next < len(passes); next++ {
		before := s.best
		passes[next]()
		if s.best != before {
			next = -1
		}
	}
	return s.best
}

// Simplifier returns plainer forms of an action. Repeating it must come to an end.
type Simplifier func(*sessionpb.Action) []*sessionpb.Action

type shrinker struct {
	best *sessionpb.Run
	// fixed is the number of actions at the beginning that stay.
	fixed int
	// messages are those that the actions of best name.
	messages  messagesByID
	property  Property
	more      bool
	observers []sim.Observer
}

// try keeps a change if the property still holds.
func (s *shrinker) try(change func(run *sessionpb.Run)) {
	if !s.more {
		return
	}
	run := s.copyOfBest()
	change(run)
	messages := s.followMessages(run, s.messages)
	var holds bool
	holds, s.more = s.property(run)
	if holds {
		s.best, s.messages = run, messages
	}
}

// copyOfBest shares the fixed actions, of which there may be many.
func (s *shrinker) copyOfBest() *sessionpb.Run {
	all := s.best.Actions
	run := proto.CloneOf(&sessionpb.Run{
		Version: s.best.Version, Config: s.best.Config, Actions: all[s.fixed:],
		Steps: s.best.Steps, NowMicros: s.best.NowMicros, ActionsDone: s.best.ActionsDone, ByTime: s.best.ByTime,
	})
	run.Actions = slices.Concat(all[:s.fixed], run.Actions)
	return run
}

func (s *shrinker) removeWorkloads() {
	for i := range slices.Backward(s.best.GetConfig().GetWorkloads()) {
		s.try(func(run *sessionpb.Run) { run.Config.Workloads = slices.Delete(run.Config.Workloads, i, i+1) })
	}
}

func (s *shrinker) removeOptimizations() {
	for i := range slices.Backward(s.best.GetConfig().GetRaft().GetOptimizations()) {
		s.try(func(run *sessionpb.Run) {
			raft := run.Config.Raft
			raft.Optimizations = slices.Delete(raft.Optimizations, i, i+1)
		})
	}
}

// removeActions tries to do without ranges of actions, first long and then shorter ones.
func (s *shrinker) removeActions() {
	for size := max((len(s.best.Actions)-s.fixed)/2, 1); size > 0; size /= 2 {
		s.removeRanges(size, size)
	}
}

// removeRanges tries to do without ranges of some size, from the end on.
func (s *shrinker) removeRanges(size, stride int) {
	for end := len(s.best.Actions); end > s.fixed; end = min(end-stride, len(s.best.Actions)) {
		s.try(func(run *sessionpb.Run) { run.Actions = slices.Delete(run.Actions, max(end-size, s.fixed), end) })
	}
}

func (s *shrinker) removeSingles() { s.removeRanges(1, 1) }

// polishedActionsMax is the length up to which a run is worth tries that save only a little.
const polishedActionsMax = 24

// removePairs removes neighbours of which each needs the other, such as a crash and its restart.
func (s *shrinker) removePairs() {
	if len(s.best.Actions)-s.fixed <= polishedActionsMax {
		s.removeRanges(2, 1)
	}
}

func (s *shrinker) simplifyActions(simpler Simplifier) {
	for at := s.fixed; at < len(s.best.Actions) && len(s.best.Actions)-s.fixed <= polishedActionsMax; {
		before := s.best
		for _, plain := range simpler(before.Actions[at]) {
			if s.best == before {
				s.try(func(run *sessionpb.Run) { run.Actions[at] = plain })
			}
		}
		if s.best == before {
			at++
		}
	}
}

func (s *shrinker) endAfterLastAction() {
	if n := len(s.best.Actions); n > 0 {
		s.try(func(run *sessionpb.Run) { run.NowMicros = min(run.NowMicros, run.Actions[n-1].GetAtMicros()) })
	}
}
