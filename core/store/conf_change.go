package store

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A membership change is raft's ConfChangeV2 with the command as its context. What is applied derives only from the command
// and the region, so it is the same on every replica (Raft dissertation, chapter 4; TiKV, apply.rs exec_change_peer_v2).

// proposeConfChange checks and proposes a membership change. There is only one at a time, and none that puts the quorum at
// risk, unless forced.
func (p *peer) proposeConfChange(req *raftcmdpb.RaftCommandRequest, callback Callback) *response {
	change := req.GetAdmin().GetChangePeers()
	joint := p.region.GetJoint()
	switch {
	case p.s.cfg.Bugs.Has(BugTwoConfChanges) && !joint && !change.GetLeaveJoint():
	case p.pendingConfChange || joint && (!change.GetLeaveJoint() || p.log.confState.GetAutoLeave()):
		return confChangePending(p.region, joint)
	case !joint && change.GetLeaveJoint():
		return confChangeRefused(nil, p.region, "the configuration is not joint")
	case p.appliedTerm != p.term:
		// An earlier leader's conf change may be among the entries that are not applied yet.
		return confChangePending(p.region, false)
	}
	if p.readyOutstanding && !p.s.cfg.Bugs.Has(BugTwoConfChanges) {
		// Until Advance, raft does not know what has been applied, and would replace the conf change by an empty entry.
		p.pendingConfChange, p.deferredConfChange = true, &proposal{request: req, callback: callback}
		return nil
	}
	req, missing := p.allocatePeerIDs(req)
	if missing {
		return confChangeRefused(nil, p.region, "a new peer needs an id, and this store cannot allocate one")
	}
	raftChange, refusal := raftConfChange(p.region, req.GetAdmin().GetChangePeers())
	if refusal != nil {
		return refusal
	}
	if !change.GetForce() && !change.GetLeaveJoint() {
		if refusal := p.checkQuorumAtRisk(req.GetAdmin().GetChangePeers()); refusal != nil {
			return refusal
		}
	}
	raftChange.Context = encode(req)
	err := p.rn.ProposeConfChange(raftChange)
	p.afterStep()
	if err != nil {
		return p.proposalDropped()
	}
	p.pendingConfChange = true
	p.trackProposal(req, len(raftChange.Context), callback)
	return nil
}

// proposeDeferredConfChange proposes the conf change that arrived while a Ready was outstanding.
func (p *peer) proposeDeferredConfChange() {
	if p.deferredConfChange == nil {
		return
	}
	d := p.deferredConfChange
	p.pendingConfChange, p.deferredConfChange = false, nil
	if resp := p.proposeAdmin(d.request, d.callback); resp != nil {
		p.s.queueResponse(d.request, d.callback, resp)
	}
}

// allocatePeerIDs sets the ids of new peers that the command does not name.
func (p *peer) allocatePeerIDs(req *raftcmdpb.RaftCommandRequest) (filled *raftcmdpb.RaftCommandRequest, missing bool) {
	filled = req
	for i, c := range req.GetAdmin().GetChangePeers().GetChanges() {
		isNew := c.GetPeer().GetId() == 0 && c.GetPeer().GetStoreId() != 0 && findMember(p.region, c.GetPeer()) == nil &&
			c.GetType() != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE
		if !isNew {
			continue
		}
		if p.s.cfg.AllocateID == nil {
			return req, true
		}
		if filled == req {
			filled = cloneCommand(req)
		}
		filled.Admin.GetChangePeers().Changes[i].Peer.Id = p.s.cfg.AllocateID(PeerID)
	}
	return filled, false
}

