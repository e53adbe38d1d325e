package store

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// A put, in a region that S1 leads and S2 and S3 follow:
//
//  1. Propose. S1 finds the peer for the key and gives raft the encoded command (proposeEntry). The callback waits in p.proposals.
//  2. Ready. Raft returns the new entry. It goes into the batch, its callback learns the entry's index, and the appends for S2 and
//     S3 go into Ready.Messages (appendToReady, ready.go). The driver sends them while it writes and syncs the batch.
//  3. Advance. Raft now counts S1's own copy.
//  4. S2 steps its append. Its Ready has the entry in the batch, and the acknowledgement in MessagesAfterSync.
//  5. S1 steps the acknowledgement. Two of three disks have the entry, so raft commits it.
//  6. Ready. Raft returns the committed entry. S1 applies it: it sets the key, records the response in the client's session, and
//     queues that response for the callback with the entry's index and term (apply, apply.go).
//  7. Advance, or Respond before it, calls the callback.
//
// At that moment, only the entry is durable, on two of three disks. The key and the session are in a batch that is not synced, or on a
// live store still in memory (write_behind.go). That is enough: after a crash, S1 applies the entry again.
//
// S2 and S3 apply the entry when a later message tells them the commit index. They have no callback, so they respond to nobody.
//
// The functions named propose… pass a command on towards raft. Each returns nil if the command now waits, for its entry (callback.go)
// or as a read (read.go). Otherwise it returns the response, and the command has not reached the log. A function named check…
// returns nil, or the reason for a refusal.

// propose finds the peer for a command. If the command names no region, it is replaced by one that does.
func (s *Store) propose(cmd *command) *response {
	if err := CheckRequest(cmd.request, s.cfg.Limits); err != nil {
		return invalidRequest(err)
	}
	var p *peer
	cmd.request, p = s.routeCommand(cmd.request)
	switch {
	case cmd.request.GetStatus() != nil:
		return s.status(cmd.request, p)
	case p == nil:
		return regionNotFound(notApplied, s.cfg.StoreID, cmd.request.GetHeader().GetRegionId())
	}
	return p.propose(*cmd)
}

// routeCommand finds the peer that a command is for. If the command names no region, its header is filled in with the
// region of its first key.
func (s *Store) routeCommand(req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandRequest, *peer) {
	if id := req.GetHeader().GetRegionId(); id != 0 {
		return req, s.peers.get(id)
	}
	p := s.peers.forKey(raftcmdpb.RoutingKey(req))
	if p == nil {
		return req, nil
	}
	h := req.GetHeader()
	return &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{
			RegionId: p.region.GetId(), RegionEpoch: p.region.GetRegionEpoch(),
			Client: h.GetClient(), Sequence: h.GetSequence(), ReadMode: h.GetReadMode(), WantsRegion: h.GetWantsRegion(),
		},
		Requests: req.GetRequests(), Compares: req.GetCompares(), Status: req.GetStatus(), Admin: req.GetAdmin(),
	}, p
}

// propose sorts commands into admin commands, reads that need no entry, and writes.
func (p *peer) propose(cmd command) *response {
	p.idle.wake()
	switch req := cmd.request; {
	case !p.initialized():
		return p.notLeader(notApplied)
	case req.GetAdmin() != nil:
		return p.proposeAdmin(cmd)
	case !raftcmdpb.IsWrite(req) && req.GetHeader().GetReadMode() != logRead:
		return p.startRead(cmd)
	}
	return p.proposeWrite(cmd)
}

// proposeWrite takes a command that writes keys, or that has asked to read them through the log.
func (p *peer) proposeWrite(cmd command) *response {
	if !p.isLeader() {
		return p.notLeader(notApplied)
	}
	if resp := p.checkKeysInRegion(cmd.request); resp != nil {
		return resp
	}
	if resp := p.responseWithoutEntry(cmd.request); resp != nil {
		return resp
	}
	return p.proposeEntry(cmd)
}

// responseWithoutEntry returns a command's response if that is already certain, which is so only for a retry: what a client's
// session records is committed. Any other result depends on the entries that will be applied before the command's own.
func (p *peer) responseWithoutEntry(req *raftcmdpb.RaftCommandRequest) *response {
	if resp := p.sessions.responseBeforeProposal(req); resp != nil {
		return resp
	}
	return p.bugCompareAtPropose(req)
}

// proposeEntry appends a command to the leader's log.
func (p *peer) proposeEntry(cmd command) *response {
	if resp := p.checkOverload(cmd); resp != nil {
		return resp
	}
	// If a large write is retried before its entry is applied, a disk or a link is slow. Another entry would double its work.
	if p.s.backlog.isLarge(cmd) && p.proposals.joinEarlierAttempt(cmd) {
		return nil
	}
	if resp := p.cfg.checkAdmitted(p.region, cmd.request); resp != nil {
		return resp
	}
	data := encode(cmd.request)
	if resp := p.cfg.checkEntrySize(data); resp != nil {
		return resp
	}
	if err := p.raft.Propose(data); err != nil {
		return p.proposalDropped()
	}
	p.awaitEntry(cmd, len(data))
	return nil
}

