package session

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// replaySteps is how many steps are replayed without observers before the budget is checked.
const replaySteps = 256

// replay repeats the run in a new world up to the current position, with another observer or with none.
type replay struct {
	run   *sessionpb.Run
	world *branchWorld
}

func (s *Session) startReplay(observers ...sim.Observer) (*replay, error) {
	b := &branch{id: 1, config: s.world.branch.config, actions: s.world.branch.actions[:s.world.action]}
	w := &branchWorld{branch: b, checker: newBoundChecker()}
	if len(observers) > 0 {
		observers = append(observers, w.checker.Checker) // Violations are events of the run.
	}
	return &replay{run: s.Run(), world: w}, w.start(observers...)
}

var errReplayDiffers = errors.New("replaying the run gave a different result: this is a bug in raftplay")

// work replays some steps and reports whether it has reached the session's position.
func (r *replay) work() (done bool, err error) {
	for range 32 {
		if r.world.Steps() >= r.run.GetSteps() && r.world.action == len(r.world.branch.actions) {
			return true, nil
		}
		if !r.world.runNext() {
			return true, errReplayDiffers
		}
	}
	return false, nil
}

func (r *replay) progress(what string) *sessionpb.Work {
	return &sessionpb.Work{Description: what, Done: r.world.Steps(), Total: r.run.GetSteps()}
}

// resumeRunJob replays a run up to the position at which it was shared.
type resumeRunJob struct {
	run *sessionpb.Run
	// isMigrated means that the steps of the position may not fit its time; see sim.World.Reached.
	isMigrated bool
	// before is what the session had. It is restored if the run never reaches the position.
	before struct {
		branches []*branch
		world    *branchWorld
	}
}

func (j *resumeRunJob) status(s *Session) *sessionpb.Work {
	return &sessionpb.Work{
		Description: "replaying the run", Done: uint64(s.world.Now()), Total: uint64(j.run.GetNowMicros())}
}

func (j *resumeRunJob) work(s *Session) (bool, error) {
	done, err := j.replay(s)
	if err != nil {
		j.restorePrevious(s)
	}
	return done, err
}

func (j *resumeRunJob) replay(s *Session) (bool, error) {
	for range 32 {
		if err := s.world.CheckReplay(j.run); err != nil {
			return true, err
		}
		if j.isAtTarget(s.world) {
			if err := s.world.AdvanceTo(j.run.GetNowMicros()); err != nil {
				return true, fmt.Errorf("the run's position cannot be restored: %w", err)
			}
			return true, nil
		}
		if !s.stepObserved() {
			return true, errors.New("the run never reaches its saved position")
		}
		s.showPending()
	}
	return false, nil
}

// isAtTarget reports whether the run is where it was shared; see sessionpb.Run.
func (j *resumeRunJob) isAtTarget(w *branchWorld) bool {
	if j.run.GetByTime() {
		due, _, ok := w.due()
		return !ok || due > j.run.GetNowMicros()
	}
	if j.isMigrated || j.run.GetNowMicros() > sessionpb.RunMicrosMax {
		due, isAction, _ := w.due()
		precedesAction := isAction && due >= j.run.GetNowMicros()
		return w.action >= int(j.run.GetActionsDone()) && (precedesAction || w.Reached(j.run.GetSteps(), j.run.GetNowMicros(), false))
	}
	return w.Steps() >= j.run.GetSteps() && w.action >= int(j.run.GetActionsDone())
}

// restorePrevious puts back what the session had before the run, if anything.
func (j *resumeRunJob) restorePrevious(s *Session) {
	if j.before.world == nil {
		return
	}
	s.branches, s.branchesChanged, s.world, s.pending = j.before.branches, true, j.before.world, nil
	s.shownSeq = s.world.Seq()
	s.showKeyframe()
}

// hashJob replays the run to compute its hash.
type hashJob struct {
	*replay
	hasher *sim.Hasher
}

