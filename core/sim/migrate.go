package sim

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// This file migrates a run of another revision. Today's store may take other steps, and may give
// its messages other numbers. So a Player takes a copy of the run, and carries out each action at
// its time. On the way, it writes the action's new position and message number into the copy, which
// thereby becomes an ordinary run of this revision.

// NeedsMigration reports whether a run was made in another revision. Runs of the versions 0.1 and
// 0.2 name none, which counts as revision 0.
func NeedsMigration(run *sessionpb.Run) bool {
	return run.GetConfig().GetRevision() != core.Revision
}

// NewerRunError refuses a run of a later revision that has something which this program does not
// know. Without that part, it would be another run.
func NewerRunError(revision uint64) error {
	return fmt.Errorf("the run needs a newer raftplay: it has revision %d, with settings or actions that this one does not know", revision)
}

// ValidateStoredRun is ValidateRun for a run that any version may have written.
func ValidateStoredRun(run *sessionpb.Run) error {
	err, revision := ValidateRun(run), run.GetConfig().GetRevision()
	switch {
	case revision <= core.Revision:
		return err
	case hasUnknownFields(run.ProtoReflect()):
		return NewerRunError(uint64(revision))
	case err != nil: // It may be damaged, or valid by later rules.
		return fmt.Errorf("the run has revision %d, and may need a newer raftplay: %w", revision, err)
	}
	return nil
}

// noteField has the sender's note in a link. Only the page shows it, so the schema does not name it.
const noteField = 1000

func hasUnknownFields(m protoreflect.Message) (has bool) {
	if unknown := m.GetUnknown(); len(unknown) > 0 {
		if field, _, size := protowire.ConsumeField(unknown); field != noteField || size < len(unknown) {
			return true
		}
	}
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.Message() == nil:
		case field.IsList():
			for i := range value.List().Len() {
				has = has || hasUnknownFields(value.List().Get(i).Message())
			}
		default:
			has = hasUnknownFields(value.Message())
		}
		return !has
	})
	return has
}

// inThisRevision returns a copy of a run that names this revision.
//
// Each action keeps its number of steps, which now only places it among the steps of its instant. If the run has taken as many as it did,
// the action comes between the same two. Otherwise it comes after all of them; see World.Reached. The same holds for the run's position.
func inThisRevision(run *sessionpb.Run) *sessionpb.Run {
	run = proto.CloneOf(run)
	run.Version, run.Config.Revision = core.Version, core.Revision
	// Where the position's numbers disagree, its time counts.
	for int(run.ActionsDone) < len(run.Actions) && run.Actions[run.ActionsDone].GetAtMicros() < run.GetNowMicros() {
		run.ActionsDone++
	}
	return run
}

// migrateAction carries out the next action of a migrated run, rewrites it, and adds it to the
// report if the user has to know about it.
func (p *Player) migrateAction(a *sessionpb.Action) error {
	w := p.World
	report := &sessionpb.MigratedAction{Number: uint32(p.actionsDone), Action: proto.CloneOf(a)}
	a.AfterStep, a.ByTime = w.Steps(), false
	hasOnlyNumber := MessageIDOf(a) != nil && a.Message == nil
	_, err := w.ActOnSameMessage(a)
	a.WasSkipped = err != nil
	switch {
	case err != nil:
		report.Failure = err.Error()
	case hasOnlyNumber:
		report.Action.Message = a.Message
	default:
		return nil
	}
	p.Migration.Actions = append(p.Migration.Actions, report)
	return err
}
