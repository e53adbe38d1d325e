package store

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// A membership change is raft's ConfChangeV2 with the command as its context. What is applied derives only from the command
// and the region, so it is the same on every replica (Raft dissertation, chapter 4; TiKV, apply.rs exec_change_peer_v2).

// requestedChange is a membership change that raft has not been given yet.
type requestedChange struct {
	command
	// These are the time and the commit index when the leader got it. A retry has the index of the first attempt.
	arrivedAt int64
	committed uint64
	isRetry   bool
	// While it waits for its members, splits and compactions line up behind it. They keep their order
	// that way, and no split outdates the change.
	waitsForMembers bool
	behind          []command
}

// proposeConfChange checks and proposes a membership change. There is only one at a time, and none that puts the quorum at
// risk, unless forced.
func (p *peer) proposeConfChange(cmd requestedChange) *response {
	if resp := p.checkNoOtherConfChange(cmd.request.GetAdmin().GetChangePeers()); resp != nil {
		return resp
	}
	if p.ready.outstanding && p.changesMembersOneAtATime() {
		// Until Advance, raft does not know what has been applied, and would replace the conf change by an empty entry.
		p.proposals.deferConfChange(cmd)
		return nil
	}
	var missing bool
	if cmd.request, missing = p.allocatePeerIDs(cmd.request); missing {
		return confChangeRefused(nil, p.region, "a new peer needs an id, and this store cannot allocate one")
	}
	change := cmd.request.GetAdmin().GetChangePeers()
	raftChange, refusal := raftConfChange(p.region, change)
	if refusal = cmp.Or(refusal, p.checkNewPeerIDs(change)); refusal != nil {
		return refusal
	}
	if !change.GetForce() && !change.GetLeaveJoint() {
		waits, refusal := p.guardQuorum(cmd)
		if waits && p.changesMembersOneAtATime() {
			p.waitForMembers(cmd)
			return nil
		}
		if refusal = cmp.Or(refusal, p.checkAdmitted(cmd.request)); refusal != nil {
			return refusal
		}
	}
	raftChange.Context = encode(cmd.request)
	if resp := p.checkEntrySize(raftChange.Context); resp != nil {
		return resp
	}
	return p.afterProposal(cmd.command, len(raftChange.Context), p.rn.ProposeConfChange(raftChange))
}

// changesMembersOneAtATime reports whether a membership change must wait until the one before it is applied. It must: the quorums
// before and after one change intersect, but those before and after two need not. This is checked when a change is proposed, by
// raft, and through the epoch when the change is applied.
func (p *peer) changesMembersOneAtATime() bool { return !p.has(BugTwoConfChanges) }

// checkNoOtherConfChange returns an error response if another membership change may be in progress.
func (p *peer) checkNoOtherConfChange(change *raftcmdpb.ChangePeersRequest) *response {
	switch joint := p.region.GetJoint(); {
	case !joint && !change.GetLeaveJoint() && !p.changesMembersOneAtATime():
	case p.proposals.confChangePending || joint && (!change.GetLeaveJoint() || p.log.confState.GetAutoLeave()):
		return confChangePending(p.region, joint && !p.leavesJointByItself())
	case !joint && change.GetLeaveJoint():
		return confChangeRefused(nil, p.region, "the configuration is not joint")
	case !p.appliedOwnTerm():
		// An earlier leader's conf change may be among the entries that are not applied yet.
		return confChangePending(p.region, false)
	}
	return nil
}

// leavesJointByItself reports whether the configuration is joint only for a moment, so that clients should try again.
func (p *peer) leavesJointByItself() bool {
	return p.region.GetJoint() && p.log.confState.GetAutoLeave() && !p.s.oldClientsGiveUpWhileJoint()
}

// proposeDeferredConfChange tries again with the membership change that had to wait.
func (p *peer) proposeDeferredConfChange() {
	c := p.proposals.takeDeferred()
	if c == nil {
		return
	}
	behind := c.behind
	c.behind = nil
	resp := p.checkEpoch(c.request)
	if resp == nil {
		resp = p.proposeConfChange(*c)
	}
	if resp != nil {
		p.s.queueResponse(c.command, resp)
	}
	for _, cmd := range behind {
		if resp := p.proposeAdminEntry(cmd); resp != nil {
			p.s.queueResponse(cmd, resp)
		}
	}
}

// proposeAdminEntry proposes a split or a compaction, or lets it wait for an earlier membership change.
func (p *peer) proposeAdminEntry(cmd command) *response {
	earlier := p.proposals.deferred
	if earlier == nil || !earlier.waitsForMembers || len(earlier.behind) >= p.s.cfg.Limits.ProposalsMax {
		return p.proposeEntry(cmd)
	}
	earlier.behind = append(earlier.behind, cmd)
	return nil
}

