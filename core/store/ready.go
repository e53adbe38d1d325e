package store

import (
	"bytes"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
)

// Ready is the driver's work for one round, for all regions together. The batch and the slices are valid until Advance. The
// values put into the batch and the messages' contents are never modified.
type Ready struct {
	// Batch must be written atomically before Advance. It may be empty.
	Batch *engine.Batch
	// MustSync means that the batch must be durable before MessagesAfterSync are sent and Advance is called.
	MustSync bool
	// Messages may be sent before the batch is written: a leader's appends, heartbeats and snapshot chunks.
	Messages []Message
	// MessagesAfterSync must wait until the batch is durable: acknowledgements and votes promise what it contains.
	MessagesAfterSync []Message
	// Writes describes the raft state in the batch, region by region, for observers.
	Writes []PeerWrite
	// Full means that the Ready has reached its limit, and that many more may follow without any input. A
	// driver takes its inputs between them, so that heartbeats go on.
	Full bool
}

// PeerWrite is the part of a batch that holds one region's raft state.
type PeerWrite struct {
	RegionID  uint64
	Term      uint64
	Vote      uint64
	Commit    uint64
	LastIndex uint64
	// Entries replace the log from the first one's index on. Read only.
	Entries []*raftpb.Entry
}

// roundStage says where the loop is. It goes round in this order; a Ready without work skips awaitingAdvance.
type roundStage uint8

const (
	// takingInputs: the engine has everything that the peers have appended, and applied but not held back. The overlay is empty.
	takingInputs roundStage = iota
	// buildingReady: Ready is running, and peers may be partly updated. Only an Observer can see this stage.
	buildingReady
	// awaitingAdvance: the peers are ahead of the engine by one batch. Inputs are taken, but their work waits for the next Ready.
	awaitingAdvance
)

// readyRound is the state of the loop: the work that inputs have caused, and the one Ready that the driver may be working on.
type readyRound struct {
	stage roundStage

	// dirty has the peers that may have something for the next Ready, each once, in the order of their first input.
	dirty []*peer
	// The messages of the store itself, not raft's, for the next Ready: to be sent at once, and once its batch is durable.
	messages, messagesAfterSync []Message

	// numbers are the store's own writes for the next Ready, which syncs them.
	numbers []numberWrite
	// holdsMessages makes all of raft's messages in the next Ready wait for that sync.
	holdsMessages bool
	// readBytes is what the last Ready has read to apply its entries.
	readBytes int
	// ready is the last Ready, batch is its batch, and peers have contributed to it. The next one reuses their memory.
	ready Ready
	batch engine.Batch
	peers []*peer
	// These are the lengths of its Messages and Writes, until the next Ready is complete.
	messagesBefore, writesBefore int
	// readsServed is set once Respond has served the reads of these peers. More can become due only with the next Ready.
	readsServed bool
}

type numberWrite struct {
	key    []byte
	number uint64
}

// putNumber lets the next Ready make a number durable, before it sends its MessagesAfterSync.
func (s *Store) putNumber(key []byte, number uint64) {
	s.round.numbers = append(s.round.numbers, numberWrite{key, number})
}

// holdMessages keeps even the appends of the next Ready back until its numbers are durable.
func (r *readyRound) holdMessages() { r.holdsMessages = true }

// number returns what putNumber has last been given for a key, or 0.
func (s *Store) number(key []byte) (uint64, error) {
	for _, w := range slices.Backward(s.round.numbers) {
		if bytes.Equal(w.key, key) {
			return w.number, nil
		}
	}
	return loadNumber(s.overlay, key)
}

func (r *readyRound) countRead(bytes int) { r.readBytes += bytes }

// workBytes returns what the Ready that is being built has read and written.
func (r *readyRound) workBytes() int { return r.readBytes + r.batch.SizeBytes() }

func (s *Store) boundsReady() bool { return s.cfg.Limits.ReadyBytesMax > 0 && !s.oldReadyIsUnbounded() }

// peerReady is a peer's part in the loop.
type peerReady struct {
	// dirty is set while the peer is in readyRound.dirty.
	dirty bool
	// outstanding is set from raft's Ready to raft's Advance. Then rd is that Ready; otherwise it is empty.
	outstanding bool
	rd          raft.Ready
	// transientLeader is a peer that raft took for the leader for one message since the last Ready, and that must not get a
	// response; see stepPeerRemoved.
	transientLeader uint64
}

func (r *peerReady) ignoreLeader(id uint64) { r.transientLeader = id }

func (p *peer) markDirty() {
	if !p.ready.dirty && !p.destroyed() {
		p.ready.dirty = true
		p.s.round.dirty = append(p.s.round.dirty, p)
	}
}

// put writes a pair to the batch and to the overlay, so that it can be read before the batch is written.
func (s *Store) put(batch *engine.Batch, key, value []byte) {
	s.overlay.Put(key, value)
	batch.Put(key, value)
}

// queueStoreMessage adds a message of the store itself to the next Ready, to be sent at once.
func (s *Store) queueStoreMessage(m Message, extra proto.Message) {
	m.Extra = extra
	s.round.messages = append(s.round.messages, m)
}

