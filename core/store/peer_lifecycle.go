package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A peer is created by a split, or by a message for it; then it waits for its first snapshot. It is destroyed when its
// removal is applied, or when another member reports it. A tombstone remains, so that a late message does not create the
// peer again. See TiKV's raftstore: store/fsm/store.rs (maybe_create_peer) and peer.rs (handle_gc_peer_msg).

// peerState is where a peer is in its life cycle. A peer only moves down this list, and may skip states.
type peerState uint8

const (
	// peerCreated: a message has created the peer, and nothing of it is in a batch yet. The next Ready writes its state.
	peerCreated peerState = iota
	// peerUninitialized: the peer votes, but has no keys, no log and no range, and waits for its first snapshot.
	peerUninitialized
	// peerNormal: the peer has its region. Bootstrapped peers and those of a split begin here.
	peerNormal
	// peerRemovedUninitialized and peerRemoved: a message has shown that the peer is no longer a member. It goes on as before, without
	// or with its region, until the next Ready destroys it.
	peerRemovedUninitialized
	peerRemoved
	// peerDestroyed: the peer is not in the store, and no input reaches it. Its state in the engine is deleted.
	peerDestroyed
)

// lifeCycle is a peer's state, with what is known about how it came and why it goes.
type lifeCycle struct {
	state peerState
	// createdBy sent the message that created the peer. It is nil once the peer is initialized.
	createdBy *metapb.Peer
	// The other fields are zero until the peer is removed. The tombstone keeps the entry that removed it and an epoch at which it
	// is no member, as far as they are known.
	removalReason string
	removedBy     removalEntry
	removedAt     *metapb.RegionEpoch
	membersAt     uint64 // the conf_ver of the members that the peer knew last
	lastMemberAt  uint64 // likewise, if the peer was one of them
	// landmarks are those of the notice, if there was one.
	landmarks []*landmark
}

// removalEntry identifies the conf change entry that removed a peer; zero if unknown.
type removalEntry struct{ index, term uint64 }

func storedLifeCycle(stored *raftserverpb.RegionLocalState) lifeCycle {
	if stored.GetState() == raftserverpb.PeerState_PEER_STATE_NORMAL {
		return lifeCycle{state: peerNormal}
	}
	return lifeCycle{state: peerUninitialized, createdBy: stored.GetCreatedBy()}
}

func (l *lifeCycle) moveTo(next peerState) {
	if next < l.state {
		panic(fmt.Sprintf("store: a peer goes back from state %d to %d", l.state, next))
	}
	l.state = next
}

// initialized reports whether the peer has a region with a range, and that range's keys.
func (p *peer) initialized() bool { return p.life.state == peerNormal || p.life.state == peerRemoved }

func (p *peer) destroyed() bool { return p.life.state == peerDestroyed }

// initialize gives the peer the region of a snapshot.
func (p *peer) initialize(r *metapb.Region) {
	p.s.removeFromIndex(p)
	p.life.moveTo(peerNormal)
	p.region, p.life.createdBy = r, nil
	p.s.peersByStartKey.Set(string(p.region.GetStartKey()), p)
}

// maybeCreatePeer creates the peer that a message is for, or returns an error. registerPeer adds it to the store.
func (s *Store) maybeCreatePeer(m Message) (*peer, error) {
	regionID := m.RegionID
	tombstone, err := s.tombstone(regionID)
	switch {
	case err != nil:
		return nil, err
	case tombstone != nil && !isForSuccessor(m, tombstone):
		s.replyToStalePeer(tombstone.GetRegion(), tombstone.GetPeerId(), tombstone, m)
		return nil, fmt.Errorf("peer %d of region %d was removed from S%d", tombstone.GetPeerId(), regionID, s.cfg.StoreID)
	case regionID == 0 || !isValidPeerID(m.ToPeer) || !isValidPeerID(m.FromPeer) || m.ConfVer == 0 || !canCreatePeer(m):
		return nil, fmt.Errorf("S%d has no peer of region %d", s.cfg.StoreID, regionID)
	}
	if err := s.checkRoomForPeer(); err != nil {
		return nil, err
	}
	region := &metapb.Region{
		Id: regionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: m.ConfVer, Version: m.Version},
		Peers: []*metapb.Peer{{Id: m.ToPeer, StoreId: s.cfg.StoreID, Role: metapb.PeerRole_PEER_ROLE_LEARNER}},
	}
	life := lifeCycle{state: peerCreated, createdBy: &metapb.Peer{Id: m.FromPeer, StoreId: m.FromStore}}
	return newPeer(s, region, m.ToPeer, life, newLog(s.overlay, regionID, s.cfg.Bugs), &raftserverpb.RaftApplyState{})
}

