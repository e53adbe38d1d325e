package session

import (
	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// A run of an older revision may meet a bug that has been corrected since. The session knows no list of such bugs. It recognizes them by
// their harm: a newer check fails, or the cluster does not become whole again, although it does in the latest revision.

// isStoreToBlame reports whether only a real bug of the store can make a check fail.
func isStoreToBlame(w *sim.World) bool {
	return len(w.Config().GetBugs()) == 0 && len(w.ViolatedAssumptions()) == 0
}

func (s *Session) addUnhashedViolations(status *sessionpb.Status) {
	status.UnhashedViolations = s.world.checker.Unhashed(s.shownSeq)
	if len(status.UnhashedViolations) > 0 && isStoreToBlame(s.world.World) {
		status.CorrectedBug = status.UnhashedViolations[0].GetViolation().GetMessage()
	}
}

// correctedBugJob plays a copy of the run up to its position, and lets it catch up. If that fails, it does the same in the latest revision.
type correctedBugJob struct {
	run     *sessionpb.Run
	world   *branchWorld
	catchUp *sim.CatchUp // nil until the copy is at that position
	harm    string       // empty until the run's own revision has failed
}

func (s *Session) findCorrectedBug() error {
	s.result.Result = &sessionpb.Reply_CorrectedBug{}
	if s.world.Config().GetRevision() == core.LatestRevision {
		return nil
	}
	j := &correctedBugJob{}
	s.job = j
	return j.start(s.Run())
}

func (j *correctedBugJob) start(run *sessionpb.Run) (err error) {
	j.run, j.catchUp = run, nil
	j.world, err = newBranchWorld(&branch{id: 1, config: run.GetConfig(), actions: run.GetActions()[:run.GetActionsDone()]}, false)
	return err
}

func (j *correctedBugJob) status(*Session) *sessionpb.Work {
	total := j.run.GetNowMicros()
	return &sessionpb.Work{Description: "replaying the run", Done: uint64(min(j.world.Now(), total)), Total: uint64(total)}
}

func (j *correctedBugJob) work(s *Session) (done bool, err error) {
	if j.catchUp == nil {
		return j.replay()
	}
	if !continueCatchUp(j.catchUp) {
		return false, nil
	}
	switch lagging := j.catchUp.Lagging(); {
	case len(lagging) == 0:
		s.result.Result = &sessionpb.Reply_CorrectedBug{CorrectedBug: j.harm}
	case j.harm == "":
		j.harm = lagging[0]
		latest, err := sim.WithRevision(j.run, core.LatestRevision)
		if err != nil {
			return true, err
		}
		return false, j.start(latest)
	}
	return true, nil
}

// replay does some steps towards the run's position, and starts the check there.
func (j *correctedBugJob) replay() (done bool, err error) {
	w := j.world
	for range replaySteps {
		due, _, ok := w.due()
		if w.action < len(w.branch.actions) || ok && due <= j.run.GetNowMicros() {
			w.runNext()
			continue
		}
		if !isStoreToBlame(w.World) {
			return true, nil
		}
		j.catchUp, err = w.StartCatchUp()
		break
	}
	return false, err
}
