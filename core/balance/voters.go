package balance

import (
	"cmp"
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
)

// This file is about how many voters each region gets, and whether there are enough stores for them.

// surplus returns how many voters a region has too many, apart from those on stores that are to be emptied.
func (p *planner) surplus(r *metapb.Region) int {
	if p.voters == 0 {
		return 0
	}
	staying := 0
	for _, member := range r.GetPeers() {
		if isVoter(member) && !p.store(member.GetStoreId()).draining {
			staying++
		}
	}
	return staying - p.voters
}

// resize gives a region's voters a number of places, as far as there are stores. Which ones is only a first guess for spread.solve, except
// that it cannot free a store that takes no part. So those go first.
func (p *planner) resize(voters *item, places int) {
	need := func(number int) int {
		switch s := &p.stores[number]; {
		case s.draining:
			return 0
		case !s.isOpen():
			return 1
		}
		return 2
	}
	for len(voters.at) > places {
		leaving := slices.MinFunc(voters.at, func(a, b int) int {
			return cmp.Or(need(a)-need(b), cmp.Compare(p.replicas.loads[b], p.replicas.loads[a]))
		})
		voters.at = except(voters.at, []int{leaving})
	}
	for len(voters.at) < places {
		arriving := p.replicas.emptiest(voters)
		if arriving < 0 {
			return
		}
		voters.at = append(voters.at, arriving)
	}
}

func (p *planner) countSingleReplicas(regions []placement) {
	stores := len(p.replicas.open)
	spreads := stores > 1 && slices.ContainsFunc(p.Moves, Copies)
	if p.voters != 0 || !spreads && stores < region.VotersForFailover {
		return
	}
	for i := range regions {
		if regions[i].needs == 1 {
			p.SingleReplicas++
		}
	}
}

// checkStoreCount fails if a region's voters have nowhere to go from the stores that are to be emptied, or if it cannot get as many as it needs.
func (p *planner) checkStoreCount(r *placement) error {
	places, leaves := len(r.voters.allowed), false
	for _, number := range r.voters.home {
		if s := p.stores[number]; s.draining {
			leaves = true
		} else if !s.isOpen() {
			places++
		}
	}
	if (leaves || r.needs > len(r.voters.home)) && places < r.needs {
		return p.tooFewStores(r, len(r.voters.allowed))
	}
	return nil
}

// tooFewStoresError is the error of a cluster whose stores all take part, and are still too few.
type tooFewStoresError struct {
	text   string
	stores int
}

func (e *tooFewStoresError) Error() string { return fmt.Sprintf("%s; add a store first", e.text) }

func (p *planner) tooFewStores(r *placement, stores int) error {
	text := fmt.Sprintf("there are too few stores: the voters of region %d need %d, and the cluster has %d for them", r.Region.Region.GetId(), r.needs, stores)
	for _, n := range p.Notes {
		switch {
		case n.Reason == storeDown || n.Reason == storeRestarted:
			return fmt.Errorf("%s while S%d is down", text, n.StoreId)
		case n.Reason == storeDrained:
			return fmt.Errorf("%s unless you name S%d, which was emptied on purpose", text, n.StoreId)
		case n.Reason == noReplicas && !slices.Contains(r.voters.allowed, p.numbers[n.StoreId]):
			return fmt.Errorf("%s while %s", text, n.Cause)
		}
	}
	return &tooFewStoresError{text, stores}
}
