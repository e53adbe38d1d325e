package store

import (
	"errors"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// propose appends a command to the log or starts a read. It returns a response if neither was possible or necessary.
func (p *peer) propose(req *raftcmdpb.RaftCommandRequest, callback Callback) *response {
	p.wake()
	switch {
	case req.GetStatus() != nil:
		return p.status(req)
	case !p.initialized:
		return p.notLeader(notApplied)
	case req.GetAdmin() != nil:
		return p.proposeAdmin(req, callback)
	}
	mode := req.GetHeader().GetReadMode()
	reads := !raftcmdpb.IsWrite(req)
	if reads && mode == raftcmdpb.ReadMode_READ_MODE_STALE {
		return p.serveRead(req, mode)
	}
	leaseKept := p.s.cfg.Bugs.Has(BugLeaseKeptAtTransfer) && reads && mode == raftcmdpb.ReadMode_READ_MODE_LEASE && p.lease.valid(p.s.cfg.Now())
	if p.state != raft.StateLeader && !leaseKept {
		return p.notLeader(notApplied)
	}
	if resp := p.s.checkKeysInRegion(req, p.region); resp != nil {
		return resp
	}
	if reads && mode != raftcmdpb.ReadMode_READ_MODE_LOG {
		return p.startRead(req, mode, callback)
	}
	if client := req.GetHeader().GetClient(); client != 0 && !reads {
		// A response that was recorded is committed: no second entry is needed.
		if resp := p.sessions.checkDuplicate(client, req.GetHeader().GetSequence()); resp != nil {
			return resp
		}
	}
	if p.s.cfg.Bugs.Has(BugCompareAtPropose) {
		if failed := p.failedCompare(p.s.overlay, req.GetCompares()); failed != nil {
			return &response{Header: &raftcmdpb.ResponseHeader{RegionId: p.region.GetId(), Term: p.term}, CompareFailed: failed}
		}
	}
	return p.proposeCommand(req, callback)
}

// checkOverload returns an error response if a queue has reached its limit.
func (p *peer) checkOverload() *response {
	l := &p.s.cfg.Limits
	switch {
	case len(p.proposals)+len(p.pendingReads)+len(p.queuedReads) >= l.ProposalsMax:
		return serverIsBusy("ProposalsMax", l.ProposalsMax)
	case p.proposalBytes >= l.ProposalBytesMax:
		return serverIsBusy("ProposalBytesMax", l.ProposalBytesMax)
	case p.log.raftState.Commit > p.applied+uint64(l.ApplyBacklogMax):
		return serverIsBusy("ApplyBacklogMax", l.ApplyBacklogMax)
	}
	return nil
}

func (p *peer) proposeCommand(req *raftcmdpb.RaftCommandRequest, callback Callback) *response {
	if resp := p.checkOverload(); resp != nil {
		return resp
	}
	data := encode(req)
	err := p.rn.Propose(data)
	p.afterStep()
	if err != nil {
		return p.proposalDropped()
	}
	p.trackProposal(req, len(data), callback)
	return nil
}

// checkKeysInRegion returns an error response if a command was made for another version of the region or has keys outside
// it.
func (s *Store) checkKeysInRegion(req *raftcmdpb.RaftCommandRequest, holder *metapb.Region) *response {
	epoch, now := req.GetHeader().GetRegionEpoch(), holder.GetRegionEpoch()
	if s.cfg.Bugs.Has(BugSkipEpochCheck) {
		return nil
	}
	// Data commands do not depend on the members, so conf_ver may differ (TiKV, check_epoch).
	if epoch.GetVersion() != now.GetVersion() {
		return staleEpoch(holder, s.otherRegionsForKeys(req, holder)...)
	}
	for key := range raftcmdpb.Keys(req) {
		if !region.Contains(holder, key) {
			return keyNotInRegion(key, holder, s.RegionForKey(key))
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

// proposeAdmin checks an admin command at the leader, then proposes or executes it. It returns a response if there is
// nothing to wait for.
func (p *peer) proposeAdmin(req *raftcmdpb.RaftCommandRequest, callback Callback) *response {
	if p.state != raft.StateLeader {
		return p.notLeader(notApplied)
	}
	if resp := p.s.checkEpoch(req, p.region); resp != nil {
		return resp
	}
	switch admin := req.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_ChangePeers:
		return p.proposeConfChange(req, callback)
	case *raftcmdpb.AdminRequest_Split:
		return p.proposeSplit(req, callback)
	case *raftcmdpb.AdminRequest_CompactLog:
		return p.proposeCompactLog(req, admin.CompactLog, callback)
	case *raftcmdpb.AdminRequest_TransferLeader:
		return p.transferLeader(admin.TransferLeader)
	}
	return invalidRequest(errors.New("the admin command is empty"))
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

// adminResponse returns the response to an applied admin command.
func (p *peer) adminResponse(e *raftpb.Entry, done *raftcmdpb.AdminResponse) *response {
	return &response{
		Header: &raftcmdpb.ResponseHeader{
			RegionId: p.region.GetId(), Term: e.GetTerm(), Index: e.GetIndex(), ReadMode: raftcmdpb.ReadMode_READ_MODE_LOG},
		Admin: done,
	}
}

// checkEpoch returns an error response if an admin command was made for another epoch of the region. A log compaction is
// valid in every epoch.
func (s *Store) checkEpoch(req *raftcmdpb.RaftCommandRequest, region *metapb.Region) *response {
	if req.GetAdmin().GetCompactLog() != nil {
		return nil
	}
	epoch, now := req.GetHeader().GetRegionEpoch(), region.GetRegionEpoch()
	if epoch.GetVersion() != now.GetVersion() || epoch.GetConfVer() != now.GetConfVer() {
		return staleEpoch(region)
	}
	return nil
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

// proposalDropped returns the error response for a proposal that raft did not accept.
func (p *peer) proposalDropped() *response {
	if to := p.rn.BasicStatus().LeadTransferee; to != 0 {
		return leaderTransferring(p.member(to))
	}
	return serverIsBusy("UncommittedBytesMax", int(p.s.cfg.Limits.UncommittedBytesMax))
}
