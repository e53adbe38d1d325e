package store

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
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

// step passes a validated message to raft.
func (p *peer) step(m Message) error {
	// Raft ignores entries from an older term, and entries sent to the leader of the current one.
	if term := m.Raft.GetTerm(); term > p.term || term == p.term && p.state != raft.StateLeader {
		p.recordConflict(m.Raft)
	}
	p.recordActivity(m.FromPeer, m.FromStore)
	if t := m.Raft.GetType(); t != raftpb.MsgHeartbeat && t != raftpb.MsgHeartbeatResp || len(m.Raft.GetContext()) > 0 {
		p.idleTicks = 0
	}
	p.countVote(m.Raft)
	if p.hibernating && !p.keepsHibernating(m.Raft) {
		p.wake()
	}
	err := p.rn.Step(m.Raft)
	p.afterStep()
	if err != nil && !errors.Is(err, raft.ErrProposalDropped) {
		return fmt.Errorf("raft rejected the message: %w", err)
	}
	return nil
}

// tick does the peer's periodic work outside raft. A peer without a leader checks from time to time whether it was removed:
// a learner never campaigns, and would not find out otherwise.
func (p *peer) tick() {
	p.ticksSinceLeader++
	p.idleTicks++
	p.tickIncomingSnapshot()
	p.tickSize()
	p.maybeHibernate()
	every := 3 * p.s.cfg.ElectionTicksMin
	if p.state == raft.StateLeader || p.ticksSinceLeader%every != 0 {
		return
	}
	p.checkStalePeer()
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
