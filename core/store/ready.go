package store

import (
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
	if s.readyOutstanding || s.stopped ||
		len(s.dirty) == 0 && len(s.pendingCallbacks) == 0 && len(s.storeMessages) == 0 && len(s.storeMessagesAfterSync) == 0 {
		return Ready{}, false
	}
	s.batch.Reset()
	ready := Ready{Batch: &s.batch, Messages: s.messages[:0], MessagesAfterSync: s.afterSync[:0], Writes: s.writes[:0]}
	s.readyPeers = s.readyPeers[:0]
	s.buildingReady = true
	// A split appends its new peers to the list; they wait for the next Ready.
	due := len(s.dirty)
	for _, p := range s.dirty[:due] {
		p.dirty = false
		if p.appendToReady(&ready) {
			s.readyPeers = append(s.readyPeers, p)
		}
	}
	s.dirty = append(s.dirty[:0], s.dirty[due:]...)
	s.sendSnapshotChunks()
	hasWork := len(s.readyPeers) > 0 || len(s.pendingCallbacks) > 0 || len(s.storeMessages) > 0 || len(s.storeMessagesAfterSync) > 0
	ready.Messages = append(ready.Messages, s.storeMessages...)
	ready.MessagesAfterSync = append(ready.MessagesAfterSync, s.storeMessagesAfterSync...)
	clear(s.storeMessages)
	clear(s.storeMessagesAfterSync)
	s.storeMessages, s.storeMessagesAfterSync = s.storeMessages[:0], s.storeMessagesAfterSync[:0]
	s.messages, s.afterSync, s.writes = ready.Messages, ready.MessagesAfterSync, ready.Writes
	s.readyOutstanding, s.buildingReady, s.readsServed, s.mustSync = hasWork, false, false, ready.MustSync
	if !hasWork {
		return Ready{}, false
	}
	return ready, true
}

// Advance confirms that the last Ready's batch is written, and durable if MustSync was set. It calls the callbacks of
// completed commands.
func (s *Store) Advance() {
	if !s.readyOutstanding {
		panic("store: Advance without a Ready")
	}
	s.readyOutstanding = false
	if s.mustSync {
		for i := range s.writes {
			if p := s.peers[s.writes[i].RegionID]; p != nil {
				p.log.syncedIndex = s.writes[i].LastIndex
			}
		}
	}
	s.overlay.Reset()
	s.scanBudget = scanBudgetFull
	s.pinSnapshots()
	for _, p := range s.readyPeers {
		p.advance()
	}
	s.runCallbacks()
}

// Respond calls the callbacks of completed commands without waiting for the disk. An applied command is committed, so a
// quorum has it whether or not this store's own batch is durable. Reads whose index is applied are served as well. Calling
// it is optional.
func (s *Store) Respond() {
	if s.readyOutstanding && !s.readsServed {
		s.readsServed = true // more reads can become ready only with the next Ready
		for _, p := range s.readyPeers {
			if !p.destroyed {
				p.serveReads()
			}
		}
	}
	s.runCallbacks()
}

// queueStoreMessage adds a message of the store itself to the next Ready, to be sent at once.
func (s *Store) queueStoreMessage(m Message, extra proto.Message) {
	m.Extra = extra
	s.storeMessages = append(s.storeMessages, m)
}

// appendToReady adds the peer's part to the store's Ready and reports whether there is any.
func (p *peer) appendToReady(ready *Ready) bool {
	if p.destroyed {
		return false
	}
	if p.destroyReason != "" {
		p.destroy(ready.Batch, p.destroyReason)
		return true
	}
	hasWork := p.writeInitialState(ready)
	hasWork = p.writeStagedPairs(ready) || hasWork
	hasWork = p.removeFirstEntry(ready) || hasWork
	p.requestReadIndex()
	p.conflict = false // this Ready returns all of raft's log
	if !p.rn.HasReady() {
		p.settleIncomingSnapshot()
		return hasWork
	}
	p.rd = p.rn.Ready()
	p.readyOutstanding = true
	rd := &p.rd
	if !raft.IsEmptySnap(rd.Snapshot) {
		p.restoreSnapshot(rd.Snapshot, ready)
	}
	if len(rd.Entries) > 0 {
		p.log.append(rd.Entries, ready.Batch)
		p.assignProposalIndexes(rd.Entries)
	}
	p.queueMessages(rd.Messages, ready)
	p.settleIncomingSnapshot()
	committed := rd.CommittedEntries
	if p.s.cfg.Bugs.Has(BugApplyBeforeCommit) {
		committed = p.applyBeforeCommit(committed)
	}
	if len(committed) > 0 {
		p.log.applying = rd.CommittedEntries
		for _, e := range committed {
			if p.apply(e, ready); p.destroyed {
				p.readyOutstanding = false // the entry removed this peer: there is nothing left to write
				return true
			}
		}
		p.putApplyState(ready.Batch)
	}
	p.writeRaftState(ready)
	p.onReadStates(rd.ReadStates)
	ready.MustSync = ready.MustSync || rd.MustSync || !raft.IsEmptySnap(rd.Snapshot)
	return true
}

// writeRaftState writes the raft state, unless only the commit index moved and the apply state implies it (see openLog).
func (p *peer) writeRaftState(ready *Ready) {
	rd, hard := &p.rd, &p.log.raftState
	moved := len(rd.Entries) > 0 || !raft.IsEmptySnap(rd.Snapshot)
	if rd.HardState != nil {
		moved = moved || hard.Term != rd.HardState.GetTerm() || hard.Vote != rd.HardState.GetVote() ||
			rd.HardState.GetCommit() > p.applied
		hard.Term, hard.Vote, hard.Commit = rd.HardState.GetTerm(), rd.HardState.GetVote(), rd.HardState.GetCommit()
	}
	if !moved {
		return
	}
	p.putRaftState(ready, rd.Entries)
}

func (p *peer) putRaftState(ready *Ready, entries []*raftpb.Entry) {
	hard := &p.log.raftState
	ready.Batch.Put(p.raftStateKey, encodeRaftState(hard))
	ready.Writes = append(ready.Writes, PeerWrite{
		RegionID: p.region.GetId(), Term: hard.Term, Vote: hard.Vote, Commit: hard.Commit, LastIndex: hard.LastIndex,
		Entries: entries,
	})
}

// queueMessages sorts raft's messages. A leader's appends and heartbeats may be sent while its disk writes. Responses and
// vote requests wait, because they promise what the batch contains (Raft dissertation, 10.2.1). A snapshot is sent in
// chunks.
func (p *peer) queueMessages(messages []*raftpb.Message, ready *Ready) {
	for _, m := range messages {
		out := p.newMessage(m.GetTo())
		if out.ToStore == 0 || m.GetTo() == p.transientLeader && m.GetType() == raftpb.MsgHeartbeatResp {
			continue
		}
		out.Raft = m
		switch m.GetType() {
		case raftpb.MsgSnap:
			p.startSnapshot(m, out.ToStore)
		case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgTimeoutNow:
			ready.Messages = append(ready.Messages, out)
		default:
			ready.MessagesAfterSync = append(ready.MessagesAfterSync, out)
		}
	}
	p.transientLeader = 0
}

// advance runs once the batch is written.
func (p *peer) advance() {
	if p.destroyed {
		p.rd = raft.Ready{}
		return
	}
	p.log.evictCache(p.applied, p.entryCacheBytesMax())
	if p.readyOutstanding {
		rd := p.rd
		p.rd, p.readyOutstanding = raft.Ready{}, false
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
