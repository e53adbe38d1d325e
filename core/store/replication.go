package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Raft replicates the log. The store steps in for two cases that raft does not provide for: a follower that has lost its data, and a
// probe that is too large for its link.

// reportLostData tells a leader that a peer lacks data which the leader relies on. That happens after a store's disk was replaced, or
// has lost synced writes. The report is the acknowledgement of no snapshot.
func reportLostData(p *peer, from Message) {
	p.s.loop.send(p.replyTo(from), &raftserverpb.SnapshotAck{})
}

// replicateAgain lets a leader start over with a peer that has reported lost data. What the peer acknowledged before no longer counts,
// and raft looks for the end of its log as at the beginning of a term.
func replicateAgain(p *peer, to uint64) {
	progress, isMember := p.raft.progress(to)
	hasStartedOver := progress.State == tracker.StateSnapshot && progress.Match == 0
	if !p.isLeader() || !isMember || hasStartedOver {
		return
	}
	p.idle.wake()
	p.s.senders.cancel(p, "the receiver has lost its data", func(o *snapshotSender) bool { return o.to.GetId() == to })
	p.raft.forgetAcknowledgements(to, p.log.raftState.LastIndex+1)
	// If the log still began at entry 1, raft would send entries and no snapshot.
	p.compaction.requestTruncation()
	p.afterStep()
}

// shrinkProbes takes the entries out of large appends with which raft looks for the end of a follower's log. Raft repeats such a
// probe after each heartbeat, and an empty one gets the same answer. It changes the messages of one Ready in place.
//
// Raft may have made a series of appends just before a rejection has sent it back to probing. Once one of them is empty, the follower
// would reject all others, and each rejection could cause the next series. So those are dropped.
func shrinkProbes(p *peer, messages []*raftpb.Message) []*raftpb.Message {
	var emptiedFor []uint64
	kept := messages[:0]
	for _, m := range messages {
		isLarge := uint64(entryBytes(m)) > min(probeBytesMax, p.cfg.Limits.MessageBytesMax)
		followsEmptied := m.GetType() == raftpb.MsgApp && slices.Contains(emptiedFor, m.GetTo())
		if isLarge || followsEmptied {
			progress, isMember := p.raft.progress(m.GetTo())
			if followsEmptied && m.GetIndex() >= progress.Next {
				continue
			}
			if isLarge && isMember && progress.State == tracker.StateProbe {
				m = &raftpb.Message{Type: m.Type, To: m.To, From: m.From, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index, Commit: m.Commit}
				emptiedFor = append(emptiedFor, m.GetTo())
			}
		}
		kept = append(kept, m)
	}
	return kept
}
