package sim

import (
	"fmt"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// storeReplacement moves the replicas of all regions from one store to another, as server/client does for live clusters: one region
// after the other, and each in the steps of region.Replacement. Every change of a region is a command of the user.
type storeReplacement struct {
	region.Replacement
	number   int    // of the current region, from 1
	regionID uint64 // 0 between two regions
	before   *raftcmdpb.RegionDetail
	change   *operation // the last one, or nil
	lookAt   int64      // when to look at the region again
}

// replaceStore starts a replacement, or with store 0 as the new one stops it.
func (w *World) replaceStore(from, with uint64) error {
	current := w.replacement
	switch {
	case with == 0 && (current == nil || current.From != from):
		return fmt.Errorf("S%d is not being replaced", from)
	case with == 0:
		w.replacement = nil
		return nil
	case current != nil:
		return fmt.Errorf("S%d is being replaced with S%d: wait until that is finished, or stop it with replace S%d off", current.From, current.To, current.From)
	case from == with:
		return fmt.Errorf("S%d cannot replace itself: choose another store, or add one", from)
	}
	if _, err := w.storeByID(from); err != nil {
		return err
	}
	if _, err := w.upStore(with); err != nil {
		return err
	}
	next := &storeReplacement{Replacement: region.Replacement{From: from, To: with}}
	if next.nextRegion(w) == nil {
		return fmt.Errorf("no region has a replica on S%d", from)
	}
	for _, r := range w.newestRegions() {
		if _, err := next.Next(&raftcmdpb.StatusResponse{Detail: &raftcmdpb.RegionDetail{Region: r}}, nil, 0); err != nil {
			return fmt.Errorf("region %d: %w; choose a store without a replica of it", r.GetId(), err)
		}
	}
	w.replacement = next
	return nil
}

// nextRegion returns the first region that lists the old store, or nil.
func (r *storeReplacement) nextRegion(w *World) *metapb.Region {
	for _, candidate := range w.newestRegions() {
		if region.PeerOn(candidate, r.From) != nil {
			return candidate
		}
	}
	return nil
}

// continueReplacement takes the next step if it is time. It runs after every step of the world and every action. The replacement
// ends when no region lists the old store any more, or when a change is refused; the user sees the response.
func (w *World) continueReplacement() {
	r := w.replacement
	if r == nil || w.now < r.lookAt || r.change != nil && !r.change.ended {
		return
	}
	if e := r.change.failure(); e != nil && !isRetryable(e) {
		w.replacement = nil
		return
	}
	r.change, r.lookAt = nil, w.now+w.config.Raft.BaseTickMicros
	if r.regionID == 0 {
		next := r.nextRegion(w)
		if next == nil {
			w.replacement = nil
			return
		}
		r.regionID, r.before = next.GetId(), nil
		r.number++
	}
	leader := w.machine(w.LeaderOf(r.regionID))
	if leader == nil || leader.paused {
		return
	}
	status := leader.store.LeaderStatus(r.regionID)
	step, err := r.Next(status, r.before, r.number)
	r.before = status.GetDetail()
	switch {
	case err != nil:
		w.replacement = nil // somebody has changed the members since the start
	case step.Done:
		r.regionID = 0
	case step.Admin != nil:
		of := status.GetDetail().GetRegion()
		id, err := w.startUserCommand(&raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: of.GetId(), RegionEpoch: of.GetRegionEpoch()}, Admin: step.Admin}, false)
		if err == nil {
			r.change = w.clients.find(id)
		}
	}
}