// tickConfChange lets a membership change come to its end in a region that gets no other command.
func (p *peer) tickConfChange() {
	if p.role != raft.StateLeader || p.ready.outstanding {
		return
	}
	p.proposeDeferredConfChange()
	if p.applied.index != p.lastIndexInRaft() || p.s.oldIdleRegionFinishesNothing() {
		return
	}
	p.failDroppedConfChange()
	// Raft proposes to leave a joint configuration only when it applies an entry, and drops that
	// proposal during a transfer of the leadership. If it drops this one, the next tick tries again.
	if p.region.GetJoint() && p.log.confState.GetAutoLeave() {
		_ = p.rn.ProposeConfChange(nil)
		p.afterStep()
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

// checkNewPeerIDs returns an error response if a command names an id that is known not to be new. Raft would take two peers for one, or
// a tombstone would keep the peer out for good.
func (p *peer) checkNewPeerIDs(change *raftcmdpb.ChangePeersRequest) *response {
	var named []uint64
	for _, c := range change.GetChanges() {
		if findMember(p.region, c.GetPeer()) != nil || p.s.oldPeerIDsAreTrusted() {
			continue
		}
		id := c.GetPeer().GetId()
		if slices.Contains(named, id) || p.hasRemoved(id) {
			return confChangeRefused(c.GetPeer(), p.region, fmt.Sprintf("peer id %d is or was already in use: a new peer needs a new id", id))
		}
		named = append(named, id)
	}
	return nil
}

// applyConfChange applies a membership change. What it means for this peer itself is left to afterConfChange.
func (p *peer) applyConfChange(e *raftpb.Entry, ready *Ready) (resp *response) {
	req, change, refusal := p.decodeConfChange(e)
	if refusal != nil {
		return refusal
	}
	before := p.region
	p.truncateFirstEntry(ready)
	p.log.confState = p.changeAllVoters(change)
	var added []*metapb.Peer
	for _, c := range req.GetAdmin().GetChangePeers().GetChanges() {
		added = append(added, c.GetPeer())
	}
	p.region = regionAfterConfChange(before, p.log.confState, added)
	recordMoves(before, p.region, req.GetAdmin().GetChangePeers().GetChanges())
	resp = p.adminResponse(e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_ChangePeers{
		ChangePeers: &raftcmdpb.ChangePeersResponse{Region: p.region}}})
	for _, o := range p.s.observers {
		o.RegionChanged(RegionChange{Region: p.region, Before: before, Index: e.GetIndex()})
	}
	p.storeMembers(before, ready.Batch)
	p.resetActivity()
	p.endLeaseForNewMembers()
	p.requeueReadsOfSoleVoter()
	p.s.cancelSnapshots(p, "the receiver was removed from the region", isToNonMember)
	p.syncRemoval(before, ready)
	p.notifyRemovedPeers(before, removalEntry{index: e.GetIndex(), term: e.GetTerm()})
	return resp
}

// storeMembers stores the new members in the region, and for raft in the apply state, so that it counts the same voters after a
// restart.
func (p *peer) storeMembers(before *metapb.Region, batch *engine.Batch) {
	p.putChangedRegion(before, batch)
	if !p.has(BugStaleConfState) {
		p.refreshApplyState()
	}
}

// afterConfChange destroys a peer that an entry has removed, or lets a demoted leader step down. Both fail the commands that
// wait, so this comes after the entry's own response.
func (p *peer) afterConfChange(e *raftpb.Entry, ready *Ready) {
	if p.member(p.id) != nil {
		p.afterStep()
		return
	}
	p.life.recordRemoval(removalEntry{e.GetIndex(), e.GetTerm()}, nil)
	p.destroy(ready.Batch, "it applied its own removal from the region")
}

// storageWithAllVoters and changeAllVoters tell raft who votes, at the start and with each change. Raft's quorum is a majority of
// the voters that it knows, so it must know them all.
func (p *peer) storageWithAllVoters() raft.Storage { return p.bugWrongQuorum(p.log) }

// changeAllVoters applies a change to raft, and returns the new configuration; see storageWithAllVoters.
func (p *peer) changeAllVoters(change *raftpb.ConfChangeV2) *raftpb.ConfState {
	if p.has(BugWrongQuorum) {
		return p.applyConfChangeHalfQuorum(change)
	}
	return p.rn.ApplyConfChange(change)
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
	if resp := p.checkEpoch(req); resp != nil && p.changesMembersOneAtATime() {
		return nil, nil, resp
	}
	change := req.GetAdmin().GetChangePeers()
	if p.region.GetJoint() != change.GetLeaveJoint() {
		return nil, nil, confChangePending(p.region, p.region.GetJoint())
	}
	raftChange, refusal := raftConfChange(p.region, change)
	return req, raftChange, refusal
}
