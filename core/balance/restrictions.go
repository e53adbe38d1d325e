package balance

import (
	"cmp"
	"fmt"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// This file is about stores that take part, but can take no leaders, or only some replicas.

// quotas has the regions that a store may still get, by the ids of the stores that cannot take all.
type quotas map[uint64]map[uint64]bool

func (s *plannedStore) mayLead() bool { return s.isOpen() && s.NoLeaders == "" }

func (s *plannedStore) hasRoomFor(bytes uint64) bool {
	return s.NoReplicas == "" && (s.RoomBytes == 0 || bytes <= s.RoomBytes)
}

// addRestrictions notes what the open stores cannot take, and finds those that may lead.
func (p *planner) addRestrictions() {
	for _, number := range p.replicas.open {
		s := &p.stores[number]
		if s.NoReplicas != "" {
			p.quotas[s.ID] = nil
		}
		if _, limited := p.quotas[s.ID]; limited {
			cause := cmp.Or(s.NoReplicas, fmt.Sprintf("the disk of S%d has room for no more replicas", s.ID))
			p.Notes = append(p.Notes, &sessionpb.BalanceNote{Reason: noReplicas, StoreId: s.ID, Cause: cause})
		}
		if s.mayLead() {
			p.leaders.open = append(p.leaders.open, number)
			continue
		}
		p.leaders.loads[number] = overload
		p.Notes = append(p.Notes, &sessionpb.BalanceNote{Reason: noLeaders, StoreId: s.ID, Cause: s.NoLeaders})
	}
}

// liftRestrictions lets the stores that get no leaders count again, once the plan is made: the others may be even without them, but the cluster is not.
func (p *planner) liftRestrictions() {
	for _, number := range except(p.replicas.open, p.leaders.open) {
		p.leaders.loads[number] -= overload
	}
	p.leaders.open = p.replicas.open
}

// withoutFullStores returns the stores that are allowed for a region's voters, except those that have neither a voter nor room for one.
func (p *planner) withoutFullStores(voters *item, regionID uint64) []int {
	if len(p.quotas) == 0 {
		return voters.allowed
	}
	return slices.DeleteFunc(slices.Clone(voters.allowed), func(number int) bool {
		quota, limited := p.quotas[p.stores[number].ID]
		return limited && !quota[regionID] && !slices.Contains(voters.home, number)
	})
}

// limitOverfilledStores gives a quota to each store to which the plan copies more than it has room for, and reports whether there is one.
// The quota has the smallest of those regions.
func (p *planner) limitOverfilledStores() (found bool) {
	for i := range p.stores {
		s := &p.stores[i]
		if _, limited := p.quotas[s.ID]; limited || s.RoomBytes == 0 {
			continue
		}
		copies := slices.DeleteFunc(slices.Clone(p.Moves), func(m *sessionpb.BalanceMove) bool { return !Copies(m) || m.GetToStore() != s.ID })
		slices.SortStableFunc(copies, func(a, b *sessionpb.BalanceMove) int { return cmp.Compare(a.GetSizeBytes(), b.GetSizeBytes()) })
		quota, bytes := map[uint64]bool{}, uint64(0)
		for _, m := range copies {
			if bytes += m.GetSizeBytes(); !s.hasRoomFor(bytes) {
				p.quotas[s.ID], found = quota, true
				break
			}
			quota[m.GetRegionId()] = true
		}
	}
	return found
}

// Copies reports whether a move brings a region's data to a store.
func Copies(m *sessionpb.BalanceMove) bool {
	return m.GetKind() == moveReplica || m.GetKind() == moveAdd
}
