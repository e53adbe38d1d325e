package store

import (
	"fmt"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

type response = raftcmdpb.RaftCommandResponse

// newError returns an error response: one reason, one sentence, and whether the command may still be applied.
func newError(outcome errorpb.Outcome, e *errorpb.Error, format string, args ...any) *response {
	e.Outcome = outcome
	e.Message = fmt.Sprintf(format, args...)
	return &response{Header: &raftcmdpb.ResponseHeader{Error: e}}
}

const (
	notApplied = errorpb.Outcome_OUTCOME_NOT_APPLIED
	mayApply   = errorpb.Outcome_OUTCOME_MAY_APPLY
)

func invalidRequest(err error) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_InvalidRequest{
		InvalidRequest: &errorpb.InvalidRequest{}}}, "%v", err)
}

func regionNotFound(outcome errorpb.Outcome, storeID, regionID uint64) *response {
	return newError(outcome, &errorpb.Error{Reason: &errorpb.Error_RegionNotFound{
		RegionNotFound: &errorpb.RegionNotFound{RegionId: regionID}}}, "S%d has no peer of region %d", storeID, regionID)
}

func (p *peer) notLeader(outcome errorpb.Outcome) *response {
	leader := p.member(p.lead)
	e := &errorpb.Error{Reason: &errorpb.Error_NotLeader{
		NotLeader: &errorpb.NotLeader{RegionId: p.region.GetId(), Leader: leader}}}
	switch {
	case leader == nil:
		return newError(outcome, e, "S%d is not the leader and does not know who is", p.cfg.StoreID)
	case leader.GetStoreId() == p.cfg.StoreID:
		return newError(outcome, e, "S%d was not the leader when it received the command", p.cfg.StoreID)
	}
	return newError(outcome, e, "S%d is not the leader; S%d is", p.cfg.StoreID, leader.GetStoreId())
}

func staleEpoch(region *metapb.Region, others ...*metapb.Region) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_StaleEpoch{
		StaleEpoch: &errorpb.StaleEpoch{CurrentRegions: append([]*metapb.Region{region}, others...)}}},
		"region %d has changed since the command was created", region.GetId())
}

func keyNotInRegion(key []byte, region, right *metapb.Region) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_KeyNotInRegion{KeyNotInRegion: &errorpb.KeyNotInRegion{
		Key: key, RegionId: region.GetId(), StartKey: region.GetStartKey(), EndKey: region.GetEndKey(),
		RightRegion: right}}},
		"key %q is not in region %d%s", key, region.GetId(), rightRegionHint(right))
}

func serverIsBusy(limit string, value int) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_ServerIsBusy{
		ServerIsBusy: &errorpb.ServerIsBusy{Limit: limit}}}, "the store is busy: it has reached the limit %s of %d", limit, value)
}

func staleCommand() *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_StaleCommand{
		StaleCommand: &errorpb.StaleCommand{}}}, "an entry of another leader replaced the command in the log")
}

// The outcome of the next three errors is mayApply: this attempt is not applied, but an earlier one may have been.

func staleSequence(sequence, applied uint64) *response {
	return newError(mayApply, &errorpb.Error{Reason: &errorpb.Error_StaleSequence{
		StaleSequence: &errorpb.StaleSequence{Sequence: sequence, SequenceApplied: applied}}},
		"request %d is older than the client's request %d, which has already been applied; this attempt changed nothing", sequence, applied)
}

func clientForgotten(client, floor uint64) *response {
	return newError(mayApply, &errorpb.Error{Reason: &errorpb.Error_ClientForgotten{
		ClientForgotten: &errorpb.ClientForgotten{Client: client, Floor: floor}}},
		"the session of client %d has been evicted: use a client id above %d; this attempt changed nothing", client, floor)
}

func clientIDTooHigh(client, floor, ceiling uint64) *response {
	return newError(mayApply, &errorpb.Error{Reason: &errorpb.Error_ClientForgotten{
		ClientForgotten: &errorpb.ClientForgotten{Client: client, Floor: floor, Ceiling: ceiling}}},
		"the client id %d is too high: use one from %d to %d, or correct the client's clock; this attempt changed nothing", client, floor+1, ceiling)
}

// responseNotKept answers a retry. No outcome means "applied", and mayApply keeps a client from sending the command anew.
func responseNotKept(applied bool) *response {
	e := &errorpb.Error{Reason: &errorpb.Error_ResponseNotKept{ResponseNotKept: &errorpb.ResponseNotKept{Applied: applied}}}
	if applied {
		return newError(mayApply, e, "the command has been applied, but the values that it read were too large to keep for a retry")
	}
	return newError(notApplied, e, "a compare has failed and nothing was changed, but the value that it found was too large to keep for a retry")
}

