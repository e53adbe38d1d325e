package store

import (
	"bytes"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// snapshotReceiver is a peer's side of a transfer; snapshot_send.go has the whole path. It stages the pairs in the engine as they
// arrive, under keys of their own, so that a snapshot need not fit into memory and the region stays as it is until all are there.
type snapshotReceiver struct {
	p        *peer
	incoming *incomingSnapshot // nil without a transfer
	// hasLeftovers means that the staged pairs are of an earlier transfer. The next Ready deletes them before it stages any other.
	hasLeftovers bool
}

// incomingStage says how far a snapshot has come. It can be given up in each stage but the last.
type incomingStage uint8

const (
	snapshotArriving  incomingStage = iota // chunks are missing
	snapshotComplete                       // raft gets it once its pairs are written
	snapshotStepped                        // raft has it, and may ignore it; no chunk is taken meanwhile
	snapshotInstalled                      // the Ready that is being built has made it the peer's state
)

// incomingSnapshot is a snapshot that is being received.
type incomingSnapshot struct {
	id       uint64
	stage    incomingStage
	envelope Message         // of the first chunk
	message  *raftpb.Message // raft's MsgSnap
	state    *raftserverpb.RegionSnapshot
	// The chunks before nextChunk were valid. They had this many bytes and client records, and their keys ascended up to lastKey.
	nextChunk                uint32
	sizeBytes, clientRecords int
	lastKey                  []byte
	unwritten                []*raftcmdpb.Pair // not yet in a batch
	idleTicks                int               // since the last chunk
	// copy is set if the engine copies the staged pairs. From snapshotInstalled on, it belongs to the batch.
	copy *engine.Copy
}

// has reports whether a chunk belongs to this snapshot.
func (in *incomingSnapshot) has(m Message, chunk *raftserverpb.SnapshotChunk) bool {
	meta := in.message.GetSnapshot().GetMetadata()
	hasSameSender := in.envelope.FromStore == m.FromStore && in.envelope.FromPeer == m.FromPeer
	return hasSameSender && in.id == chunk.GetSnapshotId() && meta.GetIndex() == chunk.GetIndex() && meta.GetTerm() == chunk.GetTerm()
}

// stepChunk handles a chunk or a probe.
func (r *snapshotReceiver) stepChunk(m Message, chunk *raftserverpb.SnapshotChunk) error {
	switch in := r.incoming; {
	case in != nil && in.stage >= snapshotStepped:
		return nil // raft is processing the last snapshot; the sender will retry
	case in != nil && in.has(m, chunk):
		return r.continueWith(m, chunk)
	case chunk.GetNumber() == 0:
		return r.begin(m, chunk)
	}
	// This peer has installed the snapshot, and that acknowledgement was lost. Or it has forgotten the transfer, and the sender gives up.
	isDone := r.p.initialized() && r.p.applied.index >= chunk.GetIndex() && (chunk.GetLast() || chunk.GetProbe())
	r.ack(m, &raftserverpb.SnapshotAck{SnapshotId: chunk.GetSnapshotId(), Done: isDone})
	return nil
}

// begin takes a first chunk, and validates the raft message in it before anything is stored. A snapshot that does not fit this peer is
// refused with the reason, and the sender stops. A chunk with invalid pairs is only an error of Step, so its sender times out.
func (r *snapshotReceiver) begin(m Message, chunk *raftserverpb.SnapshotChunk) error {
	p := r.p
	message, err := decodeSnapshotMessage(p, m, chunk)
	if err != nil {
		return err
	}
	if message.GetTerm() < p.term {
		return r.refuse(m, chunk, fmt.Sprintf("term %d is outdated: this is term %d", message.GetTerm(), p.term), nil)
	}
	state, err := r.check(message)
	// A snapshot that has nothing new for this peer is acknowledged without a transfer, in two cases. It may be of an older epoch,
	// because a new leader has applied less than this peer. After a refusal, that leader would send the same one forever.
	// Or the peer hibernates. If it woke up, it would miss the heartbeats of its hibernating leader, and campaign.
	if r.hasOutgrown(message) && (err != nil || p.idle.isHibernating) {
		r.ack(m, &raftserverpb.SnapshotAck{SnapshotId: chunk.GetSnapshotId(), Done: true})
		return nil
	}
	if err != nil {
		return r.refuse(m, chunk, err.Error(), r.exchangeAdminHistory(state))
	}
	for _, other := range p.s.receiverTurns.peers {
		// After a split, installing the new region first would spoil the whole transfer of the old one.
		if other != p && region.Overlap(other.receiver.incoming.state.GetRegion(), state.GetRegion()) {
			return r.refuse(m, chunk, fmt.Sprintf("the snapshot contains keys of region %d, which S%d is receiving", other.region.GetId(), p.cfg.StoreID), nil)
		}
	}

	m.Extra = nil // its pairs are not kept
	in := &incomingSnapshot{id: chunk.GetSnapshotId(), envelope: m, message: message, state: state}
	if err := r.accept(in, chunk); err != nil {
		return err
	}
	p.s.registerPeer(p)
	p.activity.recordMessage(m)
	r.forget()
	r.incoming, r.hasLeftovers = in, true
	p.s.receiverTurns.add(p)
	p.idle.wake() // only ticks end a transfer whose sender has gone
	p.markDirty()
	return nil
}

func decodeSnapshotMessage(p *peer, m Message, first *raftserverpb.SnapshotChunk) (*raftpb.Message, error) {
	message := &raftpb.Message{}
	if err := proto.Unmarshal(first.GetMessage(), message); err != nil {
		return nil, errors.New("the chunk's raft message cannot be parsed")
	}
	if message.GetType() != raftpb.MsgSnap || message.GetFrom() != m.FromPeer || message.GetTo() != m.ToPeer {
		return nil, errors.New("the chunk's raft message must be a snapshot between the same peers")
	}
	return message, validateForm(p, message)
}

// snapshotIndexMax leaves enough indexes for the entries after a snapshot.
const snapshotIndexMax = 1 << 62

// check validates a MsgSnap: it is of this region at the same or a newer epoch, this peer is among its members, and its range overlaps
// no other region on this store. It returns the snapshot's description, also if only the overlap is wrong. The region that is in the
// way is then woken, because it may be the outdated one.
func (r *snapshotReceiver) check(message *raftpb.Message) (*raftserverpb.RegionSnapshot, error) {
	p, snapshot := r.p, message.GetSnapshot()
	meta := snapshot.GetMetadata()
	switch {
	case raft.IsEmptySnap(snapshot):
		return nil, errors.New("the message has no snapshot")
	case meta.GetTerm() == 0 || meta.GetTerm() > message.GetTerm():
		return nil, fmt.Errorf("the snapshot has term %d, but the message has term %d", meta.GetTerm(), message.GetTerm())
	case meta.GetIndex() > snapshotIndexMax:
		return nil, fmt.Errorf("the snapshot's index %d is too large", meta.GetIndex())
	}
	state := &raftserverpb.RegionSnapshot{}
	if err := proto.Unmarshal(snapshot.GetData(), state); err != nil {
		return nil, errors.New("the snapshot cannot be parsed")
	}
	received := state.GetRegion()
	epoch, ours := received.GetRegionEpoch(), p.region.GetRegionEpoch()
	isOlder := epoch.GetVersion() < ours.GetVersion() || epoch.GetConfVer() < ours.GetConfVer()
	switch {
	case received.GetId() != p.region.GetId():
		return nil, fmt.Errorf("the snapshot is of region %d", received.GetId())
	case region.PeerOn(received, p.cfg.StoreID).GetId() != p.id:
		return nil, fmt.Errorf("peer %d is missing from its snapshot", p.id)
	// A peer without data has the epoch of the message that created it. The next leader may not have applied as much.
	case isOlder && p.initialized():
		return nil, fmt.Errorf("the snapshot's epoch %d.%d is older than this peer's %d.%d",
			epoch.GetConfVer(), epoch.GetVersion(), ours.GetConfVer(), ours.GetVersion())
	case !isValidRegion(received):
		return nil, errors.New("the snapshot describes an inconsistent region")
	}
	want := newConfState(received)
	want.AutoLeave = meta.GetConfState().AutoLeave
	if err := meta.GetConfState().Equivalent(want); err != nil {
		return nil, errors.New("its members differ from those of its region")
	}
	if other := p.s.peers.overlapping(received); other != nil {
		other.stale.keptSnapshotOut()
		return state, fmt.Errorf("the snapshot contains keys of region %d, which S%d also holds", other.region.GetId(), p.cfg.StoreID)
	}
	return state, nil
}

// hasOutgrown reports whether the peer has applied all that is in the snapshot of a MsgSnap.
func (r *snapshotReceiver) hasOutgrown(message *raftpb.Message) bool {
	index := message.GetSnapshot().GetMetadata().GetIndex()
	return index > 0 && r.p.applied.index >= index
}

// exchangeAdminHistory follows the refusal of a snapshot, which is nil unless it overlaps another region. One of the two has missed a
// split. This store learns from the snapshot's history, and returns that of the other region for the sender.
func (r *snapshotReceiver) exchangeAdminHistory(refused *raftserverpb.RegionSnapshot) adminHistory {
	if refused == nil {
		return nil
	}
	s := r.p.s
	s.commitAdminEntries(refused.GetAdminHistory())
	return s.adminHistory(s.peers.overlapping(refused.GetRegion()).region.GetId())
}

// refuse answers a first chunk. A peer that exists only for this chunk cannot send anything, so the reason is then an error.
func (r *snapshotReceiver) refuse(m Message, first *raftserverpb.SnapshotChunk, reason string, history adminHistory) error {
	if r.p.s.peers.get(m.RegionID) != r.p {
		return errors.New(reason)
	}
	r.ack(m, &raftserverpb.SnapshotAck{SnapshotId: first.GetSnapshotId(), Refused: reason, AdminHistory: history})
	return nil
}

// continueWith takes the next chunk of the incoming snapshot. For any other, the acknowledgement names the one that is next.
func (r *snapshotReceiver) continueWith(m Message, chunk *raftserverpb.SnapshotChunk) error {
	in := r.incoming
	if chunk.GetProbe() || chunk.GetNumber() != in.nextChunk || r.letsSenderWait() {
		ack := r.nextChunkAck()
		ack.Gap, ack.Round = chunk.GetNumber() > in.nextChunk, chunk.GetRound()
		in.idleTicks = 0
		r.ack(m, ack)
		return nil
	}
	if err := r.accept(in, chunk); err != nil {
		return err
	}
	// Both sides count the bytes, so that a sender's mistake cannot install a snapshot with a hole.
	if chunk.GetBytesDone() != uint64(in.sizeBytes) {
		r.end("the chunks do not fit together")
	}
	r.p.markDirty()
	return nil
}

// accept validates a chunk's pairs and keeps them for the next batch. They must be in order, and either user pairs
// within the region or client records.
func (r *snapshotReceiver) accept(in *incomingSnapshot, chunk *raftserverpb.SnapshotChunk) error {
	p := r.p
	from, to := regionBounds(in.state.GetRegion())
	clients := raftKey(p.region.GetId(), clientSuffix)
	last, size, records := in.lastKey, in.sizeBytes, in.clientRecords
	for _, pair := range chunk.GetPairs() {
		key, value := pair.GetKey(), pair.GetValue()
		if last != nil && bytes.Compare(key, last) <= 0 {
			return fmt.Errorf("key %q in the snapshot is out of order", key)
		}
		switch {
		case bytes.Compare(key, from) >= 0 && bytes.Compare(key, to) < 0:
			if len(value) < 8 {
				return fmt.Errorf("the value of key %q in the snapshot has no revision", key)
			}
		case bytes.HasPrefix(key, clients) && len(key) == len(clients)+8:
			record := &raftserverpb.ClientRecord{}
			if err := proto.Unmarshal(value, record); err != nil || record.GetResponse() == nil {
				return fmt.Errorf("the session of client %d in the snapshot cannot be parsed", lastNumber(key))
			}
			records++
		default:
			return fmt.Errorf("key %q in the snapshot is outside the region", key)
		}
		last = key
		size += len(key) + len(value)
	}
	switch limits := &p.cfg.Limits; {
	case size > limits.SnapshotBytesMax:
		return fmt.Errorf("the snapshot has more than %d bytes", limits.SnapshotBytesMax)
	case records > limits.ClientSessionsMax:
		return fmt.Errorf("the snapshot has %d client sessions; the limit is %d", records, limits.ClientSessionsMax)
	}
	p.s.backlog.addMessage(&p.backlog, size-in.sizeBytes)
	in.lastKey, in.sizeBytes, in.clientRecords = last, size, records
	in.unwritten = append(in.unwritten, chunk.GetPairs()...)
	in.nextChunk++
	in.idleTicks = 0
	if r.completesSnapshot(chunk) {
		in.stage = snapshotComplete
	}
	return nil
}

// completesSnapshot reports whether a chunk is the last. Until then the peer keeps its old state: a part of a snapshot is no state
// that the region ever had.
func (r *snapshotReceiver) completesSnapshot(chunk *raftserverpb.SnapshotChunk) bool {
	return chunk.GetLast() || r.p.cfg.Bugs.Has(BugSnapshotAppliedHalf)
}

// stageChunks writes the pairs that have arrived, and requests the next chunk. It reports whether Advance has to come back to this peer.
func (r *snapshotReceiver) stageChunks(batch *engine.Batch) bool {
	hadLeftovers := r.hasLeftovers
	if r.hasLeftovers {
		r.hasLeftovers = false
		r.deleteStaged(batch)
	}
	in := r.incoming
	if in == nil {
		return hadLeftovers
	}
	for _, pair := range in.unwritten {
		r.p.s.put(batch, stagedKey(r.p.region.GetId(), pair.GetKey()), pair.GetValue())
	}
	in.unwritten = nil
	if !r.letsSenderWait() {
		r.ack(in.envelope, r.nextChunkAck())
	}
	return true
}

// letsSenderWait reports whether the incoming snapshot has all chunks, or waits for its turn.
func (r *snapshotReceiver) letsSenderWait() bool {
	return r.incoming.stage != snapshotArriving || r.p.s.receiverTurns.waits(r.p)
}

// nextChunkAck returns the request for the incoming snapshot's next chunk.
func (r *snapshotReceiver) nextChunkAck() *raftserverpb.SnapshotAck {
	// Our sender needs no ReportsGaps. That of a store which is not upgraded yet sends one chunk at a time without it.
	ack := &raftserverpb.SnapshotAck{SnapshotId: r.incoming.id, Next: r.incoming.nextChunk, ReportsGaps: true}
	if r.letsSenderWait() {
		ack.Busy = true
		ack.Next-- // the last chunk stays unacknowledged, so the sender keeps asking
	}
	return ack
}

// ack answers a chunk once the next batch is written.
func (r *snapshotReceiver) ack(to Message, ack *raftserverpb.SnapshotAck) {
	r.p.s.loop.sendAfterSync(r.p.replyTo(to), ack)
}

// stepIfStaged passes a completely staged snapshot to raft. It validates the snapshot again, because the store's regions may have
// changed since the first chunk.
func (r *snapshotReceiver) stepIfStaged() {
	p, in := r.p, r.incoming
	if in == nil || in.stage != snapshotComplete || !r.isStaged() || !r.prepareInstall() {
		return
	}
	if p.mustApplySplitsFirst(in.state.GetRegion().GetRegionEpoch().GetVersion(), in.state.GetAdminHistory()) {
		return
	}
	in.stage = snapshotStepped
	m := in.envelope
	m.Raft = in.message
	_, err := r.check(in.message)
	if err == nil {
		err = p.step(m)
	}
	if err != nil {
		r.end(err.Error())
	}
}

// isStaged reports whether the engine has all pairs that have arrived, and none of an earlier snapshot.
func (r *snapshotReceiver) isStaged() bool { return len(r.incoming.unwritten) == 0 && !r.hasLeftovers }

// endIfStepped ends the transfer in the Ready that follows stepIfStaged. By then, raft has either had the snapshot installed, or ignored it
// because its log has those entries, or rejected it.
func (r *snapshotReceiver) endIfStepped() {
	switch in := r.incoming; {
	case in == nil || in.stage < snapshotStepped:
	case in.stage == snapshotInstalled, r.p.raft.commitIndex() >= in.message.GetSnapshot().GetMetadata().GetIndex():
		r.end("")
	default:
		r.end("raft has rejected it")
	}
}

// incomingIdleTimeoutsMax is the number of election timeouts without a chunk after which a snapshot is given up. Minutes of work are
// worth waiting as long as the sender does.
const incomingIdleTimeoutsMax = chunkAttemptsMax

// tick frees the turn of a snapshot that is no longer needed, or whose sender has gone silent.
func (r *snapshotReceiver) tick() {
	in := r.incoming
	if in == nil || in.stage >= snapshotStepped || in.copy != nil {
		return
	}
	in.idleTicks++
	switch {
	case r.hasOutgrown(in.message):
		r.end("")
	case in.idleTicks > incomingIdleTimeoutsMax*r.p.cfg.ElectionTicksMin:
		r.end("timed out waiting for the data")
	}
}

// reportTraffic notes that parts of a chunk are arriving from a store.
func (r *snapshotReceiver) reportTraffic(storeID uint64) {
	if r.incoming.envelope.FromStore == storeID {
		r.incoming.idleTicks = 0
	}
}

// end ends the transfer, and tells the sender. The reason is empty if the peer now has all that is in the snapshot.
func (r *snapshotReceiver) end(reason string) {
	in := r.incoming
	r.forget()
	if in.stage != snapshotInstalled {
		r.hasLeftovers = true
		r.p.afterStep() // and not only markDirty, because peer.tick gets here between tickRaft and its own afterStep
	}
	r.ack(in.envelope, &raftserverpb.SnapshotAck{SnapshotId: in.id, Done: reason == "", Refused: reason})
}

// forget frees the turn and the copy of the incoming snapshot, if there is one.
func (r *snapshotReceiver) forget() {
	in := r.incoming
	if in == nil {
		return
	}
	r.incoming = nil
	r.p.s.receiverTurns.remove(r.p)
	if in.copy != nil && in.stage != snapshotInstalled {
		in.copy.Source.Close()
	}
}

func (r *snapshotReceiver) deleteStaged(batch *engine.Batch) {
	from, to := stagedBounds(r.p.region.GetId())
	r.p.s.deleteRange(batch, from, to)
}

// discardInterrupted lets the next Ready delete the pairs that were staged before a restart.
func (r *snapshotReceiver) discardInterrupted() {
	from, to := stagedBounds(r.p.region.GetId())
	mustRead(r.p.cfg.Engine.Ascend(from, to, func(_, _ []byte) bool {
		r.hasLeftovers = true
		r.p.markDirty()
		return false
	}))
}
