package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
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

// truncateFirstEntry removes the first entry when the membership changes for the first time. A new member starts with an
// empty log; now it needs a snapshot, which includes the state that the first members were bootstrapped with.
func (p *peer) truncateFirstEntry(ready *Ready) {
	if p.log.truncatedIndex == 0 {
		p.truncateLogTo(1, ready.Batch)
	}
}

// removeFirstEntry does the same for a peer that has lost its data. It reports whether there was anything to do.
func (p *peer) removeFirstEntry(ready *Ready) bool {
	if !p.firstEntryObsolete || p.applied == 0 {
		return false
	}
	p.firstEntryObsolete = false
	if p.log.truncatedIndex > 0 {
		return false
	}
	p.truncateFirstEntry(ready)
	p.putApplyState(ready.Batch)
	return true
}

// notifyRemovedPeers sends a message to the peers that a conf change removed, because they may never receive its entry.
func (p *peer) notifyRemovedPeers(before *metapb.Region, by removalEntry) {
	if p.state != raft.StateLeader {
		return
	}
	for _, old := range before.GetPeers() {
		if old.GetId() != p.id && p.member(old.GetId()) == nil {
			p.s.sendPeerGone(p.region, p.id, old.GetId(), old.GetStoreId(), by)
		}
	}
}

// raftConfChange translates a command into raft's ConfChangeV2, or returns an error response if it does not fit the region.
func raftConfChange(r *metapb.Region, req *raftcmdpb.ChangePeersRequest) (*raftpb.ConfChangeV2, *response) {
	if req.GetLeaveJoint() {
		return &raftpb.ConfChangeV2{}, nil
	}
	change := &raftpb.ConfChangeV2{}
	switch req.GetTransition() {
	case raftcmdpb.ConfTransition_CONF_TRANSITION_IMPLICIT:
		change.Transition = raftpb.ConfChangeTransitionJointImplicit.Enum()
	case raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT:
		change.Transition = raftpb.ConfChangeTransitionJointExplicit.Enum()
	}
	voters := 0
	for _, member := range r.GetPeers() {
		if isVoter(member) {
			voters++
		}
	}
	var stores []uint64 // changed so far
	for _, c := range req.GetChanges() {
		single, peer, reason := raftConfChangeSingle(r, c)
		if reason != "" {
			return nil, confChangeRefused(peer, r, reason)
		}
		if slices.Contains(stores, peer.GetStoreId()) {
			return nil, confChangeRefused(peer, r, fmt.Sprintf("the command changes the peer on S%d twice", peer.GetStoreId()))
		}
		stores = append(stores, peer.GetStoreId())
		change.Changes = append(change.Changes, single)
		switch member := region.PeerOn(r, peer.GetStoreId()); {
		case single.GetType() == raftpb.ConfChangeAddNode:
			voters++
		case member != nil && isVoter(member):
			voters--
		}
	}
	if voters < 1 {
		return nil, confChangeRefused(nil, r, "the region would have no voters left")
	}
	return change, nil
}

func isVoter(member *metapb.Peer) bool { return member.GetRole() != metapb.PeerRole_PEER_ROLE_LEARNER }

// isValidPeerID reports whether an id may be a peer's: raft reserves some.
func isValidPeerID(id uint64) bool { return id != raft.None && id < raft.LocalApplyThread }

// raftConfChangeSingle translates one change, and returns the peer that it concerns. The string is the reason if the change
// does not fit the region.
func raftConfChangeSingle(r *metapb.Region, c *raftcmdpb.PeerChange) (*raftpb.ConfChangeSingle, *metapb.Peer, string) {
	named := c.GetPeer()
	member := findMember(r, named)
	single := func(t raftpb.ConfChangeType, id uint64) *raftpb.ConfChangeSingle {
		return &raftpb.ConfChangeSingle{Type: t.Enum(), NodeId: new(id)}
	}
	peer := named
	if member != nil {
		peer = member
	}
	switch c.GetType() {
	case raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE:
		if member == nil {
			return nil, peer, fmt.Sprintf("%s is not a member of region %d", peerName(named), r.GetId())
		}
		return single(raftpb.ConfChangeRemoveNode, member.GetId()), peer, ""
	case raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER:
		learner := c.GetType() == raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
		t, role := raftpb.ConfChangeAddNode, "voter"
		if learner {
			t, role = raftpb.ConfChangeAddLearnerNode, "learner"
		}
		switch {
		case member != nil && isVoter(member) != learner:
			return nil, peer, fmt.Sprintf("S%d already has a %s of region %d", member.GetStoreId(), role, r.GetId())
		case member != nil:
			return single(t, member.GetId()), peer, ""
		case !isValidPeerID(named.GetId()) || named.GetStoreId() == 0:
			return nil, peer, "a new peer needs a store and an id that raft does not reserve"
		case region.Peer(r, named.GetId()) != nil:
			return nil, peer, fmt.Sprintf("peer %d is on another store", named.GetId())
		case region.PeerOn(r, named.GetStoreId()) != nil:
			return nil, peer, fmt.Sprintf("S%d already has a peer of region %d, with another id", named.GetStoreId(), r.GetId())
		}
		return single(t, named.GetId()), peer, ""
	}
	return nil, peer, "a membership change must add a voter, add a learner or remove a peer"
}

