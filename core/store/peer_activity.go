package store

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// activity says from whom a peer has heard, and when. No vote, commit or read depends on it.
type activity struct {
	peers            []peerActivity // one for each peer, oldest first
	ticksSinceLeader int            // since the last message from the leader
	// asksAllAt is set once the peer has kept another region's snapshot out. It is on the clock of Config.Now.
	asksAllAt int64
}

func (a *activity) forget() { a.peers = a.peers[:0] }

// staleCheckElections is after how many election timeouts a peer asks whether it was removed.
const staleCheckElections = 3

// staysInTheWay follows each snapshot that the peer has kept out, and reports whether it is time to ask.
func (p *peer) staysInTheWay() bool {
	now, a := p.s.cfg.Now(), &p.activity
	switch {
	case a.asksAllAt == 0:
		a.asksAllAt = now + staleCheckElections*p.s.electionMicros()
	case now >= a.asksAllAt:
		a.asksAllAt = 0
		return true
	}
	return false
}

// tickActivity lets a peer without a leader ask from time to time whether it was removed: a learner never campaigns, and would not
// find out otherwise.
func (p *peer) tickActivity() {
	p.activity.ticksSinceLeader++
	if p.activity.ticksSinceLeader%(staleCheckElections*p.s.cfg.ElectionTicksMin) == 0 && p.mayBeRemoved() {
		p.askWhetherRemoved(p.s.knownStores(p)...)
	}
}

// peerActivity records when a peer was last heard from, and its store. Messages with a newer epoch may come from peers that
// are not yet known as members.
type peerActivity struct {
	peerID, storeID uint64
	at              int64 // on the clock of Config.Now
	// answeredAt is when it last responded to this leader, if hasAnswered, or its store did for it
	// during hibernation. Unlike at, it is never assumed.
	answeredAt  int64
	hasAnswered bool
}

// activePeersMax bounds the peerActivity records per region.
const activePeersMax = 64

// activityOf returns a peer's record, or nil.
func (p *peer) activityOf(peerID uint64) *peerActivity {
	for i := range p.activity.peers {
		if p.activity.peers[i].peerID == peerID {
			return &p.activity.peers[i]
		}
	}
	return nil
}

func (p *peer) recordActivity(peerID, storeID uint64) {
	if peerID == p.lead {
		p.activity.ticksSinceLeader = 0
	}
	now := p.s.cfg.Now()
	if a := p.activityOf(peerID); a != nil {
		a.storeID, a.at = storeID, now
		return
	}
	if len(p.activity.peers) == activePeersMax {
		p.activity.peers = append(p.activity.peers[:0], p.activity.peers[1:]...)
	}
	p.activity.peers = append(p.activity.peers, peerActivity{peerID: peerID, storeID: storeID, at: now})
}

// recordAnswer follows recordActivity. Any other message does not show that its sender hears the leader.
func (p *peer) recordAnswer(m Message) {
	isAnswer := m.Raft.GetType() == raftpb.MsgAppResp || m.Raft.GetType() == raftpb.MsgHeartbeatResp
	if isAnswer && m.Raft.GetTerm() == p.term {
		a := p.activityOf(m.FromPeer)
		a.answeredAt, a.hasAnswered = a.at, true
	}
}

// hasAnsweredSince reports whether a peer has responded to this leader at a time or later.
func (p *peer) hasAnsweredSince(peerID uint64, since int64) bool {
	a := p.activityOf(peerID)
	return a != nil && a.hasAnswered && a.answeredAt >= since
}

// resetActivity treats members that were never heard from as active now, so that their inactivity is counted from here.
func (p *peer) resetActivity() {
	for _, member := range p.region.GetPeers() {
		if p.activityOf(member.GetId()) == nil {
			p.activity.peers = append(p.activity.peers, peerActivity{peerID: member.GetId(), storeID: member.GetStoreId(), at: p.s.cfg.Now()})
		}
	}
}

// creditLiveStores treats members on live stores as active now. While the region hibernated, their stores' heartbeats stood in for
// theirs.
func (p *peer) creditLiveStores() {
	for i := range p.activity.peers {
		if a := &p.activity.peers[i]; p.s.hibernation.isStoreLive(a.storeID, p.s.cfg.ElectionTicksMin) {
			a.at = p.s.cfg.Now()
			a.answeredAt = max(a.answeredAt, p.s.hibernation.liveness(a.storeID).lastHeartbeatAt)
		}
	}
}

// lastKnownStore returns the store from which a peer last sent a message; 0 if it never did.
func (p *peer) lastKnownStore(peerID uint64) uint64 {
	if a := p.activityOf(peerID); a != nil {
		return a.storeID
	}
	return 0
}

// inactiveFor returns the time since the last message from a peer, in microseconds; 0 for this peer itself.
func (p *peer) inactiveFor(peerID uint64) int64 {
	if peerID == p.id {
		return 0
	}
	if a := p.activityOf(peerID); a != nil {
		return p.s.cfg.Now() - a.at
	}
	return 1 << 62
}

// electionMicros returns the shortest election timeout.
func (s *Store) electionMicros() int64 { return int64(s.cfg.ElectionTicksMin) * s.cfg.TickMicros }

// isInactive reports whether a leader has not heard from a peer for an election timeout. While the region hibernates, the
// heartbeats of the peer's store count instead.
func (p *peer) isInactive(member *metapb.Peer) bool {
	if p.inactiveFor(member.GetId()) <= p.s.electionMicros() {
		return false
	}
	return !p.idle.hibernating || !p.s.hibernation.isStoreLive(member.GetStoreId(), p.s.cfg.ElectionTicksMin)
}

// InactiveStores returns the stores whose peers a region's leader has not heard from for an election timeout. Other peers do not know them.
func (s *Store) InactiveStores(regionID uint64) (ids []uint64) {
	p := s.peers[regionID]
	if p == nil || p.role != raft.StateLeader {
		return nil
	}
	for _, down := range p.downPeers() {
		ids = append(ids, down.GetPeer().GetStoreId())
	}
	return ids
}

// downPeers returns the members that are inactive.
func (p *peer) downPeers() []*raftcmdpb.DownPeer {
	var down []*raftcmdpb.DownPeer
	for _, member := range p.region.GetPeers() {
		if p.isInactive(member) {
			down = append(down, &raftcmdpb.DownPeer{Peer: member, DownMicros: min(p.inactiveFor(member.GetId()), p.s.cfg.Now())})
		}
	}
	return down
}