// checkQuorumAtRisk refuses a change after which no quorum of the voters would be active. New voters have no data yet and
// do not count, unless the region has only one voter: it has no other way to grow.
func (p *peer) checkQuorumAtRisk(change *raftcmdpb.ChangePeersRequest) *response {
	removed, added := map[uint64]bool{}, 0
	var next []*metapb.Peer
	for _, c := range change.GetChanges() {
		member := findMember(p.region, c.GetPeer())
		switch {
		case c.GetType() != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER:
			removed[member.GetId()] = true
		case member != nil:
			next = append(next, member)
		default:
			added++
		}
	}
	before := 0
	for _, member := range p.region.GetPeers() {
		if isVoter(member) {
			before++
			if !removed[member.GetId()] {
				next = append(next, member)
			}
		}
	}
	total, active := len(next)+added, 0
	var inactive []*metapb.Peer
	for _, member := range next {
		if p.isInactive(member) {
			inactive = append(inactive, member)
		} else {
			active++
		}
	}
	if before == 1 {
		active += added
	}
	if active >= total/2+1 {
		return nil
	}
	return quorumAtRisk(p.region, total, active, inactive)
}

// applyConfChange applies a membership change. The leader may lose its leadership by it; the caller handles that after the
// response is queued.
func (p *peer) applyConfChange(e *raftpb.Entry, ready *Ready) (resp *response) {
	req, change, refusal := p.decodeConfChange(e)
	if refusal != nil {
		return refusal
	}
	before := p.region
	p.truncateFirstEntry(ready)
	var conf *raftpb.ConfState
	if p.s.cfg.Bugs.Has(BugWrongQuorum) {
		conf = p.applyConfChangeHalfQuorum(change)
	} else {
		conf = p.rn.ApplyConfChange(change)
	}
	p.log.confState = conf
	var added []*metapb.Peer
	for _, c := range req.GetAdmin().GetChangePeers().GetChanges() {
		added = append(added, c.GetPeer())
	}
	p.region = regionAfterConfChange(before, conf, added)
	resp = p.adminResponse(e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_ChangePeers{
		ChangePeers: &raftcmdpb.ChangePeersResponse{Region: p.region}}})
	if o := p.s.cfg.Observer; o != nil {
		o.RegionChanged(RegionChange{Region: p.region, Before: before, Index: e.GetIndex()})
	}
	if !p.s.cfg.Bugs.Has(BugStaleConfState) {
		p.applyStatePrefix = p.encodeApplyStatePrefix()
	}
	p.putRegionState(ready.Batch, raftserverpb.PeerState_PEER_STATE_NORMAL)
	p.resetActivity()
	p.s.cancelSnapshots(p, "the receiver was removed from the region", isToNonMember)
	p.notifyRemovedPeers(before, removalEntry{index: e.GetIndex(), term: e.GetTerm()})
	return resp
}

// decodeConfChange returns an entry's command and the resulting conf change for raft, or an error response.
func (p *peer) decodeConfChange(e *raftpb.Entry) (*raftcmdpb.RaftCommandRequest, *raftpb.ConfChangeV2, *response) {
	cc := &raftpb.ConfChangeV2{}
	if err := proto.Unmarshal(e.GetData(), cc); err != nil {
		return nil, nil, invalidRequest(fmt.Errorf("entry %d is not a valid membership change", e.GetIndex()))
	}
	if len(cc.GetContext()) == 0 {
		// Raft proposed it itself, to leave a joint configuration automatically.
		if len(cc.GetChanges()) > 0 || !p.region.GetJoint() {
			return nil, nil, invalidRequest(fmt.Errorf("entry %d leaves a joint configuration, but there is none", e.GetIndex()))
		}
		return nil, &raftpb.ConfChangeV2{}, nil
	}
	req, err := decodeCommand(cc.GetContext())
	if err != nil || req.GetAdmin().GetChangePeers() == nil {
		return nil, nil, invalidRequest(fmt.Errorf("entry %d is not a valid membership change", e.GetIndex()))
	}
	if resp := p.s.checkEpoch(req, p.region); resp != nil && !p.s.cfg.Bugs.Has(BugTwoConfChanges) {
		return nil, nil, resp
	}
	change := req.GetAdmin().GetChangePeers()
	if p.region.GetJoint() != change.GetLeaveJoint() {
		return nil, nil, confChangePending(p.region, p.region.GetJoint())
	}
	raftChange, refusal := raftConfChange(p.region, change)
	return req, raftChange, refusal
}
