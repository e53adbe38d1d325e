package store

import (
	"bytes"
	"errors"
	"fmt"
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

// trackProposal records a command that raft has accepted and whose callback is due when it is applied.
func (p *peer) trackProposal(req *raftcmdpb.RaftCommandRequest, bytes int, callback Callback) {
	p.proposals = append(p.proposals, proposal{term: p.term, sizeBytes: bytes, request: req, callback: callback})
	p.proposalBytes += bytes
}

// CheckRequest checks a command's form, independently of any state. The error is one sentence.
func CheckRequest(req *raftcmdpb.RaftCommandRequest, l Limits) error {
	header := req.GetHeader()
	switch {
	case header == nil:
		return errors.New("the command has no header")
	case header.GetClient() == 0 && header.GetSequence() != 0:
		return errors.New("a sequence number needs a client id")
	case header.GetClient() != 0 && header.GetSequence() == 0:
		return errors.New("a client's sequence numbers start at 1")
	case req.GetAdmin() != nil:
		return checkAdmin(req, l)
	case req.GetStatus() != nil:
		return checkStatus(req)
	case len(req.GetRequests()) == 0:
		return errors.New("the command is empty")
	case len(req.GetRequests()) > l.RequestsMax:
		return fmt.Errorf("the command has %d requests; the limit is %d", len(req.GetRequests()), l.RequestsMax)
	case len(req.GetCompares()) > l.RequestsMax:
		return fmt.Errorf("the command has %d compares; the limit is %d", len(req.GetCompares()), l.RequestsMax)
	}
	for _, c := range req.GetCompares() {
		if c.GetExpect() == nil {
			return errors.New("a compare must expect either a value or that the key is absent")
		}
		if _, absent := c.GetExpect().(*raftcmdpb.Compare_Absent); absent && !c.GetAbsent() {
			return errors.New("a compare's field absent must not be false")
		}
		if err := checkPair(c.GetKey(), c.GetValue(), l); err != nil {
			return err
		}
	}
	for _, r := range req.GetRequests() {
		if err := checkOne(r, l); err != nil {
			return err
		}
	}
	if n := pairsRead(req); raftcmdpb.IsWrite(req) && n > l.PairsReadByWriteMax {
		return fmt.Errorf("a command that writes can read at most %d pairs, not %d: use a separate command to read", l.PairsReadByWriteMax, n)
	}
	return checkReadMode(req)
}

// pairsRead returns the most pairs that a command's response can hold.
func pairsRead(req *raftcmdpb.RaftCommandRequest) int {
	n := 0
	for _, r := range req.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *raftcmdpb.Request_Get, *raftcmdpb.Request_Seek:
			n++
		case *raftcmdpb.Request_Scan:
			n += int(r.Scan.GetLimit())
		}
	}
	return n
}

func checkStatus(req *raftcmdpb.RaftCommandRequest) error {
	if len(req.GetRequests()) > 0 || len(req.GetCompares()) > 0 {
		return errors.New("a status command must not contain anything else")
	}
	switch t := req.GetStatus().GetType(); t {
	case raftcmdpb.StatusType_STATUS_TYPE_REGION_LEADER, raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL,
		raftcmdpb.StatusType_STATUS_TYPE_STORE_STATS, raftcmdpb.StatusType_STATUS_TYPE_PEER:
		return nil
	default:
		return fmt.Errorf("unknown status type %d", t)
	}
}

func checkOne(r *raftcmdpb.Request, l Limits) error {
	switch r := r.GetRequest().(type) {
	case *raftcmdpb.Request_Get:
		return checkPair(r.Get.GetKey(), nil, l)
	case *raftcmdpb.Request_Seek:
		return checkKeyLength(r.Seek.GetKey(), l)
	case *raftcmdpb.Request_Scan:
		scan := r.Scan
		if scan.GetLimit() < 1 || int(scan.GetLimit()) > l.ScanPairsMax {
			return fmt.Errorf("a scan's limit must be from 1 to %d, not %d", l.ScanPairsMax, scan.GetLimit())
		}
		if len(scan.GetEndKey()) > 0 && bytes.Compare(scan.GetStartKey(), scan.GetEndKey()) >= 0 {
			return errors.New("a scan's start must be before its end")
		}
		return errors.Join(checkKeyLength(scan.GetStartKey(), l), checkKeyLength(scan.GetEndKey(), l))
	case *raftcmdpb.Request_Put:
		return checkPair(r.Put.GetKey(), r.Put.GetValue(), l)
	case *raftcmdpb.Request_Delete:
		return checkPair(r.Delete.GetKey(), nil, l)
	default:
		return errors.New("the command contains an empty request")
	}
}

func checkPair(key, value []byte, l Limits) error {
	if len(key) == 0 {
		return errors.New("the key is empty")
	}
	if len(value) > l.ValueBytesMax {
		return fmt.Errorf("the value has %d bytes; the limit is %d", len(value), l.ValueBytesMax)
	}
	return checkKeyLength(key, l)
}

func checkKeyLength(key []byte, l Limits) error {
	if len(key) > l.KeyBytesMax {
		return fmt.Errorf("the key has %d bytes; the limit is %d", len(key), l.KeyBytesMax)
	}
	return nil
}

func checkReadMode(req *raftcmdpb.RaftCommandRequest) error {
	if mode := req.GetHeader().GetReadMode(); mode < 0 || mode > raftcmdpb.ReadMode_READ_MODE_STALE {
		return fmt.Errorf("unknown read mode %d", mode)
	}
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

// checkAdmin checks an admin command's form.
func checkAdmin(req *raftcmdpb.RaftCommandRequest, l Limits) error {
	if len(req.GetRequests()) > 0 || len(req.GetCompares()) > 0 || req.GetStatus() != nil {
		return errors.New("an admin command must not contain anything else")
	}
	switch admin := req.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_ChangePeers:
		return checkChangePeers(admin.ChangePeers)
	case *raftcmdpb.AdminRequest_Split:
		if len(admin.Split.GetSplitKey()) == 0 {
			return errors.New("the split has no split key")
		}
		if len(admin.Split.GetNewPeerIds()) > changesMax {
			return fmt.Errorf("the split has ids for %d peers; the limit is %d", len(admin.Split.GetNewPeerIds()), changesMax)
		}
		return checkKeyLength(admin.Split.GetSplitKey(), l)
	case *raftcmdpb.AdminRequest_CompactLog:
		return nil
	case *raftcmdpb.AdminRequest_TransferLeader:
		return checkPeerNamed(admin.TransferLeader.GetPeer())
	}
	return errors.New("the admin command is empty")
}

// changesMax bounds the membership changes in one command.
const changesMax = 64

func checkChangePeers(change *raftcmdpb.ChangePeersRequest) error {
	switch n := len(change.GetChanges()); {
	case change.GetLeaveJoint() && n > 0:
		return errors.New("a command that leaves a joint configuration must not contain membership changes")
	case !change.GetLeaveJoint() && n == 0:
		return errors.New("the command contains no membership change")
	case n > changesMax:
		return fmt.Errorf("the command has %d membership changes; the limit is %d", n, changesMax)
	}
	for _, c := range change.GetChanges() {
		if err := checkPeerNamed(c.GetPeer()); err != nil {
			return err
		}
		if t := c.GetType(); t < raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER || t > raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE {
			return errors.New("a membership change must add a voter, add a learner or remove a peer")
		}
	}
	return nil
}

func checkPeerNamed(p *metapb.Peer) error {
	if p.GetId() == 0 && p.GetStoreId() == 0 {
		return errors.New("a peer must be identified by its store or its id")
	}
	return nil
}