// findMember returns the member that a command refers to by id or by store, or nil.
func findMember(region *metapb.Region, named *metapb.Peer) *metapb.Peer {
	for _, member := range region.GetPeers() {
		byID := named.GetId() != 0 && member.GetId() == named.GetId() &&
			(named.GetStoreId() == 0 || named.GetStoreId() == member.GetStoreId())
		if byID || named.GetId() == 0 && member.GetStoreId() == named.GetStoreId() {
			return member
		}
	}
	return nil
}

func peerName(p *metapb.Peer) string {
	if p.GetStoreId() != 0 {
		return fmt.Sprintf("S%d", p.GetStoreId())
	}
	return fmt.Sprintf("peer %d", p.GetId())
}

// regionAfterConfChange returns the region with the members of a configuration and their roles. New members are in added.
func regionAfterConfChange(region *metapb.Region, conf *raftpb.ConfState, added []*metapb.Peer) *metapb.Region {
	next := proto.Clone(region).(*metapb.Region)
	next.RegionEpoch.ConfVer++
	next.Joint = len(conf.GetVotersOutgoing()) > 0
	next.Peers = nil
	known := slices.Concat(region.GetPeers(), added)
	for i, peer := range known {
		if slices.ContainsFunc(known[:i], func(p *metapb.Peer) bool { return p.GetId() == peer.GetId() }) {
			continue
		}
		if role := peerRole(conf, peer.GetId()); role != metapb.PeerRole_PEER_ROLE_UNSPECIFIED {
			next.Peers = append(next.Peers, &metapb.Peer{Id: peer.GetId(), StoreId: peer.GetStoreId(), Role: role})
		}
	}
	return next
}

func peerRole(conf *raftpb.ConfState, id uint64) metapb.PeerRole {
	joint := len(conf.GetVotersOutgoing()) > 0
	outgoing := slices.Contains(conf.GetVotersOutgoing(), id)
	switch {
	case slices.Contains(conf.GetVoters(), id):
		if joint && !outgoing {
			return metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
		}
		return metapb.PeerRole_PEER_ROLE_VOTER
	case slices.Contains(conf.GetLearnersNext(), id):
		return metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER
	case outgoing:
		return metapb.PeerRole_PEER_ROLE_LEAVING_VOTER
	case slices.Contains(conf.GetLearners(), id):
		return metapb.PeerRole_PEER_ROLE_LEARNER
	}
	return metapb.PeerRole_PEER_ROLE_UNSPECIFIED
}

// isValidRegion checks a region received from outside: it has an id, an epoch and a range, each member has an id, a store
// and a role, and at least one member is a voter.
func isValidRegion(region *metapb.Region) bool {
	if region.GetId() == 0 || region.GetRegionEpoch() == nil ||
		len(region.GetEndKey()) > 0 && string(region.GetStartKey()) >= string(region.GetEndKey()) {
		return false
	}
	voters := 0
	for i, member := range region.GetPeers() {
		if member.GetId() == 0 || member.GetStoreId() == 0 || member.GetRole() == metapb.PeerRole_PEER_ROLE_UNSPECIFIED ||
			member.GetRole() > metapb.PeerRole_PEER_ROLE_LEAVING_VOTER {
			return false
		}
		if r := member.GetRole(); r == metapb.PeerRole_PEER_ROLE_VOTER || r == metapb.PeerRole_PEER_ROLE_INCOMING_VOTER {
			voters++
		} else if r != metapb.PeerRole_PEER_ROLE_LEARNER && !region.GetJoint() {
			return false
		}
		for _, other := range region.GetPeers()[:i] {
			if other.GetId() == member.GetId() || other.GetStoreId() == member.GetStoreId() {
				return false
			}
		}
	}
	return voters > 0
}