func (s *Store) checkRoomForPeer() error {
	if len(s.regionIDs) >= s.cfg.Limits.RegionsMax {
		return fmt.Errorf("S%d already has %d peers, which is the limit", s.cfg.StoreID, len(s.regionIDs))
	}
	return nil
}

// isForSuccessor is isNewerPeer for a tombstone. Its own epoch is that of a notice, which may have come long after the next peer has joined.
// A CheckPeer names no peer.
func isForSuccessor(m Message, tombstone *raftserverpb.RegionLocalState) bool {
	confVer := tombstone.GetRegion().GetRegionEpoch().GetConfVer()
	if last := tombstone.GetLastMemberConfVer(); last > 0 && m.ToPeer != 0 {
		confVer = last + 1
	}
	return isNewerPeer(m, tombstone.GetPeerId(), confVer)
}

// isNewerPeer reports whether a message is for a later peer than the one that this store has or had: its sender knows the
// membership change that removed the old peer, and still addresses another. Comparing ids would not do: a later peer may
// have a smaller one.
func isNewerPeer(m Message, peerID, confVer uint64) bool {
	return m.ToPeer != peerID && m.ConfVer >= confVer
}

// isRequestToFormerMember reports whether a message must be dropped, because raft has made it before its receiver was removed. It would
// carry the new epoch, so the receiver's store would take that peer for the successor of the one that it has now; see isNewerPeer.
func (p *peer) isRequestToFormerMember(m Message) bool {
	return canCreatePeer(m) && p.member(m.ToPeer) == nil && !p.s.oldRequestsReachFormerMembers()
}

// canCreatePeer reports whether a message may create its receiver: only those of leaders and candidates may.
func canCreatePeer(m Message) bool {
	if m.Raft == nil {
		chunk, ok := m.Extra.(*raftserverpb.SnapshotChunk)
		return ok && chunk.GetNumber() == 0
	}
	switch m.Raft.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgVote, raftpb.MsgPreVote:
		return true
	}
	return false
}

// registerPeer adds a peer created by maybeCreatePeer to the store.
func (s *Store) registerPeer(p *peer) {
	if s.peers[p.region.GetId()] != nil {
		return
	}
	s.add(p)
	p.afterStep()
	for _, o := range s.observers {
		o.PeerCreated(PeerCreated{RegionID: p.region.GetId(), PeerID: p.id})
	}
}

// writeInitialState writes the state of a new peer before it sends any response. Its votes are stored like any other.
func (p *peer) writeInitialState(ready *Ready) bool {
	if p.life.state != peerCreated {
		return false
	}
	p.life.moveTo(peerUninitialized)
	p.putRegionState(ready.Batch, raftserverpb.PeerState_PEER_STATE_UNINITIALIZED, nil)
	p.putApplyState(ready.Batch)
	p.putRaftState(ready, nil)
	return true
}

// putRegionState writes the peer's RegionLocalState.
func (p *peer) putRegionState(batch *engine.Batch, state raftserverpb.PeerState, landmarks []*landmark) {
	p.s.put(batch, regionKey(p.region.GetId()), encode(&raftserverpb.RegionLocalState{
		State: state, Region: p.region, PeerId: p.id,
		CreatedBy: p.life.createdBy, RemovedIndex: p.life.removedBy.index, RemovedTerm: p.life.removedBy.term, MembersConfVer: p.life.membersAt,
		Landmarks: p.s.latestLandmarks(landmarks), LastMemberConfVer: p.life.lastMemberAt,
	}))
}

// scheduleDestroy destroys the peer with the next Ready. The first reason counts.
func (p *peer) scheduleDestroy(reason string) {
	switch p.life.state {
	case peerCreated, peerUninitialized:
		p.life.moveTo(peerRemovedUninitialized)
	case peerNormal:
		p.life.moveTo(peerRemoved)
	default:
		return
	}
	p.life.removalReason = reason
	p.afterStep()
}

func (l *lifeCycle) recordRemoval(by removalEntry, at *metapb.RegionEpoch) {
	l.removedBy, l.removedAt = by, at
}

func (l *lifeCycle) recordLandmarks(landmarks []*landmark) { l.landmarks = landmarks }

