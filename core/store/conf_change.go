package store

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// confChanges proposes and applies a peer's membership changes, which raft calls conf changes.
//
// The entry is raft's ConfChangeV2 with the command as its context. What is applied derives only from the command and the region, so
// it is the same on every replica (Raft dissertation, chapter 4; TiKV, apply.rs exec_change_peer_v2).
type confChanges struct {
	p     *peer
	guard quorumGuard
	// deferred is a change that waits for the next Advance or for its members, or nil. Only a leader has one.
	deferred *requestedChange
}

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

// oneAtATime reports whether a membership change must wait until the one before it is applied. It must: the quorums
// before and after one change intersect, but those before and after two need not. This is checked when a change is proposed, by
// raft, and through the epoch when the change is applied.
func (c *confChanges) oneAtATime() bool { return !c.p.cfg.Bugs.Has(BugTwoConfChanges) }

// isPending reports whether this leader has a change that is not applied yet.
func (c *confChanges) isPending() bool { return c.deferred != nil || c.p.proposals.hasConfChange }

// leavesJointByItself reports whether the configuration is joint only for a moment, so that clients should try again.
func (c *confChanges) leavesJointByItself() bool {
	return c.p.region.GetJoint() && c.p.log.confState.GetAutoLeave()
}

// Proposing.

// request takes a client's membership change. It returns nil if the command waits.
func (c *confChanges) request(cmd command) *response { return c.propose(c.guard.receive(cmd)) }

// propose checks and proposes a membership change. There is only one at a time, and none that puts the quorum at
// risk, unless forced.
func (c *confChanges) propose(cmd requestedChange) *response {
	p := c.p
	if resp := c.checkNoOther(cmd.request.GetAdmin().GetChangePeers()); resp != nil {
		return resp
	}
	if p.ready.isOutstanding && c.oneAtATime() {
		// Until Advance, raft does not know what has been applied, and would replace the conf change by an empty entry.
		c.deferred = &cmd
		return nil
	}
	var missing bool
	if cmd.request, missing = c.allocatePeerIDs(cmd.request); missing {
		return confChangeRefused(nil, p.region, "a new peer needs an id, and this store cannot allocate one")
	}
	change := cmd.request.GetAdmin().GetChangePeers()
	raftChange, refusal := raftConfChange(p.region, change)
	if refusal = cmp.Or(refusal, c.checkNewPeerIDs(change)); refusal != nil {
		return refusal
	}
	if !change.GetForce() && !change.GetLeaveJoint() {
		waits, refusal := c.guard.check(cmd)
		if waits && c.oneAtATime() {
			c.waitForMembers(cmd)
			return nil
		}
		if refusal = cmp.Or(refusal, p.cfg.checkAdmitted(p.region, cmd.request)); refusal != nil {
			return refusal
		}
	}
	raftChange.Context = encode(cmd.request)
	if resp := p.cfg.checkEntrySize(raftChange.Context); resp != nil {
		return resp
	}
	if err := p.raft.ProposeConfChange(raftChange); err != nil {
		return p.proposalDropped()
	}
	p.awaitEntry(cmd.command, len(raftChange.Context))
	return nil
}

// checkNoOther returns an error response if another membership change may be in progress.
func (c *confChanges) checkNoOther(change *raftcmdpb.ChangePeersRequest) *response {
	p := c.p
	joint, leaves := p.region.GetJoint(), change.GetLeaveJoint()
	switch {
	case !joint && !leaves && !c.oneAtATime():
	case c.isPending() || joint && !leaves || c.leavesJointByItself():
		return confChangePending(p.region, joint && !c.leavesJointByItself())
	case !joint && leaves:
		return confChangeRefused(nil, p.region, "the configuration is not joint")
	case !p.appliedOwnTerm():
		// An earlier leader's conf change may be among the entries that are not applied yet.
		return confChangePending(p.region, false)
	}
	return nil
}

