package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// incomingSnapshot is a peer's side of a transfer; see snapshot_send.go. Staged pairs in the engine belong to receiver, unless
// clearStaged is set: then the next Ready deletes them before it stages any other.
type incomingSnapshot struct {
	receiver    *snapshotReceiver // nil without a transfer
	clearStaged bool
}

// receiverStage says how far a snapshot has come. It can be given up in each stage but the last.
type receiverStage uint8

const (
	snapshotArriving receiverStage = iota // chunks are missing
	snapshotComplete                      // raft gets it once its pairs are written
	snapshotStepped                       // raft has it, and may ignore it; no chunk is taken meanwhile
	snapshotRestored                      // the Ready that is being built has made it the peer's state
)

// snapshotReceiver is a snapshot that is being received. Its pairs are staged in the engine as they arrive.
type snapshotReceiver struct {
	id       uint64
	stage    receiverStage
	envelope Message // of the first chunk
	message  *raftpb.Message
	state    *raftserverpb.RegionSnapshot
	// The chunks before nextChunk were valid. They had this many bytes and client records, and their keys ascended up to lastKey.
	nextChunk                uint32
	sizeBytes, clientRecords int
	lastKey                  []byte
	unwritten                []*raftcmdpb.Pair // not yet in a batch
	idleTicks                int               // since the last chunk
	// pairs is set if the engine copies the staged pairs. From snapshotRestored on, it belongs to the batch.
	pairs *engine.Copy
}

// snapshotIndexMax leaves enough indexes for the entries after a snapshot.
const snapshotIndexMax = 1 << 62