// destroyIfRemoved does what scheduleDestroy has put off, and reports whether there was anything to do.
func (p *peer) destroyIfRemoved(batch *engine.Batch) bool {
	removed := p.life.state == peerRemoved || p.life.state == peerRemovedUninitialized
	if removed {
		p.destroy(batch, p.life.removalReason)
	}
	return removed
}

// destroy removes the peer from the store, and its state from the engine, and leaves a tombstone, all in one batch.
func (p *peer) destroy(batch *engine.Batch, reason string) {
	s, regionID := p.s, p.region.GetId()
	if p.initialized() && !s.oldTombstoneKnowsAllMembers() {
		p.life.membersAt = p.confVer()
	}
	if p.member(p.id) != nil && !s.oldTombstoneRefusesSuccessor() {
		p.life.lastMemberAt = p.confVer()
	}
	p.deleteState(batch)
	s.remove(p)
	p.failPending(func(outcome errorpb.Outcome) *response { return regionNotFound(outcome, s.cfg.StoreID, regionID) })
	// The tombstone's region does not include the peer. If the peer has applied its removal, that is so already.
	if p.life.removedAt != nil {
		p.region = proto.CloneOf(p.region)
		p.region.RegionEpoch = p.life.removedAt
		p.region.Peers = slices.DeleteFunc(p.region.Peers, func(member *metapb.Peer) bool { return member.GetId() == p.id })
	}
	p.leaveTombstone(batch)
	for _, o := range s.observers {
		o.PeerDestroyed(regionID, p.id, reason)
	}
}

// leaveTombstone records that the peer has existed. Otherwise a late message would create it again, with an empty log and no
// record of its votes.
func (p *peer) leaveTombstone(batch *engine.Batch) {
	if !p.bugTombstoneForgotten(batch) {
		p.putRegionState(batch, raftserverpb.PeerState_PEER_STATE_TOMBSTONE, p.toldOrOwnLandmarks(p.life.landmarks))
	}
}

// deleteState deletes the peer's log, states, client sessions, staged pairs and, if it is initialized, the users' pairs.
func (p *peer) deleteState(batch *engine.Batch) {
	regionID := p.region.GetId()
	p.flushResults(batch)
	p.deleteRange(batch, raftKey(regionID, 0), raftKey(regionID, 0xff))
	p.log.deleteTo(p.log.raftState.LastIndex, batch) // entries of this batch are not in the engine yet
	batch.Delete(p.log.stateKey)
	batch.Delete(p.applied.key)
	p.sessions.deleteAll(batch)
	p.deleteStagedPairs(batch)
	if p.initialized() {
		p.deletePairs(batch, p.region)
	}
}

// deletePairs deletes the users' pairs in a region's range.
func (p *peer) deletePairs(batch *engine.Batch, r *metapb.Region) {
	from, to := regionBounds(r)
	p.deleteRange(batch, from, to)
}

// deleteRange deletes a range from the engine and the overlay. A small one is deleted key by key, because many range deletions
// make Pebble's reads slower. A large one is deleted as a range, without reading it.
func (p *peer) deleteRange(batch *engine.Batch, from, to []byte) {
	var keys [][]byte
	sizeBytes := 0
	err := p.s.overlay.Ascend(from, to, func(key, value []byte) bool {
		keys = append(keys, key)
		sizeBytes += len(value)
		return len(keys) <= p.s.cfg.Limits.StepPairsMax && sizeBytes <= stepBytesMax
	})
	p.must(err)
	if len(keys) > p.s.cfg.Limits.StepPairsMax || sizeBytes > stepBytesMax {
		p.s.overlay.DeleteRange(from, to)
		batch.DeleteRange(from, to)
		return
	}
	for _, key := range keys {
		p.s.overlay.Delete(key)
		batch.Delete(key)
	}
}

// tombstone returns the tombstone of a region's peer, or nil.
func (s *Store) tombstone(regionID uint64) (*raftserverpb.RegionLocalState, error) {
	state, err := s.regionState(regionID)
	if state.GetState() != raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
		return nil, err
	}
	return state, nil
}

// regionState returns what is stored about a region's peer, or nil.
func (s *Store) regionState(regionID uint64) (*raftserverpb.RegionLocalState, error) {
	stored, found, err := s.overlay.Get(regionKey(regionID))
	if err != nil || !found {
		return nil, err
	}
	state := &raftserverpb.RegionLocalState{}
	if err := proto.Unmarshal(stored, state); err != nil {
		return nil, fmt.Errorf("read the state of region %d: %w", regionID, err)
	}
	return state, nil
}
