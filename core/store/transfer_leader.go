package store

import (
	"fmt"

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
	switch progress, _ := p.raft.progress(to.GetId()); {
	case progress.State == tracker.StateSnapshot:
		return refused("S%d is still receiving a snapshot", to.GetStoreId())
	case p.activity.isInactive(to):
		return refused("the leader has not heard from S%d for an election timeout", to.GetStoreId())
	case p.confChanges.isPending():
		return confChangePending(p.region, p.region.GetJoint())
	}
	p.idle.wake()
	p.lease.expireForTransfer(p.term)
	p.observed.transferStarted(to)
	p.raft.TransferLeader(to.GetId())
	p.afterStep()
	return &response{
		Header: p.header(),
		Admin: &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_TransferLeader{
			TransferLeader: &raftcmdpb.TransferLeaderResponse{Peer: to}}},
	}
}
