package store

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// RegionIDs returns the ids of the regions of which this store has a peer, in ascending order. The slice belongs to the
// Store.
func (s *Store) RegionIDs() []uint64 { return s.peers.regionIDs }

// CommandsApplied returns the number of commands applied since Open, in all regions.
func (s *Store) CommandsApplied() uint64 { return s.commandsApplied }

// Region returns a region as this store knows it, or nil. Read only.
func (s *Store) Region(regionID uint64) *metapb.Region {
	if p := s.peers.get(regionID); p != nil {
		return p.region
	}
	return nil
}

// RegionForKey returns the region that contains a key, or nil if this store has no peer of it. Read only.
func (s *Store) RegionForKey(key []byte) *metapb.Region {
	if p := s.peers.forKey(key); p != nil {
		return p.region
	}
	return nil
}

// ElectionTimer returns the election timer of a region's peer, or zero if there is no peer.
func (s *Store) ElectionTimer(regionID uint64) ElectionTimer {
	if p := s.peers.get(regionID); p != nil {
		return p.raft.electionTimer()
	}
	return ElectionTimer{}
}

// Role returns the role and term of a region's peer; ok is false if there is no peer.
func (s *Store) Role(regionID uint64) (role raft.StateType, term uint64, ok bool) {
	if p := s.peers.get(regionID); p != nil {
		return p.role, p.term, true
	}
	return 0, 0, false
}

// PeerStatus is the state of one peer.
type PeerStatus struct {
	PeerID     uint64
	Role       raft.StateType
	Term       uint64
	Vote       uint64
	Leader     uint64
	Commit     uint64
	Applied    uint64
	FirstIndex uint64
	// LastIndex counts only entries that Ready has returned, not those that raft still holds for the next Ready.
	LastIndex uint64
	// SyncedIndex is the last log index that a crash would keep.
	SyncedIndex uint64
	Timer       ElectionTimer
	Votes       []uint64
	// Uninitialized means that the peer waits for its first snapshot and knows only its region's id.
	Uninitialized bool
	// LeaseExpiresAt is the end of a leader's lease on the clock of Config.Now; 0 without a lease.
	LeaseExpiresAt int64
	// SizeBytes is the approximate size of the region's keys and values.
	SizeBytes uint64
	// AutoLeave means that the configuration is joint, and needs no command to end.
	AutoLeave bool
	// SnapshotTerm is the term of the entry before FirstIndex.
	SnapshotTerm uint64
}

// PeerStatus returns the status of a region's peer.
func (s *Store) PeerStatus(regionID uint64) (PeerStatus, bool) {
	p := s.peers.get(regionID)
	if p == nil {
		return PeerStatus{}, false
	}
	return PeerStatus{
		PeerID: p.id, Role: p.role, Term: p.term, Vote: p.vote, Leader: p.lead, Commit: p.raft.commitIndex(),
		Applied: p.applied.index, FirstIndex: p.log.truncatedIndex + 1, LastIndex: p.log.raftState.LastIndex, SyncedIndex: p.log.syncedIndex,
		Timer: p.raft.electionTimer(), Votes: slices.Clone(p.votes), Uninitialized: !p.initialized(), SizeBytes: p.size.approximate(),
		LeaseExpiresAt: leaseExpiry(p), AutoLeave: p.log.confState.GetAutoLeave(), SnapshotTerm: p.log.truncatedTerm,
	}, true
}

// leaseExpiry returns when a leader's lease ends; 0 without a lease.
func leaseExpiry(p *peer) int64 {
	if !p.isLeader() || !p.cfg.offersLeases() {
		return 0
	}
	return p.lease.expiresAt.shown
}

// HoldsLease reports whether a region's peer would serve a lease read now without asking anybody.
func (s *Store) HoldsLease(regionID uint64) bool {
	p := s.peers.get(regionID)
	return p != nil && leaseExpiry(p) != 0 && p.lease.isValid()
}

// WithholdsVote reports whether a region's peer would now ignore a candidate that no leader has chosen as its successor.
func (s *Store) WithholdsVote(regionID uint64) bool {
	p := s.peers.get(regionID)
	return p != nil && (p.promise.holds() || p.cfg.checksQuorum() && p.raftWithholdsVote())
}

