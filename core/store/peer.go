package store

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// peer is one region's replica on this store: a member of a raft group, and the mechanisms around it.
type peer struct {
	s   *Store
	cfg *Config // the store's
	id  uint64
	// region has the range of keys, the members and the epoch, as far as this peer has applied their changes. The epoch is two
	// counters: a split raises version, and a membership change conf_ver. Commands and messages name the epoch of their sender.
	//
	// It is replaced, never modified. Until the peer is initialized by a snapshot, it holds only the region's id, the
	// epoch of the message that created the peer, and the peer itself.
	region *metapb.Region

	// Raft, its log, and the term and role that the peer acts on.
	raft raftNode
	log  *raftLog
	election
	ready peerReady

	// Writes.
	proposals proposalQueue
	applied   applyState
	machine   stateMachine
	sessions  clientSessions
	expiry    sessionExpiry
	data      writeBehind // the keys and sessions, as far as they are applied

	// Reads.
	reads   readQueue
	lease   lease
	promise promise

	// Members.
	life        lifeCycle
	confChanges confChanges
	activity    activity
	stale       staleCheck
	repair      electionRepair

	// Splits, snapshots and compactions.
	size        regionSize
	reservation idReservation
	receiver    snapshotReceiver
	compaction  logCompaction
	logSize     logSize

	// Resources, and viewers.
	idle     idleness
	backlog  peerBacklog
	observed peerObservation
}

// newPeer returns a peer whose raft has not been started.
func newPeer(s *Store, r *metapb.Region, id uint64, state peerState, createdBy *metapb.Peer) *peer {
	p := &peer{s: s, cfg: &s.cfg, id: id, region: r}
	p.data = newWriteBehind(p)
	p.machine = stateMachine{cfg: p.cfg, data: &p.data, size: &p.size}
	p.expiry = sessionExpiry{p: p}
	p.lease = lease{cfg: p.cfg, leaderID: id}
	p.promise = promise{cfg: p.cfg, length: &s.promiseLength}
	p.life = lifeCycle{p: p, state: state, createdBy: createdBy}
	p.confChanges = confChanges{p: p, guard: quorumGuard{p: p}}
	p.activity = activity{p: p}
	p.stale = staleCheck{p: p}
	p.repair = electionRepair{p: p}
	p.size = regionSize{p: p, isStale: true}
	p.reservation = idReservation{p: p}
	p.receiver = snapshotReceiver{p: p}
	p.compaction = logCompaction{p: p}
	p.idle = idleness{p: p}
	p.observed = peerObservation{p: p}
	return p
}

// openPeer opens a peer from its state in the engine, or in the batch that is being built.
func openPeer(s *Store, stored *raftserverpb.RegionLocalState) (*peer, error) {
	r := stored.GetRegion()
	member := region.PeerOn(r, s.cfg.StoreID)
	if member == nil || stored.GetPeerId() != 0 && member.GetId() != stored.GetPeerId() {
		return nil, fmt.Errorf("region %d has no peer on store %d", r.GetId(), s.cfg.StoreID)
	}
	log, apply, err := openLog(s.overlay, r.GetId(), s.cfg.Bugs)
	if err != nil {
		return nil, err
	}
	state := peerUninitialized
	if stored.GetState() == raftserverpb.PeerState_PEER_STATE_NORMAL {
		state = peerNormal
	}
	p := newPeer(s, r, member.GetId(), state, stored.GetCreatedBy())
	return p, p.start(log, apply)
}

// start starts raft on a log, as a follower. Raft will return the committed entries after the stored applied index.
func (p *peer) start(log *raftLog, stored *raftserverpb.RaftApplyState) error {
	p.log = log
	log.attach(p)
	p.logSize = logSize{p: p, uncounted: stored.GetAppliedIndex()}
	if err := p.applied.open(log, stored.GetAppliedIndex()); err != nil {
		return err
	}
	if err := p.sessions.open(p, floorsOf(stored)); err != nil {
		return err
	}
	var err error
	if p.raft, err = newRaftNode(p.raftConfig()); err != nil {
		return fmt.Errorf("region %d: %w", p.region.GetId(), err)
	}
	p.drawElectionTimeout()
	p.election = election{electionState: p.raft.electionState()}
	p.observed.skipPastCommits()
	p.observed.stepped()
	return nil
}

func (p *peer) raftConfig() *raft.Config {
	cfg := p.cfg
	return &raft.Config{
		ID:                          p.id,
		ElectionTick:                cfg.ElectionTicksMin,
		HeartbeatTick:               cfg.HeartbeatTicks,
		Storage:                     p.logForRaft(),
		Applied:                     p.applied.index,
		MaxSizePerMsg:               cfg.Limits.MessageBytesMax,
		MaxCommittedSizePerReady:    cfg.Limits.ApplyBytesMax,
		MaxUncommittedEntriesSize:   cfg.Limits.UncommittedBytesMax,
		MaxInflightMsgs:             cfg.Limits.InflightMessagesMax,
		MaxInflightBytes:            cfg.Limits.InflightBytesMax,
		CheckQuorum:                 cfg.checksQuorum(),
		PreVote:                     cfg.PreVote,
		ReadOnlyOption:              raft.ReadOnlySafe,
		StepDownOnRemoval:           true,
		DisableProposalForwarding:   true,
		DisableConfChangeValidation: !p.confChanges.oneAtATime(),
		Logger:                      p.observed.openRaftLogger(),
		TraceLogger:                 cfg.traceLogger(p.region.GetId()),
	}
}