// allocatePeerIDs sets the ids of new peers that the command does not name.
func (c *confChanges) allocatePeerIDs(req *raftcmdpb.RaftCommandRequest) (filled *raftcmdpb.RaftCommandRequest, missing bool) {
	p := c.p
	filled = req
	for i, change := range req.GetAdmin().GetChangePeers().GetChanges() {
		named := change.GetPeer()
		adds := change.GetType() != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE && findMember(p.region, named) == nil
		if !adds || named.GetId() != 0 || named.GetStoreId() == 0 {
			continue
		}
		if p.cfg.AllocateID == nil {
			return req, true
		}
		if filled == req {
			filled = cloneCommand(req)
		}
		filled.Admin.GetChangePeers().Changes[i].Peer.Id = p.cfg.AllocateID(PeerID)
	}
	return filled, false
}

// checkNewPeerIDs returns an error response if a command names an id that is known not to be new. Raft would take two peers for one, or
// a tombstone would keep the peer out for good.
func (c *confChanges) checkNewPeerIDs(req *raftcmdpb.ChangePeersRequest) *response {
	r := c.p.region
	var named []uint64
	for _, change := range req.GetChanges() {
		if findMember(r, change.GetPeer()) != nil {
			continue
		}
		id := change.GetPeer().GetId()
		if slices.Contains(named, id) || c.p.s.adminHistory(r.GetId()).hasRemoved(r.GetId(), id) {
			return confChangeRefused(change.GetPeer(), r, fmt.Sprintf("peer id %d is or was already in use: a new peer needs a new id", id))
		}
		named = append(named, id)
	}
	return nil
}

// Waiting.

// waitForMembers defers a change. The first time, it sends heartbeats, so that healthy members cost one round trip.
func (c *confChanges) waitForMembers(cmd requestedChange) {
	if !cmd.waitsForMembers && c.p.cfg.ProbesMembers {
		c.p.sendHeartbeats()
	}
	cmd.waitsForMembers = true
	c.deferred = &cmd
}

// queueBehindWaitingChange reports whether a split or a compaction now waits for a change that waits for its members.
func (c *confChanges) queueBehindWaitingChange(cmd command) bool {
	if c.deferred == nil || !c.deferred.waitsForMembers || len(c.deferred.behind) >= c.p.cfg.Limits.ProposalsMax {
		return false
	}
	c.deferred.behind = append(c.deferred.behind, cmd)
	return true
}

func (c *confChanges) retryIfWaitingForMembers() {
	if c.deferred != nil && c.deferred.waitsForMembers {
		c.retryDeferred()
	}
}

// retryDeferred tries again with the change that had to wait, and with the commands behind it.
func (c *confChanges) retryDeferred() {
	if c.deferred == nil {
		return
	}
	p, cmd, behind := c.p, *c.deferred, c.deferred.behind
	c.deferred, cmd.behind = nil, nil
	resp := checkEpoch(p.region, cmd.request)
	if resp == nil {
		resp = c.propose(cmd)
	}
	if resp != nil {
		p.s.queueResponse(cmd.command, resp)
	}
	for _, next := range behind {
		if resp := p.proposeAdminEntry(next); resp != nil {
			p.s.queueResponse(next, resp)
		}
	}
}

// waiting returns the deferred change and the commands behind it.
func (c *confChanges) waiting() []command {
	if c.deferred == nil {
		return nil
	}
	return append([]command{c.deferred.command}, c.deferred.behind...)
}

// takeAll removes the commands that wait, and returns them.
func (c *confChanges) takeAll() []command {
	all := c.waiting()
	c.deferred = nil
	return all
}

// tick lets a membership change come to its end in a region that gets no other command.
func (c *confChanges) tick() {
	p := c.p
	if !p.isLeader() || p.ready.isOutstanding {
		return
	}
	c.retryDeferred()
	if p.applied.index != p.raft.lastIndex() {
		return
	}
	p.failDroppedConfChange()
	// Raft proposes to leave a joint configuration only when it applies an entry, and drops that
	// proposal during a transfer of the leadership. If it drops this one, the next tick tries again.
	if c.leavesJointByItself() {
		_ = p.raft.ProposeConfChange(nil)
		p.afterStep()
	}
}

// Applying.

