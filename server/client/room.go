package client

import (
	"context"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/live/health"
)

// This file finds out whether a store has room for replicas.

// roomCheckInterval is how long a copy may make no progress before its destination is asked whether it has room.
const roomCheckInterval = time.Second

// finishMeasuring lets a region's leader measure it until ctx ends, and puts the size into the leader's status, which may be nil.
func (c *Client) finishMeasuring(ctx context.Context, status *raftcmdpb.StatusResponse) {
	r := status.GetDetail().GetRegion()
	for more := status != nil; more && ctx.Err() == nil; {
		response, _ := c.callStore(ctx, status.GetLeader().GetStoreId(), &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: r.GetId(), RegionEpoch: r.GetRegionEpoch()},
			Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL, ContinueMeasuring: true},
		})
		detail := response.GetStatus().GetDetail()
		if more = detail.GetMeasuring(); detail != nil {
			status.Detail.SizeBytes = detail.GetSizeBytes()
		}
	}
}

// whyNoReplicas returns why a store cannot take new replicas with so many bytes. It is empty if the store can, or does not answer.
func (c *Client) whyNoReplicas(ctx context.Context, storeID, bytes uint64) string {
	conn, err := c.connTo(c.regions.address(storeID))
	if err != nil {
		return ""
	}
	withoutRegions, err := conn.describeFrom(ctx, afterAllRegions)
	if err != nil {
		return ""
	}
	return health.WhyNoReplicas(storeID, withoutRegions.GetFacts(), bytes)
}

// copyWatch notices a copy that stands still because its destination has run out of room. The leader would offer it for ever.
type copyWatch struct {
	to        uint64
	bytesDone uint64
	checkedAt time.Time
}

// whyStalled returns why the destination does not take the data, or "".
func (w *copyWatch) whyStalled(ctx context.Context, c *Client, leader *raftcmdpb.RegionDetail) string {
	done, left := bytesCopied(leader, w.to)
	hasArrived := progressOn(leader, w.to).GetMatch() > 0
	if done > w.bytesDone || hasArrived || region.PeerOn(leader.GetRegion(), w.to) == nil || w.checkedAt.IsZero() {
		w.bytesDone, w.checkedAt = done, time.Now()
	}
	if time.Since(w.checkedAt) < roomCheckInterval {
		return ""
	}
	w.checkedAt = time.Now()
	return c.whyNoReplicas(ctx, w.to, left)
}
