package store

import (
	"raftplay/core"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A saved run repeats as its release played it, so this file has all that earlier revisions of the store did differently. Each
// difference takes one line in the function that was corrected: a call of a function below. In the latest revision, and so in every live
// store, such a function does nothing, and returns false or its argument. Nothing in this file may change once it is released.

// resolveRevision lets Repeats02 alone choose the revision.
func (c *Config) resolveRevision() {
	if c.Revision == nil && c.Repeats02 != nil && c.Repeats02() {
		c.Revision = new(core.Revision02)
	}
}

// before reports whether the store repeats a revision that is older than the given one.
func (s *Store) before(revision uint32) bool {
	return s.cfg.Revision != nil && *s.cfg.Revision < revision
}

// Membership changes in version 0.2.

// repeats02 reports whether the store lacks the corrections that a run of 0.2 only gets with its first balance, or with live stores.
func (s *Store) repeats02() bool { return s.cfg.Repeats02 != nil && s.cfg.Repeats02() }

// oldTombstoneKnowsAllMembers: a tombstone tells a peer that has joined after its time that it was removed, and that peer deletes its replica.
func (s *Store) oldTombstoneKnowsAllMembers() bool { return s.repeats02() }

// oldRemovalIsNotSynced: after a crash, the last of two voters waits forever for the vote of the one that it has removed.
func (s *Store) oldRemovalIsNotSynced() bool { return s.repeats02() }

// oldCandidateNeverYields: without PreVote, a candidate's term stays ahead of that of a voter that it does not know.
func (s *Store) oldCandidateNeverYields() bool { return s.repeats02() }

// oldLeaderNeverAsks: without CheckQuorum, a removed leader keeps its replica.
func (s *Store) oldLeaderNeverAsks() bool { return s.repeats02() }

// oldRequestsReachFormerMembers: a request for a removed peer can destroy its successor on the same store.
func (s *Store) oldRequestsReachFormerMembers() bool { return s.before(core.Revision03) }

// oldStalePeerBlocksForever: a removed peer that hibernates, or whose members are all gone, keeps other regions from its store.
func (s *Store) oldStalePeerBlocksForever() bool { return s.before(core.Revision03) }

// oldLeasePromiseIsForgotten: after a split or a notice of a removal, a peer votes although its leader still has a lease.
func (s *Store) oldLeasePromiseIsForgotten() bool { return s.before(core.Revision03) }

// oldStatusLacksBacklogs: only live stores said what their members lack.
func (s *Store) oldStatusLacksBacklogs() bool { return s.before(core.Revision03) }

// Snapshots in version 0.2.

// oldSenderMissesRestart: a sender with a window keeps repeating chunks that a receiver which has started over cannot use.
func (s *Store) oldSenderMissesRestart() bool { return s.before(core.Revision03) }

// oldLeftoversAreInstalled: the snapshot of an empty region gets the pairs of an unfinished transfer.
func (s *Store) oldLeftoversAreInstalled() bool { return s.before(core.Revision03) }

// oldBytesAreNotCounted: a receiver does not notice that its sender has skipped a chunk.
func (s *Store) oldBytesAreNotCounted() bool { return s.before(core.Revision03) }

// oldSnapshots reports whether the store uses the protocol that 0.2 had for stores without a window. The sender repeats one chunk until
// it is acknowledged, and there are no probes. A newer transfer does not end an older one, transfers of overlapping regions are received
// at the same time, and nothing is done to save bandwidth or reads.
func (s *Store) oldSnapshots() bool {
	return s.before(core.Revision03) && s.cfg.Limits.SnapshotWindowBytes == 0
}

// oldTransfer is the chunk in flight.
type oldTransfer struct {
	sent sentChunk
	last bool
}

func (o *snapshotSender) oldSendChunk() error {
	pairs, sent, err := o.readChunk(o.cursor, o.peer.s.cfg.Limits.SnapshotChunkBytes)
	if err != nil {
		return err
	}
	o.old = oldTransfer{sent: sent, last: sent.next == nil}
	o.idleTicks = 0
	o.queueChunk(&raftserverpb.SnapshotChunk{Number: o.chunk, Pairs: pairs, Last: o.old.last, BytesDone: o.bytesAcked + sent.bytes})
	return nil
}

// oldStepAck moves on to the next chunk, or back to the first one, and reports whether the acknowledgement is handled.
func (o *snapshotSender) oldStepAck(ack *raftserverpb.SnapshotAck) bool {
	if !o.peer.s.oldSnapshots() {
		return false
	}
	switch {
	case ack.GetNext() == o.chunk+1 && !o.old.last:
		o.peer.afterStep()
		o.chunk++
		o.cursor = o.old.sent.next
		o.bytesAcked += o.old.sent.bytes
		o.sendDue, o.attempts = true, 0
		o.report(SnapshotSending, "")
	case ack.GetNext() == 0 && o.chunk > 0 && o.attempts < chunkAttemptsMax:
		// The bug: sent.next stays. If the first chunk is acknowledged before it is sent again, the second one begins there.
		o.peer.afterStep()
		o.chunk, o.cursor = 0, nil
		o.bytesAcked, o.old.sent.bytes = 0, 0
		o.sendDue = true
		o.attempts++
	}
	return true
}

// oldStepUnexpectedChunk requests the next chunk of the incoming snapshot, and reports whether the given one is handled.
func (p *peer) oldStepUnexpectedChunk(m Message, chunk *raftserverpb.SnapshotChunk) bool {
	in := p.incoming.receiver
	if !p.s.oldSnapshots() || chunk.GetNumber() == in.nextChunk {
		return false
	}
	if in.stage == snapshotArriving || chunk.GetNumber() > in.nextChunk {
		p.ackSnapshot(m, p.nextChunkAck())
	}
	return true
}

// oldIdleTimeouts: a receiver gives up before its sender does.
func (s *Store) oldIdleTimeouts(timeouts int) int {
	const timeoutsOf02 = 4
	if s.oldSnapshots() {
		return timeoutsOf02
	}
	return timeouts
}

// Log compaction in version 0.2.

// oldForgetCompactionEarly: the next compaction may be proposed before the callback of this one, which then allows a third. If a log keeps
// nearly as many entries as it may hold, compactions cause each other forever.
func (p *peer) oldForgetCompactionEarly() {
	if p.s.before(core.Revision03) {
		p.compaction.forgetProposal()
	}
}