// LogEnd returns the index and the term of the last entry that Ready has returned for a region, or zeros.
func (s *Store) LogEnd(regionID uint64) (index, term uint64) {
	p := s.peers.get(regionID)
	if p == nil {
		return 0, 0
	}
	index = p.log.raftState.LastIndex
	term, err := p.log.Term(index)
	if err != nil {
		return 0, 0
	}
	return index, term
}

// PeerProgress is a leader's view of one peer (raft's tracker.Progress).
type PeerProgress struct {
	PeerID       uint64
	Match, Next  uint64
	State        tracker.StateType
	RecentActive bool
	Learner      bool
	// PendingSnapshot is the index of the snapshot being sent to the peer; 0 if there is none.
	PendingSnapshot uint64
}

// VisitProgress visits a leader's progress of each peer, ordered by peer id. Other peers have none.
func (s *Store) VisitProgress(regionID uint64, visit func(PeerProgress)) {
	p := s.peers.get(regionID)
	if p == nil || !p.isLeader() {
		return
	}
	for _, id := range p.observed.memberIDs() {
		pr, _ := p.raft.progress(id)
		visit(PeerProgress{
			PeerID: id, Match: pr.Match, Next: pr.Next, State: pr.State, RecentActive: pr.RecentActive,
			Learner: pr.IsLearner, PendingSnapshot: pr.PendingSnapshot,
		})
	}
}

// InactiveStores returns the stores whose peers a region's leader has not heard from for an election timeout. Other peers do not know them.
func (s *Store) InactiveStores(regionID uint64) (ids []uint64) {
	p := s.peers.get(regionID)
	if p == nil || !p.isLeader() {
		return nil
	}
	for _, down := range p.activity.downPeers() {
		ids = append(ids, down.GetPeer().GetStoreId())
	}
	return ids
}

// OutgoingSnapshots returns the snapshots that the store is sending, in the order in which they began.
func (s *Store) OutgoingSnapshots() []SnapshotProgress {
	var all []SnapshotProgress
	for _, o := range s.senders.active {
		switch {
		case o.window.isOpen():
			all = append(all, o.progress(SnapshotSending, ""))
		case o.to != nil:
			all = append(all, o.progress(SnapshotStarted, ""))
		}
	}
	return all
}

// ToProto sets the fields of out and returns it.
func (p PeerProgress) ToProto(out *raftcmdpb.PeerProgress) *raftcmdpb.PeerProgress {
	out.PeerId, out.Match, out.Next, out.State = p.PeerID, p.Match, p.Next, progressStates[p.State]
	out.RecentActive, out.Learner, out.PendingSnapshot = p.RecentActive, p.Learner, p.PendingSnapshot
	return out
}

// progressStates maps raft's states to the schema's.
var progressStates = [...]raftcmdpb.ProgressState{
	tracker.StateProbe:     raftcmdpb.ProgressState_PROGRESS_STATE_PROBE,
	tracker.StateReplicate: raftcmdpb.ProgressState_PROGRESS_STATE_REPLICATE,
	tracker.StateSnapshot:  raftcmdpb.ProgressState_PROGRESS_STATE_SNAPSHOT,
}

// Entries returns the log entries in [lo, hi), as far as Ready has returned them. Read only.
func (s *Store) Entries(regionID, lo, hi uint64) ([]*raftpb.Entry, error) {
	p := s.peers.get(regionID)
	if p == nil || lo >= hi {
		return nil, nil
	}
	return p.log.Entries(lo, hi, 1<<62)
}

// VisitPairs visits the user pairs of a region in order, each with the index of the entry that wrote it. It shows
// everything applied, which may be ahead of the engine by one batch. With a Limits.TouchedKeysMax, it may end early, with
// ErrTooManyDeletedKeys.
func (s *Store) VisitPairs(regionID uint64, visit func(key, value []byte, revision uint64) bool) error {
	return s.VisitPairsFrom(regionID, s.Region(regionID).GetStartKey(), visit)
}

