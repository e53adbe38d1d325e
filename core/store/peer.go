package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// peer is one region's replica on this store: its RawNode, its log, its state machine, and the commands that wait for a
// response.
type peer struct {
	s  *Store
	id uint64
	// region is replaced, never modified. Until the peer is initialized by a snapshot, it holds only the region's id, the
	// epoch of the message that created the peer, and the peer itself.
	region      *metapb.Region
	initialized bool
	rn          *raft.RawNode
	internals   raftInternals
	log         *raftLog

	// State of raft after the last step; see afterStep.
	term, vote, lead uint64
	state            raft.StateType
	commit           uint64
	votes            []uint64

	raftStateKey, applyStateKey []byte
	// applyStatePrefix is the encoding of those parts of the apply state that most entries do not change: configuration and
	// truncation.
	applyStatePrefix []byte

	applied     uint64
	appliedTerm uint64
	sessions    *clientSessions
	activity    []peerActivity

	proposals          []proposal // in log order
	indexedProposals   int        // how many of the proposals have an index
	proposalBytes      int        // of all proposals
	pendingConfChange  bool       // one of the proposals, or deferredConfChange, is a conf change
	deferredConfChange *proposal
	queuedReads        []read // not yet passed to raft
	pendingReads       []read // passed to raft, in the order of their rounds
	readRounds         readIndexRounds
	lease              lease

	size               sizeEstimate
	compactionProposed bool // the log's automatic compaction is proposed and not yet applied
	incomingSnapshot   *snapshotReceiver
	clearStaged        bool // staged pairs are to be deleted with the next Ready
	firstEntryObsolete bool // if the log still begins at entry 1, the next Ready removes that entry

	// conflict is set if a message since the last Ready may have replaced the end of raft's log, which then still reaches
	// at least conflictLastIndex.
	conflict          bool
	conflictLastIndex uint64

	ticksSinceLeader int // since the last message from the leader
	idleTicks        int // since the last activity
	hibernating      bool
	inAwakeList      bool // in hibernation.awake

	initialStatePending bool         // the state of a new peer is not yet in a batch
	destroyReason       string       // not empty: the next Ready destroys the peer
	createdBy           *metapb.Peer // the sender of the message that created the peer, until it is initialized
	// removedBy is the entry that removed this peer, if known.
	removedBy removalEntry
	// removedAtEpoch is the region's epoch according to the message that reported this peer's removal.
	removedAtEpoch  *metapb.RegionEpoch
	transientLeader uint64 // a peer that raft took for the leader for one message, and that must not get a response; see stepPeerRemoved
	destroyed       bool   // no longer in the store

	dirty            bool // in s.dirty
	rd               raft.Ready
	readyOutstanding bool // rd waits for Advance
}

// proposal is a proposed command whose callback waits until it is applied. Its index is known once Ready returns its entry.
type proposal struct {
	index, term uint64
	sizeBytes   int
	request     *raftcmdpb.RaftCommandRequest
	callback    Callback
}

// openPeer opens a peer from its state in the engine, or in the overlay of the batch that is being built.
func openPeer(s *Store, state *raftserverpb.RegionLocalState) (*peer, error) {
	r := state.GetRegion()
	member := region.PeerOn(r, s.cfg.StoreID)
	if member == nil || state.GetPeerId() != 0 && member.GetId() != state.GetPeerId() {
		return nil, fmt.Errorf("region %d has no peer on store %d", r.GetId(), s.cfg.StoreID)
	}
	log, apply, err := openLog(s.overlay, r.GetId(), s.cfg.Bugs)
	if err != nil {
		return nil, err
	}
	initialized := state.GetState() == raftserverpb.PeerState_PEER_STATE_NORMAL
	p, err := newPeer(s, r, member.GetId(), initialized, log, apply)
	if err == nil {
		p.createdBy = state.GetCreatedBy()
	}
	return p, err
}

func newPeer(s *Store, region *metapb.Region, id uint64, initialized bool, log *raftLog, apply *raftserverpb.RaftApplyState) (*peer, error) {
	cfg := &s.cfg
	p := &peer{s: s, id: id, region: region, initialized: initialized, log: log, applied: apply.GetAppliedIndex()}
	regionID := region.GetId()
	p.raftStateKey, p.applyStateKey = raftKey(regionID, raftSuffix), raftKey(regionID, applySuffix)
	var err error
	if p.appliedTerm, err = p.log.Term(p.applied); err != nil {
		return nil, fmt.Errorf("region %d: term of applied entry %d: %w", regionID, p.applied, err)
	}
	if p.sessions, err = openClientSessions(s.overlay, regionID, apply.GetClientFloor(), cfg.Limits.ClientSessionsMax); err != nil {
		return nil, err
	}
	p.applyStatePrefix = p.encodeApplyStatePrefix()
	p.log.createSnapshot = p.createSnapshot
	p.rn, err = raft.NewRawNode(&raft.Config{
		ID: p.id, ElectionTick: cfg.ElectionTicksMin, HeartbeatTick: cfg.HeartbeatTicks, Storage: p.storage(), Applied: p.applied,
		MaxSizePerMsg: cfg.Limits.MessageBytesMax, MaxCommittedSizePerReady: cfg.Limits.ApplyBytesMax,
		MaxUncommittedEntriesSize: cfg.Limits.UncommittedBytesMax, MaxInflightMsgs: cfg.Limits.InflightMessagesMax,
		CheckQuorum: cfg.CheckQuorum && !cfg.Bugs.Has(BugLeaseWithoutQuorum), PreVote: cfg.PreVote, StepDownOnRemoval: true, DisableProposalForwarding: true,
		DisableConfChangeValidation: cfg.Bugs.Has(BugTwoConfChanges), Logger: discardLogger{},
		TraceLogger: cfg.traceLogger(regionID),
	})
	if err != nil {
		return nil, fmt.Errorf("region %d: %w", regionID, err)
	}
	if p.internals, err = openRaftInternals(p.rn); err != nil {
		return nil, err
	}
	p.drawElectionTimeout()
	p.term, p.vote, p.lead, p.state = *p.internals.term, *p.internals.vote, *p.internals.lead, *p.internals.state
	p.commit = p.log.raftState.Commit
	p.size.stale = true
	return p, nil
}

