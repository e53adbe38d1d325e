package store

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// transferLeader starts a leadership transfer (Raft dissertation, 3.10), or returns an error response. Raft gives up a
// transfer after an election timeout.
func (p *peer) transferLeader(req *raftcmdpb.TransferLeaderRequest) *response {
	to := findMember(p.region, req.GetPeer())
	refused := func(format string, args ...any) *response {
		return transferRefused(req.GetPeer(), p.region, fmt.Sprintf(format, args...))
	}
	switch {
	case to == nil:
		return refused("%s is not a member of region %d", peerName(req.GetPeer()), p.region.GetId())
	case to.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER && to.GetRole() != metapb.PeerRole_PEER_ROLE_INCOMING_VOTER:
		return refused("S%d is not a voter in the latest configuration", to.GetStoreId())
	case to.GetId() == p.id:
		return refused("S%d is already the leader", to.GetStoreId())
	}
	var reason string
	p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == to.GetId() && pr.State == tracker.StateSnapshot {
			reason = fmt.Sprintf("S%d is still receiving a snapshot", to.GetStoreId())
		}
	})
	switch {
	case reason != "":
		return refused("%s", reason)
	case p.isInactive(to):
		return refused("the leader has not heard from S%d for an election timeout", to.GetStoreId())
	case p.pendingConfChange:
		return confChangePending(p.region, p.region.GetJoint())
	}
	p.wake()
	// The transferee's campaign may start late, and followers ignore the leader's lease for it. So this leader has no lease
	// for the rest of the term.
	if !p.s.cfg.Bugs.Has(BugLeaseKeptAtTransfer) {
		p.lease.expire()
		p.lease.transferredTerm = p.term
	}
	if p.s.cfg.Observer != nil {
		p.s.cfg.Observer.TransferStarted(p.region.GetId(), to)
	}
	p.rn.TransferLeader(to.GetId())
	p.afterStep()
	return &response{
		Header: &raftcmdpb.ResponseHeader{RegionId: p.region.GetId(), Term: p.term, Index: p.applied},
		Admin: &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_TransferLeader{
			TransferLeader: &raftcmdpb.TransferLeaderResponse{Peer: to}}},
	}
}
