package store

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A landmark is an applied entry that has split a region or changed its members. A peer can have
// such an entry without knowing that it is committed, and raft does not always get to tell it:
//
//   - A snapshot or a removal deletes the peer's log and keys. If the log has a split, they are also
//     one of the copies that the right region counts on.
//   - A peer that has missed a split refuses snapshots of the right region. A store with the right
//     region refuses those of that peer. Then neither region can commit.
//   - A peer that has missed a removal waits for the vote of a store that has left.
//
// So each peer stores its latest landmarks, and names them in snapshots, refusals and notices of a
// removal. The right region of a split begins with those of the left one. Nothing else depends on
// them, so stores of earlier versions may drop them.
type landmark = raftserverpb.Landmark

// landmarksMax is how many splits a peer can miss, and still be told of the first. Membership changes
// are counted apart, so that they displace no split.
const landmarksMax = 32

// landmarks returns those of a region's peer or tombstone, oldest first. They are rarely needed,
// and so are not kept in memory.
func (s *Store) landmarks(regionID uint64) []*landmark {
	state, err := s.regionState(regionID)
	if err != nil {
		panic(err.Error())
	}
	return state.GetLandmarks()
}

// putChangedRegion writes the region as the entry that is being applied has left it.
func (p *peer) putChangedRegion(before *metapb.Region, batch *engine.Batch) {
	added := &landmark{RegionId: before.GetId(), Index: p.applied.index, Term: p.applied.term}
	added.Split = p.region.GetRegionEpoch().GetVersion() != before.GetRegionEpoch().GetVersion()
	for _, member := range before.GetPeers() {
		if p.member(member.GetId()) == nil {
			added.RemovedPeerIds = append(added.RemovedPeerIds, member.GetId())
		}
	}
	p.putRegionState(batch, raftserverpb.PeerState_PEER_STATE_NORMAL, append(p.s.landmarks(before.GetId()), added))
}

// latestLandmarks returns those that are worth keeping.
func (s *Store) latestLandmarks(all []*landmark) []*landmark {
	if s.oldPeersKeepNoLandmarks() {
		return nil
	}
	var latest []*landmark
	counts := map[bool]int{}
	for _, l := range slices.Backward(all) {
		counts[l.GetSplit()]++
		if counts[l.GetSplit()] <= landmarksMax {
			latest = append(latest, l)
		}
	}
	slices.Reverse(latest)
	return latest
}

// toldOrOwnLandmarks returns those of a notice or a snapshot. If that has none, as from a store of 0.3, the peer keeps its own.
func (p *peer) toldOrOwnLandmarks(told []*landmark) []*landmark {
	if len(told) > 0 {
		return told
	}
	return p.s.landmarks(p.region.GetId())
}

// hasRemoved reports whether one of the region's latest changes has removed a peer.
func (p *peer) hasRemoved(peerID uint64) bool {
	return slices.ContainsFunc(p.s.landmarks(p.region.GetId()), func(l *landmark) bool {
		return l.GetRegionId() == p.region.GetId() && slices.Contains(l.GetRemovedPeerIds(), peerID)
	})
}

// tellLandmarks answers a member that has no leader, and has missed a change. This peer may be a
// learner, which no candidate asks for a vote.
func (p *peer) tellLandmarks(m Message) {
	if m.ConfVer < p.confVer() && p.member(m.FromPeer) != nil && !p.s.oldMembersTellNobody() {
		p.s.queueStoreMessage(p.newMessage(m.FromPeer), &raftserverpb.PeerRemoved{Landmarks: p.s.landmarks(p.region.GetId())})
	}
}

// commitLandmarks commits those that this store's logs have, and so all before them (log matching).
func (s *Store) commitLandmarks(m Message, landmarks []*landmark) {
	for _, l := range slices.Backward(s.latestLandmarks(landmarks)) {
		p := s.peers[l.GetRegionId()]
		if p == nil || !p.initialized() || l.GetIndex() <= p.commitIndex() {
			continue
		}
		if p.hasEntryInRaft(entryID{l.GetIndex(), l.GetTerm()}) && !p.oldLandmarkIsIgnored(m) {
			p.commitTo(l.GetIndex())
		}
	}
}

func (p *peer) commitTo(index uint64) {
	p.wake()
	if p.role == raft.StateCandidate || p.role == raft.StatePreCandidate {
		// Its voters may be about to change, so it gives up. Raft does that for any leader of its term.
		_ = p.commitAsFollowerOf(raft.None, index)
		return
	}
	*p.internals.committed = index
	p.afterStep()
}

// commitAsFollowerOf gives raft a heartbeat from a leader that it forgets at once.
func (p *peer) commitAsFollowerOf(leader, index uint64) error {
	err := p.rn.Step(&raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(leader), To: new(p.id), Term: new(p.term), Commit: new(index)})
	if err == nil {
		err = p.rn.ForgetLeader()
	}
	p.afterStep()
	return err
}

// appliesSplitsFirst precedes the deletion of the peer's log, and reports whether that has to wait.
func (p *peer) appliesSplitsFirst(m Message, version uint64, landmarks []*landmark) bool {
	if p.mayOweSplit(version, p.lastIndexInRaft()) {
		p.s.commitLandmarks(m, landmarks)
	}
	return p.mayOweSplit(version, p.commitIndex())
}

// mayOweSplit reports whether the log up to an index may have a split that the peer has not
// applied, given that the region has reached a version.
func (p *peer) mayOweSplit(version, index uint64) bool {
	hasMissedSplit := p.initialized() && p.region.GetRegionEpoch().GetVersion() < version
	return hasMissedSplit && p.applied.index < index && !p.s.oldSplitIsDiscarded()
}