func (p *peer) drawElectionTimeout() {
	if p.s.cfg.DrawElectionTicks != nil {
		*p.internals.timeout = p.s.cfg.DrawElectionTicks(p.region.GetId())
	}
}

// member returns the region's peer with that id, or nil.
func (p *peer) member(id uint64) *metapb.Peer {
	return region.Peer(p.region, id)
}

func (p *peer) confVer() uint64 { return p.region.GetRegionEpoch().GetConfVer() }

func (p *peer) isLearner() bool {
	return p.member(p.id).GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER
}

// afterStep must follow every call into raft. It records what changed, overrides the election timeout whenever raft has
// drawn a new one, and marks the peer for the next Ready.
func (p *peer) afterStep() {
	term, state := *p.internals.term, *p.internals.state
	// These are exactly the cases in which raft draws a new timeout; see docs/decisions/election-timer.md.
	if (term != p.term || state != p.state) && state != raft.StatePreCandidate {
		p.drawElectionTimeout()
	}
	if term != p.term || state != p.state || *p.internals.lead != p.lead || *p.internals.vote != p.vote {
		p.roleChanged(term, state)
	}
	if p.s.cfg.Observer != nil {
		if commit := p.rn.BasicStatus().GetCommit(); commit != p.commit {
			before := p.commit
			p.commit = commit
			p.s.cfg.Observer.Committed(p.region.GetId(), before, commit)
		}
	}
	if !p.dirty && !p.destroyed {
		p.dirty = true
		p.s.dirty = append(p.s.dirty, p)
	}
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

func (p *peer) putApplyState(batch *engine.Batch) {
	batch.Put(p.applyStateKey, encodeApplyState(p.applyStatePrefix, p.applied, p.sessions.floor))
}

func (p *peer) encodeApplyStatePrefix() []byte {
	state := newApplyState(p.log.confState, p.log.truncatedIndex, p.log.truncatedTerm)
	state.AppliedIndex = 0
	return encode(state)
}

// assignProposalIndexes matches new entries to the proposals without an index. Only the leader of a term creates its
// entries, so entries with data are this leader's proposals, in order. Raft replaces a conf change that it does not accept
// by an empty entry; such a proposal fails.
func (p *peer) assignProposalIndexes(entries []*raftpb.Entry) {
	for _, e := range entries {
		if len(e.GetData()) == 0 {
			continue
		}
		for p.indexedProposals < len(p.proposals) && p.proposals[p.indexedProposals].isConfChange() && e.GetType() == raftpb.EntryNormal {
			refused := p.proposals[p.indexedProposals]
			p.proposals = slices.Delete(p.proposals, p.indexedProposals, p.indexedProposals+1)
			p.proposalBytes -= refused.sizeBytes
			p.pendingConfChange = false
			p.s.queueResponse(refused.request, refused.callback, confChangePending(p.region, p.region.GetJoint()))
		}
		if p.indexedProposals == len(p.proposals) {
			return
		}
		if next := &p.proposals[p.indexedProposals]; e.GetTerm() == next.term {
			next.index = e.GetIndex()
			p.indexedProposals++
			if p.s.cfg.Bugs.Has(BugAnswerBeforeCommit) {
				p.answerBeforeCommit(next)
			}
		}
	}
}

func (w *proposal) isConfChange() bool { return w.request.GetAdmin().GetChangePeers() != nil }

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

// newMessage returns a message to another peer, without content. ToStore is 0 if the peer's store is unknown.
func (p *peer) newMessage(to uint64) Message {
	store := p.member(to).GetStoreId()
	if store == 0 {
		store = p.lastKnownStore(to)
	}
	return newMessage(p.s, p.region, p.id, to, store)
}

func newMessage(s *Store, region *metapb.Region, from, to, toStore uint64) Message {
	return Message{
		RegionID: region.GetId(), FromStore: s.cfg.StoreID, ToStore: toStore, FromPeer: from, ToPeer: to,
		ConfVer: region.GetRegionEpoch().GetConfVer(), Version: region.GetRegionEpoch().GetVersion(),
	}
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
