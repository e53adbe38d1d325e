package store

import (
	"math"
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
//  1. The leader's raft asks its storage for a snapshot. The store takes a snapshot of the engine (create), which later writes do not
//     change, so the region goes on serving.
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
	_, hasSnapshots := p.cfg.Engine.(engine.Snapshotter)
	stage := all.s.loop.stage
	if !hasSnapshots || stage == buildingReady || !all.slots.take(p) {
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
			Region: p.region, SnapshotId: all.lastID, AdminHistory: all.s.adminHistory(p.region.GetId()),
			ClientFloor: p.sessions.floor, SplitFloor: p.sessions.splitFloor,
		}),
		Metadata: &raftpb.SnapshotMetadata{Index: new(p.applied.index), Term: new(p.applied.term), ConfState: proto.CloneOf(p.log.confState)},
	}, nil
}

// takeEngineSnapshots gives new senders their data. The engine must have all that they have applied.
func (all *snapshotSenders) takeEngineSnapshots() {
	for _, sender := range all.active {
		if sender.engineSnapshot == nil {
			sender.engineSnapshot = sender.p.data.engineSnapshot()
		}
	}
}

// start takes a MsgSnap from a peer's raft, which says at last whom a snapshot is for (step 2).
func (all *snapshotSenders) start(p *peer, m *raftpb.Message, toStore uint64) {
	// Raft no longer waits for an earlier transfer, and would take its failure for that of this one.
	for _, sender := range slices.Clone(all.active) {
		if sender.p == p && sender.to.GetId() == m.GetTo() {
			all.remove(sender)
			sender.report(SnapshotFailed, "a newer snapshot replaces it")
		}
	}
	state := &raftserverpb.RegionSnapshot{}
	_ = proto.Unmarshal(m.GetSnapshot().GetData(), state) // create has encoded it
	if sender := all.find(p, state.GetSnapshotId()); sender != nil {
		sender.to, sender.message, sender.isDue = &metapb.Peer{Id: m.GetTo(), StoreId: toStore}, m, true
		sender.measure()
		sender.report(SnapshotStarted, "")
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
	for _, sender := range slices.Clone(all.active) {
		if sender.to == nil || !sender.isDue {
			continue
		}
		sender.isDue = false
		if err := sender.fillWindow(); err != nil {
			all.end(sender, "the engine cannot be read: "+err.Error())
		}
	}
}

// stepAck handles a receiver's acknowledgement for a peer.
func (all *snapshotSenders) stepAck(p *peer, m Message, ack *raftserverpb.SnapshotAck) {
	sender := all.find(p, ack.GetSnapshotId())
	switch {
	case sender == nil || sender.to.GetId() != m.FromPeer:
		// The transfer has ended.
	case ack.GetRefused() != "":
		all.end(sender, ack.GetRefused())
		all.s.commitAdminEntries(ack.GetAdminHistory())
	case ack.GetDone():
		all.end(sender, "")
	case ack.GetBusy():
		sender.attempts = 0
	case sender.window.showsLostChunks(ack):
		all.end(sender, "the receiver has lost its data")
	default:
		sender.moveWindow(ack)
	}
}

// chunkAttemptsMax is how often a silent receiver is asked before the snapshot is given up.
const chunkAttemptsMax = 10

// tick asks each receiver that has been silent for an election timeout, and finally gives up.
func (all *snapshotSenders) tick() {
	all.slots.tick()
	for _, sender := range slices.Clone(all.active) {
		sender.idleTicks++
		if sender.idleTicks < all.s.cfg.ElectionTicksMin {
			continue
		}
		sender.idleTicks = 0
		sender.attempts++
		if sender.to == nil || sender.attempts > chunkAttemptsMax {
			all.end(sender, "the receiver does not respond")
			continue
		}
		sender.probe()
	}
}

// end ends a transfer and reports the result to raft (step 5). The reason is empty for a success.
func (all *snapshotSenders) end(sender *snapshotSender, reason string) {
	all.remove(sender)
	if sender.to == nil {
		return
	}
	stage, status := SnapshotDone, raft.SnapshotFinish
	if reason != "" {
		stage, status = SnapshotFailed, raft.SnapshotFailure
	}
	sender.report(stage, reason)
	if sender.p.isLeader() && !sender.p.destroyed() {
		sender.p.raft.ReportSnapshot(sender.to.GetId(), status)
		sender.p.afterStep()
	}
}

// cancel ends those transfers from a peer that the filter selects.
func (all *snapshotSenders) cancel(p *peer, reason string, which func(*snapshotSender) bool) {
	for _, sender := range slices.Clone(all.active) {
		if sender.p == p && which(sender) {
			all.end(sender, reason)
		}
	}
}

func anySnapshot(*snapshotSender) bool { return true }

// isToNonMember selects transfers to peers that are no longer members.
func isToNonMember(sender *snapshotSender) bool {
	return sender.to != nil && sender.p.member(sender.to.GetId()) == nil
}

// find returns a peer's transfer with an id, or nil.
func (all *snapshotSenders) find(p *peer, id uint64) *snapshotSender {
	for _, sender := range all.active {
		if sender.p == p && sender.id == id {
			return sender
		}
	}
	return nil
}

func (all *snapshotSenders) remove(sender *snapshotSender) {
	all.active = slices.DeleteFunc(all.active, func(other *snapshotSender) bool { return other == sender })
	if sender.engineSnapshot != nil {
		sender.engineSnapshot.Close()
		sender.engineSnapshot = nil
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
	for _, sender := range s.senders.active {
		if sender.to.GetStoreId() == storeID {
			sender.madeProgress()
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
func (sender *snapshotSender) fillWindow() error {
	limits := &sender.p.cfg.Limits
	budget := limits.touchBudget()
	for range chunksPerReadyMax {
		number, from, hasRoom := sender.window.next(limits.SnapshotWindowBytes)
		if !hasRoom || budget <= 0 {
			return nil
		}
		pairs, sent, err := sender.readChunk(number, from, &budget)
		if err != nil {
			return err
		}
		bytesDone := sender.window.add(sent)
		sender.queueChunk(&raftserverpb.SnapshotChunk{Number: number, Pairs: pairs, Last: sent.next == nil, BytesDone: bytesDone})
	}
	return nil
}

// readChunk reads a chunk's pairs from a key on. The first chunk is repeated until the receiver answers, so it is small, and empty if the
// first pair is not. Any other has at least one pair, unless the budget has ended it among deleted keys.
func (sender *snapshotSender) readChunk(number uint32, from []byte, budget *int) (pairs []*raftcmdpb.Pair, read sentChunk, err error) {
	// A chunk that is sent again must end at the same key, although the engine may have compacted deleted keys since.
	earlier, isRepeated := sender.window.sentBefore()
	if isRepeated {
		budget = new(math.MaxInt)
	}
	limit := uint64(sender.p.cfg.Limits.SnapshotChunkBytes)
	if number == 0 {
		limit = min(limit, probeBytesMax)
	}
	for _, r := range sender.rangesToSend() {
		start, end := r[0], r[1]
		if string(from) > string(start) {
			start = from
		}
		if earlier.next != nil && string(earlier.next) < string(end) {
			end = earlier.next
		}
		if string(start) >= string(end) {
			continue
		}
		walk, paused := engine.Walk{From: start, To: end}, false
		paused, err = walk.Continue(sender.engineSnapshot, budget, func(key, value []byte) bool {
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
		if paused {
			read.next = walk.From
		}
		if err != nil || read.next != nil {
			break
		}
	}
	if isRepeated {
		read = earlier
	}
	return pairs, read, err
}

// ranges returns the engine's ranges in a snapshot, in order: client records and user pairs.
func (sender *snapshotSender) ranges() [2][2][]byte {
	id := sender.region.GetId()
	from, to := regionBounds(sender.region)
	return [2][2][]byte{{raftKey(id, clientSuffix), raftKey(id, clientSuffix+1)}, {from, to}}
}

// rangesToSend returns all ranges: the receiver will never see the entries that have made them.
func (sender *snapshotSender) rangesToSend() [2][2][]byte {
	return sender.p.bugCompactWithoutSnapshot(sender.ranges())
}

// queueChunk adds what all chunks of the snapshot have, and queues the chunk.
func (sender *snapshotSender) queueChunk(chunk *raftserverpb.SnapshotChunk) {
	chunk.SnapshotId, chunk.Index, chunk.Term, chunk.Round = sender.id, sender.index, sender.term, sender.window.round
	chunk.BytesTotal = max(sender.bytesTotal, chunk.BytesDone)
	if chunk.Number == 0 {
		chunk.Message = encode(sender.message)
	}
	sender.p.s.loop.send(sender.p.messageTo(sender.to.GetId(), sender.to.GetStoreId()), chunk)
}

// moveWindow handles an acknowledgement that asks for more chunks.
func (sender *snapshotSender) moveWindow(ack *raftserverpb.SnapshotAck) {
	w := &sender.window
	if w.acknowledge(ack.GetNext()) {
		sender.madeProgress()
		if sender.isEstimated {
			sender.bytesTotal, sender.isEstimated = max(sender.p.size.known(), w.bytesAcked+w.bytesInFlight), sender.p.size.isScanning()
		}
		sender.report(SnapshotSending, "")
	}
	if w.isGapOfThisRound(ack) {
		w.goBack()
	}
	sender.isDue = true
	sender.p.markDirty()
}

func (sender *snapshotSender) madeProgress() { sender.idleTicks, sender.attempts = 0, 0 }

// probe asks a silent receiver which chunk it needs. Until it has taken the first one, that is sent again instead.
func (sender *snapshotSender) probe() {
	if w := &sender.window; w.isOpen() {
		sender.queueChunk(&raftserverpb.SnapshotChunk{Number: w.first + uint32(w.inFlight), Probe: true, BytesDone: w.bytesAcked})
	} else {
		w.goBack()
	}
	sender.isDue = true
	sender.p.markDirty()
}

// These bound what is read to determine a snapshot's size.
const measuredStepsMax, measuredBytesMax = 4, 2 << 20

// measure sets bytesTotal to the snapshot's size, or to the peer's estimate if the snapshot is large.
func (sender *snapshotSender) measure() {
	pairs, pairsMax := 0, measuredStepsMax*sender.p.cfg.Limits.StepPairsMax
	budget := sender.p.cfg.Limits.touchBudget()
	isSmall := func() bool { return pairs < pairsMax && sender.bytesTotal < measuredBytesMax && budget > 0 }
	for _, r := range sender.ranges() {
		// An error ends the transfer when the chunks are read.
		walk := engine.Walk{From: r[0], To: r[1]}
		_, _ = walk.Continue(sender.engineSnapshot, &budget, func(key, value []byte) bool {
			sender.bytesTotal += uint64(len(key) + len(value))
			pairs++
			return isSmall()
		})
	}
	if p := sender.p; !isSmall() {
		sender.isEstimated = !p.size.measure(&p.s.scanBudgets.own)
		sender.bytesTotal = max(sender.bytesTotal, p.size.approximate())
	}
}

func (sender *snapshotSender) progress(stage SnapshotStage, reason string) SnapshotProgress {
	done := sender.window.bytesAcked
	if stage == SnapshotDone {
		done = sender.bytesTotal
	}
	return SnapshotProgress{
		ID: sender.id, RegionID: sender.region.GetId(), To: sender.to, Index: sender.index, Term: sender.term, Stage: stage,
		BytesDone: done, BytesTotal: max(sender.bytesTotal, done), Reason: reason,
	}
}

func (sender *snapshotSender) report(stage SnapshotStage, reason string) {
	for _, observer := range sender.p.s.observers {
		observer.SnapshotProgress(sender.progress(stage, reason))
	}
}