func storeStopped(outcome errorpb.Outcome, storeID uint64) *response {
	return newError(outcome, &errorpb.Error{Reason: &errorpb.Error_StoreStopped{
		StoreStopped: &errorpb.StoreStopped{}}}, "S%d has stopped", storeID)
}

// rightRegionHint names the region that holds a key, if it is known.
func rightRegionHint(right *metapb.Region) string {
	if right == nil {
		return ""
	}
	return fmt.Sprintf(" but in region %d", right.GetId())
}

func confChangePending(region *metapb.Region, joint bool) *response {
	// Clients give up at a joint configuration, which may last. That of a balance ends by itself.
	joint = joint && !isInMove(region)
	reason := "already has a membership change in progress"
	if joint {
		reason = "has a joint configuration, which it must leave first"
	}
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_ConfChangePending{
		ConfChangePending: &errorpb.ConfChangePending{RegionId: region.GetId(), Joint: joint}}},
		"region %d %s", region.GetId(), reason)
}

func confChangeRefused(peer *metapb.Peer, region *metapb.Region, reason string) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_ConfChangeRefused{
		ConfChangeRefused: &errorpb.ConfChangeRefused{Peer: peer, Members: region.GetPeers()}}}, "%s", reason)
}

func quorumAtRisk(region *metapb.Region, voters, active int, inactive []*metapb.Peer) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_QuorumAtRisk{
		QuorumAtRisk: &errorpb.QuorumAtRisk{Voters: uint32(voters), Silent: inactive}}},
		"region %d would have %d voters, but only %d of them are active and up to date, and a quorum is %d: "+
			"add a learner first, or force the change", region.GetId(), voters, active, voters/2+1)
}

// memberIsBehind lets the client try a membership change again.
func memberIsBehind(region *metapb.Region, member *metapb.Peer) *response {
	busy := &errorpb.ServerIsBusy{Limit: raftcmdpb.CatchUpLimit}
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_ServerIsBusy{ServerIsBusy: busy}},
		"region %d would need S%d for a quorum, but that store has not answered or caught up yet: wait, or force the change",
		region.GetId(), member.GetStoreId())
}

func regionIDTaken(id uint64) *response {
	return invalidRequest(fmt.Errorf("region id %d is or was already in use", id))
}

func leaderTransferring(to *metapb.Peer) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_LeaderTransferring{
		LeaderTransferring: &errorpb.LeaderTransferring{Peer: to}}},
		"the leader is transferring its leadership to S%d and accepts no commands meanwhile", to.GetStoreId())
}

func transferRefused(to *metapb.Peer, region *metapb.Region, reason string) *response {
	refused := &errorpb.TransferRefused{Peer: to}
	for _, member := range region.GetPeers() {
		if isVoter(member) {
			refused.Voters = append(refused.Voters, member)
		}
	}
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_TransferRefused{TransferRefused: refused}}, "%s", reason)
}

func splitKeyRefused(key []byte, region *metapb.Region) *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_SplitKeyRefused{SplitKeyRefused: &errorpb.SplitKeyRefused{
		SplitKey: key, StartKey: region.GetStartKey(), EndKey: region.GetEndKey()}}},
		"region %d cannot be split at %q: the key must be inside the region, after its start key", region.GetId(), key)
}

func compactionRefused(index, first, applied uint64) *response {
	refused := &errorpb.Error{Reason: &errorpb.Error_CompactionRefused{CompactionRefused: &errorpb.CompactionRefused{
		CompactIndex: index, FirstIndex: first, AppliedIndex: applied}}}
	switch {
	case index > applied:
		return newError(notApplied, refused, "entry %d is not applied yet: the log can be compacted up to entry %d", index, applied)
	case first > applied:
		return newError(notApplied, refused, "the log has already been compacted up to entry %d, the last one applied", first-1)
	}
	return newError(notApplied, refused, "the log already begins at entry %d", first)
}

func leaseNotOffered() *response {
	return newError(notApplied, &errorpb.Error{Reason: &errorpb.Error_LeaseNotOffered{
		LeaseNotOffered: &errorpb.LeaseNotOffered{}}}, "this store does not serve lease reads: they or CheckQuorum are disabled")
}

// refusalReason returns the message of an error response; empty for a success.
func refusalReason(resp *response) string {
	// Replicas differ in which responses they have kept, but not in what they have done.
	if e := resp.GetHeader().GetError(); e != nil && e.GetResponseNotKept() == nil {
		return e.GetMessage()
	}
	if c := resp.GetCompareFailed(); c != nil {
		return fmt.Sprintf("the compare of key %q failed", c.GetKey())
	}
	return ""
}
