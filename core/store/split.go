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

func (p *peer) proposeSplit(req *raftcmdpb.RaftCommandRequest, callback Callback) *response {
	split := req.GetAdmin().GetSplit()
	if split.GetNewRegionId() == 0 && len(split.GetNewPeerIds()) == 0 && p.s.cfg.AllocateID != nil {
		// Check first, so that a refused split uses up no ids.
		if refusal := checkSplitKey(p.region, split.GetSplitKey()); refusal != nil {
			return refusal
		}
		req = cloneCommand(req)
		split = req.GetAdmin().GetSplit()
		split.NewRegionId = p.s.cfg.AllocateID(RegionID)
		for range p.region.GetPeers() {
			split.NewPeerIds = append(split.NewPeerIds, p.s.cfg.AllocateID(PeerID))
		}
	}
	if refusal := checkSplit(p.region, split); refusal != nil {
		return refusal
	}
	tombstone, err := p.s.tombstone(split.GetNewRegionId())
	p.must(err)
	if there := p.s.peers[split.GetNewRegionId()]; tombstone != nil || there != nil {
		return invalidRequest(fmt.Errorf("region id %d is or was already in use", split.GetNewRegionId()))
	}
	return p.proposeCommand(req, callback)
}

// applySplit splits the region. The left region keeps the id and the log. The right one begins with its part of the data,
// the client sessions and an empty log, in the same batch (TiKV, apply.rs exec_split and store/fsm/peer.rs
// on_ready_split_region).
func (p *peer) applySplit(req *raftcmdpb.RaftCommandRequest, e *raftpb.Entry, ready *Ready) *response {
	if resp := p.s.checkEpoch(req, p.region); resp != nil {
		return resp
	}
	split := req.GetAdmin().GetSplit()
	if refusal := checkSplit(p.region, split); refusal != nil {
		return refusal
	}
	before := p.region
	left, right := splitRegion(before, split)
	if p.s.cfg.Bugs.Has(BugSplitKeepsVersion) {
		left.RegionEpoch.Version, right.RegionEpoch.Version = before.RegionEpoch.Version, before.RegionEpoch.Version
	}
	p.region = left
	p.size.stale = true
	p.putRegionState(ready.Batch, raftserverpb.PeerState_PEER_STATE_NORMAL)
	if o := p.s.cfg.Observer; o != nil {
		o.RegionChanged(RegionChange{Region: left, Before: before, Split: true, Index: e.GetIndex()})
	}
	p.createRightPeer(right, ready)
	return p.adminResponse(e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_Split{
		Split: &raftcmdpb.SplitResponse{Left: left, Right: right}}})
}

func splitRegion(region *metapb.Region, split *raftcmdpb.SplitRequest) (left, right *metapb.Region) {
	left = proto.Clone(region).(*metapb.Region)
	left.RegionEpoch.Version++
	right = proto.Clone(left).(*metapb.Region)
	left.EndKey = split.GetSplitKey()
	right.Id, right.StartKey = split.GetNewRegionId(), split.GetSplitKey()
	for i, id := range split.GetNewPeerIds() {
		right.Peers[i].Id = id
	}
	return left, right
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
	if tombstone != nil || existing != nil && (existing.initialized || existing.id != id) {
		from, to := dataBounds(right.GetStartKey(), right.GetEndKey())
		p.deleteRange(batch, from, to)
		return
	}
	hard := &raftserverpb.RaftLocalState{Term: splitTerm, Commit: splitIndex, LastIndex: splitIndex}
	if existing != nil {
		// It may have voted, and must not vote again in the same term.
		if existing.id == id && !s.cfg.Bugs.Has(BugSplitForgetsHardState) {
			hard.Term, hard.Vote = max(hard.Term, *existing.internals.term), *existing.internals.vote
			// Its pending responses can still be sent: the batch contains the state that they promise.
			if !existing.readyOutstanding && existing.rn.HasReady() {
				existing.queueMessages(existing.rn.Ready().Messages, ready)
				ready.MustSync = true
			}
		}
		s.remove(existing)
		existing.deleteState(batch, existing.region)
		if s.cfg.Observer != nil {
			s.cfg.Observer.PeerDestroyed(right.GetId(), existing.id, "it was replaced by the peer that a split created")
		}
	}
	put := func(key, value []byte) {
		s.overlay.Put(key, value)
		batch.Put(key, value)
	}
	regionID := right.GetId()
	state := normalState(right, id)
	put(regionKey(regionID), encode(state))
	put(raftKey(regionID, raftSuffix), encodeRaftState(hard))
	apply := newApplyState(newConfState(right), splitIndex, splitTerm)
	apply.ClientFloor = p.sessions.floor
	put(raftKey(regionID, applySuffix), encode(apply))
	for _, s := range p.sessions.records {
		put(clientKey(regionID, s.client), s.stored)
	}
	created, err := openPeer(s, state)
	if err != nil {
		panic(fmt.Sprintf("region %d: open the peer created by a split: %v", regionID, err))
	}
	created.log.syncedIndex = 0 // its log is in this batch
	s.add(created)
	created.afterStep()
	ready.Writes = append(ready.Writes, PeerWrite{
		RegionID: regionID, Term: hard.Term, Vote: hard.Vote, Commit: hard.Commit, LastIndex: hard.LastIndex})
	if s.cfg.Observer != nil {
		s.cfg.Observer.PeerCreated(PeerCreated{RegionID: regionID, PeerID: id, Parent: p.region.GetId()})
	}
	if p.state == raft.StateLeader && !created.isLearner() {
		// The leader of the whole region campaigns at once, so that the right region is not without a leader for long.
		_ = created.rn.Campaign()
		created.afterStep()
	}
}

