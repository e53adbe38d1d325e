package sessionpb

import (
	_ "embed"
	"slices"
	"strings"
)

// interesting lists the events that are always interesting. The page reads the same file.
//
//go:embed interesting.txt
var interesting string

var alwaysInteresting = strings.Fields(interesting)

// IsInteresting reports whether a step to the next interesting event ends at e, unless e is the response to a workload client,
// of which there can be hundreds in a second. The page has the same function in
// ui/src/model/eventLog/interestingEvents.ts; testdata/interesting.json tests both.
func IsInteresting(e *Event) bool {
	switch body := e.GetBody().(type) {
	case nil:
		return false
	case *Event_RoleChanged:
		// An election begins, or leadership begins or ends.
		now, before := body.RoleChanged.GetRole(), body.RoleChanged.GetRoleBefore()
		return now != before && (now == Role_ROLE_LEADER || before == Role_ROLE_LEADER || before == Role_ROLE_FOLLOWER)
	case *Event_SnapshotProgress:
		// The receiver reports the success.
		return body.SnapshotProgress.GetStage() == SnapshotStage_SNAPSHOT_STAGE_FAILED
	case *Event_StoreStateReported:
		// Events are missing, or the store can no longer be reached.
		return body.StoreStateReported.GetEventsLeftOut() > 0 || !body.StoreStateReported.GetStore().GetUp()
	case *Event_FoundInLog:
		return len(body.FoundInLog.GetLeaderChange()) > 0
	}
	m := e.ProtoReflect()
	return slices.Contains(alwaysInteresting, m.WhichOneof(m.Descriptor().Oneofs().ByName("body")).JSONName())
}