// queueStoreMessageAfterSync does the same for a message that promises what the batch contains.
func (s *Store) queueStoreMessageAfterSync(m Message, extra proto.Message) {
	m.Extra = extra
	s.round.messagesAfterSync = append(s.round.messagesAfterSync, m)
}

// hasOwnWork reports whether the store itself has something to write or send, or a callback to call.
func (s *Store) hasOwnWork() bool {
	return len(s.responses) > 0 || len(s.round.messages) > 0 || len(s.round.messagesAfterSync) > 0 || len(s.round.numbers) > 0
}

// Ready returns the driver's next work. It returns false if there is none, or if a Ready is already outstanding.
func (s *Store) Ready() (Ready, bool) {
	r, ready := &s.round, &s.round.ready
	if r.stage == awaitingAdvance || s.stopped || len(r.dirty) == 0 && !s.hasOwnWork() {
		return Ready{}, false
	}
	r.stage, r.peers, r.readsServed = buildingReady, r.peers[:0], false
	r.batch.Reset()
	*ready = Ready{Batch: &r.batch, Messages: ready.Messages[:0], MessagesAfterSync: ready.MessagesAfterSync[:0], Writes: ready.Writes[:0]}
	for _, w := range r.numbers {
		s.put(ready.Batch, w.key, encodeNumber(w.number))
		ready.MustSync = true
	}
	r.numbers = nil
	s.appendDirtyPeers(ready)
	if r.holdsMessages {
		r.holdsMessages = false
		ready.MessagesAfterSync = append(ready.MessagesAfterSync, ready.Messages...)
		ready.Messages = slices.Delete(ready.Messages, 0, len(ready.Messages))
	}
	s.sendSnapshotChunks()
	if len(r.peers) == 0 && !ready.MustSync && !s.hasOwnWork() {
		r.stage = takingInputs
		return Ready{}, false
	}
	ready.Messages = append(ready.Messages, r.messages...)
	ready.MessagesAfterSync = append(ready.MessagesAfterSync, r.messagesAfterSync...)
	r.releaseLeftovers()
	clear(r.messages)
	clear(r.messagesAfterSync)
	r.stage, r.messages, r.messagesAfterSync = awaitingAdvance, r.messages[:0], r.messagesAfterSync[:0]
	return *ready, true
}

// releaseLeftovers clears what a longer Ready has left in the slices that this one reuses. It would keep entries in memory.
func (r *readyRound) releaseLeftovers() {
	messages, writes := r.ready.Messages, r.ready.Writes
	clear(messages[len(messages):max(len(messages), r.messagesBefore)])
	clear(writes[len(writes):max(len(writes), r.writesBefore)])
	r.messagesBefore, r.writesBefore = len(messages), len(writes)
}

// appendDirtyPeers adds the work of peers until the Ready is full. The others come first in the next one.
func (s *Store) appendDirtyPeers(ready *Ready) {
	r := &s.round
	r.readBytes = 0
	taken := 0
	for _, p := range r.dirty { // A split appends its new peers to the list; they wait for the next Ready.
		taken++
		p.ready.dirty = false
		p.clearBacklog()
		if p.appendToReady(ready) {
			r.peers = append(r.peers, p)
		}
		if s.boundsReady() && r.workBytes() >= s.cfg.Limits.ReadyBytesMax {
			ready.Full = true
			break
		}
	}
	r.dirty = append(r.dirty[:0], r.dirty[taken:]...)
}

// appendToReady adds the peer's part to the store's Ready and reports whether there is any. Snapshot, entries, applied keys and
// hard state all go into one atomic batch, so no crash can keep one of them without the others.
func (p *peer) appendToReady(ready *Ready) bool {
	if p.destroyed() {
		return false
	}
	if p.destroyIfRemoved(ready.Batch) {
		return true
	}
	hasWork := p.writeInitialState(ready)
	hasWork = p.writeShortenedSessions(ready.Batch) || hasWork
	hasWork = p.writeStagedPairs(ready) || hasWork
	hasWork = p.removeFirstEntry(ready) || hasWork
	hasWork = p.flushIfDue(ready.Batch) || hasWork
	hasWork = p.confirmReadsAlone() || hasWork
	p.requestReadIndex()
	p.oldForgetConflict()
	if !p.rn.HasReady() {
		p.settleIncomingSnapshot()
		return hasWork
	}
	p.ready.rd, p.ready.outstanding = p.rn.Ready(), true
	rd := &p.ready.rd
	if !raft.IsEmptySnap(rd.Snapshot) {
		p.restoreSnapshot(rd.Snapshot, ready)
	}
	if len(rd.Entries) > 0 {
		p.log.append(rd.Entries, ready.Batch)
		p.assignProposalIndexes(rd.Entries)
	}
	p.queueMessages(rd.Messages, ready)
	p.settleIncomingSnapshot()
	if p.applyCommitted(rd, ready); p.destroyed() {
		p.withdrawAcknowledgements(ready)
		return true // an entry removed this peer: there is nothing left to write
	}
	p.writeRaftState(ready)
	p.confirmReads(rd.ReadStates)
	ready.MustSync = ready.MustSync || rd.MustSync || !raft.IsEmptySnap(rd.Snapshot)
	return true
}

