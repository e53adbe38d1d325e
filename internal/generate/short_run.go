package generate

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
	"raftplay/internal/generate/shrink"
)

// ShortConfig returns a small cluster with low limits, for ShortRun.
func ShortConfig(seed uint64) *sessionpb.Config { return shortrun.Config(seed) }

// ShortRun plays a new world for a few seconds, with faults and commands that react to what happens
// in it, and returns that run. The world's configuration is that of ShortConfig, perhaps with other
// options or bugs, and the observers are its own. If a store panics, the run ends there, and the world
// must not go on.
func ShortRun(w *sim.World, observers ...sim.Observer) (run *sessionpb.Run, hasPanicked bool) {
	return shortrun.Generate(w, observers...)
}

// Shrink returns the smallest run that it finds for which keeps is true, as it must be for the given
// one. It stops once keeps says that there is to be no further try. The observers see the runs that
// Shrink itself plays.
func Shrink(run *sessionpb.Run, keeps func(*sessionpb.Run) (holds, more bool), observers ...sim.Observer) *sessionpb.Run {
	return shrink.Shrink(run, keeps, observers...)
}
