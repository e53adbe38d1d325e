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

// maybeCreatePeer creates the peer that a message is for, or returns an error. registerPeer adds it to the store.
func (s *Store) maybeCreatePeer(m Message) (*peer, error) {
	regionID := m.RegionID
	tombstone, err := s.tombstone(regionID)
	switch {
	case err != nil:
		return nil, err
	case tombstone != nil && !isNewerPeer(m, tombstone.GetPeerId(), tombstone.GetRegion().GetRegionEpoch().GetConfVer()):
		s.replyToStalePeer(tombstone.GetRegion(), tombstone.GetPeerId(), tombstone, m)
		return nil, fmt.Errorf("peer %d of region %d was removed from S%d", tombstone.GetPeerId(), regionID, s.cfg.StoreID)
	case regionID == 0 || !isValidPeerID(m.ToPeer) || !isValidPeerID(m.FromPeer) || m.ConfVer == 0 || !canCreatePeer(m):
		return nil, fmt.Errorf("S%d has no peer of region %d", s.cfg.StoreID, regionID)
	case len(s.regionIDs) >= s.cfg.Limits.RegionsMax:
		return nil, fmt.Errorf("S%d already has %d peers, which is the limit", s.cfg.StoreID, len(s.regionIDs))
	}
	region := &metapb.Region{
		Id: regionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: m.ConfVer, Version: m.Version},
		Peers: []*metapb.Peer{{Id: m.ToPeer, StoreId: s.cfg.StoreID, Role: metapb.PeerRole_PEER_ROLE_LEARNER}},
	}
	log := &raftLog{
		regionID: regionID, reader: s.overlay, bugs: s.cfg.Bugs,
		confState: &raftpb.ConfState{AutoLeave: new(false)}, cacheFirst: 1,
	}
	p, err := newPeer(s, region, m.ToPeer, false, log, &raftserverpb.RaftApplyState{})
	if err != nil {
		return nil, err
	}
	p.initialStatePending, p.createdBy = true, &metapb.Peer{Id: m.FromPeer, StoreId: m.FromStore}
	return p, nil
}

// isNewerPeer reports whether a message is for a later peer than the one that this store has or had: its sender knows the
// membership change that removed the old peer, and still addresses another. Comparing ids would not do: a later peer may
// have a smaller one.
func isNewerPeer(m Message, peerID, confVer uint64) bool {
	return m.ToPeer != peerID && m.ConfVer >= confVer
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
	if s.cfg.Observer != nil {
		s.cfg.Observer.PeerCreated(PeerCreated{RegionID: p.region.GetId(), PeerID: p.id})
	}
}

// writeInitialState writes the state of a new peer before it sends any response.
func (p *peer) writeInitialState(ready *Ready) bool {
	if !p.initialStatePending {
		return false
	}
	p.initialStatePending = false
	p.putRegionState(ready.Batch, raftserverpb.PeerState_PEER_STATE_UNINITIALIZED)
	p.putApplyState(ready.Batch)
	p.putRaftState(ready, nil)
	return true
}

// putRegionState writes the peer's RegionLocalState to the batch and to the overlay, so that a tombstone takes effect
// immediately.
func (p *peer) putRegionState(batch *engine.Batch, state raftserverpb.PeerState) {
	key, value := regionKey(p.region.GetId()), encode(&raftserverpb.RegionLocalState{
		State: state, Region: p.region, PeerId: p.id, CreatedBy: p.createdBy, RemovedIndex: p.removedBy.index, RemovedTerm: p.removedBy.term,
	})
	p.s.overlay.Put(key, value)
	batch.Put(key, value)
}

// destroy removes the peer from the store, and its state from the engine, and leaves a tombstone, all in one batch. If an
// entry removed the peer, its region no longer includes it.
func (p *peer) destroy(batch *engine.Batch, reason string) {
	s, regionID := p.s, p.region.GetId()
	s.remove(p)
	p.failPending(func(outcome errorpb.Outcome) *response { return regionNotFound(outcome, s.cfg.StoreID, regionID) })
	p.deleteState(batch, p.region)
	if p.removedAtEpoch != nil {
		region := proto.Clone(p.region).(*metapb.Region)
		region.RegionEpoch = p.removedAtEpoch
		region.Peers = slices.DeleteFunc(region.Peers, func(member *metapb.Peer) bool { return member.GetId() == p.id })
		p.region = region
	}
	if s.cfg.Bugs.Has(BugTombstoneForgotten) {
		p.deleteRange(batch, regionKey(regionID), regionKey(regionID+1))
	} else {
		p.putRegionState(batch, raftserverpb.PeerState_PEER_STATE_TOMBSTONE)
	}
	if s.cfg.Observer != nil {
		s.cfg.Observer.PeerDestroyed(regionID, p.id, reason)
	}
}

// deleteState deletes the peer's log, states, client sessions, staged pairs and, if it is initialized, the users' pairs.
func (p *peer) deleteState(batch *engine.Batch, region *metapb.Region) {
	regionID := region.GetId()
	p.deleteRange(batch, raftKey(regionID, 0), raftKey(regionID, 0xff))
	p.log.deleteTo(p.log.raftState.LastIndex, batch) // entries of this batch are not in the engine yet
	batch.Delete(p.raftStateKey)
	batch.Delete(p.applyStateKey)
	p.sessions.deleteAll(batch)
	from, to := stagedBounds(regionID)
	p.deleteRange(batch, from, to)
	if p.initialized {
		from, to := dataBounds(region.GetStartKey(), region.GetEndKey())
		p.deleteRange(batch, from, to)
	}
}

// Ranges with more keys or bytes than these are deleted as ranges, without reading them.
const deletedKeysMax, deletedBytesMax = 1 << 10, 1 << 20

// deleteRange deletes a range from the engine and the overlay. Deleting a small one key by key keeps later reads fast.
func (p *peer) deleteRange(batch *engine.Batch, from, to []byte) {
	var keys [][]byte
	sizeBytes := 0
	err := p.s.overlay.Ascend(from, to, func(key, value []byte) bool {
		keys = append(keys, key)
		sizeBytes += len(value)
		return len(keys) <= deletedKeysMax && sizeBytes <= deletedBytesMax
	})
	p.must(err)
	if len(keys) > deletedKeysMax || sizeBytes > deletedBytesMax {
		p.s.overlay.DeleteRange(from, to)
		batch.DeleteRange(from, to)
		return
	}
	for _, key := range keys {
		p.s.overlay.Delete(key)
		batch.Delete(key)
	}
}

// scheduleDestroy destroys the peer with the next Ready.
func (p *peer) scheduleDestroy(reason string) {
	if p.destroyReason == "" {
		p.destroyReason = reason
		p.afterStep()
	}
}

// tombstone returns the tombstone of a region's peer, or nil.
func (s *Store) tombstone(regionID uint64) (*raftserverpb.RegionLocalState, error) {
	stored, found, err := s.overlay.Get(regionKey(regionID))
	if err != nil || !found {
		return nil, err
	}
	state := &raftserverpb.RegionLocalState{}
	if err := proto.Unmarshal(stored, state); err != nil {
		return nil, fmt.Errorf("read the state of region %d: %w", regionID, err)
	}
	if state.GetState() != raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
		return nil, nil
	}
	return state, nil
}

// removalEntry identifies the conf change entry that removed a peer; zero if unknown.
type removalEntry struct{ index, term uint64 }
