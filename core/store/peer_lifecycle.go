package store

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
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

// stepStoreMessage handles the messages for a peer that are not raft's.
func (s *Store) stepStoreMessage(p *peer, m Message) error {
	switch extra := m.Extra.(type) {
	case *raftserverpb.PeerGone:
		return p.stepPeerGone(m, extra)
	case *raftserverpb.PeerRemoved:
		return p.stepPeerRemoved(m, extra)
	case *raftserverpb.CheckPeer:
		if p.initialized {
			s.replyToStalePeer(p.region, p.id, nil, m)
		}
		return nil
	case *raftserverpb.SnapshotChunk:
		return s.stepSnapshotChunk(p, m, extra)
	case *raftserverpb.SnapshotAck:
		return p.stepSnapshotAck(m, extra)
	case *raftserverpb.Hibernate:
		return p.stepHibernate(m, extra)
	}
	return errors.New("this store does not know the message's type")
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

// The following messages resolve cases in which a removed peer, or the only remaining member, has not received the entry of
// the removal. See docs/decisions/membership-changes.md.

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

// needsMembershipReply reports whether a message may come from a peer that missed a membership change: it requests a vote,
// or checks whether it is still a member.
func needsMembershipReply(m Message) bool {
	if m.Raft != nil {
		return m.Raft.GetType() == raftpb.MsgVote || m.Raft.GetType() == raftpb.MsgPreVote
	}
	_, checks := m.Extra.(*raftserverpb.CheckPeer)
	return checks
}

// replyToStalePeer replies to a sender with an older epoch. A sender that was removed is notified. A remaining member
// learns from this store's tombstone that the entry which removed this store's peer is committed.
func (s *Store) replyToStalePeer(r *metapb.Region, from uint64, tombstone *raftserverpb.RegionLocalState, m Message) {
	if !needsMembershipReply(m) || m.FromPeer == 0 || m.FromStore == 0 || m.ConfVer >= r.GetRegionEpoch().GetConfVer() {
		return
	}
	switch {
	case region.Peer(r, m.FromPeer) == nil:
		s.sendPeerGone(r, from, m.FromPeer, m.FromStore, removalEntry{})
	case tombstone.GetRemovedIndex() > 0:
		s.queueStoreMessage(newMessage(s, r, from, m.FromPeer, m.FromStore),
			&raftserverpb.PeerRemoved{Index: tombstone.GetRemovedIndex(), Term: tombstone.GetRemovedTerm()})
	}
}

// removalEntry identifies the conf change entry that removed a peer; zero if unknown.
type removalEntry struct{ index, term uint64 }

// sendPeerGone notifies a peer of its own removal.
func (s *Store) sendPeerGone(region *metapb.Region, from, to, toStore uint64, by removalEntry) {
	s.queueStoreMessage(newMessage(s, region, from, to, toStore), &raftserverpb.PeerGone{Index: by.index, Term: by.term})
}

// stepPeerGone handles the notice that this peer was removed. All that is known about the region is an epoch at which this
// peer is no member, and the tombstone records it.
func (p *peer) stepPeerGone(m Message, gone *raftserverpb.PeerGone) error {
	if m.ConfVer <= p.confVer() {
		return fmt.Errorf("the removal notice has configuration version %d, but this peer already has version %d", m.ConfVer, p.confVer())
	}
	p.scheduleDestroy(fmt.Sprintf("S%d reported that it was removed from the region", m.FromStore))
	p.removedBy = removalEntry{index: gone.GetIndex(), term: gone.GetTerm()}
	p.removedAtEpoch = &metapb.RegionEpoch{ConfVer: m.ConfVer, Version: m.Version}
	return nil
}

// sendCommitHint sends a voter that requests a vote the commit index it is missing, if this peer became a learner and the
// voter does not know that yet. A learner is not elected; but if it was the leader, its log may be the longest, so it does
// not grant its vote either, and the voter could never commit the change.
func (p *peer) sendCommitHint(m Message) {
	if !needsMembershipReply(m) || !p.initialized || !p.isLearner() || m.ConfVer >= p.confVer() {
		return
	}
	index := min(m.Raft.GetIndex(), p.applied)
	term, err := p.log.Term(index)
	if err != nil {
		return // compacted: the voter needs a snapshot
	}
	p.s.queueStoreMessage(newMessage(p.s, p.region, p.id, m.FromPeer, m.FromStore), &raftserverpb.PeerRemoved{Index: index, Term: term})
}

// stepPeerRemoved handles the notice that an entry is committed: the one that removed the sender, or one known to the
// sender as a learner. If this log has the entry, everything before it is committed as well (log matching), whoever sent
// the notice. Raft accepts it as a heartbeat from a leader that it forgets at once.
func (p *peer) stepPeerRemoved(m Message, removed *raftserverpb.PeerRemoved) error {
	index := removed.GetIndex()
	term, err := p.log.Term(index)
	if !p.initialized || p.state == raft.StateLeader || err != nil || term != removed.GetTerm() || index > p.lastIndexInRaft() ||
		index <= p.rn.BasicStatus().GetCommit() || m.ConfVer <= p.confVer() || p.term == 0 {
		return nil
	}
	p.wake()
	p.transientLeader = m.FromPeer
	err = p.rn.Step(&raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(m.FromPeer), To: new(p.id), Term: new(p.term), Commit: new(index)})
	if err == nil {
		err = p.rn.ForgetLeader()
	}
	p.afterStep()
	return err
}

// checkStalePeer asks all known stores whether this peer is still a member of its region.
func (p *peer) checkStalePeer() {
	for _, store := range p.s.knownStores(p) {
		p.s.queueStoreMessage(newMessage(p.s, p.region, p.id, 0, store), &raftserverpb.CheckPeer{})
	}
}

// knownStores returns, in ascending order, the stores that have sent messages to the peer or hold members of any of this
// store's regions.
func (s *Store) knownStores(p *peer) []uint64 {
	known := []uint64{p.createdBy.GetStoreId()}
	for _, h := range p.activity {
		known = append(known, h.storeID)
	}
	if s.memberStores == nil {
		for _, id := range s.regionIDs {
			for _, member := range s.peers[id].region.GetPeers() {
				s.memberStores = append(s.memberStores, member.GetStoreId())
			}
		}
		slices.Sort(s.memberStores)
		s.memberStores = slices.Clone(slices.Compact(s.memberStores))
	}
	known = append(known, s.memberStores...)
	slices.Sort(known)
	known = slices.Compact(known)
	return slices.DeleteFunc(known, func(id uint64) bool { return id == 0 || id == s.cfg.StoreID })
}