// checkSnapshot validates a raft message with a snapshot: it is of this region at the same or a newer epoch, this peer is
// among its members, and its range overlaps no other region on this store. It returns the snapshot's metadata, also if
// only the overlap is wrong.
func (p *peer) checkSnapshot(r *raftpb.Message) (*raftserverpb.RegionSnapshot, error) {
	s := r.GetSnapshot()
	meta := s.GetMetadata()
	switch {
	case raft.IsEmptySnap(s):
		return nil, errors.New("the message has no snapshot")
	case meta.GetTerm() == 0 || meta.GetTerm() > r.GetTerm():
		return nil, fmt.Errorf("the snapshot has term %d, but the message has term %d", meta.GetTerm(), r.GetTerm())
	case meta.GetIndex() > snapshotIndexMax:
		return nil, fmt.Errorf("the snapshot's index %d is too large", meta.GetIndex())
	}
	state := &raftserverpb.RegionSnapshot{}
	if err := proto.Unmarshal(s.GetData(), state); err != nil {
		return nil, errors.New("the snapshot cannot be parsed")
	}
	received := state.GetRegion()
	epoch, ours := received.GetRegionEpoch(), p.region.GetRegionEpoch()
	// A peer without data has the epoch of the message that created it. The next leader may not have applied as much.
	knowsEpoch := p.initialized() || p.s.oldEmptyPeerRefusesOlderSnapshot()
	member := region.PeerOn(received, p.s.cfg.StoreID)
	switch {
	case received.GetId() != p.region.GetId():
		return nil, fmt.Errorf("the snapshot is of region %d", received.GetId())
	case member.GetId() != p.id:
		return nil, fmt.Errorf("peer %d is missing from its snapshot", p.id)
	case knowsEpoch && (epoch.GetVersion() < ours.GetVersion() || epoch.GetConfVer() < ours.GetConfVer()):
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
	if other := p.s.overlapping(received); other != nil {
		other.suspectStale()
		return state, fmt.Errorf("the snapshot contains keys of region %d, which S%d also holds", other.region.GetId(), p.s.cfg.StoreID)
	}
	return state, nil
}

// requestData reports to a leader that this peer lacks data that the leader relies on. That happens after a store's disk was
// replaced or has lost synced writes: within a term, raft never takes back an acknowledgement, and it would send nothing
// that the peer could use. The report is the acknowledgement of no snapshot, which earlier versions ignore.
func (p *peer) requestData(m Message) {
	p.s.queueStoreMessage(newMessage(p.s, p.region, p.id, m.FromPeer, m.FromStore), &raftserverpb.SnapshotAck{})
}

// stepSnapshotChunk handles a chunk. If it is not the next one, the acknowledgement names the one that is. A snapshot that
// does not fit is refused with the reason, and the sender stops.
func (s *Store) stepSnapshotChunk(p *peer, m Message, chunk *raftserverpb.SnapshotChunk) error {
	in := p.incoming.receiver
	same := in != nil && in.id == chunk.GetSnapshotId() && in.envelope.FromStore == m.FromStore && in.envelope.FromPeer == m.FromPeer &&
		in.message.GetSnapshot().GetMetadata().GetIndex() == chunk.GetIndex() &&
		in.message.GetSnapshot().GetMetadata().GetTerm() == chunk.GetTerm()
	switch {
	case in != nil && in.stage >= snapshotStepped:
		return nil // raft is processing the last snapshot; the sender will retry
	case same && p.oldStepUnexpectedChunk(m, chunk):
		return nil
	case same && (chunk.GetProbe() || chunk.GetNumber() != in.nextChunk || p.letsSenderWait()) && !s.oldSnapshots():
		ack := p.nextChunkAck()
		in.idleTicks, ack.Gap, ack.Round = 0, chunk.GetNumber() > in.nextChunk, chunk.GetRound()
		p.ackSnapshot(m, ack)
		return nil
	case chunk.GetNumber() == 0:
		return s.beginIncomingSnapshot(p, m, chunk)
	case !same:
		done := p.initialized() && p.applied.index >= chunk.GetIndex() && (chunk.GetLast() || chunk.GetProbe())
		p.ackSnapshot(m, &raftserverpb.SnapshotAck{SnapshotId: chunk.GetSnapshotId(), Done: done})
		return nil
	}
	if err := p.acceptChunk(in, chunk); err != nil {
		return err
	}
	// A sender of version 0.2 can skip pairs, and then counts other bytes than have arrived.
	if chunk.GetBytesDone() != uint64(in.sizeBytes) && !s.oldBytesAreNotCounted() {
		p.endIncomingSnapshot("the chunks do not fit together")
	}
	p.afterStep()
	return nil
}

// beginIncomingSnapshot validates the raft message in a first chunk before anything is stored.
func (s *Store) beginIncomingSnapshot(p *peer, m Message, chunk *raftserverpb.SnapshotChunk) error {
	r := &raftpb.Message{}
	if err := proto.Unmarshal(chunk.GetMessage(), r); err != nil {
		return errors.New("the chunk's raft message cannot be parsed")
	}
	if r.GetType() != raftpb.MsgSnap || r.GetFrom() != m.FromPeer || r.GetTo() != m.ToPeer {
		return errors.New("the chunk's raft message must be a snapshot between the same peers")
	}
	if err := p.validateForm(r); err != nil {
		return err
	}
	refusal := &raftserverpb.SnapshotAck{SnapshotId: chunk.GetSnapshotId()}
	refuse := func(reason string) error {
		if s.peers[m.RegionID] != p {
			return errors.New(reason) // the peer is not in the store
		}
		refusal.Refused = reason
		p.ackSnapshot(m, refusal)
		return nil
	}
	if r.GetTerm() < p.term {
		return refuse(fmt.Sprintf("term %d is outdated: this is term %d", r.GetTerm(), p.term))
	}
	state, err := p.checkSnapshot(r)
	// A new leader may have applied less than this peer. After a refusal, it would send the same snapshot forever, and no entries.
	isOutgrown := p.hasOutgrown(r)
	if err != nil && (!isOutgrown || s.oldOutgrownSnapshotIsRefused()) {
		refusal.Landmarks = s.exchangeLandmarks(m, state)
		return refuse(err.Error())
	}
	// A peer that woke up for it would miss the heartbeats of its hibernating leader, and campaign.
	if isOutgrown && (err != nil || p.idle.hibernating) {
		p.ackSnapshot(m, &raftserverpb.SnapshotAck{SnapshotId: chunk.GetSnapshotId(), Done: true})
		return nil
	}
	for _, other := range s.receivers.peers {
		// After a split, installing the new region first would spoil the whole transfer of the old one.
		if other != p && region.Overlap(other.incoming.receiver.state.GetRegion(), state.GetRegion()) && !s.oldSnapshots() {
			return refuse(fmt.Sprintf("the snapshot contains keys of region %d, which S%d is receiving", other.region.GetId(), s.cfg.StoreID))
		}
	}
	m.Extra = nil // its pairs are not kept
	in := &snapshotReceiver{id: chunk.GetSnapshotId(), envelope: m, message: r, state: state}
	if err := p.acceptChunk(in, chunk); err != nil {
		return err
	}
	s.registerPeer(p)
	p.recordActivity(m.FromPeer, m.FromStore)
	p.forgetIncomingSnapshot()
	p.incoming.receiver, p.incoming.clearStaged = in, true
	s.receivers.add(p)
	if !s.oldReceiverKeepsItsTurn() {
		p.wake() // only ticks end a transfer whose sender has gone
	}
	p.afterStep()
	return nil
}

// exchangeLandmarks follows the refusal of a snapshot, which is nil unless it overlaps another region. One of the two has missed a split.
// This store takes the snapshot's landmarks, and returns those for the sender.
func (s *Store) exchangeLandmarks(m Message, refused *raftserverpb.RegionSnapshot) []*landmark {
	if refused == nil {
		return nil
	}
	s.commitLandmarks(m, refused.GetLandmarks())
	return s.landmarks(s.overlapping(refused.GetRegion()).region.GetId())
}

// hasOutgrown reports whether the peer has applied all that is in a snapshot.
func (p *peer) hasOutgrown(snapshot *raftpb.Message) bool {
	index := snapshot.GetSnapshot().GetMetadata().GetIndex()
	return index > 0 && p.applied.index >= index && !p.s.oldReceiverKeepsItsTurn()
}

// acceptChunk validates a chunk's pairs and keeps them for the next batch. They must be in order, and either user pairs
// within the region or client records.
func (p *peer) acceptChunk(in *snapshotReceiver, chunk *raftserverpb.SnapshotChunk) error {
	from, to := regionBounds(in.state.GetRegion())
	clients := raftKey(p.region.GetId(), clientSuffix)
	last, size, records := in.lastKey, in.sizeBytes, in.clientRecords
	pairs := slices.Clone(chunk.GetPairs())
	for i, pair := range pairs {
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
			if p.s.isTooLong(value) { // from an earlier version
				pairs[i] = &raftcmdpb.Pair{Key: key, Value: p.s.shortenRecord(record)}
			}
			records++
		default:
			return fmt.Errorf("key %q in the snapshot is outside the region", key)
		}
		last = key
		size += len(key) + len(value)
	}
	switch limits := p.s.cfg.Limits; {
	case size > limits.SnapshotBytesMax:
		return fmt.Errorf("the snapshot has more than %d bytes", limits.SnapshotBytesMax)
	case records > limits.ClientSessionsMax:
		return fmt.Errorf("the snapshot has %d client sessions; the limit is %d", records, limits.ClientSessionsMax)
	}
	p.addToBacklog(size - in.sizeBytes)
	in.lastKey, in.sizeBytes, in.clientRecords = last, size, records
	in.unwritten = append(in.unwritten, pairs...)
	in.nextChunk++
	in.idleTicks = 0
	if in.stage = snapshotArriving; p.completesSnapshot(chunk) {
		in.stage = snapshotComplete
	}
	return nil
}

