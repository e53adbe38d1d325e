package shortrun

import (
	"maps"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// A region that is stuck is often repaired by the next move, or by the return of a store. The checks
// at the end would then see nothing. So the generator holds still while healthy stores make no
// progress, and ends the run if that lasts. It only suspects: the checks decide.

// stallElectionsMax is longer than the store's timeout for a silent snapshot.
const stallElectionsMax = 12

// looksPerElection lets the run go on soon after a stall has ended.
const looksPerElection = 3

// lag is a healthy member that has not applied its region's whole log.
type lag struct{ region, store, applied uint64 }

// watchForStalls looks from time to time, and gets what it saw the last time.
func (g *generator) watchForStalls(before []lag) {
	if g.outwait(before) {
		lags := g.lags()
		g.after(g.stallPatienceMicros, func() { g.watchForStalls(lags) })
	}
}

// outwait holds still until each of some members has made progress, and reports whether the run goes on.
func (g *generator) outwait(before []lag) bool {
	began := g.w.Now()
	until := began
	lags := g.lags()
	for range stallElectionsMax * looksPerElection {
		before = slices.DeleteFunc(before, func(l lag) bool { return !slices.Contains(lags, l) })
		if len(before) == 0 {
			g.postpone(g.w.Now() - began)
			return true
		}
		until += g.electionMicros() / looksPerElection
		if !g.holdStill(until) {
			return false
		}
		lags = g.lags()
	}
	g.endStalled()
	return false
}

// holdStill lets time pass without any move, and reports whether the run can go on.
func (g *generator) holdStill(untilMicros int64) bool {
	isIntact := g.guarded(func() { g.w.RunWhile(untilMicros, g.isCalm) })
	g.cues.fresh = nil
	return isIntact && g.isCalm()
}

// lullElectionsMax is enough for an election, and for the region to hibernate afterwards.
const lullElectionsMax = 4

// lull leaves the cluster to its timers for a while, and reports whether the run can go on.
func (g *generator) lull() bool {
	began := g.w.Now()
	goesOn := g.holdStill(began + g.Between(0, lullElectionsMax*g.electionMicros()))
	g.postpone(g.w.Now() - began)
	return goesOn
}

func (g *generator) endStalled() {
	g.isStalled = true
	for _, id := range slices.Sorted(maps.Keys(g.cues.inFlight)) {
		g.act(&sessionpb.DropMessage{MessageId: id}) // Healing would deliver those that are held.
	}
	// The check of recovery does without the stores that are down, if it can.
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		if !g.isHealthy(id) {
			g.act(&sessionpb.CrashStore{StoreId: id})
		}
	}
}

func (g *generator) postpone(micros int64) {
	for i := range g.agenda {
		g.agenda[i].micros += micros
	}
	g.endMicros = max(g.endMicros, g.w.Now())
}

func (g *generator) isHealthy(storeID uint64) bool {
	hits := func(f *activeFault) bool { return f.victim == storeID }
	return g.w.Store(storeID) != nil && !slices.ContainsFunc(g.faults.active, hits)
}

func (g *generator) lags() (all []lag) {
	for _, r := range g.cues.regions {
		if region.HasQuorum(r, g.isHealthy) {
			all = append(all, g.lagsIn(r)...)
		}
	}
	return all
}

func (g *generator) lagsIn(r *metapb.Region) (lags []lag) {
	var lastIndex uint64
	if leader := g.w.LeaderOf(r.GetId()); leader != 0 {
		if !g.isHealthy(leader) {
			return nil
		}
		lastIndex, _ = g.w.Store(leader).LogEnd(r.GetId())
	}
	for _, member := range r.GetPeers() {
		if id := member.GetStoreId(); g.isHealthy(id) {
			status, _ := g.w.Store(id).PeerStatus(r.GetId())
			if lastIndex == 0 || status.Applied < lastIndex {
				lags = append(lags, lag{r.GetId(), id, status.Applied})
			}
		}
	}
	return lags
}
