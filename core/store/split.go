package store

import (
	"bytes"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// A split is an entry in the region's log. The leader chooses the ids of the new region and its peers, and proposes it like a put
// (proposeSplit). Each member then makes the same two regions when it applies the entry (applySplit).
//
// No key moves. All regions of a store share one engine, and a key belongs to the region whose range contains it. To split
// region 1 at "m" into regions 1 and 2, a store writes this, in one batch that is synced:
//
//	for region 1, the left   its description, which now ends at "m" and has the next version; its apply state, with any results
//	                         of earlier entries that were held back. It keeps its log.
//	for region 2, the right  its description, from "m" on, with that version and a peer on each store of region 1;
//	                         a raft state and an apply state, as if it had applied and compacted one entry;
//	                         the client sessions that it needs to recognize a retry, and their floor (session_expiry.go).
//
// Both descriptions have the region's adminHistory, which now ends with this split. The batch also deletes the store's reservation of the
// id 2, if it has one (region_ids.go). The right region has no leader yet, and elects one.
// See TiKV's raftstore: apply.rs (exec_split) and store/fsm/peer.rs (on_ready_split_region).

// A new region's log begins after one entry that exists nowhere. So a peer that joins later always needs a snapshot, and
// cannot mistake an empty log for the region's initial state (TiKV's RAFT_INIT_LOG_INDEX).
const splitIndex, splitTerm = 1, 1

// proposeSplit allocates the ids of a split that names none, reserves the id of its new region, and proposes it.
func (p *peer) proposeSplit(cmd command) *response {
	if p.confChanges.leavesJointByItself() {
		return confChangePending(p.region, false)
	}
	if refusal := p.checkTakesSplit(cmd); refusal != nil {
		return refusal
	}
	split := cmd.request.GetAdmin().GetSplit()
	namesRegion := split.GetNewRegionId() != 0
	if !namesRegion && len(split.GetNewPeerIds()) == 0 && p.cfg.AllocateID != nil {
		// Check first, so that a refused split uses up no ids.
		if refusal := checkSplitKey(p.region, split.GetSplitKey()); refusal != nil {
			return refusal
		}
		cmd.request = cloneCommand(cmd.request)
		split = cmd.request.GetAdmin().GetSplit()
		split.NewRegionId = p.s.reservedIDs.allocate(split.GetSplitKey())
		for range p.region.GetPeers() {
			split.NewPeerIds = append(split.NewPeerIds, p.cfg.AllocateID(PeerID))
		}
	}
	if refusal := checkSplit(p.region, split); refusal != nil {
		return refusal
	}
	if namesRegion {
		return p.reservation.begin(cmd)
	}
	return p.proposeAdminEntry(cmd)
}

// checkTakesSplit returns an error response if the leader takes no split now, at whatever key. It comes before an id is reserved,
// which costs a sync and lasts forever.
func (p *peer) checkTakesSplit(cmd command) *response {
	// A member that misses the split would refuse the new region at this limit. The leader knows only its own store.
	if err := p.s.checkRoomForPeer(); err != nil {
		return invalidRequest(err)
	}
	if to := p.raft.transferee(); to != 0 {
		return leaderTransferring(p.member(to))
	}
	return p.checkOverload(cmd)
}

// checkSplitKey returns an error response if a region cannot be split at a key.
func checkSplitKey(r *metapb.Region, key []byte) *response {
	if bytes.Compare(key, r.GetStartKey()) <= 0 || !region.Contains(r, key) {
		return splitKeyRefused(key, r)
	}
	if r.GetJoint() {
		return confChangePending(r, true)
	}
	return nil
}

// checkSplit returns an error response if a region cannot be split as requested.
func checkSplit(region *metapb.Region, split *raftcmdpb.SplitRequest) *response {
	if refusal := checkSplitKey(region, split.GetSplitKey()); refusal != nil {
		return refusal
	}
	if split.GetNewRegionId() == 0 || len(split.GetNewPeerIds()) != len(region.GetPeers()) {
		return invalidRequest(fmt.Errorf("to split region %d, the new region needs an id, and so does each of its %d peers",
			region.GetId(), len(region.GetPeers())))
	}
	if split.GetNewRegionId() == region.GetId() {
		return invalidRequest(fmt.Errorf("region %d cannot be split into two regions with the id %d", region.GetId(), region.GetId()))
	}
	for i, id := range split.GetNewPeerIds() {
		if !isValidPeerID(id) || slices.Contains(split.GetNewPeerIds()[:i], id) || findMember(region, &metapb.Peer{Id: id}) != nil {
			return invalidRequest(fmt.Errorf("peer id %d is invalid or already in use", id))
		}
	}
	return nil
}

// applySplit splits the region. It checks the command again, because an entry before it may have changed the region.
func (p *peer) applySplit(req *raftcmdpb.RaftCommandRequest, e *raftpb.Entry, ready *Ready) *response {
	if resp := checkEpoch(p.region, req); resp != nil {
		return resp
	}
	split := req.GetAdmin().GetSplit()
	if refusal := checkSplit(p.region, split); refusal != nil {
		return refusal
	}
	before := p.region
	left, right := splitRegion(before, split, p.cfg.Bugs)

	// The left region keeps its start key, and so its place in s.peers. applyCommitted writes its apply state, into this same batch.
	p.region = left
	p.size.invalidate()
	p.life.putChangedRegion(before, ready.Batch)
	p.observed.regionChanged(before, e)

	p.createRightPeer(right, split.GetRightForgets(), ready)
	p.sessions.forget(split.GetLeftForgets(), ready.Batch)
	p.s.reservedIDs.release(right.GetId(), ready.Batch)

	// Other applied entries need no sync. But from now on this store may send snapshots of the left region, and their receivers delete
	// the keys from "m" on. If a crash could still undo the split here, those keys could end up in no region of any running store.
	ready.MustSync = true // the split
	return adminResponse(left.GetId(), e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_Split{
		Split: &raftcmdpb.SplitResponse{Left: left, Right: right}}})
}

