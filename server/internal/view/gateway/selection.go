package gateway

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// detailedRegionsMax is how many regions a cluster may have for viewers to get the states and events of all. With more, the stores are
// asked only for the regions that viewers show, and the overview stands for the others.
const detailedRegionsMax = 64

// regionSelector is a Stream that can leave out regions.
type regionSelector interface {
	SelectRegions(*rpcpb.RegionSelection) error
}

// viewerInterest is what a viewer wants in detail. Without a region, it wants all.
type viewerInterest struct {
	regionID uint64
	filter   *eventFilter
}

// showRegion records which region the viewer shows.
func (s *Session) showRegion(regionID uint64) {
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	s.shownRegionID = regionID
	interest := viewerInterest{regionID, s.nextFilter}
	if before, attached := s.w.interests[s]; attached && (before == nil || *before != interest) {
		s.w.interests[s] = &interest
		s.w.updateSelection()
	}
}

// updateSelection tells the stores if other regions are needed than before. The caller holds the watch's mutex, as for all functions
// below.
func (w *watch) updateSelection() {
	wanted := w.wantedSelection()
	if proto.Equal(wanted, w.selection) {
		return
	}
	if (wanted == nil) != (w.selection == nil) {
		w.overview.publish(w.merger.lastMicros)
	}
	w.selection = wanted
	for _, c := range w.connections {
		c.wake.Notify()
	}
}

func (w *watch) wantedSelection() *rpcpb.RegionSelection {
	if len(w.overview.regions) <= detailedRegionsMax || !w.overview.isComplete() {
		return nil
	}
	ids := map[uint64]bool{}
	for _, interest := range w.interests {
		if interest == nil {
			continue
		}
		if interest.regionID == 0 {
			return nil
		}
		if ids[interest.regionID] = true; interest.filter != nil {
			maps.Copy(ids, interest.filter.regions)
		}
	}
	return &rpcpb.RegionSelection{RegionIds: slices.Sorted(maps.Keys(ids))}
}

// keepSelected removes other regions from an event that is about many. A store makes such events once for all its watchers.
func (w *watch) keepSelected(e *sessionpb.Event) {
	if w.selection == nil {
		return
	}
	isOther := func(id uint64) bool {
		_, found := slices.BinarySearch(w.selection.RegionIds, id)
		return !found
	}
	if state := e.GetStoreStateReported().GetStore(); state != nil {
		state.Peers = slices.DeleteFunc(state.Peers, func(p *sessionpb.PeerState) bool { return isOther(p.GetRegion().GetId()) })
	} else if tick := e.GetTicked(); tick != nil {
		tick.Timers = slices.DeleteFunc(tick.Timers, func(t *sessionpb.PeerTimer) bool { return isOther(t.GetRegionId()) })
	} else if write := e.GetWriteStarted(); write != nil {
		write.Peers = slices.DeleteFunc(write.Peers, func(p *sessionpb.PeerWrite) bool { return isOther(p.GetRegionId()) })
	}
}
