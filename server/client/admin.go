package client

import (
	"context"
	"errors"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Admin commands carry the region's current epoch. Splits and membership changes raise it, so they are never
// applied twice. A leader transfer or a compaction does not, and may be repeated after a lost response. The
// repetition has the same target, but may undo a change of leader that has happened in between.

// Split splits the region that holds a key. The key becomes the start of the right region. If a response is lost, the regions show whether
// the split has happened, so the outcome is only unknown if ctx ends first or a later attempt is refused.
func (c *Client) Split(ctx context.Context, key []byte) (left, right *metapb.Region, err error) {
	response, err := c.doAdmin(ctx, 0, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{
		Split: &raftcmdpb.SplitRequest{SplitKey: key}}})
	return response.GetSplit().GetLeft(), response.GetSplit().GetRight(), err
}

// ChangePeers changes the members of a region, and returns the region afterwards.
func (c *Client) ChangePeers(ctx context.Context, regionID uint64, change *raftcmdpb.ChangePeersRequest) (*metapb.Region, error) {
	response, err := c.doAdmin(ctx, regionID, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: change}})
	region := response.GetChangePeers().GetRegion()
	if err == nil {
		c.regions.add(region, 0, 0)
	}
	return region, err
}

// TransferLeader asks the leader of a region to hand over to the peer on a store, and returns that peer. The transfer is
// still in progress then.
func (c *Client) TransferLeader(ctx context.Context, regionID, storeID uint64) (*metapb.Peer, error) {
	response, err := c.doAdmin(ctx, regionID, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
		TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: &metapb.Peer{StoreId: storeID}}}})
	return response.GetTransferLeader().GetPeer(), err
}

// CompactLog truncates a region's log up to an index; 0 means all applied entries. It returns the index of the first
// remaining entry.
func (c *Client) CompactLog(ctx context.Context, regionID, index uint64) (firstIndex uint64, err error) {
	response, err := c.doAdmin(ctx, regionID, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{
		CompactLog: &raftcmdpb.CompactLogRequest{CompactIndex: index}}})
	return response.GetCompactLog().GetFirstIndex(), err
}

func (c *Client) doAdmin(ctx context.Context, regionID uint64, admin *raftcmdpb.AdminRequest) (*raftcmdpb.AdminResponse, error) {
	if regionID == 0 && admin.GetSplit() == nil {
		return nil, &NotApplied{Cause: errors.New("the command names no region")}
	}
	response, err := c.Do(ctx, &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: regionID}, Admin: admin})
	return response.GetAdmin(), err
}

// Status returns the leader's view of a region.
func (c *Client) Status(ctx context.Context, regionID uint64) (*raftcmdpb.StatusResponse, error) {
	response, err := c.Do(ctx, &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: regionID},
		Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL},
	})
	return response.GetStatus(), err
}

// StoreStats returns the load of a store. It does not retry, and needs no region.
func (c *Client) StoreStats(ctx context.Context, storeID uint64) (*raftcmdpb.StoreStats, error) {
	response, err := c.callStore(ctx, storeID, &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{},
		Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_STORE_STATS},
	})
	if e := response.GetHeader().GetError(); err == nil && e != nil {
		err = &NotApplied{StoreError: e, Cause: &storeError{e}}
	}
	return response.GetStatus().GetStats(), err
}

// isSplitByKey reports whether the command splits whichever region holds its key. Regions are never merged, so that can be repeated.
func (r *requestRunner) isSplitByKey() bool {
	return len(r.req.GetAdmin().GetSplit().GetSplitKey()) > 0 && r.regionID() == 0
}

// completeSplit ends a split whose response was lost, once a region is known to begin at its key.
func (r *requestRunner) completeSplit(ctx context.Context, right *metapb.Region) retryDecision {
	left, found := r.c.regions.lastBefore(right.GetStartKey())
	if !found {
		if err := r.c.Discover(ctx); err != nil {
			return r.handleAttemptError(ctx, err)
		}
		return retryLater
	}
	r.response = &raftcmdpb.RaftCommandResponse{
		Header: &raftcmdpb.ResponseHeader{RegionId: left.region.GetId()},
		Admin: &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_Split{
			Split: &raftcmdpb.SplitResponse{Left: left.region, Right: right}}},
	}
	return done
}
