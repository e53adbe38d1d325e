package sim

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// NeedsMigration reports whether a run was made in another revision. Runs of 0.1 and 0.2 name none, which counts as revision 0.
func NeedsMigration(run *sessionpb.Run) bool {
	return run.GetConfig() != nil && run.GetConfig().GetRevision() != core.Revision
}

// Migrate returns a valid run of this revision: the given one, or a copy with the same settings and actions. This revision may
// take other steps, so the copy keeps only the times of its positions.
func Migrate(run *sessionpb.Run) (*sessionpb.Run, error) {
	if err := ValidateRun(run); err != nil || !NeedsMigration(run) {
		return run, err
	}
	run = proto.CloneOf(run)
	run.Version, run.Config.Revision = core.Version, core.Revision
	// Past the limit of time, it is the run's steps that limit the work; see validateWork.
	run.ByTime = run.GetNowMicros() <= sessionpb.RunMicrosMax
	for _, a := range run.Actions {
		a.ByTime = true
	}
	return run, nil
}

// ValidateRevision returns an error for a revision from the future.
func ValidateRevision(revision uint64) error {
	if revision > uint64(core.Revision) {
		return fmt.Errorf("revision %d of the simulation needs a newer raftplay: this one has the revisions up to %d", revision, core.Revision)
	}
	return nil
}
