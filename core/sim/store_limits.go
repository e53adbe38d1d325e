package sim

import (
	"cmp"
	"fmt"
	"math"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sizes"
	"raftplay/core/store"
)

// A run can lower the limits of its stores, disks and network, so that a few small commands meet
// what takes gigabytes in a live cluster. It can raise none.

// carriedBytesMin leaves room for what the stores write and send without any command.
const carriedBytesMin = 4 << 10

func validateStoreLimits(cfg *sessionpb.Config) error {
	limits := cfg.GetRaft().GetLimits()
	if limits == nil && cfg.GetRaft().GetReadyDelayMicros() == 0 {
		return nil
	}
	for _, size := range []uint32{limits.GetEntryBytes(), limits.GetMessageBytes(), limits.GetBatchBytes()} {
		if size > 0 && size < carriedBytesMin {
			return fmt.Errorf("the limit of an entry, a message or a batch must be at least %d bytes, not %d", carriedBytesMin, size)
		}
	}
	return within("the delay before a Ready", cfg.GetRaft().GetReadyDelayMicros(), 0, diskMicrosMax)
}

// lower replaces a limit by a lower one. Both are off if they are 0.
func lower[T int | uint64](limit *T, to uint32) {
	to = min(to, math.MaxInt32)
	if to > 0 && (*limit == 0 || T(to) < *limit) {
		*limit = T(to)
	}
}

// limits returns those of the run's stores.
func (w *World) limits() store.Limits {
	l, own := storeLimits(), w.config.Raft.GetLimits()
	l.SnapshotChunkBytes = cmp.Or(int(w.config.Raft.SnapshotChunkBytesMax), chunkBytesDefault)
	w.optimizeLimits(&l)
	if sendsOneEntryPerAppend(w.config) {
		l.MessageBytesMax = 1
	}
	l.EntryBytesMax = sizes.EntryBytesMax
	lower(&l.KeyBytesMax, own.GetKeyBytes())
	lower(&l.ValueBytesMax, own.GetValueBytes())
	lower(&l.EntryBytesMax, own.GetEntryBytes())
	lower(&l.ScanPairsMax, own.GetScanPairs())
	lower(&l.ScanBytesMax, own.GetReadBytes())
	lower(&l.ReadBytesMax, own.GetReadBytes())
	lower(&l.ClientSessionsMax, own.GetSessions())
	lower(&l.SessionBytesMax, own.GetSessionBytes())
	lower(&l.RecentResponsesBytesMax, own.GetCacheBytes())
	lower(&l.EntryCacheBytesMax, own.GetCacheBytes())
	lower(&l.ProposalsMax, own.GetProposals())
	lower(&l.ProposalBytesMax, own.GetProposalBytes())
	lower(&l.UncommittedBytesMax, own.GetProposalBytes())
	lower(&l.BacklogBytesMax, own.GetBacklogBytes())
	lower(&l.MessageBytesMax, own.GetAppendBytes())
	lower(&l.InflightMessagesMax, own.GetAppendsInFlight())
	lower(&l.ApplyBytesMax, own.GetApplyBytes())
	lower(&l.ApplyBacklogMax, own.GetUnappliedEntries())
	lower(&l.ReadyBytesMax, own.GetReadyBytes())
	lower(&l.StepPairsMax, own.GetStepPairs())
	lower(&l.SnapshotsSendingMax, own.GetSnapshotsSending())
	lower(&l.SnapshotsReceivingMax, own.GetSnapshotsReceiving())
	return l
}

func bytesMax(live int, own uint32) int {
	lower(&live, own)
	return live
}

// checkMessageSize returns the error with which a live transport would drop a message.
func (w *World) checkMessageSize(m *store.Message) error {
	if m.Extra == nil && len(m.Raft.GetEntries()) == 0 {
		return nil
	}
	limit := bytesMax(sizes.MessageBytesMax, w.config.Raft.GetLimits().GetMessageBytes())
	if size := messageBytes(m); size > limit {
		return fmt.Errorf("the message has %d bytes; the limit is %d", size, limit)
	}
	return nil
}

// writeBatch writes to the engine what a live disk would take.
func (m *machine) writeBatch() error {
	batch := m.write.ready.Batch
	if batch == nil {
		return nil
	}
	limit := bytesMax(sizes.CommitBytesMax, m.w.config.Raft.GetLimits().GetBatchBytes())
	if size := batch.SizeBytes(); size > limit {
		return fmt.Errorf("the batch has %d bytes; the limit is %d", size, limit)
	}
	return m.engine.Write(batch)
}

// IsShortRun reports whether a configuration is that of one of the swarm's short runs. Only those lower the limits of the stores.
func IsShortRun(cfg *sessionpb.Config) bool { return cfg.GetRaft().GetLimits() != nil }

// floodMessages is far more than a small cluster has in flight, unless messages keep causing more of them.
const floodMessages = 4_000

// IsFlooded reports whether a short run has too many messages in flight. It cannot go on, because their number
// may double with each round trip. What has piled up behind a fault does not count, even once it is released.
func (w *World) IsFlooded() bool {
	return IsShortRun(w.config) && w.network.count()-w.network.heldMost > floodMessages
}
