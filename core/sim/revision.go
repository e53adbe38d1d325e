package sim

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// ValidateRevision returns an error for a revision from the future.
func ValidateRevision(revision uint64) error {
	if revision > uint64(core.LatestRevision) {
		return fmt.Errorf("revision %d of the simulation needs a newer raftplay: this one has the revisions up to %d", revision, core.LatestRevision)
	}
	return nil
}

// PredatesRevisions reports whether a run was made before version 0.2. No revision repeats it exactly, so its steps may not fit.
func PredatesRevisions(run *sessionpb.Run) bool {
	version := run.GetVersion() + "."
	return strings.HasPrefix(version, "0.0.") || strings.HasPrefix(version, "0.1.")
}

// WithRevision returns a run with the same settings and actions in another revision. That takes other steps, so only the times of its
// positions remain. An action on a message may then find another message, or none. The given run must be valid, and is not changed.
func WithRevision(run *sessionpb.Run, revision uint32) (*sessionpb.Run, error) {
	if err := ValidateRun(run); err != nil {
		return nil, err
	}
	if run.GetConfig().GetRevision() == revision {
		return run, nil
	}
	run = proto.CloneOf(run)
	run.Version = core.Version
	run.Config.Revision = revision
	run.ByTime = true
	for _, a := range run.Actions {
		a.ByTime = true
	}
	return run, ValidateRun(run)
}
