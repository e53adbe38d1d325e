package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// activity says from whom a peer has heard, and when. No vote, commit or read depends on it.
type activity struct {
	p *peer
	// senders are in the order of their first messages. They need not be known as members yet: a message may have a newer epoch.
	senders []senderActivity
}

type senderActivity struct {
	peerID, storeID uint64
	at              int64 // on the clock of Config.Now
	// answeredAt is when it last responded to this leader, if hasAnswered, or its store did for it
	// during hibernation. Unlike at, it is never assumed.
	answeredAt  int64
	hasAnswered bool
}

// activePeersMax bounds the senders per region.
const activePeersMax = 64

// find returns a peer's record, or nil.
func (a *activity) find(peerID uint64) *senderActivity {
	for i := range a.senders {
		if a.senders[i].peerID == peerID {
			return &a.senders[i]
		}
	}
	return nil
}

// recordMessage takes a message of raft, or the first chunk of a snapshot.
func (a *activity) recordMessage(m Message) {
	if m.FromPeer == a.p.lead {
		a.p.stale.heardLeader()
	}
	sender := a.find(m.FromPeer)
	if sender == nil {
		if len(a.senders) == activePeersMax {
			a.senders = slices.Delete(a.senders, 0, 1)
		}
		a.senders = append(a.senders, senderActivity{peerID: m.FromPeer})
		sender = &a.senders[len(a.senders)-1]
	}
	sender.storeID, sender.at = m.FromStore, a.p.cfg.Now()
	// Any other message does not show that its sender hears the leader.
	isAnswer := m.Raft.GetType() == raftpb.MsgAppResp || m.Raft.GetType() == raftpb.MsgHeartbeatResp
	if isAnswer && m.Raft.GetTerm() == a.p.term {
		sender.answeredAt, sender.hasAnswered = sender.at, true
	}
}

// reset lets a new leader count the silence of all members from now.
func (a *activity) reset() {
	a.senders = a.senders[:0]
	a.addNewMembers()
}

// addNewMembers treats members that were never heard from as active now, so that their inactivity is counted from here.
func (a *activity) addNewMembers() {
	for _, member := range a.p.region.GetPeers() {
		if a.find(member.GetId()) == nil {
			a.senders = append(a.senders, senderActivity{peerID: member.GetId(), storeID: member.GetStoreId(), at: a.p.cfg.Now()})
		}
	}
}

// creditLiveStores treats members on live stores as active now. While the region hibernated, their stores' heartbeats stood in for
// theirs.
func (a *activity) creditLiveStores() {
	stores := &a.p.s.hibernation
	for i := range a.senders {
		if sender := &a.senders[i]; stores.isLive(sender.storeID) {
			sender.at = a.p.cfg.Now()
			sender.answeredAt = max(sender.answeredAt, stores.liveness(sender.storeID).lastHeartbeatAt)
		}
	}
}

// hasAnsweredSince reports whether a peer has responded to this leader at a time or later.
func (a *activity) hasAnsweredSince(peerID uint64, since int64) bool {
	sender := a.find(peerID)
	return sender != nil && sender.hasAnswered && sender.answeredAt >= since
}

// inactiveFor returns the time since the last message from a peer, in microseconds; 0 for this peer itself.
func (a *activity) inactiveFor(peerID uint64) int64 {
	if peerID == a.p.id {
		return 0
	}
	if sender := a.find(peerID); sender != nil {
		return a.p.cfg.Now() - sender.at
	}
	return 1 << 62
}

// isInactive reports whether a leader has not heard from a peer for an election timeout. While the region hibernates, the
// heartbeats of the peer's store count instead.
func (a *activity) isInactive(member *metapb.Peer) bool {
	if a.inactiveFor(member.GetId()) <= a.p.cfg.electionMicros() {
		return false
	}
	return !a.p.idle.isHibernating || !a.p.s.hibernation.isLive(member.GetStoreId())
}

// downPeers returns the members that are inactive.
func (a *activity) downPeers() []*raftcmdpb.DownPeer {
	var down []*raftcmdpb.DownPeer
	for _, member := range a.p.region.GetPeers() {
		if a.isInactive(member) {
			down = append(down, &raftcmdpb.DownPeer{Peer: member, DownMicros: min(a.inactiveFor(member.GetId()), a.p.cfg.Now())})
		}
	}
	return down
}

// storeOf returns the store of a member, or the one from which another peer last sent a message; 0 if it never did.
func (a *activity) storeOf(peerID uint64) uint64 {
	if member := a.p.member(peerID); member != nil {
		return member.GetStoreId()
	}
	if sender := a.find(peerID); sender != nil {
		return sender.storeID
	}
	return 0
}

// knownStores returns, in ascending order, the other stores that have sent messages to the peer or hold members of any of this
// store's regions.
func (a *activity) knownStores() []uint64 {
	known := []uint64{a.p.life.createdBy.GetStoreId()}
	for _, sender := range a.senders {
		known = append(known, sender.storeID)
	}
	return a.p.s.otherStores(append(known, a.p.s.peers.memberStores()...))
}

// allStores adds to knownStores those that the driver knows.
func (a *activity) allStores() []uint64 {
	if a.p.cfg.Stores == nil {
		return a.knownStores()
	}
	return a.p.s.otherStores(append(a.knownStores(), a.p.cfg.Stores()...))
}

// otherStores sorts a list of stores, and removes duplicates, 0 and this store from it.
func (s *Store) otherStores(ids []uint64) []uint64 {
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id uint64) bool { return id == 0 || id == s.cfg.StoreID })
}