// VisitPairsFrom is VisitPairs from a key of the region on.
func (s *Store) VisitPairsFrom(regionID uint64, start []byte, visit func(key, value []byte, revision uint64) bool) error {
	p := s.peers.get(regionID)
	if p == nil || !p.initialized() {
		return nil
	}
	from, to := dataBounds(start, p.region.GetEndKey())
	walk := engine.Walk{From: from, To: to}
	paused, err := walk.Continue(p.data.overlay, s.scanBudgets.forListing(), func(key, stored []byte) bool {
		revision, value := decodeValue(stored)
		return visit(key[1:], value, revision)
	})
	if paused {
		return ErrTooManyDeletedKeys
	}
	return err
}

// ErrTooManyDeletedKeys means that VisitPairs has stopped among deleted keys, behind which there may be more pairs.
var ErrTooManyDeletedKeys = errors.New("the listing has passed too many deleted keys")

// ComparesHold reports whether compares hold on what a region's peer has applied.
func (s *Store) ComparesHold(regionID uint64, compares []*raftcmdpb.Compare) bool {
	p := s.peers.get(regionID)
	return p != nil && p.machine.failedCompare(compares) == nil
}

// StateDigest returns a digest of all that a snapshot of a region must carry: its pairs and client sessions, as far as they are applied.
// It reads the whole region, so it is for simulations. It returns 0 if there is nothing to read, or the engine fails.
func (s *Store) StateDigest(regionID uint64) uint64 {
	p := s.peers.get(regionID)
	if p == nil || !p.initialized() {
		return 0
	}
	digest := fnv.New64a()
	var head []byte
	add := func(number uint64, data []byte) {
		head = binary.AppendUvarint(head[:0], number)
		head = binary.AppendUvarint(head, uint64(len(data)))
		digest.Write(head)
		digest.Write(data)
	}
	add(p.sessions.floor, nil)
	if p.sessions.splitFloor > 0 {
		add(p.sessions.splitFloor, nil)
	}
	for _, session := range p.sessions.records {
		add(session.client, p.sessions.stored(session))
	}
	err := s.VisitPairs(regionID, func(key, value []byte, revision uint64) bool {
		add(0, key)
		add(revision, value)
		return true
	})
	if err != nil {
		return 0
	}
	return digest.Sum64()
}

// status responds to a status command. p is the peer of its region, or nil.
func (s *Store) status(req *raftcmdpb.RaftCommandRequest, p *peer) *response {
	switch kind, regionID := req.GetStatus().GetType(), req.GetHeader().GetRegionId(); {
	case kind == raftcmdpb.StatusType_STATUS_TYPE_STORE_STATS:
		return &response{Header: &raftcmdpb.ResponseHeader{}, Status: &raftcmdpb.StatusResponse{Stats: s.Stats()}}
	case kind == raftcmdpb.StatusType_STATUS_TYPE_PEER:
		return s.peerStatus(regionID, p)
	case p == nil:
		return regionNotFound(notApplied, s.cfg.StoreID, regionID)
	}
	return s.regionStatus(req, p)
}

// regionStatus names the leader that a peer knows. Only the leader returns details.
func (s *Store) regionStatus(req *raftcmdpb.RaftCommandRequest, p *peer) *response {
	if !s.cfg.LookingIsPassive {
		p.idle.wake()
	}
	resp := &response{
		Header: p.header(),
		Status: &raftcmdpb.StatusResponse{Leader: p.member(p.lead)},
	}
	if req.GetStatus().GetType() == raftcmdpb.StatusType_STATUS_TYPE_REGION_LEADER {
		return resp
	}
	if !p.isLeader() {
		return p.notLeader(notApplied)
	}
	resp.Status.Detail = s.regionDetail(p)
	if req.GetStatus().GetContinueMeasuring() {
		s.scanBudgets.refillViewers(&s.cfg.Limits)
		resp.Status.Detail.Measuring = !p.size.look(false)
	} else {
		// Those who wait for snapshots ask often. Reading the region each time would slow the snapshots down.
		p.size.look(len(s.senders.active) == 0 || p.size.bytes == 0)
	}
	resp.Status.Detail.SizeBytes = p.size.known()
	resp.Status.Detail.Backlogs = s.Backlogs(p.region.GetId())
	return resp
}

// LeaderStatus returns what the leader of a region responds to a status command, or nil if this store does not lead the region.
func (s *Store) LeaderStatus(regionID uint64) *raftcmdpb.StatusResponse {
	p := s.peers.get(regionID)
	if p == nil || !p.isLeader() {
		return nil
	}
	return &raftcmdpb.StatusResponse{Leader: p.member(p.id), Detail: s.regionDetail(p)}
}

