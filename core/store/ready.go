package store

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
)

// Ready is the driver's work for one turn of its loop, for all regions together. The batch and the slices are valid until Advance. The
// values put into the batch and the messages' contents are never modified.
type Ready struct {
	// Batch must be written atomically before Advance. It may be empty.
	Batch *engine.Batch
	// MustSync means that the batch must be durable before MessagesAfterSync are sent and Advance is called.
	MustSync bool
	// Messages may be sent before the batch is written: a leader's appends, heartbeats and snapshot chunks.
	Messages []Message
	// MessagesAfterSync must wait until the batch is written, and with MustSync until it is durable: acknowledgements and votes
	// promise what it contains.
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

// Ready returns the driver's next work. It returns false if there is none, or if a Ready is already outstanding.
func (s *Store) Ready() (Ready, bool) {
	r := &s.loop
	if r.stage == awaitingAdvance || s.stopped || len(r.dirty) == 0 && !s.hasOwnWork() {
		return Ready{}, false
	}
	ready := r.begin(&s.cfg.Limits)
	s.numbers.write(ready)
	s.rebuilder.write(ready)
	r.appendDirtyPeers(&s.cfg.Limits)
	s.numbers.holdBackMessages(ready)
	s.senders.sendChunks()
	ready.Full = ready.Full || len(s.longReads.waiting) > 0
	if len(r.peers) == 0 && !ready.MustSync && !s.hasOwnWork() {
		r.end()
		return Ready{}, false
	}
	r.handOver()
	return *ready, true
}

// hasOwnWork reports whether the store itself has something to read, write or send, or a callback to call.
func (s *Store) hasOwnWork() bool {
	hasMessages := len(s.loop.messages) > 0 || len(s.loop.messagesAfterSync) > 0
	return len(s.responses) > 0 || hasMessages || len(s.numbers.unwritten) > 0 || s.rebuilder.hasWork() || len(s.longReads.waiting) > 0
}

// appendToReady adds the peer's part to the store's Ready and reports whether there is any.
func (p *peer) appendToReady(ready *Ready) bool {
	if p.destroyed() {
		return false
	}
	if p.life.destroyIfRemoved(ready.Batch) {
		return true
	}
	hasWork := p.appendOwnWrites(ready)
	hasWork = p.requestReadIndex() || hasWork // before raft's Ready is taken, so that it has the heartbeats
	if !p.raft.HasReady() {
		p.receiver.endIfStepped() // raft may have ignored a snapshot without a word
		return hasWork
	}
	p.appendRaftReady(p.ready.take(p.raft.Ready()), ready)
	return true
}

// appendRaftReady does what raft's Ready asks for. All writes go into one atomic batch, so no crash can keep one of them without the others.
func (p *peer) appendRaftReady(rd *raft.Ready, ready *Ready) {
	// A snapshot replaces the whole log, so it comes before the entries that follow it.
	hasSnapshot := !raft.IsEmptySnap(rd.Snapshot)
	if hasSnapshot {
		p.receiver.install(rd.Snapshot, ready)
	}
	if len(rd.Entries) > 0 {
		p.log.append(rd.Entries, ready.Batch)
		p.assignProposalIndexes(rd.Entries)
	}

	// Messages come before applying, which may change the epoch that they carry and the members that they go to.
	p.queueMessages(rd.Messages, ready)

	// If raft was given a snapshot, its sender now learns the result.
	p.receiver.endIfStepped()

	p.applyCommitted(rd, ready)
	if p.destroyed() {
		p.life.withdrawAcknowledgements(ready)
		return // an entry has removed this peer: there is nothing left to write
	}

	// The hard state comes after applying, because a commit index that has been applied need not be written.
	p.writeRaftState(rd, ready)
	p.confirmReads(rd.ReadStates)

	// Raft asks for a sync if there are new entries, or a new term or vote. Applied keys alone need none.
	ready.MustSync = ready.MustSync || rd.MustSync || hasSnapshot
}

// appendOwnWrites adds what the mechanisms have left for this Ready, and reports whether there was anything. Usually there is nothing.
func (p *peer) appendOwnWrites(ready *Ready) bool {
	wrote := p.life.writeInitialState(ready)
	wrote = p.sessions.writeMigrated(ready.Batch) || wrote
	wrote = p.receiver.stageChunks(ready.Batch) || wrote
	wrote = p.compaction.writeRequestedTruncation(ready.Batch) || wrote
	return p.data.flushIfDue(ready.Batch) || wrote
}

// queueMessages sorts raft's messages. A leader's appends and heartbeats may be sent while its disk writes. Responses and
// vote requests wait, because they promise what the batch contains (Raft dissertation, 10.2.1). A snapshot is sent in
// chunks.
func (p *peer) queueMessages(messages []*raftpb.Message, ready *Ready) {
	for _, m := range shrinkProbes(p, messages) {
		out := p.messageTo(m.GetTo(), p.activity.storeOf(m.GetTo()))
		out.Raft = m
		out.PromiseMicros = p.promise.microsFor(m)
		if out.ToStore == 0 || p.repair.isResponseToHint(m) || p.life.isRequestToFormerMember(out) {
			continue
		}
		switch m.GetType() {
		case raftpb.MsgSnap:
			p.s.senders.start(p, m, out.ToStore)
		case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgTimeoutNow:
			ready.Messages = append(ready.Messages, out)
		default:
			ready.MessagesAfterSync = append(ready.MessagesAfterSync, out)
		}
	}
	p.repair.forgetHint()
}

// writeRaftState writes term, vote, commit index and the end of the log. It leaves that out if only the commit index has moved, and
// has been applied: the apply state then implies it (see openLog). If a crash loses that, too, the peer learns the commit index again.
func (p *peer) writeRaftState(rd *raft.Ready, ready *Ready) {
	mustWrite := len(rd.Entries) > 0 || !raft.IsEmptySnap(rd.Snapshot)
	if hard := rd.HardState; hard != nil {
		hasNewTermOrVote := hard.GetTerm() != p.log.raftState.Term || hard.GetVote() != p.log.raftState.Vote
		mustWrite = mustWrite || hasNewTermOrVote || hard.GetCommit() > p.applied.index
		p.log.setHardState(hard)
	}
	if mustWrite {
		p.log.putRaftState(ready, rd.Entries)
	}
}

// Advance confirms that the last Ready's batch is written, and durable if MustSync was set. It calls the callbacks of
// completed commands.
func (s *Store) Advance() {
	r := &s.loop
	if r.stage != awaitingAdvance {
		panic("store: Advance without a Ready")
	}
	r.end()
	s.afterWrite(&r.ready)
	s.scanBudgets.refill(&s.cfg.Limits)
	s.longReads.refill()
	s.senders.takeEngineSnapshots()
	for _, p := range r.peers {
		p.advance()
	}
	s.longReads.advance()
	s.rebuilder.confirm()
	s.runCallbacks()
}

// advance tells raft that its Ready is saved; only now does a leader count its own copy of an entry.
func (p *peer) advance() {
	rd, isOutstanding := p.ready.release()
	if p.destroyed() {
		return
	}
	evictEntries(p)
	if isOutstanding {
		p.raft.Advance(rd)
		p.log.endApplying()
		p.afterStep()
	}

	// These have waited for the batch.
	p.confChanges.retryDeferred()
	p.receiver.stepIfStaged()
	p.serveReads()

	// The batch may have made the region or its log too large.
	p.size.maybeSplit()
	p.compaction.maybePropose()
}

// Respond calls the callbacks of completed commands without waiting for the disk. An applied command is committed, so a
// quorum has it whether or not this store's own batch is durable. Reads whose index is applied are served as well. Calling
// it is optional.
func (s *Store) Respond() {
	for _, p := range s.loop.takePeersToRespond() {
		p.serveReads()
	}
	s.runCallbacks()
}

// loopStage says where the loop is. It repeats this order; a Ready without work skips awaitingAdvance.
type loopStage uint8

const (
	// takingInputs: the engine has everything that the peers have appended, and applied but not held back. The overlay is empty.
	takingInputs loopStage = iota
	// buildingReady: Ready is running, and peers may be partly updated. Only an Observer can see this stage.
	buildingReady
	// awaitingAdvance: the peers are ahead of the engine by one batch. Inputs are taken, but their work waits for the next Ready.
	awaitingAdvance
)

// readyLoop is the state of the loop: the work that inputs have caused, and the one Ready that the driver may be working on.
type readyLoop struct {
	stage loopStage

	// dirty has the peers that may have something for the next Ready, each once, in the order of their first input.
	dirty []*peer
	// The messages of the store itself, not raft's, for the next Ready: to be sent at once, and after its batch.
	messages, messagesAfterSync []Message

	// ready is the last Ready, batch is its batch, and peers have contributed to it. The next one reuses their memory.
	ready Ready
	batch engine.Batch
	peers []*peer
	// readBytes is what that Ready has read to apply its entries.
	readBytes int
	// touchBudget is how many keys the seeks and scans of its entries may still touch.
	touchBudget int
	// These are the lengths of its Messages and Writes, until the next Ready is complete.
	messagesBefore, writesBefore int
	// hasResponded is set once Respond has served the reads of these peers. More can become due only with the next Ready.
	hasResponded bool
}

func (r *readyLoop) addDirty(p *peer) {
	if !p.ready.isDirty && !p.destroyed() {
		p.ready.isDirty = true
		r.dirty = append(r.dirty, p)
	}
}

// send adds a message of the store itself to the next Ready, to be sent at once.
func (r *readyLoop) send(m Message, extra proto.Message) {
	m.Extra = extra
	r.messages = append(r.messages, m)
}

// sendAfterSync adds one to MessagesAfterSync. It does not ask for a sync: whoever writes what must be durable does that.
func (r *readyLoop) sendAfterSync(m Message, extra proto.Message) {
	m.Extra = extra
	r.messagesAfterSync = append(r.messagesAfterSync, m)
}

// begin returns an empty Ready.
func (r *readyLoop) begin(limits *Limits) *Ready {
	r.stage, r.touchBudget = buildingReady, limits.touchBudget()
	r.peers, r.readBytes, r.hasResponded = r.peers[:0], 0, false
	r.batch.Reset()
	last := &r.ready
	r.ready = Ready{Batch: &r.batch, Messages: last.Messages[:0], MessagesAfterSync: last.MessagesAfterSync[:0], Writes: last.Writes[:0]}
	return &r.ready
}

// appendDirtyPeers adds the work of peers until the Ready is full. The others come first in the next one.
func (r *readyLoop) appendDirtyPeers(limits *Limits) {
	taken := 0
	for _, p := range r.dirty { // Peers that become dirty meanwhile, such as those of a split, wait for the next Ready.
		taken++
		p.ready.isDirty = false
		p.s.backlog.releaseMessages(&p.backlog)
		if p.appendToReady(&r.ready) {
			r.peers = append(r.peers, p)
		}
		if limits.ReadyBytesMax > 0 && r.workBytes() >= limits.ReadyBytesMax || r.touchBudget <= 0 {
			r.ready.Full = true
			break
		}
	}
	r.dirty = append(r.dirty[:0], r.dirty[taken:]...)
}

func (r *readyLoop) countRead(bytes int) { r.readBytes += bytes }

// workBytes returns what the Ready that is being built has read and written.
func (r *readyLoop) workBytes() int { return r.readBytes + r.batch.SizeBytes() }

// handOver completes the Ready with the store's own messages. It is outstanding from here on.
func (r *readyLoop) handOver() {
	r.stage = awaitingAdvance
	r.ready.Messages = append(r.ready.Messages, r.messages...)
	r.ready.MessagesAfterSync = append(r.ready.MessagesAfterSync, r.messagesAfterSync...)
	r.messages = slices.Delete(r.messages, 0, len(r.messages))
	r.messagesAfterSync = slices.Delete(r.messagesAfterSync, 0, len(r.messagesAfterSync))

	// What a longer Ready has left in the reused slices would keep its entries in memory.
	messages, writes := r.ready.Messages, r.ready.Writes
	clear(messages[len(messages):max(len(messages), r.messagesBefore)])
	clear(writes[len(writes):max(len(writes), r.writesBefore)])
	r.messagesBefore, r.writesBefore = len(messages), len(writes)
}

// takePeersToRespond returns the peers of the outstanding Ready, but only once.
func (r *readyLoop) takePeersToRespond() []*peer {
	if r.stage != awaitingAdvance || r.hasResponded {
		return nil
	}
	r.hasResponded = true
	return r.peers
}

func (r *readyLoop) end() { r.stage = takingInputs }

// peerReady is a peer's part in the loop.
type peerReady struct {
	// isDirty is set while the peer is in readyLoop.dirty.
	isDirty bool
	// isOutstanding is set from raft's Ready to raft's Advance. Then rd is that Ready; otherwise it is empty.
	isOutstanding bool
	rd            raft.Ready
}

func (r *peerReady) take(rd raft.Ready) *raft.Ready {
	r.rd, r.isOutstanding = rd, true
	return &r.rd
}

func (r *peerReady) release() (rd raft.Ready, wasOutstanding bool) {
	rd, wasOutstanding = r.rd, r.isOutstanding
	r.rd, r.isOutstanding = raft.Ready{}, false
	return rd, wasOutstanding
}
