package session

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// positionEverySteps is the distance between recorded positions. To go back by one event, at most this many steps are
// replayed with observers.
const positionEverySteps = 64

// branch is one of the futures of a run.
type branch struct {
	id, parent uint32
	forkSeq    uint64
	forkMicros int64
	// version is the one that began the run.
	version string
	config  *sessionpb.Config
	// actions are only appended to, or replaced by a clipped part, because copies of the run share them.
	actions []*sessionpb.Action
	// positions are in order. The first is at step 0, just after the run started.
	positions []position
	// headSeq is the last known event.
	headSeq uint64
}

// position is a point on a branch: after this many steps and actions, this many events had happened.
type position struct {
	steps  uint64
	action int
	seq    uint64
}

// positionBefore returns the last recorded position at or before an event.
func (b *branch) positionBefore(seq uint64) position {
	i := len(b.positions) - 1
	for i > 0 && b.positions[i].seq > seq {
		i--
	}
	return b.positions[i]
}

// act executes an action now. If the branch has a future, a new branch begins here.
func (s *Session) act(given *sessionpb.Action) error {
	w := s.world
	if given == nil {
		return errors.New("the action is empty")
	}
	if w.action >= sim.ActionsMax {
		return fmt.Errorf("the run has %d actions, which is the limit", sim.ActionsMax)
	}
	past := w.action < len(w.branch.actions) || w.Seq() < w.branch.headSeq
	if past && len(s.branches) >= branchesMax {
		return errTooManyBranches
	}
	a := proto.Clone(given).(*sessionpb.Action)
	if p := a.GetPropose(); p.GetIfUnchanged() != nil {
		if err := w.ResolveListedValue(p); err != nil {
			return err
		}
	}
	a.AfterStep, a.AtMicros, a.ByTime, a.WasSkipped = w.Steps(), w.Now(), false, false
	forkSeq := w.Seq()
	operation, err := w.TryAction(a)
	if err != nil {
		return err
	}
	if past {
		w.branch = s.fork(forkSeq)
	}
	w.branch.actions = append(w.branch.actions, a)
	w.action++
	s.frame.ActionSeqs = append(s.frame.ActionSeqs, forkSeq)
	s.branchesChanged = true
	w.branch.headSeq = w.Seq()
	events := w.takeEvents()
	s.pending = append(s.pending, events...)
	s.showPending()
	s.stopAtViolation(events)
	s.result.Result = &sessionpb.Reply_Act{Act: &sessionpb.ActResult{OperationId: operation}}
	return nil
}

var errTooManyBranches = fmt.Errorf("the run has %d branches, which is the limit: start a new run", branchesMax)

// endFuture does with what follows on the current branch as the viewer wants.
func (s *Session) endFuture(f sessionpb.Future) {
	w, b := s.world, s.world.branch
	switch {
	case f == sessionpb.Future_FUTURE_BRANCH && w.action < len(b.actions):
		w.branch = s.fork(w.Seq())
		w.branch.headSeq = w.Seq()
	case f == sessionpb.Future_FUTURE_DISCARD && b.headSeq > w.Seq():
		b.actions = b.actions[:w.action:w.action]
		b.headSeq = w.Seq()
		b.positions = slices.DeleteFunc(b.positions, func(m position) bool { return m.seq > b.headSeq || m.steps > w.Steps() })
		for _, other := range s.branches {
			// What it shares with this branch from here on is only its own now.
			if other.parent == b.id && other.forkSeq > b.headSeq {
				other.forkSeq, other.forkMicros = b.headSeq, w.Now()
			}
		}
		s.branchesChanged = true
	}
}

// fork returns a new branch that shares the past of the current one up to now.
func (s *Session) fork(seq uint64) *branch {
	w := s.world
	b := &branch{
		id: uint32(len(s.branches) + 1), parent: w.branch.id, forkSeq: seq, forkMicros: w.Now(),
		version: w.branch.version, config: w.branch.config, actions: slices.Clone(w.branch.actions[:w.action]),
	}
	for _, m := range w.branch.positions {
		if m.seq <= seq && m.steps <= w.Steps() {
			b.positions = append(b.positions, m)
		}
	}
	s.branches = append(s.branches, b)
	s.branchesChanged = true
	return b
}

// setBranches gives a session whose memory was taken back to an earlier state what has become known since. The session continues on a
// branch that shares its past. A seek must follow, which also brings the watches there.
func (s *Session) setBranches(list *sessionpb.BranchList) error {
	w := s.world
	branches, to, err := w.readBranches(list)
	if err != nil {
		return err
	}
	watches, err := newWatches(s, list.GetWatches())
	if err != nil {
		return err
	}
	s.branches, w.branch, s.watches, s.play, s.playNothing = branches, to, watches, nil, false
	s.markListed()
	return nil
}