// Backlogs returns what the leader of a region still has to send to each member that lacks committed entries.
func (s *Store) Backlogs(regionID uint64) (all []*raftcmdpb.Backlog) {
	p := s.peers.get(regionID)
	s.VisitProgress(regionID, func(member PeerProgress) {
		if member.PeerID == p.id || member.Match >= p.raft.commitIndex() {
			return
		}
		backlog, has := &raftcmdpb.Backlog{PeerId: member.PeerID}, member.Match
		if member.State == tracker.StateSnapshot || member.Next <= p.log.truncatedIndex {
			backlog.BytesLeft, has = p.size.known(), p.applied.index
			for _, o := range s.OutgoingSnapshots() {
				if o.RegionID == regionID && o.To.GetId() == member.PeerID {
					backlog.BytesDone, backlog.BytesLeft, has = o.BytesDone, o.BytesTotal-o.BytesDone, o.Index
				}
			}
		} else if member.State == tracker.StateProbe {
			has = member.Next - 1
		}
		_, sent := p.logSize.upTo(has)
		backlog.BytesLeft += p.logSize.bytes - sent
		all = append(all, backlog)
	})
	return all
}

// peerStatus responds with what this store knows about a region; p is its peer, or nil.
func (s *Store) peerStatus(regionID uint64, p *peer) *response {
	if p == nil {
		return &response{
			Header: &raftcmdpb.ResponseHeader{RegionId: regionID},
			Status: &raftcmdpb.StatusResponse{Peer: &metapb.Peer{StoreId: s.cfg.StoreID}},
		}
	}
	resp := &response{
		Header: &raftcmdpb.ResponseHeader{RegionId: regionID, Term: p.term, Index: p.applied.index},
		Status: &raftcmdpb.StatusResponse{Leader: p.member(p.lead), Peer: p.member(p.id)},
	}
	if !p.initialized() {
		resp.Status.Peer = &metapb.Peer{Id: p.id, StoreId: s.cfg.StoreID}
		return resp
	}
	resp.Status.Detail = s.regionDetail(p)
	resp.Status.Detail.Backlogs = s.Backlogs(p.region.GetId())
	return resp
}

// regionDetail returns the state of a peer and, if it leads, of the members as it knows them.
func (s *Store) regionDetail(p *peer) *raftcmdpb.RegionDetail {
	detail := &raftcmdpb.RegionDetail{
		Region: p.region, Term: p.term, Vote: p.vote, Commit: p.raft.commitIndex(), Applied: p.applied.index,
		FirstIndex: p.log.truncatedIndex + 1, LastIndex: p.log.raftState.LastIndex,
		ConfChangePending: p.confChanges.isPending() || p.region.GetJoint(),
	}
	if p.isLeader() {
		detail.DownPeers = p.activity.downPeers()
	}
	s.VisitProgress(p.region.GetId(), func(progress PeerProgress) {
		detail.Progress = append(detail.Progress, progress.ToProto(&raftcmdpb.PeerProgress{}))
	})
	return detail
}

func boolToUint32(is bool) uint32 {
	if is {
		return 1
	}
	return 0
}

// Stats returns the number of peers in each state.
func (s *Store) Stats() *raftcmdpb.StoreStats {
	st := &raftcmdpb.StoreStats{
		StoreId: s.cfg.StoreID, Regions: uint32(len(s.peers.regionIDs)), SnapshotsSending: uint32(len(s.senders.active)),
	}
	for p := range s.peers.all {
		st.PendingCommands += uint32(p.pendingCommands())
		st.Leaders += boolToUint32(p.isLeader())
		st.Hibernating += boolToUint32(p.idle.isHibernating)
		st.Uninitialized += boolToUint32(!p.initialized())
		st.SnapshotsReceiving += boolToUint32(p.receiver.incoming != nil)
	}
	return st
}

// RemovedAt returns a conf_ver at which the store's last peer of a region was no member. It is 0 unless that peer has left a tombstone.
func (s *Store) RemovedAt(regionID uint64) (confVer uint64) {
	tombstone, _ := s.tombstone(regionID)
	return tombstone.GetRegion().GetRegionEpoch().GetConfVer()
}