// sizeEstimate is a region's approximate size.
type sizeEstimate struct {
	bytes         uint64 // when last measured
	bytesAdded    uint64 // written since then
	stale         bool   // measure again, from the beginning
	splitProposed bool   // by size, and not yet completed
	// measuring and halving read the region: first to measure it, then to find the key in the middle. They are nil if they
	// are not in progress. A large region takes many ticks, so that the store does not stop for it.
	measuring, halving *regionScan
}

// costlyRegionBytes is the size from which a region takes long to measure.
const costlyRegionBytes = 16 << 20

// mayExceed reports whether enough was written to measure the region again. Overwriting counts as adding, so a region just below the
// limit would be read again and again. A large one therefore waits for a sixteenth of its size, as in TiKV.
func (s *sizeEstimate) mayExceed(limit uint64) bool {
	if s.bytes >= costlyRegionBytes && s.bytes <= limit && s.bytesAdded < s.bytes/16 {
		return false
	}
	return s.bytes+s.bytesAdded > limit
}

// regionScan reads a region's pairs in parts.
type regionScan struct {
	next        []byte // the engine key to continue from
	bytes       uint64
	pairs       int
	bytesBefore uint64 // sizeEstimate.bytesAdded at the beginning
}

// scanBudget is how much the scans of all regions may still read until the next tick or Advance.
type scanBudget struct{ pairs, bytes int }

var scanBudgetFull = scanBudget{pairs: 1 << 10, bytes: 1 << 20}

// scanRegion continues to read the region's pairs, as they are stored, until visit returns false. It returns false if it has to
// continue later.
func (p *peer) scanRegion(scan *regionScan, visit func(key []byte) bool) (done bool) {
	from, to := dataBounds(p.region.GetStartKey(), p.region.GetEndKey())
	if scan.next != nil {
		from = scan.next
	}
	budget := &p.s.scanBudget
	done = true
	p.must(p.s.overlay.Ascend(from, to, func(key, value []byte) bool {
		if done = budget.pairs > 0 && budget.bytes > 0; !done {
			scan.next = key
			return false
		}
		budget.pairs--
		budget.bytes -= len(key) + len(value)
		scan.pairs++
		scan.bytes += uint64(len(key) + len(value))
		return visit(key)
	}))
	return done
}

// maybeSplitBySize proposes to split the region in the middle if this peer leads it and it exceeds RegionBytesMax. It
// measures the region only after enough writes.
func (p *peer) maybeSplitBySize() {
	limit, size := p.s.cfg.RegionBytesMax, &p.size
	if limit == 0 || p.s.cfg.AllocateID == nil || p.state != raft.StateLeader || size.splitProposed || p.region.GetJoint() {
		return
	}
	if size.halving == nil || size.stale {
		if !size.stale && size.measuring == nil && !size.mayExceed(limit) {
			return
		}
		if !p.measureSize() || size.bytes <= limit {
			return
		}
		size.halving = &regionScan{}
	}
	key, done := p.splitKeyBySize()
	if !done {
		return
	}
	size.halving = nil
	if key == nil {
		return
	}
	size.splitProposed = true
	req := p.adminRequest(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: key}}})
	finished := func(*response) { p.size.splitProposed = false }
	if p.proposeAdmin(req, finished) != nil {
		size.splitProposed = false
	}
}

// tickSize continues to read a large region.
func (p *peer) tickSize() {
	if p.size.measuring != nil || p.size.halving != nil {
		p.maybeSplitBySize()
	}
	if p.size.measuring != nil {
		p.measureSize() // for a status command, if regions are not split by size
	}
}

// measureSize determines the region's size. It returns false if it has to continue later.
func (p *peer) measureSize() bool {
	size := &p.size
	if size.stale || size.measuring == nil {
		size.stale, size.halving = false, nil
		size.measuring = &regionScan{bytesBefore: size.bytesAdded}
	}
	if !p.scanRegion(size.measuring, func([]byte) bool { return true }) {
		return false
	}
	size.bytes, size.bytesAdded, size.measuring = size.measuring.bytes, size.bytesAdded-size.measuring.bytesBefore, nil
	return true
}

// sizeBytes returns the region's size as far as it is known.
func (p *peer) sizeBytes() uint64 {
	known := p.size.bytes + p.size.bytesAdded
	if p.size.measuring != nil {
		known = max(known, p.size.measuring.bytes)
	}
	return known
}

// splitKeyBySize returns the user's key at which an automatic split divides the region: the first one with half of the
// region's bytes before or in its pair, but never the region's first key. The key is nil if the region has only one pair.
// done is false if the search has to continue later.
func (p *peer) splitKeyBySize() (key []byte, done bool) {
	scan := p.size.halving
	done = p.scanRegion(scan, func(at []byte) bool {
		if scan.pairs > 1 {
			key = at[1:]
		}
		return 2*scan.bytes < p.size.bytes || key == nil
	})
	return key, done
}
