package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// staleCheck lets a peer find out that it was removed from its region. It may never get the entry that removed it, because the leader
// stops replicating to it as soon as that entry is applied. It would then keep its keys, and keep other regions from its store.
//
// TiKV has a placement driver that knows which peers exist. Here the stores tell each other: CheckPeer asks, and PeerGone says "you
// were removed". A vote request counts as the question, too. See docs/decisions/membership-changes.md.
type staleCheck struct {
	p *peer
	// ticksSinceLeader counts from the last message of the leader.
	ticksSinceLeader int
	// asksAllAt is set once the peer has kept another region's snapshot out. It is on the clock of Config.Now.
	asksAllAt int64
}

// staleCheckElections is after how many election timeouts a peer asks whether it was removed.
const staleCheckElections = 3

// Asking.

func (c *staleCheck) heardLeader() { c.ticksSinceLeader = 0 }

// tick lets a peer without a leader ask from time to time: a learner never campaigns, and would not find out otherwise.
func (c *staleCheck) tick() {
	c.ticksSinceLeader++
	if c.ticksSinceLeader%(staleCheckElections*c.p.cfg.ElectionTicksMin) == 0 && c.mayBeRemoved() {
		c.ask(c.p.activity.knownStores()...)
	}
}

// mayBeRemoved reports whether a peer that hears no leader has reason to ask. Without CheckQuorum, so has a leader whose members are
// silent: it would never step down.
func (c *staleCheck) mayBeRemoved() bool {
	p := c.p
	if !p.isLeader() {
		return true
	}
	return !p.cfg.CheckQuorum && slices.ContainsFunc(p.region.GetPeers(), p.activity.isInactive)
}

// keptSnapshotOut wakes a peer whose keys keep a snapshot of another region out. It may have been removed while it hibernated, and would
// never ask. If that goes on, the peer asks the whole cluster: its region may have moved to stores that share nothing with this one,
// and the leader that it follows may have been removed, too.
func (c *staleCheck) keptSnapshotOut() {
	p := c.p
	p.idle.wake()
	switch now := p.cfg.Now(); {
	case c.asksAllAt == 0:
		c.asksAllAt = now + staleCheckElections*p.cfg.electionMicros()
	case now >= c.asksAllAt:
		c.asksAllAt = 0
		c.ask(p.activity.allStores()...)
	}
}

func (c *staleCheck) ask(stores ...uint64) {
	for _, storeID := range stores {
		c.p.s.loop.send(c.p.messageTo(0, storeID), &raftserverpb.CheckPeer{})
	}
}

// Answering.

// stepCheckPeer answers the question of another peer of the region.
func (c *staleCheck) stepCheckPeer(m Message) {
	p := c.p
	if p.member(m.FromPeer) == nil {
		if p.initialized() {
			c.replyToNonMember(m)
		}
		return
	}
	// The sender is a member, but has no leader.
	p.repair.tellAdminHistory(m)
	if p.isLeader() {
		// A learner that has missed the last commit hears nothing more from a hibernating leader, and cannot wake it with a campaign.
		p.idle.wake()
	}
}

// asksWithOlderEpoch reports whether a message requests a vote or checks a membership, and its sender has missed a membership change.
func asksWithOlderEpoch(m Message, r *metapb.Region) bool {
	_, asks := m.Extra.(*raftserverpb.CheckPeer)
	if m.Raft != nil {
		asks = m.Raft.GetType() == raftpb.MsgVote || m.Raft.GetType() == raftpb.MsgPreVote
	}
	return asks && m.FromPeer != 0 && m.FromStore != 0 && m.ConfVer < r.GetRegionEpoch().GetConfVer()
}

// replyToNonMember tells a sender that it was removed, unless it may have joined in an epoch that this peer does not know yet.
func (c *staleCheck) replyToNonMember(m Message) {
	if p := c.p; asksWithOlderEpoch(m, p.region) {
		p.s.sendPeerGone(p.replyTo(m), entryID{})
	}
}

// replyForTombstone answers for a peer that has been destroyed. A sender that was removed, too, is told so. A remaining member
// is told which entries are committed, since it may be waiting for the destroyed peer's vote; see election_repair.go.
func (s *Store) replyForTombstone(tombstone *raftserverpb.RegionLocalState, m Message) {
	r := tombstone.GetRegion()
	if !asksWithOlderEpoch(m, r) {
		return
	}
	reply := s.newMessage(r, tombstone.GetPeerId(), m.FromPeer, m.FromStore)
	// A tombstone has the epoch of a notice, but the members that its peer knew last. A sender that has joined in between is missing, too.
	knowsLaterMembers := m.ConfVer < tombstone.GetMembersConfVer()
	switch {
	case region.Peer(r, m.FromPeer) == nil && knowsLaterMembers:
		s.sendPeerGone(reply, entryID{})
	case tombstone.GetRemovedIndex() > 0 || len(tombstone.GetAdminHistory()) > 0:
		hint := &commitHint{Index: tombstone.GetRemovedIndex(), Term: tombstone.GetRemovedTerm()}
		hint.AdminHistory = tombstone.GetAdminHistory()
		s.loop.send(reply, hint)
	}
}

// notifyRemoved lets the leader tell the peers that an entry has removed, without being asked.
func (c *staleCheck) notifyRemoved(removed []*metapb.Peer, by entryID) {
	p := c.p
	for _, member := range removed {
		if p.isLeader() && member.GetId() != p.id {
			p.s.sendPeerGone(p.messageTo(member.GetId(), member.GetStoreId()), by)
		}
	}
}

// sendPeerGone notifies a peer of its own removal. The entry is zero if it is unknown.
func (s *Store) sendPeerGone(m Message, by entryID) {
	s.loop.send(m, &raftserverpb.PeerGone{Index: by.index, Term: by.term, AdminHistory: s.adminHistory(m.RegionID)})
}

// Leaving.

// stepPeerGone handles the notice that this peer was removed. All that is known about the region is an epoch at which this
// peer is no member, and the tombstone records it.
func (c *staleCheck) stepPeerGone(m Message, gone *raftserverpb.PeerGone) error {
	p := c.p
	if m.ConfVer <= p.confVer() {
		return fmt.Errorf("the removal notice has configuration version %d, but this peer already has version %d", m.ConfVer, p.confVer())
	}
	if p.mustApplySplitsFirst(m.Version, gone.GetAdminHistory()) {
		// The answer is another notice, by which time the peer has applied more.
		c.ask(m.FromStore)
		return nil
	}
	p.life.scheduleDestroy(fmt.Sprintf("S%d reported that it was removed from the region", m.FromStore))
	epoch := &metapb.RegionEpoch{ConfVer: m.ConfVer, Version: m.Version}
	p.life.recordRemoval(entryID{gone.GetIndex(), gone.GetTerm()}, epoch, gone.GetAdminHistory())
	return nil
}

// makeWayForSuccessor handles a message for a later peer on this store, which shows that this one was removed. If its log may have a
// split, the peer asks for a notice instead, which has the region's adminHistory.
func (c *staleCheck) makeWayForSuccessor(m Message) {
	p := c.p
	if p.mayHaveUnappliedSplit(m.Version, p.raft.lastIndex()) {
		c.ask(m.FromStore)
		return
	}
	p.life.scheduleDestroy(fmt.Sprintf("it was replaced by peer %d", m.ToPeer))
}
