package sim

import (
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// ActionsMax limits the actions of a run.
const ActionsMax = 100_000

// ValidateRun checks a run: its configuration, its actions, the order of their positions, and how much work it asks for.
func ValidateRun(run *sessionpb.Run) error {
	if err := Validate(run.GetConfig()); err != nil {
		return err
	}
	if n := len(run.GetActions()); n > ActionsMax {
		return fmt.Errorf("the run has %d actions; the limit is %d", n, ActionsMax)
	}
	if now := run.GetNowMicros(); now < 0 {
		return fmt.Errorf("a run's position must be 0 ms or later, not %s", millis(now))
	}
	var step uint64
	var micros int64
	for i, a := range run.GetActions() {
		if err := ValidateAction(a); err != nil {
			return fmt.Errorf("action %d of the run: %w", i+1, err)
		}
		if a.GetAtMicros() < micros || !a.GetByTime() && a.GetAfterStep() < step {
			return fmt.Errorf("action %d of the run is earlier than the one before it", i+1)
		}
		micros = a.GetAtMicros()
		if !a.GetByTime() {
			step = a.GetAfterStep()
		}
	}
	if uint64(run.GetActionsDone()) > uint64(len(run.GetActions())) {
		return fmt.Errorf("the run's position is after %d actions, but it has %d", run.GetActionsDone(), len(run.GetActions()))
	}
	return validateWork(run)
}

// actionsUntilNow returns the actions up to the position at which the run stands. A run that was rewound also has later
// ones.
func actionsUntilNow(run *sessionpb.Run) []*sessionpb.Action {
	if !run.GetByTime() {
		return run.GetActions()[:run.GetActionsDone()]
	}
	for i, a := range run.GetActions() {
		if a.GetAtMicros() > run.GetNowMicros() {
			return run.GetActions()[:i]
		}
	}
	return run.GetActions()
}

// Player replays a run, one step or action at a time.
//
// An action's position is a number of steps and a time, or a time alone; in the second case it comes after everything that
// is due up to that time. Likewise, a run ends after its steps and actions, at its time; or, if it only has a time, after
// everything that is due up to then. Refused actions are skipped: they would be refused in every replay.
type Player struct {
	World *World
	// Migration is nil unless the run was made in another revision, and so may go differently. It grows as the run is played.
	Migration *sessionpb.Migration
	// Refused holds the errors of the actions that were skipped.
	Refused []error
	// OnAction, if set, is called after each action, with its error if it was refused.
	OnAction func(a *sessionpb.Action, err error)

	run         *sessionpb.Run
	actions     []*sessionpb.Action
	actionsDone int
}

// NewPlayer returns a player at the start of a run, which it migrates if necessary. The run must not be modified while it is played.
func NewPlayer(run *sessionpb.Run, observers ...Observer) (*Player, error) {
	if err := ValidateStoredRun(run); err != nil {
		return nil, err
	}
	var migration *sessionpb.Migration
	if NeedsMigration(run) {
		migration = &sessionpb.Migration{FromRevision: run.GetConfig().GetRevision()}
		run = inThisRevision(run)
	}
	w, err := New(run.GetConfig(), observers...)
	if err != nil {
		return nil, err
	}
	return &Player{World: w, Migration: migration, run: run, actions: actionsUntilNow(run)}, nil
}

// Next performs the next step or action. It returns false at the end of the run or at a flood, and an error if the run never reaches
// one of its positions, or goes past a limit.
func (p *Player) Next() (more bool, err error) {
	if err := p.World.CheckReplay(p.run); err != nil {
		return false, err
	}
	if p.World.IsFlooded() {
		return false, nil
	}
	if p.actionsDone == len(p.actions) {
		return p.stepTowards(p.run.GetSteps(), p.run.GetNowMicros(), p.run.GetByTime())
	}
	a := p.actions[p.actionsDone]
	moved, err := p.stepTowards(a.GetAfterStep(), a.GetAtMicros(), a.GetByTime())
	if moved || err != nil {
		return moved, err
	}
	p.actionsDone++
	if p.Migration != nil {
		err = p.migrateAction(a)
	} else {
		_, err = p.World.Act(a)
	}
	if p.OnAction != nil {
		p.OnAction(a, err)
	}
	if err != nil {
		p.Refused = append(p.Refused, fmt.Errorf("action %d at %s: %w", p.actionsDone, millis(p.World.Now()), err))
	}
	return true, nil
}

// Played returns the run up to the player's position, in this revision.
// It shares its configuration and actions with the whole run.
func (p *Player) Played() *sessionpb.Run {
	return &sessionpb.Run{
		Version: p.run.GetVersion(), Config: p.run.GetConfig(), Actions: p.actions[:p.actionsDone],
		Steps: p.World.Steps(), NowMicros: p.World.Now(), ActionsDone: uint32(p.actionsDone),
	}
}

// NextDue returns when the next step or action is due. ok is false if nothing will happen.
func (p *Player) NextDue() (micros int64, ok bool) {
	micros, ok = p.World.NextDue()
	if p.actionsDone < len(p.actions) {
		if at := p.actions[p.actionsDone].GetAtMicros(); !ok || at < micros {
			return max(at, p.World.Now()), true
		}
	}
	return micros, ok
}

// stepTowards performs one step towards a position. It returns false if the world is there.
func (p *Player) stepTowards(step uint64, micros int64, byTime bool) (moved bool, err error) {
	switch {
	case byTime || p.Migration != nil || micros > sessionpb.RunMicrosMax:
		if !p.World.Reached(step, micros, byTime) {
			return p.World.Step(), nil
		}
	case p.World.Steps() < step:
		if _, ok := p.World.NextDue(); !ok {
			return false, fmt.Errorf("the run never reaches step %d: nothing happens after step %d", step, p.World.Steps())
		}
		return p.World.Step(), nil
	case p.World.Steps() > step:
		return false, fmt.Errorf("the run has already passed step %d", step)
	}
	return false, p.World.AdvanceTo(micros)
}

// Play replays a run to its end.
func Play(run *sessionpb.Run, observers ...Observer) (*World, error) {
	p, err := NewPlayer(run, observers...)
	if err != nil {
		return nil, err
	}
	for {
		more, err := p.Next()
		if err != nil {
			return nil, err
		}
		if !more {
			return p.World, nil
		}
	}
}