// withdrawAcknowledgements keeps a peer that has applied its removal from confirming the entries after it,
// which it never stores. A leader that is behind with applying would still count them.
func (p *peer) withdrawAcknowledgements(ready *Ready) {
	if p.s.oldRemovedPeerAcknowledges() {
		return
	}
	ready.MessagesAfterSync = slices.DeleteFunc(ready.MessagesAfterSync, func(m Message) bool {
		return m.RegionID == p.region.GetId() && m.Raft.GetType() == raftpb.MsgAppResp && m.Raft.GetIndex() > p.applied.index
	})
}

// queueMessages sorts raft's messages. A leader's appends and heartbeats may be sent while its disk writes. Responses and
// vote requests wait, because they promise what the batch contains (Raft dissertation, 10.2.1). A snapshot is sent in
// chunks.
func (p *peer) queueMessages(messages []*raftpb.Message, ready *Ready) {
	for _, m := range p.withoutLargeProbes(messages) {
		out := p.newMessage(m.GetTo())
		if out.ToStore == 0 || m.GetTo() == p.ready.transientLeader && m.GetType() == raftpb.MsgHeartbeatResp {
			continue
		}
		out.Raft = m
		out.PromiseMicros = p.promisedIn(m)
		if p.isRequestToFormerMember(out) {
			continue
		}
		switch m.GetType() {
		case raftpb.MsgSnap:
			p.startSnapshot(m, out.ToStore)
		case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgTimeoutNow:
			ready.Messages = append(ready.Messages, out)
		default:
			ready.MessagesAfterSync = append(ready.MessagesAfterSync, out)
		}
	}
	p.ready.transientLeader = 0
}

// writeRaftState writes the raft state, unless only the commit index moved and the apply state implies it (see openLog). If a
// crash loses both, the peer learns the commit index again.
func (p *peer) writeRaftState(ready *Ready) {
	rd, hard := &p.ready.rd, &p.log.raftState
	moved := len(rd.Entries) > 0 || !raft.IsEmptySnap(rd.Snapshot)
	if rd.HardState != nil {
		moved = moved || hard.Term != rd.HardState.GetTerm() || hard.Vote != rd.HardState.GetVote() ||
			rd.HardState.GetCommit() > p.applied.index
		hard.Term, hard.Vote, hard.Commit = rd.HardState.GetTerm(), rd.HardState.GetVote(), rd.HardState.GetCommit()
	}
	if moved {
		p.putRaftState(ready, rd.Entries)
	}
}

func (p *peer) putRaftState(ready *Ready, entries []*raftpb.Entry) {
	hard := &p.log.raftState
	ready.Batch.Put(p.log.stateKey, encodeRaftState(hard))
	ready.Writes = append(ready.Writes, PeerWrite{
		RegionID: p.region.GetId(), Term: hard.Term, Vote: hard.Vote, Commit: hard.Commit, LastIndex: hard.LastIndex,
		Entries: entries,
	})
}

// Advance confirms that the last Ready's batch is written, and durable if MustSync was set. It calls the callbacks of
// completed commands.
func (s *Store) Advance() {
	r := &s.round
	if r.stage != awaitingAdvance {
		panic("store: Advance without a Ready")
	}
	r.stage = takingInputs
	if r.ready.MustSync {
		for i := range r.ready.Writes {
			if p := s.peers[r.ready.Writes[i].RegionID]; p != nil {
				p.log.syncedIndex = r.ready.Writes[i].LastIndex
			}
		}
	}
	s.overlay.Reset()
	for _, written := range r.batch.Copies() {
		written.Source.Close()
	}
	s.refillScanBudget()
	s.pinSnapshots()
	for _, p := range r.peers {
		p.advance()
	}
	s.runCallbacks()
}

// advance tells raft that its Ready is saved; only now does a leader count its own copy of an entry. Then it starts what had to
// wait for that.
func (p *peer) advance() {
	rd, outstanding := p.ready.rd, p.ready.outstanding
	p.ready.rd, p.ready.outstanding = raft.Ready{}, false
	if p.destroyed() {
		return
	}
	p.log.evictCache(p.lastEvictableIndex(), p.entryCacheBytesMax())
	if outstanding {
		p.rn.Advance(rd)
		p.log.applying = nil
		p.afterStep()
	}
	p.proposeDeferredConfChange()
	p.stepIncomingSnapshot()
	p.serveReads()
	p.maybeSplitBySize()
	p.maybeCompactLog()
}

// Respond calls the callbacks of completed commands without waiting for the disk. An applied command is committed, so a
// quorum has it whether or not this store's own batch is durable. Reads whose index is applied are served as well. Calling
// it is optional.
func (s *Store) Respond() {
	if r := &s.round; r.stage == awaitingAdvance && !r.readsServed {
		r.readsServed = true
		for _, p := range r.peers {
			p.serveReads()
		}
	}
	s.runCallbacks()
}
