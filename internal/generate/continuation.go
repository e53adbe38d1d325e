package generate

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
	"raftplay/internal/generate/shrink"
	"raftplay/internal/generate/typed"
)

// Continuation says how Continue goes on with a run.
type Continuation = shortrun.Continuation

// Continue plays any world on as ShortRun would, but only with actions that can be typed on the page
// and that Raft tolerates. It returns them, at their times. The observers are the world's own. If a
// store panics, the run ends there, and the world must not go on.
func Continue(w *sim.World, c Continuation, observers ...sim.Observer) []*sessionpb.Action {
	return shortrun.Continue(w, c, observers...)
}

// ShrinkContinuation is like Shrink for a run whose later actions come from Continue. It leaves the
// configuration and the first actions as they are, and also drops options from single actions. If
// keeps is true for a run, it may shorten that run.
func ShrinkContinuation(run *sessionpb.Run, fixed int, keeps func(*sessionpb.Run) (holds, more bool)) *sessionpb.Run {
	return shrink.Continuation(run, fixed, keeps, typed.Simpler)
}

// TypedLine returns the command of the page that gives an action of Continue, or "" if there is
// none. cfg has the settings just before the action.
func TypedLine(action *sessionpb.Action, cfg *sessionpb.Config) string {
	return typed.Line(action, cfg)
}