// apply applies a membership change. What it means for this peer itself is left to applyToSelf.
func (c *confChanges) apply(e *raftpb.Entry, ready *Ready) *response {
	p := c.p
	p.data.writeThrough(ready.Batch)
	req, raftChange, refusal := c.decode(e)
	if refusal != nil {
		return refusal
	}
	before, changes := p.region, req.GetAdmin().GetChangePeers().GetChanges()
	p.compaction.truncateFirstEntry(ready.Batch)
	p.log.setConfState(c.changeAllVoters(raftChange))
	p.region = regionAfterConfChange(before, p.log.confState, changes)
	p.observed.regionChanged(before, e)
	c.storeMembers(before, ready.Batch)
	c.adaptToNewMembers()

	if removed := removedMembers(before, p.region); len(removed) > 0 {
		// Raft would let a crash take the commit index back. This peer could then need the vote of one that it has told to go.
		// The notice does not wait for this sync. After a crash between the two, the removed peer's tombstone sends a commit hint.
		ready.MustSync = true
		p.stale.notifyRemoved(removed, entryID{e.GetIndex(), e.GetTerm()})
	}
	return adminResponse(p.region.GetId(), e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_ChangePeers{
		ChangePeers: &raftcmdpb.ChangePeersResponse{Region: p.region}}})
}

// decode returns an entry's command and the resulting conf change for raft, or an error response.
func (c *confChanges) decode(e *raftpb.Entry) (*raftcmdpb.RaftCommandRequest, *raftpb.ConfChangeV2, *response) {
	r, cc := c.p.region, &raftpb.ConfChangeV2{}
	if err := proto.Unmarshal(e.GetData(), cc); err != nil {
		return nil, nil, invalidRequest(fmt.Errorf("entry %d is not a valid membership change", e.GetIndex()))
	}
	if len(cc.GetContext()) == 0 {
		// Raft proposed it itself, to leave a joint configuration automatically.
		if len(cc.GetChanges()) > 0 || !r.GetJoint() {
			return nil, nil, invalidRequest(fmt.Errorf("entry %d leaves a joint configuration, but there is none", e.GetIndex()))
		}
		return nil, &raftpb.ConfChangeV2{}, nil
	}
	req, err := decodeCommand(cc.GetContext())
	if err != nil || req.GetAdmin().GetChangePeers() == nil {
		return nil, nil, invalidRequest(fmt.Errorf("entry %d is not a valid membership change", e.GetIndex()))
	}
	if resp := checkEpoch(r, req); resp != nil && c.oneAtATime() {
		return nil, nil, resp
	}
	change := req.GetAdmin().GetChangePeers()
	if r.GetJoint() != change.GetLeaveJoint() {
		return nil, nil, confChangePending(r, r.GetJoint())
	}
	raftChange, refusal := raftConfChange(r, change)
	return req, raftChange, refusal
}

// changeAllVoters applies a change to raft, and returns the new configuration. Raft's quorum is a majority of the voters that it
// knows, so it must know them all.
func (c *confChanges) changeAllVoters(change *raftpb.ConfChangeV2) *raftpb.ConfState {
	if c.p.cfg.Bugs.Has(BugWrongQuorum) {
		return applyConfChangeHalfQuorum(c.p, change)
	}
	return c.p.raft.ApplyConfChange(change)
}

// storeMembers stores the new members in the region, and for raft in the apply state, so that it counts the same voters after a
// restart.
func (c *confChanges) storeMembers(before *metapb.Region, batch *engine.Batch) {
	c.p.life.putChangedRegion(before, batch)
	if !c.p.cfg.Bugs.Has(BugStaleConfState) {
		c.p.applied.refresh(c.p.log)
	}
}

// adaptToNewMembers ends what has counted on the old ones.
func (c *confChanges) adaptToNewMembers() {
	p := c.p
	p.activity.addNewMembers()
	p.lease.expire()
	if p.raft.isSingleton() {
		// Raft looks at a round of reads again only when a follower responds, and there may be none left.
		p.reads.requeueUnconfirmed()
	}
	p.s.senders.cancel(p, "the receiver was removed from the region", isToNonMember)
}

// applyToSelf destroys a peer that an entry has removed, or lets a demoted leader step down. Both fail the commands that
// wait, so this comes after the entry's own response.
func (c *confChanges) applyToSelf(e *raftpb.Entry, ready *Ready) {
	p := c.p
	if p.member(p.id) != nil {
		p.afterStep()
		return
	}
	p.life.recordRemoval(entryID{e.GetIndex(), e.GetTerm()}, nil, nil)
	p.life.destroy(ready.Batch, "it applied its own removal from the region")
}
