package store

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// peer is one region's replica on this store: a raft group, and one field for each mechanism around it.
type peer struct {
	s  *Store
	id uint64
	// region is replaced, never modified. Until the peer is initialized by a snapshot, it holds only the region's id, the
	// epoch of the message that created the peer, and the peer itself.
	region *metapb.Region
	life   lifeCycle

	rn        *raft.RawNode
	internals raftInternals
	logger    RaftLogger // or nil
	log       *raftLog
	election

	proposals proposalQueue
	ready     peerReady
	applied   applyState
	behind    writeBehind
	sessions  *clientSessions
	reads     readQueue
	lease     lease
	promise   promise
	backlog   peerBacklog

	activity    activity
	idle        idleness
	size        sizeEstimate
	logSize     logSize
	compaction  logCompaction
	incoming    incomingSnapshot
	tracked     trackedPeers
	reservation idReservation
	postponed   postponedChange
	old         oldPeer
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
	return newPeer(s, r, member.GetId(), storedLifeCycle(state), log, apply)
}

func newPeer(s *Store, r *metapb.Region, id uint64, life lifeCycle, log *raftLog, apply *raftserverpb.RaftApplyState) (*peer, error) {
	p := &peer{s: s, id: id, region: r, life: life, log: log, logSize: logSize{uncounted: apply.GetAppliedIndex()}}
	log.createSnapshot = p.createSnapshot
	log.deletedEntriesMax = s.cfg.Limits.StepPairsMax
	p.openWriteBehind()
	err := p.openApplyState(apply)
	if err != nil {
		return nil, err
	}
	cfg := p.raftConfig()
	if s.cfg.LogRaft != nil {
		p.logger = s.cfg.LogRaft(s.cfg.StoreID, r.GetId(), id)
		cfg.Logger = p.logger
	}
	if p.rn, err = raft.NewRawNode(cfg); err != nil {
		return nil, fmt.Errorf("region %d: %w", r.GetId(), err)
	}
	if p.internals, err = openRaftInternals(p.rn); err != nil {
		return nil, err
	}
	p.openElection()
	p.logStep()
	p.size.invalidate()
	return p, nil
}

func (p *peer) raftConfig() *raft.Config {
	cfg := &p.s.cfg
	return &raft.Config{
		ID:                          p.id,
		ElectionTick:                cfg.ElectionTicksMin,
		HeartbeatTick:               cfg.HeartbeatTicks,
		Storage:                     p.storageWithAllVoters(),
		Applied:                     p.applied.index,
		MaxSizePerMsg:               cfg.Limits.MessageBytesMax,
		MaxCommittedSizePerReady:    cfg.Limits.ApplyBytesMax,
		MaxUncommittedEntriesSize:   cfg.Limits.UncommittedBytesMax,
		MaxInflightMsgs:             cfg.Limits.InflightMessagesMax,
		MaxInflightBytes:            cfg.Limits.InflightBytesMax,
		CheckQuorum:                 p.checksQuorum(),
		PreVote:                     cfg.PreVote,
		ReadOnlyOption:              raft.ReadOnlySafe,
		StepDownOnRemoval:           true,
		DisableProposalForwarding:   true,
		DisableConfChangeValidation: !p.changesMembersOneAtATime(),
		Logger:                      discardLogger{},
		TraceLogger:                 cfg.traceLogger(p.region.GetId()),
	}
}

// step passes a validated message to raft.
func (p *peer) step(m Message) error {
	p.oldRecordConflict(m.Raft)
	p.recordActivity(m.FromPeer, m.FromStore)
	p.recordAnswer(m)
	p.recordPromise(m)
	p.makePromise(m.Raft)
	p.countVote(m.Raft)
	p.wakeFor(m.Raft)
	if p.logger != nil {
		p.logger.Receiving(m.Raft)
	}
	readBefore := p.log.bytesRead
	p.s.snapshots.queue.beginStep(m)
	err := p.rn.Step(m.Raft)
	p.s.snapshots.queue.endStep()
	p.addToBacklog(entryBytes(m.Raft) + p.log.bytesRead - readBefore)
	p.afterStep()
	p.reviewWaitingChange()
	if err != nil && !errors.Is(err, raft.ErrProposalDropped) {
		return fmt.Errorf("raft rejected the message: %w", err)
	}
	return nil
}

// tick advances the timers of raft and of the mechanisms around it.
func (p *peer) tick() {
	p.tickRaft()
	p.tickIncomingSnapshot()
	p.tickSize()
	p.tickCompaction()
	p.tickWriteBehind()
	p.tickIdleness()
	p.tickActivity()
	p.afterStep()
	p.tickConfChange()
	p.tickReservation()
}

// sendHeartbeats lets a leader send them out of turn.
func (p *peer) sendHeartbeats() {
	// Raft takes a local message only with one of its own threads as the sender.
	_ = p.rn.Step(&raftpb.Message{Type: raftpb.MsgBeat.Enum(), From: new(raft.LocalAppendThread)})
	p.afterStep()
}

// afterStep must follow every call into raft, and whatever else gives the peer work. It reacts to what has changed, and marks the
// peer for the next Ready.
func (p *peer) afterStep() {
	p.followRaft()
	p.logStep()
	p.markDirty()
}

func (p *peer) logStep() {
	if p.logger != nil {
		p.logger.Stepped(p.rn)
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

func (p *peer) commitIndex() uint64 { return p.rn.BasicStatus().GetCommit() }

// progress returns what a leader knows about a member's log, or nil.
func (p *peer) progress(id uint64) *tracker.Progress { return p.internals.progress.Progress[id] }

// header returns the header of a response that shows what is applied now.
func (p *peer) header() *raftcmdpb.ResponseHeader {
	return &raftcmdpb.ResponseHeader{RegionId: p.region.GetId(), Term: p.term, Index: p.applied.index}
}

// must panics if the engine cannot be read: continuing would let replicas diverge.
func (p *peer) must(err error) {
	if err != nil {
		panic(fmt.Sprintf("region %d: read the engine: %v", p.region.GetId(), err))
	}
}

func (p *peer) mustRead(value []byte, found bool, err error) ([]byte, bool) {
	p.must(err)
	return value, found
}
