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
	regionMove       // its region is 0 between two regions
	number     int   // of the current region, from 1
	lookAt     int64 // when to look at the region again
}

// regionMove carries out the steps of a replacement or a balance in one region.
type regionMove struct {
	regionID uint64
	before   *raftcmdpb.RegionDetail
	change   *operation // the last one, or nil
}

func (m *regionMove) isChanging() bool { return m.change != nil && !m.change.ended }

func (m *regionMove) wasRefused() bool {
	e := m.change.failure()
	return e != nil && !isRetryable(e)
}

// take sends a step's command, if it has one, for the epoch in the status that it follows from.
func (m *regionMove) take(w *World, status *raftcmdpb.StatusResponse, step region.ReplaceStep) {
	m.before, m.change = status.GetDetail(), nil
	if step.Admin == nil {
		return
	}
	id, err := w.startUserCommand(&raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: m.regionID, RegionEpoch: m.before.GetRegion().GetRegionEpoch()}, Admin: step.Admin}, false)
	if err == nil {
		m.change = w.clients.find(id)
	}
}

// leaderStatus returns a region's status, or nil if it has no leader that would respond.
func (w *World) leaderStatus(regionID uint64) *raftcmdpb.StatusResponse {
	leader := w.machine(w.LeaderOf(regionID))
	if leader == nil || leader.paused {
		return nil
	}
	return leader.store.LeaderStatus(regionID)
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
	w.interruptBalance()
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
	if r == nil || w.now < r.lookAt || r.isChanging() {
		return
	}
	if r.wasRefused() {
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
	status := w.leaderStatus(r.regionID)
	if status == nil {
		return
	}
	switch step, err := r.Next(status, r.before, r.number); {
	case err != nil:
		w.replacement = nil // somebody has changed the members since the start
	case step.Done:
		r.regionID = 0
	default:
		r.MarkDrained(step)
		r.take(w, status, step)
	}
}