// completesSnapshot reports whether a chunk is the last. Until then the peer keeps its old state: a part of a snapshot is no state
// that the region ever had.
func (p *peer) completesSnapshot(chunk *raftserverpb.SnapshotChunk) bool {
	return chunk.GetLast() || p.has(BugSnapshotAppliedHalf)
}

// letsSenderWait reports whether the incoming snapshot has all chunks, or waits for its turn.
func (p *peer) letsSenderWait() bool {
	return p.incoming.receiver.stage != snapshotArriving || p.s.receivers.waits(p)
}

// nextChunkAck returns the request for the incoming snapshot's next chunk.
func (p *peer) nextChunkAck() *raftserverpb.SnapshotAck {
	in := p.incoming.receiver
	ack := &raftserverpb.SnapshotAck{SnapshotId: in.id, Next: in.nextChunk, ReportsGaps: !p.s.oldSnapshots()}
	if ack.ReportsGaps && p.letsSenderWait() {
		ack.Busy, ack.Next = true, in.nextChunk-1 // a sender that does not know Busy sees no progress
	}
	return ack
}

// ackSnapshot acknowledges a chunk once it is durable.
func (p *peer) ackSnapshot(to Message, ack *raftserverpb.SnapshotAck) {
	out := p.newMessage(to.FromPeer)
	out.ToStore = to.FromStore
	p.s.queueStoreMessageAfterSync(out, ack)
}

