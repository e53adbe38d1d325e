package store

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// The functions named propose… pass a command on towards raft. Each returns nil if the command now waits, for its entry (callback.go)
// or as a read (read.go). Otherwise it returns the response, and the command has not reached the log.

// propose finds the peer for a command. If the command names no region, it is replaced by one that does.
func (s *Store) propose(cmd *command) *response {
	if err := CheckRequest(cmd.request, s.cfg.Limits); err != nil {
		return invalidRequest(err)
	}
	status := cmd.request.GetStatus().GetType()
	if status == raftcmdpb.StatusType_STATUS_TYPE_STORE_STATS {
		return s.storeStats()
	}
	var p *peer
	cmd.request, p = s.routeCommand(cmd.request)
	switch regionID := cmd.request.GetHeader().GetRegionId(); {
	case status == raftcmdpb.StatusType_STATUS_TYPE_PEER:
		return s.peerStatus(regionID, p)
	case p == nil:
		return regionNotFound(notApplied, s.cfg.StoreID, regionID)
	}
	return p.propose(*cmd)
}

// routeCommand finds the peer that a command is for. If the command names no region, its header is filled in with the
// region of its first key.
func (s *Store) routeCommand(req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandRequest, *peer) {
	if id := req.GetHeader().GetRegionId(); id != 0 {
		return req, s.peers[id]
	}
	p := s.peerForKey(raftcmdpb.RoutingKey(req))
	if p == nil {
		return req, nil
	}
	h := req.GetHeader()
	return &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{
			RegionId: p.region.GetId(), RegionEpoch: p.region.GetRegionEpoch(),
			Client: h.GetClient(), Sequence: h.GetSequence(), ReadMode: h.GetReadMode(),
		},
		Requests: req.GetRequests(), Compares: req.GetCompares(), Status: req.GetStatus(), Admin: req.GetAdmin(),
	}, p
}

// propose appends a command to the log, or starts a read that needs no entry.
func (p *peer) propose(cmd command) *response {
	req := cmd.request
	p.wake()
	switch {
	case req.GetStatus() != nil:
		return p.status(req)
	case !p.initialized():
		return p.notLeader(notApplied)
	case req.GetAdmin() != nil:
		return p.proposeAdmin(cmd)
	case !raftcmdpb.IsWrite(req) && req.GetHeader().GetReadMode() != logRead:
		return p.startRead(cmd)
	case p.role != raft.StateLeader:
		return p.notLeader(notApplied)
	}
	if resp := p.checkKeysInRegion(req); resp != nil {
		return resp
	}
	if resp := p.responseWithoutEntry(req); resp != nil {
		return resp
	}
	return p.proposeEntry(cmd)
}

// responseWithoutEntry returns a command's response if that is already certain, which is so only for a retry: what a client's
// session records is committed. Any other result depends on the entries that will be applied before the command's own.
func (p *peer) responseWithoutEntry(req *raftcmdpb.RaftCommandRequest) *response {
	if hasSession(req) {
		// The response to a retry may have to be read again.
		if resp := p.s.checkReadBudget(); resp != nil && p.sessions.hasApplied(req.GetHeader()) {
			return resp
		}
		if resp := p.checkDuplicate(req); resp != nil {
			return resp
		}
	}
	return p.bugCompareAtPropose(req)
}

// proposeEntry appends a command to the leader's log.
func (p *peer) proposeEntry(cmd command) *response {
	if resp := p.checkOverload(cmd); resp != nil {
		return resp
	}
	if p.joinsEarlierAttempt(cmd) {
		return nil
	}
	if resp := p.checkAdmitted(cmd.request); resp != nil {
		return resp
	}
	data := encode(cmd.request)
	if resp := p.checkEntrySize(data); resp != nil {
		return resp
	}
	return p.afterProposal(cmd, len(data), p.rn.Propose(data))
}

// checkEntrySize returns an error response for a command that no message could carry to the followers.
func (p *peer) checkEntrySize(data []byte) *response {
	if limit := p.s.cfg.Limits.EntryBytesMax; limit > 0 && len(data) > limit {
		return invalidRequest(fmt.Errorf("the encoded command has %d bytes; the limit is %d", len(data), limit))
	}
	return nil
}

// afterProposal lets a command wait for its entry, unless raft has dropped it with an error.
func (p *peer) afterProposal(cmd command, sizeBytes int, dropped error) *response {
	// A dropped proposal is no work. If it caused a Ready, the store's own compactions could be dropped in an endless loop.
	if dropped == nil || p.s.oldDroppedProposalIsWork() {
		p.afterStep()
	}
	switch {
	case dropped == nil:
		p.proposals.add(proposal{command: cmd, term: p.term, sizeBytes: sizeBytes})
		return nil
	case p.transferee() != 0:
		return leaderTransferring(p.member(p.transferee()))
	}
	return serverIsBusy(raftcmdpb.UncommittedBytesLimit, int(p.s.cfg.Limits.UncommittedBytesMax))
}

