package store

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A snapshot is a region at its applied index: the users' pairs, the client sessions and the region's description. A follower needs
// one when the leader has compacted the entries that it lacks. Raft's own message has only the description; the store carries the rest:
//
//  1. The leader's raft asks its storage for a snapshot. The store freezes the region with a snapshot of the engine (create), and
//     the region goes on serving.
//  2. Raft's MsgSnap comes out of a Ready. It is not sent by itself, but inside the first chunk of pairs (start, sendChunks).
//  3. The follower writes each chunk to a staging area of its engine, and acknowledges it (snapshot_receive.go). Its region is unchanged.
//  4. Once all pairs are staged, the follower's raft gets the MsgSnap. If raft accepts it, one batch replaces the region's keys, sessions
//     and log (snapshot_install.go).
//  5. The last acknowledgement ends the transfer. The leader tells raft, which goes on with the entries after the snapshot (end).
//
// See TiKV's raftstore: store/snap.rs and worker/region.rs.

// snapshotSenders are the snapshots that a store is sending.
type snapshotSenders struct {
	s *Store
	// active has at most SnapshotsSendingMax, in the order in which they began, which is that of their ids.
	active []*snapshotSender
	lastID uint64
	slots  senderSlots
}

// snapshotIDsPerIncarnation keeps snapshot ids distinct from those used before a restart, which a receiver may remember.
const snapshotIDsPerIncarnation = 1_000_000

func newSnapshotSenders(s *Store) snapshotSenders {
	return snapshotSenders{s: s, lastID: s.cfg.Incarnation * snapshotIDsPerIncarnation, slots: newSenderSlots(s)}
}