// writeStagedPairs stages the pairs that have arrived, and requests the next chunk.
func (p *peer) writeStagedPairs(ready *Ready) bool {
	hasWork := p.incoming.clearStaged
	if p.incoming.clearStaged {
		p.incoming.clearStaged = false
		p.deleteStagedPairs(ready.Batch)
	}
	in := p.incoming.receiver
	if in == nil || len(in.unwritten) == 0 && (in.stage >= snapshotComplete || in.nextChunk == 0) {
		return hasWork || in != nil
	}
	for _, pair := range in.unwritten {
		// The overlay needs them too: if the peer is destroyed in this Ready, deleteState finds them there.
		p.s.put(ready.Batch, stagedKey(p.region.GetId(), pair.GetKey()), pair.GetValue())
	}
	in.unwritten = nil
	if !p.letsSenderWait() {
		p.ackSnapshot(in.envelope, p.nextChunkAck())
	}
	return true
}

// stepIncomingSnapshot passes a completely staged snapshot to raft, after validating it again, because the region may have
// changed since the first chunk.
func (p *peer) stepIncomingSnapshot() {
	in := p.incoming.receiver
	if in == nil || in.stage != snapshotComplete || !p.isStaged(in) || !p.prepareInstall(in) {
		return
	}
	if p.appliesSplitsFirst(in.envelope, in.state.GetRegion().GetRegionEpoch().GetVersion(), in.state.GetLandmarks()) {
		return
	}
	in.stage = snapshotStepped
	m := in.envelope
	m.Raft = in.message
	_, err := p.checkSnapshot(in.message)
	if err == nil {
		err = p.step(m)
	}
	if err != nil {
		p.endIncomingSnapshot(err.Error())
		return
	}
	p.afterStep()
}

// isStaged reports whether the engine has all pairs of a snapshot that have arrived, and none of an earlier one.
func (p *peer) isStaged(in *snapshotReceiver) bool {
	return len(in.unwritten) == 0 && (!p.incoming.clearStaged || p.s.oldLeftoversAreInstalled())
}

// settleIncomingSnapshot acknowledges a snapshot after the Ready in which raft restored or ignored it.
func (p *peer) settleIncomingSnapshot() {
	in := p.incoming.receiver
	switch {
	case in == nil || in.stage < snapshotStepped:
	case in.stage == snapshotRestored, p.commitIndex() >= in.message.GetSnapshot().GetMetadata().GetIndex():
		p.endIncomingSnapshot("")
	default:
		p.endIncomingSnapshot("raft has rejected it")
	}
}

// incomingIdleTimeoutsMax is the number of election timeouts without a chunk after which a snapshot is given up. Minutes of work are
// worth waiting as long as the sender does.
const incomingIdleTimeoutsMax = chunkAttemptsMax

// tickIncomingSnapshot frees the turn of a snapshot that is no longer needed, or whose sender has gone silent.
func (p *peer) tickIncomingSnapshot() {
	in := p.incoming.receiver
	if in == nil || in.stage >= snapshotStepped || in.pairs != nil {
		return
	}
	in.idleTicks++
	switch {
	case p.hasOutgrown(in.message):
		p.endIncomingSnapshot("")
	case in.idleTicks > p.s.oldIdleTimeouts(incomingIdleTimeoutsMax)*p.s.cfg.ElectionTicksMin:
		p.endIncomingSnapshot("timed out waiting for the data")
	}
}

func (p *peer) endIncomingSnapshot(reason string) {
	in := p.incoming.receiver
	p.forgetIncomingSnapshot()
	if in.stage != snapshotRestored {
		p.incoming.clearStaged = true
		p.afterStep()
	}
	p.ackSnapshot(in.envelope, &raftserverpb.SnapshotAck{SnapshotId: in.id, Done: reason == "", Refused: reason})
}

// forgetIncomingSnapshot frees the turn and the copy of the incoming snapshot, if there is one.
func (p *peer) forgetIncomingSnapshot() {
	in := p.incoming.receiver
	if in == nil {
		return
	}
	p.incoming.receiver = nil
	p.s.receivers.remove(p)
	if in.pairs != nil && in.stage != snapshotRestored {
		in.pairs.Source.Close()
	}
}

func (p *peer) deleteStagedPairs(batch *engine.Batch) {
	from, to := stagedBounds(p.region.GetId())
	p.deleteRange(batch, from, to)
}

// discardInterruptedSnapshot lets the next Ready delete the pairs that were staged before a restart.
func (p *peer) discardInterruptedSnapshot() {
	from, to := stagedBounds(p.region.GetId())
	p.must(p.s.cfg.Engine.Ascend(from, to, func(_, _ []byte) bool {
		p.incoming.clearStaged = true
		p.afterStep()
		return false
	}))
}
