package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A transfer must keep a long link busy, and must not flood a slow one with repetitions. It goes like this (go-back-N):
//
//   - The first chunk is small, and is repeated until the receiver gives the snapshot its turn.
//   - Then chunks are in flight up to SnapshotWindowBytes, and at least one. A receiver that is too old to report gaps gets only one.
//   - They are sent again only if the receiver reports a gap. After a timeout, the sender asks with a probe, which has no pairs.

// sendWindow has the chunks from snapshotSender.chunk on that were ever sent.
type sendWindow struct {
	unacked []sentChunk
	// round counts how often the sender has gone back to the first of them, which was the chunk roundStart the last time. Since then it
	// has sent inFlight of them, with these bytes.
	round, roundStart uint32
	inFlight          int
	bytes             uint64
	// open is set once the receiver has said that it reports gaps.
	open bool
}

type sentChunk struct {
	next  []byte // the first key after it; nil for the last chunk
	bytes uint64
}

const (
	// probeBytesMax limits what is repeated while no answer comes: a snapshot's first chunk, and raft's probe for the end of a log.
	probeBytesMax = 2 << 10
	// chunksPerReadyMax bounds the work of one Ready for one snapshot. Each acknowledgement allows that many more.
	chunksPerReadyMax = 4
)

// fillWindow queues as many chunks as the window allows.
func (o *snapshotSender) fillWindow() error {
	if o.peer.s.oldSnapshots() {
		return o.oldSendChunk()
	}
	w, limits := &o.window, &o.peer.s.cfg.Limits
	for range chunksPerReadyMax {
		from, number := o.cursor, o.chunk+uint32(w.inFlight)
		if w.inFlight > 0 {
			if from = w.unacked[w.inFlight-1].next; from == nil || !w.open || w.bytes >= uint64(limits.SnapshotWindowBytes) {
				return nil
			}
		}
		limit := limits.SnapshotChunkBytes
		if number == 0 {
			limit = min(limit, probeBytesMax)
		}
		pairs, sent, err := o.readChunk(from, limit)
		if err != nil {
			return err
		}
		if number == 0 && sent.bytes > probeBytesMax {
			pairs, sent = nil, sentChunk{next: pairs[0].GetKey()}
		}
		if w.inFlight == len(w.unacked) {
			w.unacked = append(w.unacked, sent)
		}
		w.inFlight++
		w.bytes += sent.bytes
		o.queueChunk(&raftserverpb.SnapshotChunk{Number: number, Pairs: pairs, Last: sent.next == nil, BytesDone: o.bytesAcked + w.bytes})
	}
	return nil
}

// moveWindow handles an acknowledgement that does not end the transfer.
func (o *snapshotSender) moveWindow(ack *raftserverpb.SnapshotAck) {
	w, p := &o.window, o.peer
	switch acked := int64(ack.GetNext()) - int64(o.chunk); {
	case ack.GetBusy():
		o.attempts = 0
		return
	case o.showsLostChunks(ack):
		p.s.endSnapshot(o, "the receiver has lost its data")
		return
	case acked > 0 && acked <= int64(len(w.unacked)) && w.unacked[acked-1].next != nil:
		for _, sent := range w.unacked[:acked] {
			o.chunk, o.cursor, o.bytesAcked = o.chunk+1, sent.next, o.bytesAcked+sent.bytes
			if w.inFlight > 0 {
				w.inFlight, w.bytes = w.inFlight-1, w.bytes-sent.bytes
			}
		}
		w.unacked, w.open = w.unacked[acked:], ack.GetReportsGaps()
		o.idleTicks, o.attempts = 0, 0
		if o.estimated {
			o.bytesTotal, o.estimated = max(p.sizeBytes(), o.bytesAcked+w.bytes), p.size.scanning()
		}
		o.report(SnapshotSending, "")
	}
	if ack.GetGap() && ack.GetRound() == w.round {
		w.goBack(o.chunk)
	}
	o.sendDue = true
	p.afterStep()
}

