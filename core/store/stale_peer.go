package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// A removed peer may never receive the entry that removed it, and the last remaining member may never learn that the entry is
// committed. TiKV has a placement driver that knows which peers exist. Here the stores tell each other: CheckPeer asks, PeerGone
// says "you were removed", and PeerRemoved "this entry is committed". See docs/decisions/membership-changes.md.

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
	// A tombstone's members may be older than its epoch. A sender that has joined since then is missing from them, too.
	knowsLaterMembers := tombstone == nil || m.ConfVer < tombstone.GetMembersConfVer() || s.oldTombstoneKnowsAllMembers()
	switch {
	case region.Peer(r, m.FromPeer) == nil && knowsLaterMembers:
		s.sendPeerGone(r, from, m.FromPeer, m.FromStore, removalEntry{})
	case tombstone.GetRemovedIndex() > 0 || len(tombstone.GetLandmarks()) > 0:
		s.queueStoreMessage(newMessage(s, r, from, m.FromPeer, m.FromStore),
			&raftserverpb.PeerRemoved{Index: tombstone.GetRemovedIndex(), Term: tombstone.GetRemovedTerm(), Landmarks: s.oldTombstoneLandmarks(tombstone.GetLandmarks())})
	}
}

// LostReplicasIn02 reports whether version 0.2 or an earlier one has removed a replica from this store. They did not record why.
func (s *Store) LostReplicasIn02() bool { return s.lostReplicasIn02 }

// isTombstoneOf02 reports whether a tombstone has other members, but not their conf_ver.
func isTombstoneOf02(state *raftserverpb.RegionLocalState, storeID uint64) bool {
	return state.GetMembersConfVer() == 0 && slices.ContainsFunc(state.GetRegion().GetPeers(), func(p *metapb.Peer) bool { return p.GetStoreId() != storeID })
}

// yieldToNewerVoter lets a voter that this candidate does not know as one catch up with its term. The candidate sends that voter no
// requests, and raft ignores messages of an old term, so without PreVote their terms might never meet. It therefore restarts its timer,
// and tells a leader its term. A follower without a leader does the same, because a candidate that a quorum rejects
// becomes a follower until its next timeout.
func (p *peer) yieldToNewerVoter(m Message) {
	if m.Raft.GetTerm() > p.term || m.ConfVer <= p.confVer() || !canCreatePeer(m) {
		return
	}
	isCandidate := p.role == raft.StateCandidate
	if !isCandidate && (!p.waitsToCampaign() || p.s.oldOnlyCandidatesYield()) {
		return
	}
	if sender := p.member(m.FromPeer); sender != nil && isVoter(sender) || p.s.oldCandidateNeverYields() {
		return
	}
	// A follower waits only for a candidate that can get its vote. Otherwise it may be the one that has to win.
	if isCandidate || m.Raft.GetType() == raftpb.MsgVote && p.isUpToDate(m.Raft) {
		*p.internals.elapsed = 0
	}
	p.tellLeaderTerm(m)
}

// isUpToDate reports whether the log of a candidate is at least as up to date as this peer's.
func (p *peer) isUpToDate(request *raftpb.Message) bool {
	last := p.lastEntryInRaft()
	return request.GetLogTerm() > last.term || request.GetLogTerm() == last.term && request.GetIndex() >= last.index
}

func (p *peer) waitsToCampaign() bool {
	return p.role == raft.StateFollower && p.lead == raft.None && p.initialized() && !p.isLearner()
}

// answerOldLeaderAsLearner keeps a learner from ignoring its leader for good. A candidate that takes it for a voter can raise its term,
// and only a voter would pass that term on, with its own campaign.
func (p *peer) answerOldLeaderAsLearner(m Message) {
	if m.Raft.GetTerm() < p.term && p.isLearner() && !p.s.oldLearnerKeepsItsTerm() {
		p.tellLeaderTerm(m)
	}
}

