package session

import (
	"errors"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// migrateJob opens a run of another revision. It lets a sim.Player migrate each branch, and finds
// out at which of today's events the branch begins and ends. Until all are done, the session keeps
// the run that it had.
type migrateJob struct {
	opening
	hasList bool
	report  *sessionpb.Migration
	// migrated is the number of branches that are done. player plays the next one.
	migrated  int
	player    *sim.Player
	endMicros int64
	// hasForked is set once the player has left the past that the branch shares with its parent.
	hasForked bool
	// hasPlayed is set once the player has reached endMicros.
	hasPlayed bool
}

func (j *migrateJob) status(*Session) *sessionpb.Work {
	work := &sessionpb.Work{Description: "replaying the run", Total: uint64(j.endMicros)}
	if j.player != nil {
		work.Done = uint64(min(j.player.World.Now(), j.endMicros))
	}
	return work
}

func (j *migrateJob) work(s *Session) (done bool, err error) {
	if j.migrated == len(j.branches) {
		return j.finish(s)
	}
	b := j.branches[j.migrated]
	if j.player == nil {
		return false, j.startBranch(b)
	}
	w := j.player.World
	for range 32 {
		if j.hasPlayed {
			// The branch had no time for its end, so it gets as many events as it had.
			if due, ok := w.NextDue(); !ok || w.Seq() >= b.headSeq || w.CheckLimits(due) != nil {
				return false, j.endBranch(b)
			}
			w.Step()
			continue
		}
		if j.hasForked = j.hasForked || w.Now() > b.forkMicros; !j.hasForked && b.parent != 0 {
			b.forkSeq = w.Seq()
		}
		more, err := j.player.Next()
		if err != nil {
			return true, err
		}
		j.hasPlayed = !more
	}
	return false, nil
}

// startBranch starts a player that goes past the branch's last action, and past all forks on it.
func (j *migrateJob) startBranch(b *branch) (err error) {
	run := &sessionpb.Run{Config: b.config, Actions: b.actions, ActionsDone: uint32(len(b.actions)), NowMicros: b.forkMicros}
	if n := len(b.actions); n > 0 {
		run.Steps, run.NowMicros = b.actions[n-1].GetAfterStep(), max(b.actions[n-1].GetAtMicros(), b.forkMicros)
	}
	for _, child := range j.branches {
		if child.parent == b.id {
			run.NowMicros = max(run.NowMicros, child.forkMicros)
		}
	}
	checker := newBoundChecker() // Violations are events, and so have numbers.
	checker.DisableRewind()
	if j.player, err = sim.NewPlayer(run, checker.Checker); err != nil {
		return err
	}
	checker.world, j.endMicros, j.hasForked, j.hasPlayed = j.player.World, run.GetNowMicros(), false, false
	j.player.OnAction = func(a *sessionpb.Action, _ error) { j.hasForked = j.hasForked || a.GetAtMicros() >= b.forkMicros }
	return nil
}

func (j *migrateJob) endBranch(b *branch) error {
	played := j.player.Played()
	actions := played.GetActions()
	if len(actions) < len(b.actions) {
		return errors.New("the run cannot be migrated: its stores flood the network before its last action")
	}
	b.version, b.config, b.actions = played.GetVersion(), played.GetConfig(), actions
	if j.hasList { // Without a list, the future of a run is not known until it is played.
		b.headSeq = j.player.World.Seq()
	}
	shared := 0
	if b.parent != 0 {
		ofParent := j.branches[b.parent-1].actions
		for shared < min(len(ofParent), len(actions)) && isSameAction(ofParent[shared], actions[shared]) {
			shared++
		}
	}
	for _, a := range j.player.Migration.GetActions() {
		if int(a.GetNumber()) > shared {
			a.BranchId = b.id
			j.report.Actions = append(j.report.Actions, a)
		}
	}
	j.migrated, j.player = j.migrated+1, nil
	return nil
}

// finish opens the migrated run like any other. The job that restores its position may follow.
func (j *migrateJob) finish(s *Session) (done bool, err error) {
	current := j.world.branch
	if j.world, err = newBranchWorld(current, true); err != nil {
		return true, err
	}
	j.run.Config, j.isMigrated = current.config, true
	s.open(j.opening)
	s.reply(&sessionpb.Reply{Result: &sessionpb.Reply_Migration{Migration: j.report}})
	return s.job == job(j), nil
}
