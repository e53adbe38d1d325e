package session

import (
	"errors"
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

var (
	errNothingDue = errors.New("nothing will happen on its own: every store is down or paused")
	errNoneTicks  = errors.New("no store ticks: every store is down or paused")
	errQuiet      = errors.New("no such event happened within ten simulated seconds")
)

// quietMicrosMax is how much virtual time a step may skip. An election takes less.
const quietMicrosMax = 10_000_000

// stepJob runs until an event of the wanted kind has been shown, or until a time. Whatever stops playback ends it, too.
type stepJob struct {
	unit    sessionpb.StepUnit
	storeID uint64
	// deadline is the time to go to, or when waiting for an event is no longer worthwhile.
	began, deadline int64
	// steps, if set, is a place within the instant of the deadline.
	steps *uint64
	// ticked has the stores that have ticked since the step began.
	ticked map[uint64]bool
}

func (s *Session) step(c *sessionpb.Step) error {
	j := &stepJob{unit: c.GetUnit(), storeID: c.GetStoreId(), began: s.world.Now(), deadline: s.world.Now() + quietMicrosMax}
	switch {
	case j.unit < sessionpb.StepUnit_STEP_UNIT_EVENT || j.unit > sessionpb.StepUnit_STEP_UNIT_TICK_ALL:
		return fmt.Errorf("unknown step unit %d", j.unit)
	case j.unit == sessionpb.StepUnit_STEP_UNIT_TIME:
		j.deadline, j.steps = c.GetNowMicros(), c.Steps
		if j.deadline < s.world.Now() {
			return errors.New("a step cannot go back in time")
		}
		if j.deadline > sessionpb.RunMicrosMax {
			return sessionpb.ErrRunTooLong
		}
	case j.unit == sessionpb.StepUnit_STEP_UNIT_TICK_ALL:
		j.ticked = map[uint64]bool{}
		if j.haveAllTicked(s) {
			return errNoneTicks
		}
	}
	if j.unit == sessionpb.StepUnit_STEP_UNIT_TICK && j.storeID != 0 {
		if j.storeID > uint64(s.world.Stores()) {
			return fmt.Errorf("there is no S%d", j.storeID)
		}
		if s.world.Store(j.storeID) == nil {
			return fmt.Errorf("S%d is down and does not tick", j.storeID)
		}
		if s.world.Paused(j.storeID) {
			return fmt.Errorf("S%d is paused and does not tick", j.storeID)
		}
	}
	s.stopped = false
	s.job = j
	return nil
}

func (j *stepJob) status(s *Session) *sessionpb.Work {
	if j.unit != sessionpb.StepUnit_STEP_UNIT_TIME {
		return nil
	}
	return &sessionpb.Work{
		Description: "simulating", Done: uint64(s.world.Now() - j.began), Total: uint64(j.deadline - j.began)}
}

func (j *stepJob) work(s *Session) (bool, error) {
	if len(s.pending) == 0 {
		due, ok := s.due()
		if j.unit == sessionpb.StepUnit_STEP_UNIT_TIME && (!ok || due > j.deadline || j.hasItsSteps(s.world)) {
			err := s.world.AdvanceTo(j.deadline)
			// Time alone can end a watch, such as that for "no store leads for 5 s".
			if s.isWatching() {
				s.watches.advance(s.world.Now())
			}
			return true, err
		}
		if ok && due > j.deadline {
			return true, errQuiet
		}
		if err := s.stepWithinLimits(); err != nil || s.stopped {
			return true, err
		}
	}
	for len(s.pending) > 0 {
		e := s.pending[0]
		s.show(s.pending[:1])
		s.pending = s.pending[1:]
		if !s.stopped && !j.wanted(s, e) {
			continue
		}
		if !s.stopped && j.unit != sessionpb.StepUnit_STEP_UNIT_EVENT && j.unit != sessionpb.StepUnit_STEP_UNIT_EVENT_EXCEPT_TICK {
			s.showPending()
		}
		return true, nil
	}
	return false, nil
}

// stepWithinLimits is stepObserved for what may be new to the branch.
func (s *Session) stepWithinLimits() error {
	due, _ := s.due()
	if err := s.world.CheckLimits(due); err != nil {
		return cannotGoOn(err)
	}
	if !s.stepObserved() {
		return errNothingDue
	}
	return nil
}

// hasItsSteps reports whether the run is at the wanted place within an instant. An action of the run that is due there still comes first.
func (j *stepJob) hasItsSteps(w *branchWorld) bool {
	if j.steps == nil || w.Steps() != *j.steps {
		return false
	}
	due, isAction, _ := w.due()
	return due == j.deadline && !isAction
}

func (j *stepJob) wanted(s *Session, e *sessionpb.Event) bool {
	switch j.unit {
	case sessionpb.StepUnit_STEP_UNIT_TIME:
		return false
	case sessionpb.StepUnit_STEP_UNIT_EVENT_EXCEPT_TICK:
		return e.GetTicked() == nil
	case sessionpb.StepUnit_STEP_UNIT_TICK:
		return e.GetTicked() != nil && (j.storeID == 0 || e.GetStoreId() == j.storeID)
	case sessionpb.StepUnit_STEP_UNIT_TICK_ALL:
		if e.GetTicked() != nil {
			j.ticked[e.GetStoreId()] = true
		}
		return j.haveAllTicked(s)
	case sessionpb.StepUnit_STEP_UNIT_MESSAGE:
		return e.GetMessageDelivered() != nil || e.GetMessageLost() != nil
	case sessionpb.StepUnit_STEP_UNIT_INTERESTING:
		return sessionpb.IsInteresting(e) && !s.world.SentByWorkload(e.GetOperationEnded().GetId())
	}
	return true
}

// haveAllTicked reports whether every store that runs now has ticked during the step. One that has stopped meanwhile is not waited for.
func (j *stepJob) haveAllTicked(s *Session) bool {
	for id := uint64(1); id <= uint64(s.world.Stores()); id++ {
		runs := s.world.Store(id) != nil && !s.world.Paused(id)
		if runs && !j.ticked[id] {
			return false
		}
	}
	return true
}