// tellLeaderTerm answers a heartbeat of an older term, as raft itself does only with PreVote or CheckQuorum.
func (p *peer) tellLeaderTerm(m Message) {
	if m.Raft.GetType() == raftpb.MsgHeartbeat && m.Raft.GetTerm() < p.term && !p.s.cfg.PreVote && !p.s.cfg.CheckQuorum {
		reply := newMessage(p.s, p.region, p.id, m.FromPeer, m.FromStore)
		reply.Raft = &raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(p.id), To: new(m.FromPeer), Term: new(p.term)}
		p.s.queueStoreMessageAfterSync(reply, nil)
	}
}

// sendPeerGone notifies a peer of its own removal.
func (s *Store) sendPeerGone(region *metapb.Region, from, to, toStore uint64, by removalEntry) {
	gone := &raftserverpb.PeerGone{Index: by.index, Term: by.term, Landmarks: s.landmarks(region.GetId())}
	s.queueStoreMessage(newMessage(s, region, from, to, toStore), gone)
}

// makeWayForSuccessor handles a message for a later peer on this store. If the log may have a split, the peer asks for a notice of its
// removal instead, which has the landmarks.
func (p *peer) makeWayForSuccessor(m Message) {
	if p.mayOweSplit(m.Version, p.lastIndexInRaft()) {
		p.askWhetherRemoved(m.FromStore)
		return
	}
	p.scheduleDestroy(fmt.Sprintf("it was replaced by peer %d", m.ToPeer))
}

func (p *peer) askWhetherRemoved(stores ...uint64) {
	for _, storeID := range stores {
		p.s.queueStoreMessage(newMessage(p.s, p.region, p.id, 0, storeID), &raftserverpb.CheckPeer{})
	}
}

// stepPeerGone handles the notice that this peer was removed. All that is known about the region is an epoch at which this
// peer is no member, and the tombstone records it.
func (p *peer) stepPeerGone(m Message, gone *raftserverpb.PeerGone) error {
	if m.ConfVer <= p.confVer() {
		return fmt.Errorf("the removal notice has configuration version %d, but this peer already has version %d", m.ConfVer, p.confVer())
	}
	if p.appliesSplitsFirst(m, m.Version, gone.GetLandmarks()) {
		// The answer is another notice, by which time the peer has applied more.
		p.askWhetherRemoved(m.FromStore)
		return nil
	}
	p.life.recordLandmarks(gone.GetLandmarks())
	p.scheduleDestroy(fmt.Sprintf("S%d reported that it was removed from the region", m.FromStore))
	p.life.recordRemoval(removalEntry{gone.GetIndex(), gone.GetTerm()}, &metapb.RegionEpoch{ConfVer: m.ConfVer, Version: m.Version})
	return nil
}

// sendCommitHint tells a peer that has missed a membership change what is committed, where no leader
// could be elected to do so. A learner is never elected, but with the longest log it refuses its vote:
//
//   - This peer has become a learner, and the candidate still needs its vote.
//   - This peer is the candidate, and the other one does not know that it has become a voter.
func (p *peer) sendCommitHint(m Message) {
	if !p.initialized() || m.ConfVer >= p.confVer() {
		return
	}
	index := p.applied.index
	switch {
	case needsMembershipReply(m) && p.isLearner():
		index = min(index, m.Raft.GetIndex())
	case refusesVote(m.Raft) && p.lead == raft.None && !p.s.oldPromotionStaysUnknown():
	default:
		return
	}
	term, err := p.log.Term(index)
	if err != nil {
		return // compacted: the voter needs a snapshot
	}
	p.s.queueStoreMessage(newMessage(p.s, p.region, p.id, m.FromPeer, m.FromStore), &raftserverpb.PeerRemoved{Index: index, Term: term})
}

func refusesVote(m *raftpb.Message) bool {
	return m.GetReject() && (m.GetType() == raftpb.MsgVoteResp || m.GetType() == raftpb.MsgPreVoteResp)
}