// checkOverload returns an error response if a queue has reached its limit.
func (p *peer) checkOverload(cmd command) *response {
	l := &p.s.cfg.Limits
	switch {
	case p.pendingCommands() >= l.ProposalsMax:
		return serverIsBusy(raftcmdpb.ProposalsLimit, l.ProposalsMax)
	case p.proposals.bytes >= l.ProposalBytesMax:
		return serverIsBusy(raftcmdpb.ProposalBytesLimit, l.ProposalBytesMax)
	case p.log.raftState.Commit > p.applied.index+uint64(l.ApplyBacklogMax):
		return serverIsBusy(raftcmdpb.ApplyBacklogLimit, l.ApplyBacklogMax)
	}
	return p.s.checkBacklog(cmd)
}

// checkAdmitted returns an error response if the driver refuses a command.
func (p *peer) checkAdmitted(req *raftcmdpb.RaftCommandRequest) *response {
	if p.s.cfg.Admit == nil {
		return nil
	}
	if e := p.s.cfg.Admit(p.region, req); e != nil {
		return &response{Header: &raftcmdpb.ResponseHeader{Error: e}}
	}
	return nil
}

// checkKeysInRegion returns an error response if a command was made for another version of the region or has keys outside it. It
// runs again when the command is applied or read: a split in between may have given its keys to another raft group.
func (p *peer) checkKeysInRegion(req *raftcmdpb.RaftCommandRequest) *response {
	if p.has(BugSkipEpochCheck) {
		return nil
	}
	// Data commands do not depend on the members, so conf_ver may differ (TiKV, check_epoch).
	if req.GetHeader().GetRegionEpoch().GetVersion() != p.region.GetRegionEpoch().GetVersion() {
		return staleEpoch(p.region, p.s.otherRegionsForKeys(req, p.region)...)
	}
	for key := range raftcmdpb.Keys(req) {
		if !region.Contains(p.region, key) {
			return keyNotInRegion(key, p.region, p.s.RegionForKey(key))
		}
	}
	return nil
}

// otherRegionsForKeys returns the regions except one that hold a command's keys, as far as this store knows.
func (s *Store) otherRegionsForKeys(req *raftcmdpb.RaftCommandRequest, except *metapb.Region) []*metapb.Region {
	var others []*metapb.Region
	for key := range raftcmdpb.Keys(req) {
		if region := s.RegionForKey(key); region != nil && region != except && !slices.Contains(others, region) {
			others = append(others, region)
		}
	}
	return others
}

// proposeAdmin checks an admin command at the leader, then proposes or executes it.
func (p *peer) proposeAdmin(cmd command) *response {
	if p.role != raft.StateLeader {
		return p.notLeader(notApplied)
	}
	if resp := p.checkEpoch(cmd.request); resp != nil {
		return resp
	}
	switch admin := cmd.request.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_ChangePeers:
		return p.proposeConfChange(p.newRequestedChange(cmd))
	case *raftcmdpb.AdminRequest_Split:
		return p.proposeSplit(cmd)
	case *raftcmdpb.AdminRequest_CompactLog:
		return p.proposeCompactLog(cmd)
	case *raftcmdpb.AdminRequest_TransferLeader:
		return p.transferLeader(admin.TransferLeader)
	}
	return invalidRequest(errors.New("the admin command is empty"))
}

// checkEpoch returns an error response if an admin command was made for another epoch of the region. A log compaction is
// valid in every epoch.
func (p *peer) checkEpoch(req *raftcmdpb.RaftCommandRequest) *response {
	if req.GetAdmin().GetCompactLog() == nil && !sameEpoch(req.GetHeader().GetRegionEpoch(), p.region.GetRegionEpoch()) {
		return staleEpoch(p.region)
	}
	return nil
}

func sameEpoch(epoch, now *metapb.RegionEpoch) bool {
	return epoch.GetVersion() == now.GetVersion() && epoch.GetConfVer() == now.GetConfVer()
}

// adminRequest returns a command that the store itself proposes.
func (p *peer) adminRequest(admin *raftcmdpb.AdminRequest) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: p.region.GetId(), RegionEpoch: p.region.GetRegionEpoch()}, Admin: admin,
	}
}

// cloneCommand returns a copy of a command that may be completed. It shares the header; see WaitingCallback.
func cloneCommand(req *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandRequest {
	clone := proto.Clone(req).(*raftcmdpb.RaftCommandRequest)
	clone.Header = req.GetHeader()
	return clone
}
