package generate

import (
	"raftplay/core/internal/shortrun"
	"raftplay/core/internal/shrink"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// ShortConfig returns a small cluster with low limits, for ShortRun. It needs revision 2 or a later one.
func ShortConfig(seed uint64) *sessionpb.Config { return shortrun.Config(seed) }

// ShortRun returns a run of a few seconds, whose faults and commands react to what happens in the
// cluster. So it depends on all of the configuration, which must be that of ShortConfig with other
// options or bugs. The run is played while it is drawn: end is the world after it, or nil if a
// store has panicked.
func ShortRun(cfg *sessionpb.Config, observers ...sim.Observer) (run *sessionpb.Run, end *sim.World, err error) {
	return shortrun.Generate(cfg, observers...)
}

// Shrink returns the smallest run that it finds for which keeps is true, as it must be for the given
// one. It stops once keeps says that there is to be no further try. The observers see the runs that
// Shrink itself plays.
func Shrink(run *sessionpb.Run, keeps func(*sessionpb.Run) (holds, more bool), observers ...sim.Observer) *sessionpb.Run {
	return shrink.Shrink(run, keeps, observers...)
}
