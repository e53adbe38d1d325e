package swarm

import (
	"context"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Endings is what the two tests of liveness have found; see docs/decisions/swarm.md.
type Endings struct {
	// Recovery and Unserved are the results of RecoverFully.
	Recovery *sessionpb.RecoveryResult
	Unserved []string
	// Unfinished has a clause for everything that the cluster does not finish without commands. It is
	// empty if something is unserved, which would explain it.
	Unfinished []string
}

// End takes the world at the end of a run through both endings.
func End(ctx context.Context, run *sessionpb.Run, w *sim.World) (e Endings, err error) {
	unfinished, err := checkComesToRest(ctx, run, w)
	if err != nil {
		return e, err
	}
	e.Recovery, e.Unserved, err = RecoverFully(w, run.GetConfig().GetSeed())
	if len(e.Unserved) == 0 {
		e.Unfinished = unfinished
	}
	return e, err
}