// logForRaft returns the log, from which raft also takes its first voters. Its quorum is a majority of those, so it must see them all.
func (p *peer) logForRaft() raft.Storage { return p.bugWrongQuorum(p.log) }

// step passes a validated message to raft. Raft only changes its memory: what has to be written or sent comes out of the next Ready.
func (p *peer) step(m Message) error {
	// This is first, because it compares the message with the peer's term and role, which raft is about to change.
	p.recordMessage(m)
	err := p.stepRaft(m.Raft)
	p.afterStep()
	// This is last, because a membership change may be waiting for the very acknowledgement that raft has just counted.
	p.confChanges.retryIfWaitingForMembers()
	return err
}

// recordMessage takes from a message what the store needs and raft does not keep. None of it depends on the rest.
func (p *peer) recordMessage(m Message) {
	p.activity.recordMessage(m)
	p.idle.wakeFor(m.Raft)
	switch m.Raft.GetType() {
	case raftpb.MsgVoteResp, raftpb.MsgPreVoteResp:
		p.election.recordVote(m.Raft)
	case raftpb.MsgHeartbeat:
		p.promise.makeFor(m.Raft, p.term)
	case raftpb.MsgHeartbeatResp:
		p.recordPromise(m)
	}
}

// stepRaft calls raft, and counts the memory that the message holds until the next Ready: its own entries, and those that raft has
// read in order to answer it.
func (p *peer) stepRaft(m *raftpb.Message) error {
	p.observed.receiving(m)
	readBefore := p.log.bytesRead
	err := p.raft.stepFromPeer(m)
	p.s.backlog.addMessage(&p.backlog, entryBytes(m)+p.log.bytesRead-readBefore)
	if err != nil && !errors.Is(err, raft.ErrProposalDropped) {
		return fmt.Errorf("raft rejected the message: %w", err)
	}
	return nil
}

// afterStep must follow every call into raft, before the next input. It reacts to a new term or role, and lets the next Ready collect raft's work.
func (p *peer) afterStep() {
	p.followRaft()
	p.observed.stepped()
	p.markDirty()
}

// markDirty lets the next Ready ask this peer for work.
func (p *peer) markDirty() { p.s.loop.addDirty(p) }

// tick advances raft's timers, which send heartbeats and start elections, and then those of the mechanisms.
func (p *peer) tick() {
	p.tickRaft()

	// Work that is spread over many ticks. Hibernation follows it, because a region with such work is not idle. Until afterStep, a
	// leader that has just stepped down still takes itself for one, but raft drops whatever it proposes.
	p.receiver.tick()
	p.size.tick()
	p.compaction.tick()
	p.data.tick()
	p.idle.tick()
	p.stale.tick()
	p.afterStep()

	// Commands that wait to be proposed. If this tick has made the leader step down, afterStep has failed them.
	p.confChanges.tick()
	p.reservation.tick()
}

// sendHeartbeats lets a leader send them out of turn.
func (p *peer) sendHeartbeats() {
	// Raft takes a local message only with one of its own threads as the sender.
	_ = p.raft.Step(&raftpb.Message{Type: raftpb.MsgBeat.Enum(), From: new(raft.LocalAppendThread)})
	p.afterStep()
}

// initialized reports whether the peer has a region with a range, and that range's keys.
func (p *peer) initialized() bool { return p.life.state == peerNormal || p.life.state == peerRemoved }

func (p *peer) destroyed() bool { return p.life.state == peerDestroyed }

// member returns the region's peer with that id, or nil.
func (p *peer) member(id uint64) *metapb.Peer { return region.Peer(p.region, id) }

func (p *peer) confVer() uint64 { return p.region.GetRegionEpoch().GetConfVer() }

func (p *peer) isLearner() bool {
	return p.member(p.id).GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER
}

// header returns the header of a response that shows what is applied now.
func (p *peer) header() *raftcmdpb.ResponseHeader {
	return &raftcmdpb.ResponseHeader{RegionId: p.region.GetId(), Term: p.term, Index: p.applied.index}
}

// messageTo returns a message to a peer on a store, without content.
func (p *peer) messageTo(peerID, storeID uint64) Message {
	return p.s.newMessage(p.region, p.id, peerID, storeID)
}

// replyTo returns a message to the sender of another one, without content.
func (p *peer) replyTo(m Message) Message { return p.messageTo(m.FromPeer, m.FromStore) }
