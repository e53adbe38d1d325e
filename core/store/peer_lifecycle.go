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
	case tombstone != nil && !isForSuccessor(m, tombstone):
		s.replyForTombstone(tombstone, m)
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
	p := newPeer(s, region, m.ToPeer, peerCreated, &metapb.Peer{Id: m.FromPeer, StoreId: m.FromStore})
	return p, p.start(newLog(s.overlay, regionID, s.cfg.Bugs), &raftserverpb.RaftApplyState{})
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

// isNewerPeer reports whether a message is for a later peer than the one that this store has or had: its sender knows the
// membership change that removed the old peer, and still addresses another. Comparing ids would not do: a later peer may
// have a smaller one.
func isNewerPeer(m Message, peerID, confVer uint64) bool {
	return m.ToPeer != peerID && m.ConfVer >= confVer
}

// isForSuccessor is isNewerPeer for a tombstone. The tombstone's epoch alone would be too strict. Suppose that a peer is removed at
// conf_ver 5, its successor is added at 6, and the old peer is told of its removal at 8. A leader that has reached only 6 must be able
// to create the successor. A CheckPeer names no peer, and creates none.
func isForSuccessor(m Message, tombstone *raftserverpb.RegionLocalState) bool {
	confVer := tombstone.GetRegion().GetRegionEpoch().GetConfVer()
	if last := tombstone.GetLastMemberConfVer(); last > 0 && m.ToPeer != 0 {
		confVer = last + 1
	}
	return isNewerPeer(m, tombstone.GetPeerId(), confVer)
}

func (s *Store) checkRoomForPeer() error {
	if count := len(s.peers.regionIDs); count >= s.cfg.Limits.RegionsMax {
		return fmt.Errorf("S%d already has %d peers, which is the limit", s.cfg.StoreID, count)
	}
	return nil
}

// registerPeer adds a peer that maybeCreatePeer has created to the store. It does nothing for any other.
func (s *Store) registerPeer(p *peer) {
	if s.peers.get(p.region.GetId()) == nil {
		s.addPeer(p)
		p.markDirty()
		p.observed.created(0)
	}
}

func (s *Store) addPeer(p *peer) {
	s.peers.add(p)
	s.hibernation.markAwake(p)
}

