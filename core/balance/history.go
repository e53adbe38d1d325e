package balance

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// history is what a balance knows from comparing its looks at a cluster. It keeps the balance from chasing a store that restarts, from
// working against somebody who empties a store, and from trying the same in vain for ever.
type history struct {
	request        *sessionpb.Balance
	patienceMicros int64
	// with are the named stores that have had no voter yet. If one is emptied again, it stays empty.
	with    []uint64
	stores  map[uint64]*storeHistory
	regions map[uint64]*regionHistory
}

type storeHistory struct {
	down   bool
	voters int
	// leaving means that somebody else has begun to empty the store.
	leaving bool
	// These are times: until then, that work counts as going on, the store as just restarted, and as unreachable.
	drainedUntil, restartedUntil, avoidedUntil int64
}

type regionHistory struct {
	region   *metapb.Region
	attempts int   // since the region's members last changed
	retryAt  int64 // of a region that is stuck
}

const (
	attemptsMax = 5
	// retryPatiences is how long a stuck region or an unreachable store is left alone.
	retryPatiences = 6
)

func newHistory(request *sessionpb.Balance, patienceMicros int64) history {
	return history{
		request: request, patienceMicros: patienceMicros, with: slices.Clone(request.GetWithStoreIds()),
		stores: map[uint64]*storeHistory{}, regions: map[uint64]*regionHistory{},
	}
}

func (h *history) store(id uint64) *storeHistory {
	if h.stores[id] == nil {
		h.stores[id] = &storeHistory{}
	}
	return h.stores[id]
}

// observe marks the stores and regions of a cluster that a plan has to leave out. It returns a store that somebody else is emptying, or 0.
func (h *history) observe(now int64, c Cluster) (beingDrained uint64) {
	h.with = slices.DeleteFunc(h.with, func(id uint64) bool { return h.store(id).voters > 0 })
	voters := map[uint64]int{}
	for i := range c.Regions {
		c.Regions[i].stuck = h.observeRegion(now, c.Regions[i].Region)
		for _, member := range c.Regions[i].Region.GetPeers() {
			if isVoter(member) {
				voters[member.GetStoreId()]++
			}
		}
	}
	for i := range c.Stores {
		s, seen := &c.Stores[i], h.store(c.Stores[i].ID)
		if s.Up && seen.down && h.request.GetKeep() {
			seen.restartedUntil = now + h.patienceMicros
		}
		if refilled := voters[s.ID] > seen.voters && now >= seen.drainedUntil; refilled || voters[s.ID] == 0 {
			seen.leaving = false
		}
		seen.down, seen.voters = !s.Up, voters[s.ID]
		switch {
		case now < seen.avoidedUntil:
			s.excluded = storeDown
		case seen.leaving:
			s.excluded = storeDrained
		case now < seen.restartedUntil:
			s.excluded = storeRestarted
		}
		if seen.leaving && now < seen.drainedUntil {
			beingDrained = s.ID
		}
	}
	return beingDrained
}

func (h *history) observeRegion(now int64, r *metapb.Region) (isStuck bool) {
	seen := h.regions[r.GetId()]
	if seen == nil {
		seen = &regionHistory{region: r}
		h.regions[r.GetId()] = seen
	}
	for _, id := range r.GetDrainedStores() {
		if !slices.Contains(seen.region.GetDrainedStores(), id) && !slices.Contains(h.request.GetWithoutStoreIds(), id) {
			h.store(id).leaving, h.store(id).drainedUntil = true, now+h.patienceMicros
		}
	}
	if r.GetRegionEpoch().GetConfVer() != seen.region.GetRegionEpoch().GetConfVer() {
		*seen = regionHistory{region: r}
	}
	if seen.attempts >= attemptsMax {
		seen.attempts, seen.retryAt = 0, h.retryAt(now)
	}
	return now < seen.retryAt
}

// retryAt returns when to try again what has failed. Only a balance with keep does, because any other has to end.
func (h *history) retryAt(now int64) int64 {
	if h.request.GetKeep() {
		return now + retryPatiences*h.patienceMicros
	}
	return 1 << 62
}

func (h *history) avoid(now int64, storeID uint64) { h.store(storeID).avoidedUntil = h.retryAt(now) }

func (h *history) countAttempt(regionID uint64) { h.regions[regionID].attempts++ }

func (h *history) forgetAttempts(c Cluster) {
	for _, r := range c.Regions {
		h.regions[r.Region.GetId()].attempts = 0
	}
}
