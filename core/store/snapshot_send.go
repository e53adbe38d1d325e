package store

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A snapshot is a region at its applied index: the users' pairs, the client sessions and the region's metadata. Raft's own
// snapshot message contains only the metadata. The pairs are read from a snapshot of the engine, chunk by chunk, while the
// region continues to serve. The receiver stages them in its engine until all have arrived, and then applies them in one
// batch (see snapshot_install.go). See TiKV's raftstore, store/snap.rs and worker/region.rs.

// snapshotSenders are the snapshots that a store is sending.
type snapshotSenders struct {
	// active has at most SnapshotsSendingMax, in the order in which they began, which is that of their ids.
	active []*snapshotSender
	lastID uint64
	queue  slotQueue
}

// snapshotIDsPerIncarnation keeps snapshot ids distinct from those used before a restart, which a receiver may remember.
const snapshotIDsPerIncarnation = 1_000_000

func newSnapshotSenders(incarnation uint64) snapshotSenders {
	return snapshotSenders{lastID: incarnation * snapshotIDsPerIncarnation, queue: slotQueue{silentTicks: map[slotRequest]int{}}}
}

func (all *snapshotSenders) remove(o *snapshotSender) {
	all.active = slices.DeleteFunc(all.active, func(other *snapshotSender) bool { return other == o })
	o.close()
}

func (all *snapshotSenders) close() {
	for _, o := range all.active {
		o.close()
	}
	all.active = nil
}

// snapshotSender sends a snapshot to a peer. It reads chunks from a snapshot of the engine, and snapshot_window.go decides when.
type snapshotSender struct {
	id             uint64
	peer           *peer
	engineSnapshot engine.Snapshot // nil until the engine has everything up to index
	region         *metapb.Region
	index, term    uint64

	to      *metapb.Peer    // nil until raft has sent message
	message *raftpb.Message // raft's MsgSnap
	// chunk is the number of the first unacknowledged chunk, which begins at cursor.
	chunk      uint32
	cursor     []byte
	sendDue    bool // chunks are to be sent, or sent again
	window     sendWindow
	bytesAcked uint64
	bytesTotal uint64
	estimated  bool // bytesTotal is the region's size, which is being measured
	idleTicks  int
	attempts   int
	old        oldTransfer
}