// showsLostChunks reports whether the receiver lacks chunks that it has acknowledged, which are not sent again. After a restart, it has
// none, or only those of which it got late duplicates.
func (o *snapshotSender) showsLostChunks(ack *raftserverpb.SnapshotAck) bool {
	if ack.GetNext() == 0 {
		return o.chunk > 0
	}
	isOfThisRound := ack.GetGap() && ack.GetRound() == o.window.round
	return isOfThisRound && ack.GetNext() < o.window.roundStart && !o.peer.s.oldSenderMissesRestart()
}

func (w *sendWindow) goBack(chunk uint32) {
	w.round++
	w.roundStart = chunk
	w.inFlight, w.bytes = 0, 0
}

// probeWindow reacts to an election timeout without progress.
func (o *snapshotSender) probeWindow() {
	if w := &o.window; w.open {
		o.queueChunk(&raftserverpb.SnapshotChunk{Number: o.chunk + uint32(w.inFlight), Probe: true, BytesDone: o.bytesAcked})
	} else if !o.peer.s.oldSnapshots() {
		w.goBack(o.chunk)
	}
}

// ReportSnapshotTraffic notifies the store that parts of chunks are crossing the link to or from another store. On a slow link, one
// chunk can take longer than any timeout. First chunks must not be reported, because they may be repeated forever.
func (s *Store) ReportSnapshotTraffic(storeID uint64, outgoing bool) {
	for _, o := range s.snapshots.active {
		if outgoing && o.to.GetStoreId() == storeID {
			o.idleTicks, o.attempts = 0, 0
		}
	}
	for _, p := range s.receivers.peers {
		if in := p.incoming.receiver; !outgoing && in.envelope.FromStore == storeID {
			in.idleTicks = 0
		}
	}
}

// withoutLargeProbes applies withoutLargeProbe to raft's messages of one Ready, in place.
//
// Raft may have made a series of appends just before a rejection has sent it back to probing. Once one of them is empty, the follower
// would reject all others, and each rejection could cause the next series. So those are dropped.
func (p *peer) withoutLargeProbes(messages []*raftpb.Message) []*raftpb.Message {
	var emptiedFor []uint64
	kept := messages[:0]
	for _, m := range messages {
		followsGap := m.GetType() == raftpb.MsgApp && slices.Contains(emptiedFor, m.GetTo())
		if followsGap && m.GetIndex() >= p.progress(m.GetTo()).Next {
			continue
		}
		sent := p.withoutLargeProbe(m)
		if sent != m && !followsGap && !p.s.oldEmptiedAppendsMultiply() {
			emptiedFor = append(emptiedFor, m.GetTo())
		}
		kept = append(kept, sent)
	}
	return kept
}

// withoutLargeProbe takes the entries out of a large append with which raft looks for the end of a follower's log. Raft repeats it after
// each heartbeat, and an empty one gets the same answer.
func (p *peer) withoutLargeProbe(m *raftpb.Message) *raftpb.Message {
	if uint64(entryBytes(m)) <= min(probeBytesMax, p.s.cfg.Limits.MessageBytesMax) || p.s.oldSnapshots() {
		return m
	}
	if progress := p.progress(m.GetTo()); progress == nil || progress.State != tracker.StateProbe {
		return m
	}
	return &raftpb.Message{Type: m.Type, To: m.To, From: m.From, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index, Commit: m.Commit}
}

// snapshotReceivers has the peers with an incoming snapshot, in the order of their first chunks. It is the turn of the first
// SnapshotsReceivingMax. The others have one chunk, and ask for no second.
type snapshotReceivers struct{ peers []*peer }

func (r *snapshotReceivers) add(p *peer) { r.peers = append(r.peers, p) }

// remove passes a peer's turn on.
func (r *snapshotReceivers) remove(p *peer) {
	at, turns := slices.Index(r.peers, p), p.s.cfg.Limits.SnapshotsReceivingMax
	r.peers = slices.Delete(r.peers, at, at+1)
	if at < turns && turns <= len(r.peers) {
		r.peers[turns-1].markDirty()
	}
}

func (r *snapshotReceivers) waits(p *peer) bool {
	turns := p.s.cfg.Limits.SnapshotsReceivingMax
	return turns > 0 && slices.Index(r.peers, p) >= turns
}
