package export

import (
	"fmt"
	"maps"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// moment is a time, and the last event by then.
type moment struct {
	micros int64 // since the beginning of the recording or run
	seq    uint64
}

// roleIntervals reports how long each peer has a role in a term, and how long a store is down, which counts as a role in region 0.
type roleIntervals struct {
	// open holds the roles by store and region.
	open map[uint64]map[uint64]string
	// begin gets the role, such as "leader, term 2", and how the peer got it if that is known. end is called first if the peer had
	// another role.
	begin func(now moment, storeID, regionID uint64, role, change string)
	end   func(now moment, storeID, regionID uint64)
}

func newRoleIntervals(begin func(now moment, storeID, regionID uint64, role, change string), end func(now moment, storeID, regionID uint64)) *roleIntervals {
	return &roleIntervals{open: map[uint64]map[uint64]string{}, begin: begin, end: end}
}

func (r *roleIntervals) event(e *observed, x *Exporter) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RoleChanged:
		c := b.RoleChanged
		r.set(e.moment, e.GetStoreId(), c.GetRegionId(), roleInTerm(c.GetRole(), c.GetTerm()), x.describeRole(e.GetStoreId(), c))
	case *sessionpb.Event_PeerCreated:
		r.setPeer(e.moment, e.GetStoreId(), b.PeerCreated.GetPeer())
	case *sessionpb.Event_SnapshotRestored:
		r.setPeer(e.moment, e.GetStoreId(), b.SnapshotRestored.GetPeer())
	case *sessionpb.Event_PeerDestroyed:
		r.set(e.moment, e.GetStoreId(), b.PeerDestroyed.GetRegionId(), "", "")
	case *sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		r.setStore(e.moment, &sessionpb.StoreState{Id: e.GetStoreId()})
	case *sessionpb.Event_StoreStarted:
		state := b.StoreStarted.GetStore()
		if state == nil { // in a live cluster, whose next events say more
			state = &sessionpb.StoreState{Id: e.GetStoreId(), Up: true}
		}
		r.setStore(e.moment, state)
	case *sessionpb.Event_StoreStateReported:
		r.setStore(e.moment, b.StoreStateReported.GetStore())
	case *sessionpb.Event_StoreAdded:
		r.setStore(e.moment, b.StoreAdded.GetStore())
	}
}

// setStore sets the roles of all peers of a store.
func (r *roleIntervals) setStore(now moment, s *sessionpb.StoreState) {
	roles := map[uint64]string{}
	if !s.GetUp() {
		roles[0] = "down"
	} else {
		for _, peer := range s.GetPeers() {
			if !s.GetInferred() || peer.GetRole() != sessionpb.Role_ROLE_UNSPECIFIED {
				roles[peer.GetRegion().GetId()] = roleInTerm(peer.GetRole(), peer.GetTerm())
			}
		}
	}
	for _, regionID := range slices.Sorted(maps.Keys(r.open[s.GetId()])) {
		if roles[regionID] == "" {
			r.set(now, s.GetId(), regionID, "", "")
		}
	}
	for _, regionID := range slices.Sorted(maps.Keys(roles)) {
		r.set(now, s.GetId(), regionID, roles[regionID], "")
	}
}

func (r *roleIntervals) setPeer(now moment, storeID uint64, peer *sessionpb.PeerState) {
	r.set(now, storeID, peer.GetRegion().GetId(), roleInTerm(peer.GetRole(), peer.GetTerm()), "")
}

func roleInTerm(role sessionpb.Role, term uint64) string {
	return fmt.Sprintf("%s, term %d", roleName(role), term)
}

// set sets the role of a peer, or that it has none.
func (r *roleIntervals) set(now moment, storeID, regionID uint64, role, change string) {
	if r.open[storeID] == nil {
		r.open[storeID] = map[uint64]string{}
	}
	before := r.open[storeID][regionID]
	if role == before {
		return
	}
	if before != "" {
		r.end(now, storeID, regionID)
		delete(r.open[storeID], regionID)
	}
	if role != "" {
		r.begin(now, storeID, regionID, role, change)
		r.open[storeID][regionID] = role
	}
}
