package client

import (
	"bytes"
	"errors"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/errtext"
)

// handleError decides how to go on after a store's error.
func (r *requestRunner) handleError(route regionRoute, storeID uint64, e *errorpb.Error) retryDecision {
	cache := r.c.regions
	switch reason := e.GetReason().(type) {
	case *errorpb.Error_NotLeader:
		leader := reason.NotLeader.GetLeader().GetStoreId()
		if leader == 0 || leader == r.failedStore || leader == storeID {
			cache.setLeader(route.region, 0)
			return retrySoon
		}
		cache.setLeader(route.region, leader)
		return retryNow
	case *errorpb.Error_StaleEpoch:
		for _, current := range reason.StaleEpoch.GetCurrentRegions() {
			// The leader of the old region probably leads the new ones.
			cache.add(current, region.PeerOn(current, storeID).GetStoreId(), 0)
		}
		r.doubtCache(storeID)
		return r.handleRegionChange()
	case *errorpb.Error_KeyNotInRegion:
		return r.handleKeyNotInRegion(storeID, reason.KeyNotInRegion)
	case *errorpb.Error_RegionNotFound:
		r.markStoreFailed(route, storeID)
		if route.leader == storeID && len(route.region.GetPeers()) > 1 {
			return retryNow // the leader's replica has moved, and the other members know who leads
		}
		r.guesses += len(route.region.GetPeers()) + 1 // forces a discovery, since the members have changed
		return retrySoon
	case *errorpb.Error_StoreStopped, *errorpb.Error_Timeout, *errorpb.Error_StoreNotMatch:
		r.markStoreFailed(route, storeID)
		return retryNow
	case *errorpb.Error_ResponseNotKept:
		return r.handleResponseNotKept(reason.ResponseNotKept.GetApplied())
	case *errorpb.Error_StaleCommand:
		return retryNow
	case *errorpb.Error_LeaderTransferring:
		return retrySoon
	case *errorpb.Error_ServerIsBusy:
		if !raftcmdpb.IsLeaderLimit(reason.ServerIsBusy.GetLimit()) {
			r.markStoreFailed(route, storeID)
		}
		return retryLater
	case *errorpb.Error_ConfChangePending:
		if reason.ConfChangePending.GetJoint() {
			return giveUp
		}
		return retryLater
	case *errorpb.Error_QuorumAtRisk:
		if len(reason.QuorumAtRisk.GetSilent()) > 0 && time.Since(r.started) < silencePatience {
			return retryLater // the leader may hear from these members in a moment
		}
	}
	return giveUp
}

// doubtCache is called when a store has another idea of a region than the cache. If the store's is newer, the cache has taken it. Otherwise the
// store lags, or the cluster has been restored. Only a discovery can tell which, and there is one once more attempts have failed than the
// region has members.
func (r *requestRunner) doubtCache(storeID uint64) {
	r.guesses++
	if r.isStaleRead() {
		r.failedStore = storeID
	}
}

// handleKeyNotInRegion goes on after a store has found a key outside the region. Only a store can say that a command's keys lie in several
// regions, because a restore or a repair may have joined what the cache has apart.
func (r *requestRunner) handleKeyNotInRegion(storeID uint64, e *errorpb.KeyNotInRegion) retryDecision {
	r.c.regions.add(e.GetRightRegion(), 0, 0)
	first := raftcmdpb.RoutingKey(r.req)
	if region.Contains(&metapb.Region{StartKey: e.GetStartKey(), EndKey: e.GetEndKey()}, first) && !bytes.Equal(first, e.GetKey()) {
		r.lastErr = errtext.Errorf(ErrSeveralRegions, "the keys %q and %q lie in different regions: a command stays within one", first, e.GetKey())
		return giveUp
	}
	if r.req.GetHeader().GetRegionId() != 0 {
		return giveUp // the caller has chosen the region
	}
	r.doubtCache(storeID)
	return r.handleRegionChange()
}

// handleResponseNotKept goes on after a retry has learned only its outcome. If a compare has failed, no attempt with this
// request id can change anything, so the command is executed anew.
func (r *requestRunner) handleResponseNotKept(applied bool) retryDecision {
	if applied {
		r.lastErr = errtext.New(r.lastErr.Error(), ErrResponseNotKept)
		return giveUp
	}
	r.uncertain = false
	if r.session == nil {
		return giveUp
	}
	r.session.sequence++
	return retryNow
}

// handleRegionChange decides how to go on when the region's range or members have changed. An admin command that may have
// caused the change itself is not repeated on the new region, unless it is a split by key.
func (r *requestRunner) handleRegionChange() retryDecision {
	if r.req.GetHeader().GetRegionEpoch() != nil {
		return giveUp
	}
	if r.req.GetAdmin() != nil && r.uncertain && !r.isSplitByKey() {
		r.lastErr = errors.New("the region has changed meanwhile, perhaps by this command")
		return giveUp
	}
	return retryNow
}
