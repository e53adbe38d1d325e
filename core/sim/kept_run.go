package sim

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// KeepActions makes a world keep its actions for KeptRun. Pass it to New, NewPlayer or Play like any other observer.
// Without it, a world forgets them: the page and the swarm have their own lists.
var KeepActions Observer = keepActions{}

type keepActions struct{}

func (keepActions) Event(*sessionpb.Event) {}

// actionKeeper is implemented only by keepActions. As an interface, it keeps this file's code out of the page's wasm.
type actionKeeper interface {
	// keepAndAct is World.Act for a valid action.
	keepAndAct(w *World, given *sessionpb.Action) (operationID uint64, err error)
}

// keptRun is what a world needs to repeat its run.
type keptRun struct {
	keeper actionKeeper // nil without KeepActions
	// config is the configuration at the start.
	config  *sessionpb.Config
	actions []*sessionpb.Action
	// isRebuilt is set by Rebuild, which no run can repeat.
	isRebuilt bool
}

// keepAndAct applies a copy of the action, so that neither the world nor the run changes if the caller reuses the original.
//
// It also keeps an action that the world refuses. A balance or a replacement that is due takes its next step after any
// action, so without the refused one, a replay would take that step later.
func (keepActions) keepAndAct(w *World, given *sessionpb.Action) (operationID uint64, err error) {
	a := proto.CloneOf(given)
	a.AfterStep, a.AtMicros, a.ByTime, a.Message = w.steps, w.now, false, w.IdentifyMessage(a)
	w.kept.actions = append(w.kept.actions, a)
	operationID, err = w.apply(a)
	a.WasSkipped = err != nil
	return operationID, err
}

// KeptRun returns the run that leads to the world's present state. It fails if the world was made without KeepActions, or has
// gone past the limits of a run. The package raftplay/server/share turns the run into a link or a file.
func (w *World) KeptRun() (*sessionpb.Run, error) {
	switch {
	case w.kept.keeper == nil:
		return nil, errors.New("the world has not kept its actions: pass sim.KeepActions to sim.New, sim.NewPlayer or sim.Play")
	case w.kept.isRebuilt:
		return nil, errors.New("the run cannot be repeated, because Rebuild has changed a store")
	}
	run := proto.CloneOf(&sessionpb.Run{
		Version: core.Version, Config: w.kept.config, Actions: w.kept.actions,
		Steps: w.steps, NowMicros: w.now, ActionsDone: uint32(len(w.kept.actions)),
	})
	run.Config.Revision = core.Revision // New plays this revision, whichever the configuration names.
	if err := ValidateRun(run); err != nil {
		return nil, fmt.Errorf("the run cannot be repeated: %w", err)
	}
	return run, nil
}
