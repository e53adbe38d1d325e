package store

import (
	"bytes"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// A new region's log begins after one entry that exists nowhere. So a peer that joins later always needs a snapshot, and
// cannot mistake an empty log for the region's initial state (TiKV's RAFT_INIT_LOG_INDEX).
const splitIndex, splitTerm = 1, 1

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

// checkTakesSplit returns an error response if the leader takes no split now, at whatever key. It comes before an id is reserved,
// which costs a sync and lasts forever.
func (p *peer) checkTakesSplit(cmd command) *response {
	if p.s.oldSplitsAreCheckedLate() {
		return nil
	}
	// A member that misses the split would refuse the new region at this limit. The leader knows only its own store.
	if err := p.s.checkRoomForPeer(); err != nil {
		return invalidRequest(err)
	}
	if p.transferee() != 0 {
		return leaderTransferring(p.member(p.transferee()))
	}
	return p.checkOverload(cmd)
}

func (p *peer) proposeSplit(cmd command) *response {
	split := cmd.request.GetAdmin().GetSplit()
	if p.leavesJointByItself() {
		return confChangePending(p.region, false)
	}
	if refusal := p.checkTakesSplit(cmd); refusal != nil {
		return refusal
	}
	namesRegion := split.GetNewRegionId() != 0
	if !namesRegion && len(split.GetNewPeerIds()) == 0 && p.s.cfg.AllocateID != nil {
		// Check first, so that a refused split uses up no ids.
		if refusal := checkSplitKey(p.region, split.GetSplitKey()); refusal != nil {
			return refusal
		}
		cmd.request = cloneCommand(cmd.request)
		split = cmd.request.GetAdmin().GetSplit()
		split.NewRegionId = p.allocateRegionID(split.GetSplitKey())
		for range p.region.GetPeers() {
			split.NewPeerIds = append(split.NewPeerIds, p.s.cfg.AllocateID(PeerID))
		}
	}
	if refusal := checkSplit(p.region, split); refusal != nil {
		return refusal
	}
	if namesRegion && p.reservation.split != nil {
		return serverIsBusy(raftcmdpb.SplitsLimit, 1)
	}
	if !p.reserveRegionID(split.GetNewRegionId(), split.GetSplitKey()) {
		return regionIDTaken(split.GetNewRegionId())
	}
	if namesRegion && !p.s.oldRegionIDsAreNotReserved() {
		return p.reserveOnOtherStores(cmd)
	}
	return p.proposeAdminEntry(cmd)
}

// applySplit splits the region. The left region keeps the id and the log. The right one begins with its part of the data,
// the client sessions and an empty log, in the same batch (TiKV, apply.rs exec_split and store/fsm/peer.rs
// on_ready_split_region).
func (p *peer) applySplit(req *raftcmdpb.RaftCommandRequest, e *raftpb.Entry, ready *Ready) *response {
	if resp := p.checkEpoch(req); resp != nil {
		return resp
	}
	split := req.GetAdmin().GetSplit()
	if refusal := checkSplit(p.region, split); refusal != nil {
		return refusal
	}
	before := p.region
	left, right := p.splitRegion(split)
	p.region = left
	p.size.invalidate()
	p.putChangedRegion(before, ready.Batch)
	// A snapshot of the left region must not leave this store while a crash could still take the right one from it.
	ready.MustSync = ready.MustSync || !p.s.oldSplitIsDiscarded()
	for _, o := range p.s.observers {
		o.RegionChanged(RegionChange{Region: left, Before: before, Split: true, Index: e.GetIndex()})
	}
	p.createRightPeer(right, ready)
	p.dropReservation(right.GetId(), ready.Batch)
	return p.adminResponse(e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_Split{
		Split: &raftcmdpb.SplitResponse{Left: left, Right: right}}})
}

func (p *peer) splitRegion(split *raftcmdpb.SplitRequest) (left, right *metapb.Region) {
	left = proto.CloneOf(p.region)
	p.raiseVersion(left)
	right = proto.CloneOf(left)
	left.EndKey = split.GetSplitKey()
	right.Id, right.StartKey = split.GetNewRegionId(), split.GetSplitKey()
	for i, id := range split.GetNewPeerIds() {
		right.Peers[i].Id = id
	}
	return left, right
}

// raiseVersion makes a region with a new range newer than all descriptions of the old one, and so outdates their commands.
func (p *peer) raiseVersion(r *metapb.Region) {
	if !p.has(BugSplitKeepsVersion) {
		r.RegionEpoch.Version++
	}
}

// createRightPeer creates this store's peer of a split's right region, unless that peer was removed or replaced before this
// store applied the split.
func (p *peer) createRightPeer(right *metapb.Region, ready *Ready) {
	s, batch := p.s, ready.Batch
	id := region.PeerOn(right, s.cfg.StoreID).GetId()
	tombstone, err := s.tombstone(right.GetId())
	p.must(err)
	existing := s.peers[right.GetId()]
	// The split's peer is the first one of this region on this store: any other peer is a later one.
	if tombstone != nil || existing != nil && (existing.initialized() || existing.id != id) {
		p.deletePairs(batch, right)
		return
	}
	hard := &raftserverpb.RaftLocalState{Term: splitTerm, Commit: splitIndex, LastIndex: splitIndex}
	if existing != nil {
		existing.handOverVote(hard, ready)
		existing.deleteState(batch)
		s.remove(existing)
		for _, o := range s.observers {
			o.PeerDestroyed(right.GetId(), existing.id, "it was replaced by the peer that a split created")
		}
	}
	regionID := right.GetId()
	state := normalState(right, id)
	state.Landmarks = s.landmarks(p.region.GetId())
	s.put(batch, regionKey(regionID), encode(state))
	s.put(batch, raftKey(regionID, raftSuffix), encodeRaftState(hard))
	apply := newApplyState(newConfState(right), splitIndex, splitTerm)
	apply.ClientFloor = p.sessions.floor
	s.put(batch, raftKey(regionID, applySuffix), encode(apply))
	for _, session := range p.sessions.records {
		s.put(batch, clientKey(regionID, session.client), p.storedSession(session))
	}
	created, err := openPeer(s, state)
	if err != nil {
		panic(fmt.Sprintf("region %d: open the peer created by a split: %v", regionID, err))
	}
	created.log.syncedIndex = 0 // its log is in this batch
	if existing != nil {
		created.inheritPromise(existing)
	}
	s.add(created)
	created.afterStep()
	ready.Writes = append(ready.Writes, PeerWrite{
		RegionID: regionID, Term: hard.Term, Vote: hard.Vote, Commit: hard.Commit, LastIndex: hard.LastIndex})
	for _, o := range s.observers {
		o.PeerCreated(PeerCreated{RegionID: regionID, PeerID: id, Parent: p.region.GetId()})
	}
	if p.role == raft.StateLeader && !created.isLearner() && created.mayVote() {
		// The leader of the whole region campaigns at once, so that the right region is not without a leader for long.
		_ = created.rn.Campaign()
		created.afterStep()
	}
}

// handOverVote passes term and vote of a peer that a message has created to the one that the split puts in its place. It may have
// voted, and must not vote again in the same term.
func (p *peer) handOverVote(hard *raftserverpb.RaftLocalState, ready *Ready) {
	if p.has(BugSplitForgetsHardState) {
		return
	}
	hard.Term, hard.Vote = max(hard.Term, p.term), p.vote
	// Its pending responses can still be sent: the batch contains the state that they promise.
	if !p.ready.outstanding && p.rn.HasReady() {
		p.queueMessages(p.rn.Ready().Messages, ready)
		ready.MustSync = true
	}
}