// removePeer takes a peer out of the store. The caller is responsible for the peer's state in the engine.
func (s *Store) removePeer(p *peer) {
	p.life.moveTo(peerDestroyed)
	s.peers.remove(p)
	s.hibernation.remove(p)
	s.senders.cancel(p, "the sender was removed from the store", anySnapshot)
	p.receiver.forget()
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

// deletePairs deletes the users' pairs in a region's range.
func (s *Store) deletePairs(batch *engine.Batch, r *metapb.Region) {
	from, to := regionBounds(r)
	s.deleteRange(batch, from, to)
}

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

// lifeCycle is a peer's state, with what is known about how it came and why it goes. It writes the peer's RegionLocalState.
type lifeCycle struct {
	p     *peer
	state peerState
	// createdBy sent the message that created the peer. It is nil once the peer is initialized.
	createdBy *metapb.Peer

	// The other fields are zero until the peer is removed, and for as far as they are unknown.
	removalReason string
	removedBy     entryID             // the membership change
	removedAt     *metapb.RegionEpoch // of the notice; the peer is no member at this epoch
	toldHistory   adminHistory        // of the notice
}

func (l *lifeCycle) moveTo(next peerState) {
	if next < l.state {
		panic(fmt.Sprintf("store: a peer goes back from state %d to %d", l.state, next))
	}
	l.state = next
}

// writeInitialState writes the state of a new peer before it sends any response. Its votes are stored like any other.
func (l *lifeCycle) writeInitialState(ready *Ready) bool {
	if l.state != peerCreated {
		return false
	}
	l.moveTo(peerUninitialized)
	l.put(ready.Batch, &raftserverpb.RegionLocalState{State: raftserverpb.PeerState_PEER_STATE_UNINITIALIZED})
	l.p.putApplyState(ready.Batch)
	l.p.log.putRaftState(ready, nil)
	return true
}

// initialize gives the peer the region of a snapshot.
func (l *lifeCycle) initialize(r *metapb.Region) {
	p := l.p
	p.s.peers.removeRange(p)
	l.moveTo(peerNormal)
	p.region, l.createdBy = r, nil
	p.s.peers.addRange(p)
}

// putRegion writes the region of an initialized peer.
func (l *lifeCycle) putRegion(batch *engine.Batch, history adminHistory) {
	l.put(batch, &raftserverpb.RegionLocalState{State: raftserverpb.PeerState_PEER_STATE_NORMAL, AdminHistory: history.latest()})
}

// putChangedRegion writes the region as the split or membership change that is being applied has left it.
func (l *lifeCycle) putChangedRegion(before *metapb.Region, batch *engine.Batch) {
	p := l.p
	l.putRegion(batch, p.s.adminHistory(before.GetId()).with(entryID{p.applied.index, p.applied.term}, before, p.region))
}

// put completes a state with the peer's region and id, and writes it.
func (l *lifeCycle) put(batch *engine.Batch, state *raftserverpb.RegionLocalState) {
	p := l.p
	state.Region, state.PeerId, state.CreatedBy = p.region, p.id, l.createdBy
	p.s.put(batch, regionKey(p.region.GetId()), encode(state))
}

// isRequestToFormerMember reports whether a message must be dropped, because raft has made it before its receiver was removed. It would
// carry the new epoch, so the receiver's store would take that peer for the successor of the one that it has now; see isNewerPeer.
func (l *lifeCycle) isRequestToFormerMember(m Message) bool {
	return canCreatePeer(m) && l.p.member(m.ToPeer) == nil
}

// scheduleDestroy destroys the peer with the next Ready, since there is no batch before that. The first reason counts.
func (l *lifeCycle) scheduleDestroy(reason string) {
	switch l.state {
	case peerCreated, peerUninitialized:
		l.moveTo(peerRemovedUninitialized)
	case peerNormal:
		l.moveTo(peerRemoved)
	default:
		return
	}
	l.removalReason = reason
	l.p.markDirty()
}

// recordRemoval keeps for the tombstone what is known about the peer's removal.
func (l *lifeCycle) recordRemoval(by entryID, at *metapb.RegionEpoch, told adminHistory) {
	l.removedBy, l.removedAt, l.toldHistory = by, at, told
}

// destroyIfRemoved does what scheduleDestroy has put off, and reports whether there was anything to do.
func (l *lifeCycle) destroyIfRemoved(batch *engine.Batch) bool {
	isRemoved := l.state == peerRemoved || l.state == peerRemovedUninitialized
	if isRemoved {
		l.destroy(batch, l.removalReason)
	}
	return isRemoved
}

// destroy removes the peer from the store, and its state from the engine, and leaves a tombstone, all in one batch.
func (l *lifeCycle) destroy(batch *engine.Batch, reason string) { l.destroyKeeping(nil, batch, reason) }

// destroyKeeping is destroy, but leaves the users' pairs in some ranges. These are in ascending order, and within the region.
func (l *lifeCycle) destroyKeeping(kept []*metapb.Region, batch *engine.Batch, reason string) {
	p, s := l.p, l.p.s
	tombstone := l.newTombstone()
	l.deleteState(batch)
	if p.initialized() {
		from, to := regionBounds(p.region)
		for _, r := range kept {
			keptFrom, keptTo := regionBounds(r)
			s.deleteRange(batch, from, keptFrom)
			from = keptTo
		}
		s.deleteRange(batch, from, to)
	}
	s.removePeer(p)
	p.failPending(func(outcome errorpb.Outcome) *response {
		return regionNotFound(outcome, s.cfg.StoreID, p.region.GetId())
	})
	// The tombstone's region does not include the peer. If the peer has applied its removal, that is so already.
	if l.removedAt != nil {
		p.region = proto.CloneOf(p.region)
		p.region.RegionEpoch = l.removedAt
		p.region.Peers = slices.DeleteFunc(p.region.Peers, func(member *metapb.Peer) bool { return member.GetId() == p.id })
	}
	l.leaveTombstone(batch, tombstone)
	p.observed.destroyed(reason)
}

// newTombstone returns what the peer knows about its removal, for the replies in stale_peer.go and for isForSuccessor.
func (l *lifeCycle) newTombstone() *raftserverpb.RegionLocalState {
	p := l.p
	tombstone := &raftserverpb.RegionLocalState{
		State: raftserverpb.PeerState_PEER_STATE_TOMBSTONE, RemovedIndex: l.removedBy.index, RemovedTerm: l.removedBy.term,
		AdminHistory: l.toldHistory.or(p.s.adminHistory(p.region.GetId())).latest(),
	}
	if p.initialized() {
		tombstone.MembersConfVer = p.confVer()
	}
	if p.member(p.id) != nil {
		tombstone.LastMemberConfVer = p.confVer()
	}
	return tombstone
}

// leaveTombstone records that the peer has existed. Otherwise a late message would create it again, with an empty log and no
// record of its votes.
func (l *lifeCycle) leaveTombstone(batch *engine.Batch, tombstone *raftserverpb.RegionLocalState) {
	if !l.p.bugTombstoneForgotten(batch) {
		l.put(batch, tombstone)
	}
}

// deleteState deletes the peer's log, states, client sessions and staged pairs.
func (l *lifeCycle) deleteState(batch *engine.Batch) {
	p, regionID := l.p, l.p.region.GetId()
	p.data.flush(batch)
	p.s.deleteRange(batch, raftKey(regionID, 0), raftKey(regionID, 0xff))
	// This batch may have written more of these, which deleteRange does not see.
	p.log.deleteTo(p.log.raftState.LastIndex, batch)
	batch.Delete(p.log.stateKey)
	batch.Delete(p.applied.key)
	p.sessions.deleteAll(batch)
	p.receiver.deleteStaged(batch)
}

// withdrawAcknowledgements follows the entry that has removed the peer. Suppose that this is entry 7, and that entry 8 has arrived in
// the same Ready. The peer will never store entry 8, so it must not acknowledge it: a leader that has not applied entry 7 would count it.
func (l *lifeCycle) withdrawAcknowledgements(ready *Ready) {
	p := l.p
	ready.MessagesAfterSync = slices.DeleteFunc(ready.MessagesAfterSync, func(m Message) bool {
		return m.RegionID == p.region.GetId() && m.Raft.GetType() == raftpb.MsgAppResp && m.Raft.GetIndex() > p.applied.index
	})
}