func splitRegion(whole *metapb.Region, split *raftcmdpb.SplitRequest, bugs Bugs) (left, right *metapb.Region) {
	left = proto.CloneOf(whole)
	raiseVersion(left, bugs)
	right = proto.CloneOf(left)
	left.EndKey = split.GetSplitKey()
	right.Id, right.StartKey = split.GetNewRegionId(), split.GetSplitKey()
	for i, id := range split.GetNewPeerIds() {
		right.Peers[i].Id = id
	}
	return left, right
}

// raiseVersion makes a region with a new range newer than all descriptions of the old one, and so outdates their commands.
func raiseVersion(r *metapb.Region, bugs Bugs) {
	if !bugs.Has(BugSplitKeepsVersion) {
		r.RegionEpoch.Version++
	}
}

// createRightPeer creates this store's peer of a split's right region.
//
// The other stores may have applied the split long ago, so the right region can have a past on this store. Usually, a vote request
// or a heartbeat has created its peer already, without data. That peer is replaced. But the right region may even have removed it,
// and perhaps added a later one. Then the split creates nothing, and deletes its copy of the keys, which that region no longer counts on.
//
// No peer with this id can have data yet, because a snapshot would have overlapped the whole region. Only an id that a driver has given to
// two regions leads there; see region_ids.go.
func (p *peer) createRightPeer(right *metapb.Region, forget *raftcmdpb.ForgetSessions, ready *Ready) {
	s := p.s
	id := region.PeerOn(right, s.cfg.StoreID).GetId()
	tombstone, err := s.tombstone(right.GetId())
	mustRead(err)
	early := s.peers.get(right.GetId())
	if tombstone != nil || early != nil && (early.initialized() || early.id != id) {
		s.deletePairs(ready.Batch, right)
		return
	}

	hard := &raftserverpb.RaftLocalState{Term: splitTerm, Commit: splitIndex, LastIndex: splitIndex}
	if early != nil {
		early.handOverVote(hard, ready)
		early.life.deleteState(ready.Batch)
		s.removePeer(early)
		early.observed.destroyed("it was replaced by the peer that a split created")
	}
	start := regionStart{index: splitIndex, term: splitTerm, history: s.adminHistory(p.region.GetId())}
	start.sessions, start.floors = p.sessions.copies(forget)
	created := s.createPeer(right, start, hard, ready)
	if early != nil {
		created.promise = early.promise // it may have answered heartbeats, and so given its leader a lease
	}
	created.observed.created(p.region.GetId())

	// The leader of the whole region campaigns at once, so that the right region is not without a leader for long.
	if p.isLeader() && !created.isLearner() && !created.promise.holds() {
		_ = created.raft.Campaign()
		created.afterStep()
	}
}

// regionStart is what a new region takes over from the one that has had its keys.
type regionStart struct {
	// index and term are those of the entry before its log.
	index, term uint64
	history     adminHistory
	sessions    []clientSession
	floors      sessionFloors
}

// createPeer writes all that the engine has of a new region, apart from its keys, which are there already. All of it goes
// through the overlay, from which openPeer reads it back.
func (s *Store) createPeer(r *metapb.Region, start regionStart, hard *raftserverpb.RaftLocalState, ready *Ready) *peer {
	id, batch := r.GetId(), ready.Batch
	state := normalState(r, region.PeerOn(r, s.cfg.StoreID).GetId())
	state.AdminHistory = start.history
	s.put(batch, regionKey(id), encode(state))

	s.put(batch, raftKey(id, raftSuffix), encodeRaftState(hard))
	ready.Writes = append(ready.Writes, describeWrite(id, hard, nil))

	apply := newApplyState(newConfState(r), start.index, start.term)
	apply.ClientFloor, apply.SplitFloor = start.floors.floor, start.floors.splitFloor
	s.put(batch, raftKey(id, applySuffix), encode(apply))

	for _, session := range start.sessions {
		s.put(batch, clientKey(id, session.client), session.encoded)
	}

	created, err := openPeer(s, state)
	if err != nil {
		panic(fmt.Sprintf("region %d: open its new peer: %v", id, err))
	}
	created.log.setSyncedIndex(0) // its log is in this batch
	s.addPeer(created)
	created.markDirty()
	return created
}

// handOverVote passes term and vote of a peer that a message has created to the one that the split puts in its place. It may have
// voted, and must not vote again in the same term.
func (p *peer) handOverVote(hard *raftserverpb.RaftLocalState, ready *Ready) {
	if p.cfg.Bugs.Has(BugSplitForgetsHardState) {
		return
	}
	hard.Term, hard.Vote = max(hard.Term, p.term), p.vote
	// Its pending responses can still be sent: the batch contains the state that they promise.
	if !p.ready.isOutstanding && p.raft.HasReady() {
		p.queueMessages(p.raft.Ready().Messages, ready)
		ready.MustSync = true
	}
}