// commonSeq returns the last event that two branches share.
func (s *Session) commonSeq(a, b *branch) uint64 {
	seq := max(a.headSeq, b.headSeq)
	for a != b {
		// Later branches have higher IDs, so go up from the later one.
		if a.id < b.id {
			a, b = b, a
		}
		seq = min(seq, a.forkSeq)
		a = s.branches[a.parent-1]
	}
	return seq
}

// branchWorld is a world that follows a branch: it executes the actions of the branch at their positions.
type branchWorld struct {
	branch *branch
	*sim.World
	checker *boundChecker
	// action is the index of the branch's next action.
	action int
	// events are those since the last call of takeEvents.
	events []*sessionpb.Event
	// refused is the error of the last action, if it was refused.
	refused error
}

// boundChecker is a checker and the world that it reports violations to, which changes when a run is replayed.
type boundChecker struct {
	*check.Checker
	world *sim.World
}

func newBoundChecker() *boundChecker {
	c := &boundChecker{}
	c.Checker = check.New(func(v *sessionpb.Violation) { c.world.Report(v) })
	return c
}

// newBranchWorld returns the world of a branch at its start. Observers see the run from its first event, or not at all.
func newBranchWorld(b *branch, observed bool) (*branchWorld, error) {
	w := &branchWorld{branch: b, checker: newBoundChecker()}
	if observed {
		return w, w.start(w.checker.Checker, w)
	}
	return w, w.start()
}

func (w *branchWorld) start(observers ...sim.Observer) (err error) {
	if w.World, err = sim.New(w.branch.config, observers...); err == nil {
		w.checker.world = w.World
		w.SetSeq(w.EventsAtStart()) // even if nobody observed them
	}
	return err
}

// sharesPast reports whether a branch begins with what the world has done.
func (w *branchWorld) sharesPast(b *branch) bool {
	return len(b.actions) >= w.action && proto.Equal(b.config, w.branch.config) &&
		slices.EqualFunc(b.actions[:w.action], w.branch.actions[:w.action], isSameAction)
}

func isSameAction(a, b *sessionpb.Action) bool { return a == b || proto.Equal(a, b) }

// Event implements sim.Observer.
func (w *branchWorld) Event(e *sessionpb.Event) { w.events = append(w.events, e) }

// takeEvents returns the events since the last call.
func (w *branchWorld) takeEvents() []*sessionpb.Event {
	events := w.events
	w.events = nil
	return events
}

func (w *branchWorld) isAt(m position) bool { return w.Steps() == m.steps && w.action == m.action }

// attachChecker attaches a checker that knows all events up to seq, the current position.
func (w *branchWorld) attachChecker(checker *boundChecker, seq uint64) {
	w.checker, checker.world = checker, w.World
	w.SetSeq(seq)
	w.Observe(checker.Checker, w)
}

// due returns when the next step or action of the branch happens, and whether it is an action. ok is false if nothing
// will happen.
func (w *branchWorld) due() (micros int64, isAction, ok bool) {
	step, willStep := w.NextDue()
	if w.action < len(w.branch.actions) {
		if a := w.branch.actions[w.action]; w.Reached(a.GetAfterStep(), a.GetAtMicros(), a.GetByTime()) {
			return max(a.GetAtMicros(), w.Now()), true, true
		}
	}
	return step, false, willStep
}

// runNext executes the next step or action of the branch. It returns false if nothing will happen.
func (w *branchWorld) runNext() bool {
	micros, isAction, ok := w.due()
	if !ok {
		return false
	}
	if !isAction {
		w.Step()
		return true
	}
	a := w.branch.actions[w.action]
	w.action++
	// An action that is refused changes nothing, in this replay or any other, so the run continues without it.
	if w.refused = w.AdvanceTo(micros); w.refused == nil {
		_, w.refused = w.Act(a)
	}
	return true
}

// recordPosition records the current position if the last recorded one is far enough behind.
func (w *branchWorld) recordPosition() {
	b, steps := w.branch, w.Steps()
	if n := len(b.positions); n == 0 || steps >= b.positions[n-1].steps+positionEverySteps {
		b.positions = append(b.positions, position{steps: steps, action: w.action, seq: w.Seq()})
	}
	b.headSeq = max(b.headSeq, w.Seq())
}
