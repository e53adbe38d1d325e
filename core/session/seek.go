package session

import (
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// viewerEvents is how many of the newest events the page keeps at least; see loggedEventsMax in eventLog.ts.
const viewerEvents = 12_000

// seekJob goes to the moment just after an event. To go back, it builds a new world and replays the branch: without
// observers up to the last position that the checker can rewind to, then with the checker, and finally, from the last
// position before the target, with the viewer.
type seekJob struct {
	target uint64
	// nowMicros is the time to let pass after that, if possible.
	nowMicros int64
	future    sessionpb.Future
	// sharedSeq is the last event that the old and the new position share.
	sharedSeq uint64
	// world is the new world, until the session has it.
	world *branchWorld
	// The checker observes events from checkFrom on, the viewer from showFrom on, where it gets a keyframe.
	checkFrom, showFrom position
	checking            bool
	installed           bool
	atTarget            bool
}

// seek goes to the moment just after an event, back or forward. A target of 0 is the last event of the branch.
func (s *Session) seek(c *sessionpb.Seek) error {
	target := c.GetSeq()
	if target == 0 {
		target = s.world.branch.headSeq
	}
	if target > s.world.branch.headSeq {
		return fmt.Errorf("event %d has not happened yet: the last event is %d", target, s.world.branch.headSeq)
	}
	if c.GetFuture() < 0 || c.GetFuture() > sessionpb.Future_FUTURE_DISCARD {
		return fmt.Errorf("unknown future %d", c.GetFuture())
	}
	if c.GetFuture() == sessionpb.Future_FUTURE_BRANCH && len(s.branches) >= branchesMax {
		return errTooManyBranches
	}
	j := &seekJob{target: target, nowMicros: c.GetNowMicros(), future: c.GetFuture(), sharedSeq: target}
	if target > s.shownSeq || target == s.shownSeq && (j.nowMicros == 0 || j.nowMicros >= s.world.Now()) {
		s.restartWatches()
		j.installed = true
		s.job = j
		return nil
	}
	return s.rebuild(j, s.world.branch, target)
}

// switchBranch goes to the last event of another branch. The viewer receives all events that it does not share with the
// current one.
func (s *Session) switchBranch(branchID uint32) error {
	if branchID < 1 || int(branchID) > len(s.branches) {
		return fmt.Errorf("there is no branch %d", branchID)
	}
	to := s.branches[branchID-1]
	if to == s.world.branch {
		return nil
	}
	s.branchesChanged = true
	j := &seekJob{target: to.headSeq, sharedSeq: s.commonSeq(s.world.branch, to)}
	showAfter := j.sharedSeq
	if s.world.branch.headSeq > j.sharedSeq+viewerEvents {
		// The viewer may have dropped the shared events, too.
		showAfter = min(showAfter, max(j.target, viewerEvents)-viewerEvents)
	}
	return s.rebuild(j, to, showAfter)
}

// rebuild starts to replay a branch in a new world, and shows at least the events after showAfter. The session keeps the old
// world until then.
func (s *Session) rebuild(j *seekJob, b *branch, showAfter uint64) error {
	w, err := newBranchWorld(b, false)
	if err != nil {
		return err
	}
	j.world = w
	j.showFrom = b.positionBefore(min(j.target, showAfter))
	j.checkFrom = b.positionBefore(min(j.target, j.sharedSeq, showAfter, s.world.Seq()))
	s.restartWatches()
	s.job = j
	return nil
}

func (j *seekJob) status(s *Session) *sessionpb.Work {
	if j.world == nil {
		return &sessionpb.Work{Description: "replaying", Done: s.shownSeq, Total: j.target}
	}
	return &sessionpb.Work{Description: "replaying", Done: j.world.Steps(), Total: j.showFrom.steps}
}

func (j *seekJob) work(s *Session) (bool, error) {
	if !j.installed {
		return false, j.replay(s)
	}
	for range 32 {
		for len(s.pending) > 0 && s.shownSeq < j.target {
			s.show(s.pending[:1])
			s.pending = s.pending[1:]
		}
		if s.shownSeq >= j.target {
			return j.finish(s)
		}
		if !s.stepObserved() {
			return true, errNothingDue
		}
	}
	return false, nil
}

// finish lets time pass, ends the future, and brings the watches to the new position.
func (j *seekJob) finish(s *Session) (done bool, err error) {
	if !j.atTarget {
		j.atTarget = true
		if due, _, ok := s.world.due(); j.nowMicros > s.world.Now() && (!ok || due >= j.nowMicros) {
			err = s.world.AdvanceTo(j.nowMicros)
		}
		s.endFuture(j.future)
	}
	if err != nil {
		return true, err
	}
	return s.watches.catchUp()
}

// replay replays the branch up to the position from which the viewer sees events, and then gives the new world to the
// session.
func (j *seekJob) replay(s *Session) error {
	for range replaySteps {
		if !j.checking && j.world.isAt(j.checkFrom) {
			if err := j.startChecking(s.world.checker); err != nil {
				return err
			}
			continue
		}
		if j.checking && j.world.isAt(j.showFrom) {
			j.world.takeEvents()
			s.world, s.pending, s.shownSeq = j.world, nil, j.showFrom.seq
			s.showKeyframe()
			j.installed = true
			return nil
		}
		if !j.world.runNext() {
			return errReplayDiffers
		}
		j.world.takeEvents()
	}
	return nil
}

// startChecking rewinds the checker and attaches it to the new world. If the checker does not remember that far back,
// the run is replayed from its first event with a new one.
func (j *seekJob) startChecking(checker *boundChecker) error {
	j.checking = true
	if checker.Rewind(j.checkFrom.seq) {
		j.world.attachChecker(checker, j.checkFrom.seq)
		return nil
	}
	fresh, err := newBranchWorld(j.world.branch, true)
	if err == nil {
		j.world = fresh
	}
	return err
}
