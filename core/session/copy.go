package session

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Copy repeats a session's branch in a world of its own. Unlike sim.Player, it ignores the run's position, and goes on past its end.
type Copy struct{ world *branchWorld }

// NewCopy returns a copy at the start of a run that a session has accepted.
func NewCopy(run *sessionpb.Run, observers ...sim.Observer) (*Copy, error) {
	w := &branchWorld{branch: branchOf(run), checker: newBoundChecker()}
	return &Copy{w}, w.start(observers...)
}

func branchOf(run *sessionpb.Run) *branch {
	return &branch{config: run.GetConfig(), actions: run.GetActions()}
}

// World returns the copy's world, which must be advanced only by Next.
func (c *Copy) World() *sim.World { return c.world.World }

// Follow continues with another run. It returns false, and changes nothing, if that has another past.
func (c *Copy) Follow(run *sessionpb.Run) bool {
	b := branchOf(run)
	if !c.world.canFollow(b) {
		return false
	}
	c.world.branch = b
	return true
}

// Due returns the step and the time of what Next will do. An action has the number of the step before it. ok is false if nothing will
// happen, or if the run has reached a limit.
func (c *Copy) Due() (step uint64, micros int64, ok bool) { return c.world.dueStep() }

// Next performs the next step or action.
func (c *Copy) Next() { c.world.runNext() }

// dueStep is Copy.Due.
func (w *branchWorld) dueStep() (step uint64, micros int64, ok bool) {
	micros, isAction, ok := w.due()
	if step = w.Steps(); !isAction {
		step++
	}
	return step, micros, ok && w.CheckLimits(micros) == nil
}
