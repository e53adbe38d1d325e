package node

import (
	"sync"

	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/store"
)

// LogPosition is a peer's term and the last index of its log. Once it is durable, it never goes back: only the leader of a later term
// can shorten a log.
type LogPosition struct{ RegionID, PeerID, Term, Index uint64 }

// Before reports whether both are positions of one peer, and p is the earlier one.
func (p LogPosition) Before(q LogPosition) bool {
	return p.RegionID == q.RegionID && p.PeerID == q.PeerID && (p.Term < q.Term || p.Term == q.Term && p.Index < q.Index)
}

const (
	// startPositionsMax is of how many regions a store tells others the position at its start.
	startPositionsMax = 1_024
	// acknowledgedMax is how many positions are kept of each other store. One is enough to recognize an old copy of its folder. It is
	// prime, because region ids grow in steps of 1000.
	acknowledgedMax = 7
)

// positions has where the logs of this store ended when it started, and recent positions that other stores have made durable.
type positions struct {
	atStart []LogPosition

	mu           sync.Mutex
	acknowledged map[uint64]*[acknowledgedMax]LogPosition // by store
}

func (p *positions) init(s *store.Store) {
	p.acknowledged = map[uint64]*[acknowledgedMax]LogPosition{}
	for _, id := range s.RegionIDs() {
		if peer, _ := s.PeerStatus(id); !peer.Uninitialized && len(p.atStart) < startPositionsMax {
			p.atStart = append(p.atStart, LogPosition{id, peer.PeerID, peer.Term, peer.LastIndex})
		}
	}
}

// observePosition records what a message proves about its sender's disk. A leader sends entries before it has synced them, but not their
// commit index, which is part of a later Ready.
func (n *Node) observePosition(m *store.Message) {
	switch r := m.Raft; {
	case r.GetType() == raftpb.MsgAppResp && !r.GetReject():
		n.AddAcknowledged(m.FromStore, LogPosition{m.RegionID, m.FromPeer, r.GetTerm(), r.GetIndex()})
	case r.GetType() == raftpb.MsgApp:
		n.AddAcknowledged(m.FromStore, LogPosition{m.RegionID, m.FromPeer, r.GetTerm(), r.GetCommit()})
	}
}

// StartPositions returns where the logs of this store ended when it started. Read only.
func (n *Node) StartPositions() []LogPosition { return n.positions.atStart }

// AddAcknowledged records a position that another store has made durable.
func (n *Node) AddAcknowledged(storeID uint64, position LogPosition) {
	p := &n.positions
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.acknowledged[storeID] == nil {
		p.acknowledged[storeID] = new([acknowledgedMax]LogPosition)
	}
	if slot := &p.acknowledged[storeID][position.RegionID%acknowledgedMax]; !position.Before(*slot) {
		*slot = position
	}
}

// Acknowledged returns some recent positions that other stores have made durable, by store.
func (n *Node) Acknowledged() map[uint64][]LogPosition {
	n.positions.mu.Lock()
	defer n.positions.mu.Unlock()
	all := map[uint64][]LogPosition{}
	for id, slots := range n.positions.acknowledged {
		for _, position := range slots {
			if position.RegionID != 0 {
				all[id] = append(all[id], position)
			}
		}
	}
	return all
}