// stepPeerRemoved handles the notice that an entry is committed: the one that removed the sender, or one that the
// sender has applied. If this log has the entry, everything before it is committed as well (log matching), whoever sent
// the notice. Stores of 0.3 name only that one entry, and no landmarks.
func (p *peer) stepPeerRemoved(m Message, removed *raftserverpb.PeerRemoved) error {
	defer p.s.commitLandmarks(m, removed.GetLandmarks())
	index := removed.GetIndex()
	canFollow := p.initialized() && p.role != raft.StateLeader && p.term > 0
	isNews := index > p.commitIndex() && m.ConfVer > p.confVer()
	if !canFollow || !isNews || !p.hasEntryInRaft(entryID{index, removed.GetTerm()}) {
		return nil
	}
	p.wake()
	p.oldKeepPromise(p)
	p.ready.ignoreLeader(m.FromPeer)
	return p.commitAsFollowerOf(m.FromPeer, index)
}

// mayBeRemoved reports whether a peer that hears no leader has reason to ask. Without CheckQuorum, so has a leader whose members are
// silent: it would never step down, and its keys would keep other regions from the store.
func (p *peer) mayBeRemoved() bool {
	if p.role != raft.StateLeader {
		return true
	}
	return !p.s.cfg.CheckQuorum && slices.ContainsFunc(p.region.GetPeers(), p.isInactive) && !p.s.oldLeaderNeverAsks()
}

// suspectStale wakes a peer whose keys keep a snapshot of another region out. It may have been removed while it hibernated, and would
// never ask. If that goes on, the peer asks the whole cluster: its region may have moved to stores that share nothing with this one,
// and the leader that it follows may have been removed, too.
func (p *peer) suspectStale() {
	if p.s.oldStalePeerBlocksForever() {
		return
	}
	p.wake()
	if !p.s.oldStalePeerAsksTooFew() && p.staysInTheWay() {
		p.askWhetherRemoved(p.s.allOtherStores(p)...)
	}
}

// allOtherStores adds to knownStores those that the driver knows.
func (s *Store) allOtherStores(p *peer) []uint64 {
	if s.cfg.Stores == nil {
		return s.knownStores(p)
	}
	return s.otherStores(append(s.knownStores(p), s.cfg.Stores()...))
}

// knownStores returns, in ascending order, the stores that have sent messages to the peer or hold members of any of this
// store's regions.
func (s *Store) knownStores(p *peer) []uint64 {
	known := []uint64{p.life.createdBy.GetStoreId()}
	for _, h := range p.activity.peers {
		known = append(known, h.storeID)
	}
	if s.memberStores == nil {
		for _, id := range s.regionIDs {
			// All that a peer without data knows is who has created it. That store may be the only one left that knows of a removal.
			if creator := s.peers[id].life.createdBy; creator != nil && !s.oldStalePeerBlocksForever() {
				s.memberStores = append(s.memberStores, creator.GetStoreId())
			}
			for _, member := range s.peers[id].region.GetPeers() {
				s.memberStores = append(s.memberStores, member.GetStoreId())
			}
		}
		slices.Sort(s.memberStores)
		s.memberStores = slices.Clone(slices.Compact(s.memberStores))
	}
	return s.otherStores(append(known, s.memberStores...))
}

// otherStores sorts a list of stores, and removes duplicates, 0 and this store from it.
func (s *Store) otherStores(ids []uint64) []uint64 {
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id uint64) bool { return id == 0 || id == s.cfg.StoreID })
}

// syncRemoval makes it durable that a change has removed members. Raft would let a crash take the commit index back. This peer could then
// need the vote of one that it has told to go, and whose tombstone does not know the entry.
func (p *peer) syncRemoval(before *metapb.Region, ready *Ready) {
	removes := slices.ContainsFunc(before.GetPeers(), func(old *metapb.Peer) bool { return p.member(old.GetId()) == nil })
	ready.MustSync = ready.MustSync || removes && !p.s.oldRemovalIsNotSynced()
}

// notifyRemovedPeers sends a message to the peers that a conf change removed, because they may never receive its entry.
func (p *peer) notifyRemovedPeers(before *metapb.Region, by removalEntry) {
	if p.role != raft.StateLeader {
		return
	}
	for _, old := range before.GetPeers() {
		if old.GetId() != p.id && p.member(old.GetId()) == nil {
			p.s.sendPeerGone(p.region, p.id, old.GetId(), old.GetStoreId(), by)
		}
	}
}
