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
	s.messages = followMessages(proto.CloneOf(run), nil, observers)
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

type shrinker struct {
	best *sessionpb.Run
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
	run := proto.CloneOf(s.best)
	change(run)
	messages := followMessages(run, s.messages, s.observers)
	var holds bool
	holds, s.more = s.property(run)
	if holds {
		s.best, s.messages = run, messages
	}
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
	for size := max(len(s.best.Actions)/2, 1); size > 0; size /= 2 {
		for end := len(s.best.Actions); end > 0; end -= size {
			s.try(func(run *sessionpb.Run) { run.Actions = slices.Delete(run.Actions, max(end-size, 0), end) })
		}
	}
}

func (s *shrinker) endAfterLastAction() {
	if n := len(s.best.Actions); n > 0 {
		s.try(func(run *sessionpb.Run) { run.NowMicros = min(run.NowMicros, run.Actions[n-1].GetAtMicros()) })
	}
}