// createSnapshot implements raft's Storage.Snapshot. It is unavailable while a Ready is being built; raft tries again.
// While a Ready is outstanding, the peer is ahead of the engine by its batch, and the engine's snapshot is taken in
// Advance.
func (p *peer) createSnapshot() (*raftpb.Snapshot, error) {
	_, freezes := p.s.cfg.Engine.(engine.Snapshotter)
	if !freezes || p.s.round.stage == buildingReady || !p.takeSnapshotSlot() {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	p.s.snapshots.lastID++
	o := &snapshotSender{id: p.s.snapshots.lastID, peer: p, region: p.region, index: p.applied.index, term: p.applied.term}
	p.s.snapshots.active = append(p.s.snapshots.active, o)
	if p.s.round.stage == takingInputs {
		p.s.pinSnapshots()
	}
	return &raftpb.Snapshot{
		Data: encode(&raftserverpb.RegionSnapshot{
			Region: p.region, ClientFloor: p.sessions.floor, SnapshotId: o.id, Landmarks: p.s.landmarks(p.region.GetId()),
		}),
		Metadata: &raftpb.SnapshotMetadata{
			Index: new(p.applied.index), Term: new(p.applied.term), ConfState: proto.Clone(p.log.confState).(*raftpb.ConfState),
		},
	}, nil
}

// pinSnapshots takes the engine snapshots that had to wait for the outstanding batch.
func (s *Store) pinSnapshots() {
	for _, o := range s.snapshots.active {
		if o.engineSnapshot == nil {
			o.engineSnapshot = o.peer.engineSnapshot()
		}
	}
}

// chunkAttemptsMax is how often a silent receiver is asked before the snapshot is given up.
const chunkAttemptsMax = 10

// startSnapshot starts to send the snapshot in a MsgSnap from raft.
func (p *peer) startSnapshot(m *raftpb.Message, toStore uint64) {
	state := &raftserverpb.RegionSnapshot{}
	_ = proto.Unmarshal(m.GetSnapshot().GetData(), state)
	// Raft no longer waits for an earlier transfer, and would take its failure for that of this one.
	for _, o := range slices.Clone(p.s.snapshots.active) {
		if o.peer == p && o.to.GetId() == m.GetTo() && !p.s.oldSnapshots() {
			p.s.snapshots.remove(o)
			o.report(SnapshotFailed, "a newer snapshot replaces it")
		}
	}
	for _, o := range p.s.snapshots.active {
		if o.peer == p && o.id == state.GetSnapshotId() {
			o.to, o.message, o.sendDue = &metapb.Peer{Id: m.GetTo(), StoreId: toStore}, m, true
			o.bytesTotal = o.measureBytes()
			o.report(SnapshotStarted, "")
			return
		}
	}
	// The sender has timed out while the message waited for a slow disk. Raft would wait for it forever.
	if p.role == raft.StateLeader && m.GetTerm() == p.term && !p.s.oldStallLosesSnapshot() {
		p.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
		p.afterStep()
	}
}

// ranges returns the engine's ranges in a snapshot, in order: client records and user pairs.
func (o *snapshotSender) ranges() [2][2][]byte {
	id := o.region.GetId()
	from, to := regionBounds(o.region)
	return [2][2][]byte{{raftKey(id, clientSuffix), raftKey(id, clientSuffix+1)}, {from, to}}
}

// rangesToSend returns all ranges: the receiver will never see the entries that have made them.
func (o *snapshotSender) rangesToSend() [2][2][]byte {
	return o.peer.bugCompactWithoutSnapshot(o.ranges())
}

// These bound what is read to determine a snapshot's size.
const measuredStepsMax, measuredBytesMax = 4, 2 << 20

// measureBytes returns the snapshot's size, or the peer's estimate if the snapshot is large.
func (o *snapshotSender) measureBytes() uint64 {
	var bytes uint64
	pairs := 0
	measuredPairsMax := measuredStepsMax * o.peer.s.cfg.Limits.StepPairsMax
	for _, r := range o.ranges() {
		_ = o.engineSnapshot.Ascend(r[0], r[1], func(key, value []byte) bool {
			bytes += uint64(len(key) + len(value))
			pairs++
			return pairs < measuredPairsMax && bytes < measuredBytesMax
		})
	}
	if pairs >= measuredPairsMax || bytes >= measuredBytesMax {
		o.estimated = !o.peer.s.oldSnapshots() && !o.peer.measureSize()
		return max(bytes, o.peer.size.approximate())
	}
	return bytes
}

// readChunk reads the pairs from cursor on, at least one.
func (o *snapshotSender) readChunk(cursor []byte, limit int) (pairs []*raftcmdpb.Pair, read sentChunk, err error) {
	for _, r := range o.rangesToSend() {
		from := r[0]
		if string(cursor) > string(from) {
			from = cursor
		}
		if string(from) >= string(r[1]) {
			continue
		}
		err = o.engineSnapshot.Ascend(from, r[1], func(key, value []byte) bool {
			if len(pairs) > 0 && read.bytes+uint64(len(key)+len(value)) > uint64(limit) {
				read.next = key
				return false
			}
			pairs = append(pairs, &raftcmdpb.Pair{Key: key, Value: value})
			read.bytes += uint64(len(key) + len(value))
			return true
		})
		if err != nil || read.next != nil {
			break
		}
	}
	read.next = slices.Clone(read.next) // the engine's key may keep its value in memory
	return pairs, read, err
}

// sendSnapshotChunks queues the chunks that are due.
func (s *Store) sendSnapshotChunks() {
	for _, o := range slices.Clone(s.snapshots.active) {
		if o.to == nil || !o.sendDue {
			continue
		}
		o.sendDue = false
		if err := o.fillWindow(); err != nil {
			s.endSnapshot(o, "the engine cannot be read: "+err.Error())
		}
	}
}

// queueChunk adds what all chunks of the snapshot have, and queues the chunk.
func (o *snapshotSender) queueChunk(chunk *raftserverpb.SnapshotChunk) {
	chunk.SnapshotId, chunk.Index, chunk.Term, chunk.Round = o.id, o.index, o.term, o.window.round
	chunk.BytesTotal = max(o.bytesTotal, chunk.BytesDone)
	if chunk.Number == 0 {
		chunk.Message = encode(o.message)
	}
	out := o.peer.newMessage(o.to.GetId())
	out.ToStore = o.to.GetStoreId()
	o.peer.s.queueStoreMessage(out, chunk)
}

// stepSnapshotAck handles the receiver's acknowledgement.
func (p *peer) stepSnapshotAck(m Message, ack *raftserverpb.SnapshotAck) error {
	s := p.s
	if ack.GetSnapshotId() == 0 {
		p.replicateAgain(m.FromPeer)
		return nil
	}
	at := slices.IndexFunc(s.snapshots.active, func(o *snapshotSender) bool {
		return o.peer == p && o.id == ack.GetSnapshotId() && o.to.GetId() == m.FromPeer
	})
	if at < 0 {
		return nil // of a transfer that has ended
	}
	o := s.snapshots.active[at]
	switch {
	case ack.GetRefused() != "":
		s.endSnapshot(o, ack.GetRefused())
		s.commitLandmarks(m, ack.GetLandmarks())
	case ack.GetDone():
		o.bytesAcked = o.bytesTotal
		s.endSnapshot(o, "")
	case o.oldStepAck(ack):
	default:
		o.moveWindow(ack)
	}
	return nil
}

// replicateAgain lets a leader start over with a peer that has lost its data; see requestData. What the peer acknowledged
// before no longer counts, and raft looks for the end of its log as at the beginning of a term. If the log still begins at
// entry 1, raft would not send a snapshot, so that entry is removed.
func (p *peer) replicateAgain(to uint64) {
	progress := p.progress(to)
	if p.role != raft.StateLeader || progress == nil || progress.State == tracker.StateSnapshot && progress.Match == 0 {
		return
	}
	p.wake()
	p.s.cancelSnapshots(p, "the receiver has lost its data", func(o *snapshotSender) bool { return o.to.GetId() == to })
	progress.Match, progress.RecentActive = 0, true
	progress.BecomeProbe()
	progress.Next = p.log.raftState.LastIndex + 1
	p.compaction.dropFirstEntry()
	p.afterStep()
}

// tickSnapshots asks receivers that have gone silent, and finally gives up.
func (s *Store) tickSnapshots() {
	s.tickSlotRequests()
	for _, o := range slices.Clone(s.snapshots.active) {
		if o.idleTicks++; o.idleTicks < s.cfg.ElectionTicksMin {
			continue
		}
		o.idleTicks = 0
		if o.attempts++; o.to == nil || o.attempts > chunkAttemptsMax {
			s.endSnapshot(o, "the receiver does not respond")
			continue
		}
		o.probeWindow()
		o.sendDue = true
		o.peer.afterStep()
	}
}

// endSnapshot ends a transfer and reports the result to raft. The reason is empty for a success.
func (s *Store) endSnapshot(o *snapshotSender, reason string) {
	s.snapshots.remove(o)
	if o.to == nil {
		return
	}
	stage, status := SnapshotDone, raft.SnapshotFinish
	if reason != "" {
		stage, status = SnapshotFailed, raft.SnapshotFailure
	}
	o.report(stage, reason)
	if o.peer.role == raft.StateLeader && !o.peer.destroyed() {
		o.peer.rn.ReportSnapshot(o.to.GetId(), status)
		o.peer.afterStep()
	}
}

// cancelSnapshots ends those transfers from a peer that the filter selects.
func (s *Store) cancelSnapshots(p *peer, reason string, which func(*snapshotSender) bool) {
	for _, o := range slices.Clone(s.snapshots.active) {
		if o.peer == p && which(o) {
			s.endSnapshot(o, reason)
		}
	}
}

func anySnapshot(*snapshotSender) bool { return true }

// isToNonMember selects transfers to peers that are no longer members.
func isToNonMember(o *snapshotSender) bool { return o.to != nil && o.peer.member(o.to.GetId()) == nil }

func (o *snapshotSender) close() {
	if o.engineSnapshot != nil {
		o.engineSnapshot.Close()
		o.engineSnapshot = nil
	}
}

func (o *snapshotSender) progress(stage SnapshotStage, reason string) SnapshotProgress {
	return SnapshotProgress{
		ID: o.id, RegionID: o.region.GetId(), To: o.to, Index: o.index, Term: o.term, Stage: stage,
		BytesDone: o.bytesAcked, BytesTotal: max(o.bytesTotal, o.bytesAcked), Reason: reason,
	}
}

func (o *snapshotSender) report(stage SnapshotStage, reason string) {
	for _, observer := range o.peer.s.observers {
		observer.SnapshotProgress(o.progress(stage, reason))
	}
}

// OutgoingSnapshots returns the snapshots that the store is sending, in the order in which they began.
func (s *Store) OutgoingSnapshots() []SnapshotProgress {
	var all []SnapshotProgress
	for _, o := range s.snapshots.active {
		if o.to != nil {
			stage := SnapshotSending
			if o.chunk == 0 {
				stage = SnapshotStarted
			}
			all = append(all, o.progress(stage, ""))
		}
	}
	return all
}
