package sim

import (
	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
	"raftplay/internal/knownbug"
)

// This file has all that the simulator of earlier revisions did differently, as core/store/old_revisions.go has for the store. In the latest
// revision, a function old… returns false or its argument.

func (w *World) before(revision uint32) bool { return w.config.Revision < revision }

// setRevision makes a store that of the run's revision.
func (w *World) setRevision(cfg *store.Config) {
	cfg.Revision = new(w.config.Revision)
	cfg.KnownBug = w.knownBug
	if w.before(core.Revision03) {
		cfg.Repeats02 = func() bool { return w.balanceProgress == nil && !w.config.Raft.Live }
	}
}

// oldLacks reports whether the run's revision cannot use an optimization. In 0.2, a run had all that existed, or none.
func (w *World) oldLacks(o sessionpb.Optimization) bool {
	return w.before(core.Revision03) && (!w.config.Raft.Live || o >= earlyResponses)
}

// oldReplacementLeavesNoRecord: the machine remembers that its store was emptied on purpose, and the regions do not.
func (w *World) oldReplacementLeavesNoRecord() bool { return w.before(core.Revision03) }

// oldRangeRead: a scan appends a zero byte even to a key of the greatest length, and is refused.
func (w *World) oldRangeRead(read *region.RangeRead) *region.RangeRead {
	if w.before(core.Revision04) || w.knownBug == knownbug.ScanKeyTooLong {
		read.KeyBytesMax++
	}
	return read
}

// oldFirstChunksAreTraffic: a snapshot that repeats its first chunk keeps the broken transfer in its way from timing out.
func (w *World) oldFirstChunksAreTraffic() bool { return w.before(core.Revision04) }

// oldAnySizeIsTaken: the network carries messages, and the disks write batches, that live ones refuse.
func (w *World) oldAnySizeIsTaken() bool { return w.before(core.Revision04) }

// oldUserKeepsEvictedID: once a region has evicted the user's session, it refuses all writes that are sent without retries.
func (w *World) oldUserKeepsEvictedID() bool { return w.before(core.Revision04) }

// oldOnlyLeadersTell: a voter learns of a committed membership change from no other member, so a recovery must heal the old quorum.
func (w *World) oldOnlyLeadersTell() bool { return w.before(core.Revision04) }

// oldRecoveryCountsTombstones: a recovery may count on the vote of a removed store, if only that store knows of its removal.
func (w *World) oldRecoveryCountsTombstones() bool { return w.before(core.Revision04) }

// oldSentencesCount: the wording of reasons and errors is part of the hash, and of the sizes of messages.
func oldSentencesCount(revision uint32) bool { return revision < core.Revision03 }

// oldEvent returns an event without the fields that were added after a revision.
func oldEvent(e *sessionpb.Event, revision uint32) *sessionpb.Event {
	if revision < core.Revision03 && e.GetMessageSent().GetMessage().GetSnapshotSignal() != 0 {
		e = proto.CloneOf(e)
		e.GetMessageSent().Message.SnapshotSignal = 0
	}
	return e
}