func (s *Session) startHash() error {
	hasher := sim.NewHasher()
	again, err := s.startReplay(hasher)
	s.job = &hashJob{replay: again, hasher: hasher}
	return err
}

func (j *hashJob) status(*Session) *sessionpb.Work { return j.progress("hashing the run") }

func (j *hashJob) work(s *Session) (bool, error) {
	done, err := j.replay.work()
	if done && err == nil {
		s.result.Result = &sessionpb.Reply_Hash{Hash: &sessionpb.HashResult{Hash: j.hasher.Sum(j.world.World)}}
	}
	return done, err
}

// Limits of a history that is sent to the viewer.
const (
	historyOperationsMax = 200_000
	historyBytesMax      = 32 << 20
)

// historyJob replays the run to collect the operations of clients up to the current position.
type historyJob struct {
	*replay
	recorder *history.Collector

	operationsMax, bytesMax int
}

func (s *Session) startHistory() error {
	recorder := history.NewCollector()
	again, err := s.startReplay(recorder)
	s.job = &historyJob{replay: again, recorder: recorder, operationsMax: historyOperationsMax, bytesMax: historyBytesMax}
	return err
}

func (j *historyJob) status(*Session) *sessionpb.Work {
	return j.progress("collecting the history of client operations")
}

func (j *historyJob) work(s *Session) (bool, error) {
	done, err := j.replay.work()
	if n := j.recorder.Len(); err == nil && n > j.operationsMax {
		return true, fmt.Errorf("the run has more than %d client operations, which is the limit of a history: "+
			"check an earlier moment of the run", j.operationsMax)
	}
	if !done || err != nil {
		return done, err
	}
	taken := j.recorder.History(j.run.GetNowMicros())
	if bytes := proto.Size(taken); bytes > j.bytesMax {
		return true, fmt.Errorf("the run's history has %d KiB; the limit is %d KiB: check an earlier moment of the run",
			bytes>>10, j.bytesMax>>10)
	}
	s.result.Result = &sessionpb.Reply_History{History: taken}
	return true, nil
}

// recoverJob replays the run and checks whether the copy recovers. The session's own world does not change.
type recoverJob struct {
	*replay
	asked    *sessionpb.CheckRecovery
	recovery *sim.Recovery // nil until the run is replayed
	catchUp  *sim.CatchUp  // nil until the copy has recovered
}

func (s *Session) startRecover(asked *sessionpb.CheckRecovery) error {
	again, err := s.startReplay()
	s.job = &recoverJob{replay: again, asked: asked}
	return err
}

func (j *recoverJob) status(*Session) *sessionpb.Work {
	if j.recovery == nil {
		return j.progress("replaying the run")
	}
	done, total := j.recovery.Progress()
	return &sessionpb.Work{Description: "waiting for every region to serve", Done: done, Total: total}
}

func (j *recoverJob) work(s *Session) (done bool, err error) {
	if j.recovery == nil {
		if done, err = j.replay.work(); !done || err != nil {
			return done, err
		}
		if err = j.world.AdvanceTo(j.run.GetNowMicros()); err == nil {
			j.recovery, err = j.world.StartRecovery(j.asked.GetSeed(), j.asked.GetWithoutHealing())
		}
		return false, err
	}
	if j.catchUp != nil {
		done = continueCatchUp(j.catchUp)
		s.result.GetRecovery().Lagging = j.catchUp.Lagging()
		return done, nil
	}
	for range replaySteps {
		more, err := j.recovery.Next()
		if more {
			continue
		}
		result := j.recovery.Result()
		s.result.Result = &sessionpb.Reply_Recovery{Recovery: result}
		if err != nil || !result.GetRecovers() || j.asked.GetWithoutHealing() {
			return true, err
		}
		j.catchUp, err = j.world.StartCatchUp()
		return false, err
	}
	return false, nil
}

// continueCatchUp does some steps of the check, and reports whether it has ended.
func continueCatchUp(c *sim.CatchUp) (done bool) {
	for range replaySteps {
		if !c.Next() {
			return true
		}
	}
	return false
}