// awaitEntry keeps the callback of a command that raft has taken. Raft does not say which index the entry has; the next Ready shows it.
func (p *peer) awaitEntry(cmd command, sizeBytes int) {
	p.proposals.add(proposal{command: cmd, term: p.term, sizeBytes: sizeBytes})
	p.afterStep()
}

// proposalDropped returns the reason why a leader's raft has not taken a command.
//
// It must not mark the peer for a Ready. Advance proposes compactions, so a dropped one would cause the next in an endless loop.
func (p *peer) proposalDropped() *response {
	if to := p.raft.transferee(); to != 0 {
		return leaderTransferring(p.member(to))
	}
	return serverIsBusy(raftcmdpb.UncommittedBytesLimit, int(p.cfg.Limits.UncommittedBytesMax))
}

// checkOverload refuses a command if a queue has reached its limit.
func (p *peer) checkOverload(cmd command) *response {
	l := &p.cfg.Limits
	switch {
	case p.pendingCommands() >= l.ProposalsMax:
		return serverIsBusy(raftcmdpb.ProposalsLimit, l.ProposalsMax)
	case p.proposals.bytes >= l.ProposalBytesMax:
		return serverIsBusy(raftcmdpb.ProposalBytesLimit, l.ProposalBytesMax)
	case p.log.raftState.Commit > p.applied.index+uint64(l.ApplyBacklogMax):
		return serverIsBusy(raftcmdpb.ApplyBacklogLimit, l.ApplyBacklogMax)
	}
	return p.s.backlog.checkCommand(cmd)
}

// checkAdmitted lets the driver refuse a command, for example because its disk is full.
func (c *Config) checkAdmitted(r *metapb.Region, req *raftcmdpb.RaftCommandRequest) *response {
	if c.Admit == nil {
		return nil
	}
	if e := c.Admit(r, req); e != nil {
		return &response{Header: &raftcmdpb.ResponseHeader{Error: e}}
	}
	return nil
}

// checkEntrySize refuses a command that no message could carry to the followers.
func (c *Config) checkEntrySize(data []byte) *response {
	if limit := c.Limits.EntryBytesMax; limit > 0 && len(data) > limit {
		return invalidRequest(fmt.Errorf("the encoded command has %d bytes; the limit is %d", len(data), limit))
	}
	return nil
}

// checkKeysInRegion refuses a command that was made for another version of the region, or has keys outside it.
//
// It runs again when the command is applied or read. Suppose that a split at "m" is entry 7, and a put of "x" arrives before that is
// applied. The put passes here and becomes entry 8. By the time that entry 8 is applied, "x" belongs to another raft group.
func (p *peer) checkKeysInRegion(req *raftcmdpb.RaftCommandRequest) *response {
	if p.cfg.Bugs.Has(BugSkipEpochCheck) {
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

// proposeAdmin takes a command that changes the region itself, and not its keys.
func (p *peer) proposeAdmin(cmd command) *response {
	if !p.isLeader() {
		return p.notLeader(notApplied)
	}
	if resp := checkEpoch(p.region, cmd.request); resp != nil {
		return resp
	}
	switch admin := cmd.request.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_ChangePeers:
		return p.confChanges.request(cmd)
	case *raftcmdpb.AdminRequest_Split:
		return p.proposeSplit(cmd)
	case *raftcmdpb.AdminRequest_CompactLog:
		return p.compaction.propose(cmd)
	case *raftcmdpb.AdminRequest_TransferLeader:
		return p.transferLeader(admin.TransferLeader)
	}
	return invalidRequest(errors.New("the admin command is empty"))
}

// proposeAdminEntry proposes a split or a compaction, unless it has to wait for an earlier membership change.
func (p *peer) proposeAdminEntry(cmd command) *response {
	if p.confChanges.queueBehindWaitingChange(cmd) {
		return nil
	}
	if cmd.request.GetAdmin().GetSplit() != nil {
		cmd.request = p.expiry.withSessionsDivided(cmd.request)
	}
	return p.proposeEntry(cmd)
}

// checkEpoch refuses an admin command that was made for another epoch of the region. A log compaction is valid in every epoch.
func checkEpoch(r *metapb.Region, req *raftcmdpb.RaftCommandRequest) *response {
	if req.GetAdmin().GetCompactLog() == nil && !sameEpoch(req.GetHeader().GetRegionEpoch(), r.GetRegionEpoch()) {
		return staleEpoch(r)
	}
	return nil
}

func sameEpoch(epoch, now *metapb.RegionEpoch) bool {
	return epoch.GetVersion() == now.GetVersion() && epoch.GetConfVer() == now.GetConfVer()
}

// adminRequest returns a command that the store itself proposes.
func adminRequest(r *metapb.Region, admin *raftcmdpb.AdminRequest) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: r.GetId(), RegionEpoch: r.GetRegionEpoch()}, Admin: admin,
	}
}

// cloneCommand returns a copy of a command, into which the store may write the ids that it allocates. It shares the header, by
// which a viewer recognizes the command in VisitCallbacks.
func cloneCommand(req *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandRequest {
	clone := proto.CloneOf(req)
	clone.Header = req.GetHeader()
	return clone
}