// create is raft's Storage.Snapshot for a peer (step 1). If no snapshot is available now, raft asks again later.
func (all *snapshotSenders) create(p *peer) (*raftpb.Snapshot, error) {
	_, canFreeze := p.cfg.Engine.(engine.Snapshotter)
	stage := all.s.round.stage
	if !canFreeze || stage == buildingReady || !all.slots.take(p) {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	all.lastID++
	all.active = append(all.active, &snapshotSender{id: all.lastID, p: p, region: p.region, index: p.applied.index, term: p.applied.term})
	// While a Ready is outstanding, the engine lacks what that has applied. Advance then takes the engine's snapshot.
	if stage == takingInputs {
		all.takeEngineSnapshots()
	}
	return &raftpb.Snapshot{
		Data: encode(&raftserverpb.RegionSnapshot{
			Region: p.region, ClientFloor: p.sessions.floor, SnapshotId: all.lastID, AdminHistory: all.s.adminHistory(p.region.GetId()),
		}),
		Metadata: &raftpb.SnapshotMetadata{Index: new(p.applied.index), Term: new(p.applied.term), ConfState: proto.CloneOf(p.log.confState)},
	}, nil
}

// takeEngineSnapshots freezes the regions of new senders. The engine must have all that they have applied.
func (all *snapshotSenders) takeEngineSnapshots() {
	for _, o := range all.active {
		if o.engineSnapshot == nil {
			o.engineSnapshot = o.p.results.engineSnapshot()
		}
	}
}

// start takes a MsgSnap from a peer's raft, which says at last whom a snapshot is for (step 2).
func (all *snapshotSenders) start(p *peer, m *raftpb.Message, toStore uint64) {
	// Raft no longer waits for an earlier transfer, and would take its failure for that of this one.
	for _, o := range slices.Clone(all.active) {
		if o.p == p && o.to.GetId() == m.GetTo() {
			all.remove(o)
			o.report(SnapshotFailed, "a newer snapshot replaces it")
		}
	}
	state := &raftserverpb.RegionSnapshot{}
	_ = proto.Unmarshal(m.GetSnapshot().GetData(), state) // create has encoded it
	if o := all.find(p, state.GetSnapshotId()); o != nil {
		o.to, o.message, o.isDue = &metapb.Peer{Id: m.GetTo(), StoreId: toStore}, m, true
		o.measure()
		o.report(SnapshotStarted, "")
		return
	}
	// The sender has timed out while the message waited for a slow disk. Raft would wait for it forever.
	if p.isLeader() && m.GetTerm() == p.term {
		p.raft.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
		p.afterStep()
	}
}

// sendChunks adds the chunks that are due to the Ready that is being built.
func (all *snapshotSenders) sendChunks() {
	for _, o := range slices.Clone(all.active) {
		if o.to == nil || !o.isDue {
			continue
		}
		o.isDue = false
		if err := o.fillWindow(); err != nil {
			all.end(o, "the engine cannot be read: "+err.Error())
		}
	}
}

// stepAck handles a receiver's acknowledgement for a peer.
func (all *snapshotSenders) stepAck(p *peer, m Message, ack *raftserverpb.SnapshotAck) {
	o := all.find(p, ack.GetSnapshotId())
	switch {
	case o == nil || o.to.GetId() != m.FromPeer:
		// The transfer has ended.
	case ack.GetRefused() != "":
		all.end(o, ack.GetRefused())
		all.s.commitAdminEntries(ack.GetAdminHistory())
	case ack.GetDone():
		all.end(o, "")
	case ack.GetBusy():
		o.attempts = 0
	case o.window.showsLostChunks(ack):
		all.end(o, "the receiver has lost its data")
	default:
		o.moveWindow(ack)
	}
}

// chunkAttemptsMax is how often a silent receiver is asked before the snapshot is given up.
const chunkAttemptsMax = 10

// tick asks each receiver that has been silent for an election timeout, and finally gives up.
func (all *snapshotSenders) tick() {
	all.slots.tick()
	for _, o := range slices.Clone(all.active) {
		o.idleTicks++
		if o.idleTicks < all.s.cfg.ElectionTicksMin {
			continue
		}
		o.idleTicks = 0
		o.attempts++
		if o.to == nil || o.attempts > chunkAttemptsMax {
			all.end(o, "the receiver does not respond")
			continue
		}
		o.probe()
	}
}

// end ends a transfer and reports the result to raft (step 5). The reason is empty for a success.
func (all *snapshotSenders) end(o *snapshotSender, reason string) {
	all.remove(o)
	if o.to == nil {
		return
	}
	stage, status := SnapshotDone, raft.SnapshotFinish
	if reason != "" {
		stage, status = SnapshotFailed, raft.SnapshotFailure
	}
	o.report(stage, reason)
	if o.p.isLeader() && !o.p.destroyed() {
		o.p.raft.ReportSnapshot(o.to.GetId(), status)
		o.p.afterStep()
	}
}

// cancel ends those transfers from a peer that the filter selects.
func (all *snapshotSenders) cancel(p *peer, reason string, which func(*snapshotSender) bool) {
	for _, o := range slices.Clone(all.active) {
		if o.p == p && which(o) {
			all.end(o, reason)
		}
	}
}

func anySnapshot(*snapshotSender) bool { return true }

// isToNonMember selects transfers to peers that are no longer members.
func isToNonMember(o *snapshotSender) bool { return o.to != nil && o.p.member(o.to.GetId()) == nil }

// find returns a peer's transfer with an id, or nil.
func (all *snapshotSenders) find(p *peer, id uint64) *snapshotSender {
	for _, o := range all.active {
		if o.p == p && o.id == id {
			return o
		}
	}
	return nil
}

func (all *snapshotSenders) remove(o *snapshotSender) {
	all.active = slices.DeleteFunc(all.active, func(other *snapshotSender) bool { return other == o })
	if o.engineSnapshot != nil {
		o.engineSnapshot.Close()
	}
}

func (all *snapshotSenders) close() {
	for len(all.active) > 0 {
		all.remove(all.active[0])
	}
}

// ReportSnapshotTraffic notifies the store that parts of chunks are crossing the link to or from another store. On a slow link, one
// chunk can take longer than any timeout. First chunks must not be reported, because they may be repeated forever.
func (s *Store) ReportSnapshotTraffic(storeID uint64, outgoing bool) {
	if !outgoing {
		for _, p := range s.receiverTurns.peers {
			p.receiver.reportTraffic(storeID)
		}
		return
	}
	for _, o := range s.senders.active {
		if o.to.GetStoreId() == storeID {
			o.madeProgress()
		}
	}
}

// snapshotSender sends one snapshot to a peer.
type snapshotSender struct {
	id             uint64
	p              *peer
	engineSnapshot engine.Snapshot // nil until the engine has everything up to index
	region         *metapb.Region
	index, term    uint64

	to      *metapb.Peer    // nil until raft has sent message
	message *raftpb.Message // raft's MsgSnap
	window  sendWindow
	isDue   bool // the next Ready fills the window
	// bytesTotal is only for viewers. While isEstimated, it is the region's size, which is being measured.
	bytesTotal  uint64
	isEstimated bool
	// These count since the last progress.
	idleTicks, attempts int
}

// fillWindow queues as many chunks as the window allows.
func (o *snapshotSender) fillWindow() error {
	limits := &o.p.cfg.Limits
	for range chunksPerReadyMax {
		number, from, hasRoom := o.window.next(limits.SnapshotWindowBytes)
		if !hasRoom {
			return nil
		}
		pairs, sent, err := o.readChunk(number, from)
		if err != nil {
			return err
		}
		bytesDone := o.window.add(sent)
		o.queueChunk(&raftserverpb.SnapshotChunk{Number: number, Pairs: pairs, Last: sent.next == nil, BytesDone: bytesDone})
	}
	return nil
}

// readChunk reads a chunk's pairs from a key on. The first chunk is repeated until the receiver answers, so it is small, and empty if the
// first pair is not. Any other has at least one pair.
func (o *snapshotSender) readChunk(number uint32, from []byte) (pairs []*raftcmdpb.Pair, read sentChunk, err error) {
	limit := uint64(o.p.cfg.Limits.SnapshotChunkBytes)
	if number == 0 {
		limit = min(limit, probeBytesMax)
	}
	for _, r := range o.rangesToSend() {
		start, end := r[0], r[1]
		if string(from) > string(start) {
			start = from
		}
		if string(start) >= string(end) {
			continue
		}
		err = o.engineSnapshot.Ascend(start, end, func(key, value []byte) bool {
			size := uint64(len(key) + len(value))
			isFull := len(pairs) > 0 && read.bytes+size > limit
			if isFull || number == 0 && size > probeBytesMax {
				read.next = slices.Clone(key) // the engine's key may keep its value in memory
				return false
			}
			pairs = append(pairs, &raftcmdpb.Pair{Key: key, Value: value})
			read.bytes += size
			return true
		})
		if err != nil || read.next != nil {
			break
		}
	}
	return pairs, read, err
}

// ranges returns the engine's ranges in a snapshot, in order: client records and user pairs.
func (o *snapshotSender) ranges() [2][2][]byte {
	id := o.region.GetId()
	from, to := regionBounds(o.region)
	return [2][2][]byte{{raftKey(id, clientSuffix), raftKey(id, clientSuffix+1)}, {from, to}}
}

// rangesToSend returns all ranges: the receiver will never see the entries that have made them.
func (o *snapshotSender) rangesToSend() [2][2][]byte {
	return o.p.bugCompactWithoutSnapshot(o.ranges())
}

// queueChunk adds what all chunks of the snapshot have, and queues the chunk.
func (o *snapshotSender) queueChunk(chunk *raftserverpb.SnapshotChunk) {
	chunk.SnapshotId, chunk.Index, chunk.Term, chunk.Round = o.id, o.index, o.term, o.window.round
	chunk.BytesTotal = max(o.bytesTotal, chunk.BytesDone)
	if chunk.Number == 0 {
		chunk.Message = encode(o.message)
	}
	o.p.s.round.send(o.p.messageTo(o.to.GetId(), o.to.GetStoreId()), chunk)
}

// moveWindow handles an acknowledgement that asks for more chunks.
func (o *snapshotSender) moveWindow(ack *raftserverpb.SnapshotAck) {
	w := &o.window
	if w.acknowledge(ack.GetNext()) {
		o.madeProgress()
		if o.isEstimated {
			o.bytesTotal, o.isEstimated = max(o.p.size.known(), w.bytesAcked+w.bytesInFlight), o.p.size.isScanning()
		}
		o.report(SnapshotSending, "")
	}
	if w.isGapOfThisRound(ack) {
		w.goBack()
	}
	o.isDue = true
	o.p.afterStep()
}

func (o *snapshotSender) madeProgress() { o.idleTicks, o.attempts = 0, 0 }

// probe asks a silent receiver which chunk it needs. Until it has taken the first one, that is sent again instead.
func (o *snapshotSender) probe() {
	if w := &o.window; w.isOpen() {
		o.queueChunk(&raftserverpb.SnapshotChunk{Number: w.first + uint32(w.inFlight), Probe: true, BytesDone: w.bytesAcked})
	} else {
		w.goBack()
	}
	o.isDue = true
	o.p.afterStep()
}

// These bound what is read to determine a snapshot's size.
const measuredStepsMax, measuredBytesMax = 4, 2 << 20

// measure sets bytesTotal to the snapshot's size, or to the peer's estimate if the snapshot is large.
func (o *snapshotSender) measure() {
	pairs, pairsMax := 0, measuredStepsMax*o.p.cfg.Limits.StepPairsMax
	isSmall := func() bool { return pairs < pairsMax && o.bytesTotal < measuredBytesMax }
	for _, r := range o.ranges() {
		// An error ends the transfer when the chunks are read.
		_ = o.engineSnapshot.Ascend(r[0], r[1], func(key, value []byte) bool {
			o.bytesTotal += uint64(len(key) + len(value))
			pairs++
			return isSmall()
		})
	}
	if !isSmall() {
		o.isEstimated = !o.p.size.measure()
		o.bytesTotal = max(o.bytesTotal, o.p.size.approximate())
	}
}

func (o *snapshotSender) progress(stage SnapshotStage, reason string) SnapshotProgress {
	done := o.window.bytesAcked
	if stage == SnapshotDone {
		done = o.bytesTotal
	}
	return SnapshotProgress{
		ID: o.id, RegionID: o.region.GetId(), To: o.to, Index: o.index, Term: o.term, Stage: stage,
		BytesDone: done, BytesTotal: max(o.bytesTotal, done), Reason: reason,
	}
}

func (o *snapshotSender) report(stage SnapshotStage, reason string) {
	for _, observer := range o.p.s.observers {
		observer.SnapshotProgress(o.progress(stage, reason))
	}
}
