package node

import (
	"slices"

	"go.etcd.io/raft/v3/tracker"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
	"raftplay/server/internal/live/health"
)

// handover is the state of a store that should not lead, and keeps running. It belongs to the loop.
type handover struct {
	// nextAt is when the store next looks for successors, on the node's clock. It is 0 while the store is fit to lead.
	nextAt int64
	logged bool
}

// handoverPatienceMicros lets a cause pass, or reach the other stores if they have it too, before leaders move.
const handoverPatienceMicros = 1_000_000

// handOverIfUnfit transfers each region that the store should not lead to a voter that can. If there is none, it keeps the region.
func (l *loop) handOverIfUnfit(now int64) {
	h := &l.handover
	reason := health.WhyNoLeaders(l.n.cfg.Store.StoreID, l.n.ownFacts())
	switch {
	case reason == "" || l.stopping != nil:
		*h = handover{}
		return
	case h.nextAt == 0:
		h.nextAt = now + handoverPatienceMicros
	}
	if now < h.nextAt {
		return
	}
	// Raft aborts a transfer after an election timeout. The region refuses writes until then, so it gets as long again to work.
	h.nextAt = now + max(2*int64(l.n.cfg.Store.ElectionTicksMin)*l.tickMicros(), handoverPatienceMicros)
	for id := range l.leadership.led {
		r := l.store.Region(id)
		trouble := l.monitor.troubled[id]
		target := l.successor(r, func(storeID uint64) bool {
			works := l.isReachable(storeID) && !slices.Contains(trouble.Down, storeID) && !slices.Contains(trouble.Receiving, storeID)
			return works && l.isFitToLead(r, storeID)
		})
		if target == nil {
			continue
		}
		if !h.logged {
			h.logged = true
			l.n.log.Warn("the store hands over the regions that it leads", "reason", reason)
		}
		l.transfer(r, target, reason, func() {})
	}
}

// isFitToLead reports whether, as far as its facts are known, another store should lead a region and could be elected.
func (l *loop) isFitToLead(r *metapb.Region, storeID uint64) bool {
	facts := l.n.facts.Load().of(storeID)
	reaches := func(other uint64) bool { return other == storeID || health.Reaches(facts, other) }
	return health.WhyNoLeaders(storeID, facts) == "" && region.HasQuorum(r, reaches)
}

// successor returns the voter on another eligible store that has most of the region's log, or nil.
func (l *loop) successor(r *metapb.Region, isEligible func(storeID uint64) bool) (target *metapb.Peer) {
	var best store.PeerProgress
	l.store.VisitProgress(r.GetId(), func(p store.PeerProgress) {
		peer := region.Peer(r, p.PeerID)
		id := peer.GetStoreId()
		if id == l.n.cfg.Store.StoreID || !slices.Contains(region.Voters(r)[0], id) || !isEligible(id) || p.State == tracker.StateSnapshot {
			return
		}
		if target == nil || p.RecentActive && !best.RecentActive || p.RecentActive == best.RecentActive && p.Match > best.Match {
			best, target = p, peer
		}
	})
	return target
}

// transfer starts the transfer of a region's leadership, for a reason that the journal gets. refused is called if another change of the region is
// in progress, or if it has a new leader already.
func (l *loop) transfer(r *metapb.Region, target *metapb.Peer, reason string, refused func()) {
	l.journal.transferReason = reason
	defer func() { l.journal.transferReason = "" }()
	req := &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: r.GetId(), RegionEpoch: r.GetRegionEpoch()},
		Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
			TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: target}}},
	}
	l.store.Propose(req, func(response *raftcmdpb.RaftCommandResponse) {
		if err := response.GetHeader().GetError(); err != nil {
			refused()
			l.n.log.Debug("a leader transfer was refused and will be retried",
				"region", r.GetId(), "to", target.GetStoreId(), "reason", err.GetMessage())
		}
	})
	l.leadership.markChanged(r.GetId())
	l.runAgain = true
}
